/**
 * The part `nomad` of `scripts/bench`: runs the same work in turn on three Starling agents and three Nomad agents.
 *
 * Each measure gets a new cluster. A node is a set of network, PID and mount namespaces on a bridge, in a network
 * without a default route. Both systems offer the same resources and run the same BusyBox tasks. Single requests go to
 * Nomad's leader, and the node that fails is a follower. CPU time includes ended children, and memory is PSS.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { accessSync, constants, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { root } from '../../cluster/checkout.ts'
import type { Figure } from '../figure.ts'
import type { Report } from './run.ts'
import { figuresOf } from './side-by-side.ts'

const sealed = join(root, 'scripts/testbed/sealed.sh')
const runner = join(import.meta.dirname, 'run.ts')
const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
const install = 'install Nomad from conda-forge: micromamba create -p DIR -c conda-forge nomad'

/** Returns why the part cannot run, if it cannot. */
export function nomadObstacle(nomad: string | undefined): string | undefined {
  if (nomad === undefined) return `the part nomad needs --nomad PATH; ${install}`
  if (!isProgram(nomad)) return `--nomad: ${nomad} is not a program; ${install}`
  if (spawnSync(sealed, ['unshare', '--pid', '--mount', '--fork', 'true']).status !== 0)
    return 'the part nomad needs root, ip, and Linux namespaces'
  if (spawnSync('busybox', ['true']).status !== 0) return 'the part nomad needs busybox'
  return undefined
}

/** If a measure fails or the time is over, this returns the other figures and sets the exit code. */
export async function benchNomad(nomad: string, quick: boolean): Promise<Figure[]> {
  const wasBuilt = isBuilt()
  const command = [process.execPath, '--no-warnings', runner, resolve(nomad)]
  // In a session of its own, the runner's cleanup cannot be interrupted from the terminal.
  const child = spawn(sealed, ['unshare', '--mount', ...command, quick ? 'quick' : 'full'], {
    detached: true,
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  })
  const reports: Report[] = []
  child.on('message', (report: Report) => reports.push(report))
  let isInterrupted = false
  const interrupt = () => {
    isInterrupted = true
    child.kill('SIGTERM')
  }
  for (const signal of signals) process.on(signal, interrupt)
  const [code] = await once(child, 'close')
  for (const signal of signals) process.off(signal, interrupt)
  if (isInterrupted) process.exit(1)
  if (code !== 0) process.exitCode = 1
  if (!wasBuilt || !isBuilt())
    process.stderr.write(
      'Starling ran from its sources, which is slower and takes more memory: run node scripts/build.mjs first\n',
    )
  return figuresOf(reports)
}

function isBuilt(): boolean {
  return spawnSync(join(root, 'scripts/is-built')).status === 0
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile()
  } catch {
    return false
  }
}
