/** A Docker engine of the tests' own, on machines that can have one. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { requiredInCi } from './required-in-ci.ts'
import { testbed } from './shell-scripts.ts'

export const image = 'local/busybox:1'

export interface TestEngine {
  readonly socketPath: string
  /** Where it was given a network namespace of its own. */
  readonly namespace: string | undefined
  up(): void
  /** As a crash: containers go on. */
  kill(): void
  /** Stops the engine's process, and returns a function that resumes it. */
  freeze(): () => void
  down(): void
}

export interface EngineOptions {
  /** In a network namespace of its own, with a bridge. */
  readonly isolated?: boolean
  /** The same in a namespace that is there already. It ends with the engine. */
  readonly within?: string
  readonly isEmpty?: boolean
  /** It keeps firewall rules in its namespace, which needs `iptables`. */
  readonly hasFirewall?: boolean
  /** Its containers end with it, which is Docker's default. */
  readonly lacksLiveRestore?: boolean
}

let engines = 0

/** Up, and with the image, unless it is to be empty. */
export function startEngine(options: EngineOptions = {}): TestEngine {
  const folder = mkdtempSync(join(tmpdir(), 'starling-engine-'))
  const namespace = options.isolated ? `starling-${process.pid}-${engines++}` : options.within
  if (options.within !== undefined) writeFileSync(join(folder, 'netns'), options.within)
  if (options.hasFirewall) writeFileSync(join(folder, 'firewall'), '')
  if (options.lacksLiveRestore) writeFileSync(join(folder, 'no-live-restore'), '')
  const engine: TestEngine = {
    socketPath: join(folder, 'docker.sock'),
    namespace,
    up: () => testbed('engine.sh', ['up', folder, ...(namespace ? [namespace] : [])], 60_000),
    kill: () => testbed('engine.sh', ['kill', folder], 60_000),
    freeze() {
      const pid = Number(readFileSync(join(folder, 'dockerd.pid'), 'utf8'))
      process.kill(pid, 'SIGSTOP')
      return () => void process.kill(pid, 'SIGCONT')
    },
    down: () => testbed('engine.sh', ['down', folder], 60_000),
  }
  const onExit = (): void => engine.down()
  process.once('exit', onExit)
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1))
  engine.up()
  if (!options.isEmpty) testbed('image.sh', [engine.socketPath, image], 60_000)
  return {
    ...engine,
    down() {
      process.off('exit', onExit)
      engine.down()
    },
  }
}

/** Why this machine has none, or undefined. */
export function whyNoEngine(): string | undefined {
  return requiredInCi(findObstacle())
}

function findObstacle(): string | undefined {
  if (process.platform !== 'linux') return 'Docker tests need Linux'
  if (process.getuid?.() !== 0) return 'Docker tests need root'
  try {
    testbed('install.sh', ['check', 'engine'], 10_000)
    return undefined
  } catch (error) {
    return (error as Error).message
  }
}
