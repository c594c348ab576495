/** The faults of a soak. Each strikes one agent, lasts for a while, and is over when its promise settles. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  appendFileSync,
  readdirSync,
  readFileSync,
  statfsSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Random } from '../../protocol/base/random.ts'
import { type LocalAgent, until } from '../cluster/cluster.ts'
import { type Bed, diskSize, succeeds } from './bed.ts'
import type { Inside } from './inside.ts'
import { runningTasks } from './tasks.ts'

export interface Scene {
  readonly bed: Bed
  readonly agent: LocalAgent
  readonly random: Random
  readonly forMs: number
}

export interface Fault {
  readonly name: string
  /** A restart would hide a leak, so the first agent is spared those faults. */
  readonly restarts?: boolean
  /** It lasts so long, in place of a time that is drawn. */
  readonly forMs?: number
  /** Says what the machine lacks for it. */
  readonly lacks?: (bed: Bed) => string | undefined
  strike(scene: Scene): Promise<void>
}

const hourMs = 3_600_000
const needsNetwork = (bed: Bed) => (bed.network ? undefined : 'network namespaces')
const needsEngine = (bed: Bed) => (bed.hasEngine ? undefined : 'a Docker engine')

export const faults: readonly Fault[] = [
  { name: 'kill', restarts: true, strike: (scene) => restart(scene, 'kill') },
  { name: 'power-off', restarts: true, strike: (scene) => restart(scene, 'killMachine') },
  { name: 'torn-write', restarts: true, strike: (scene) => restart(scene, 'killMachine', tear) },
  { name: 'flipped-bytes', restarts: true, strike: (scene) => restart(scene, 'kill', flip) },
  {
    name: 'full-disk',
    lacks: (bed) => (bed.hasOwnDisks ? undefined : 'memory disks'),
    strike: fillDisk,
  },
  { name: 'read-only-disk', strike: (scene) => within(scene, { isReadOnly: true }) },
  {
    name: 'slow-disk',
    strike: (scene) => within(scene, { writeDelayMs: 100 + scene.random.below(3000) }),
  },
  { name: 'hung-disk', forMs: 40_000, strike: (scene) => within(scene, { isHung: true }) },
  { name: 'freeze', strike: freeze },
  { name: 'long-freeze', forMs: 60_000, strike: freeze },
  { name: 'clock-ahead', strike: (scene) => within(scene, { clockAheadMs: jumpMs(scene) }) },
  { name: 'clock-back', strike: (scene) => within(scene, { clockAheadMs: -jumpMs(scene) }) },
  { name: 'blocked-loop', strike: (scene) => within(scene, { blockMs: scene.forMs / 2 }) },
  {
    name: 'no-descriptors',
    lacks: () => (succeeds('prlimit', '--version') ? undefined : 'prlimit'),
    strike: takeDescriptors,
  },
  { name: 'one-way-link', lacks: needsNetwork, strike: (scene) => mute(scene, 'one') },
  { name: 'cut-off', lacks: needsNetwork, strike: (scene) => mute(scene, 'all') },
  {
    name: 'small-mtu',
    forMs: 40_000,
    lacks: (bed) => needsNetwork(bed) ?? (succeeds('nft', '--version') ? undefined : 'nft'),
    strike: dropLargePackets,
  },
  { name: 'hung-engine', lacks: needsEngine, strike: hangEngine },
  { name: 'long-hung-engine', forMs: 60_000, lacks: needsEngine, strike: hangEngine },
  { name: 'busy-cores', strike: keepBusy },
]

function jumpMs({ random }: Scene): number {
  return random.pick([5000, hourMs / 12, 30 * hourMs])!
}

async function restart(
  scene: Scene,
  end: 'kill' | 'killMachine',
  damage?: (scene: Scene) => void,
): Promise<void> {
  const { bed, agent, forMs } = scene
  bed.absent.add(agent)
  await agent[end]()
  if (end === 'killMachine') killContainers(agent)
  damage?.(scene)
  await sleep(forMs)
  agent.start()
  bed.absent.delete(agent)
  await until(
    async () => (await agent.aliveCount()) > 0,
    `${agent.name} answers again`,
    120_000,
    250,
  )
}

function killContainers({ name }: LocalAgent): void {
  for (const { node, pid } of runningTasks()) if (node === name) succeeds('kill', '-9', `${pid}`)
}

function journalFiles({ agent }: Scene, pattern: RegExp): string[] {
  const journal = join(agent.data, 'journal')
  const names = readdirSync(journal).filter((name) => pattern.test(name))
  return names.sort().map((name) => join(journal, name))
}

/** The log ends with the beginning of a record of 200 bytes. */
function tear(scene: Scene): void {
  const record = Buffer.alloc(207, 'torn')
  record.set([200, 0, 1], 4)
  appendFileSync(journalFiles(scene, /\.log$/).at(-1)!, record.subarray(0, scene.random.below(207)))
}

function flip(scene: Scene): void {
  const { random } = scene
  const files = journalFiles(scene, /\.(log|ldb)$|^MANIFEST|^CURRENT/).filter(
    (file) => statSync(file).size > 0,
  )
  for (let left = 1 + random.below(8); left > 0; left--) {
    const file = random.pick(files)!
    const bytes = readFileSync(file)
    bytes[random.below(bytes.length)]! ^= 1 << random.below(8)
    writeFileSync(file, bytes)
  }
}

function must(command: string, ...args: string[]): void {
  if (!succeeds(command, ...args)) throw new Error(`${command} ${args.join(' ')} has failed`)
}

async function fillDisk({ agent, forMs }: Scene): Promise<void> {
  // A disk cannot be made smaller than what it holds, and the agent goes on writing.
  const shrinks = () => {
    const { blocks, bfree, bsize } = statfsSync(agent.data)
    return succeeds('mount', '-o', `remount,size=${(blocks - bfree) * bsize}`, agent.data)
  }
  await until(shrinks, `the disk of ${agent.name} is full`, 30_000)
  await sleep(forMs)
  must('mount', '-o', `remount,size=${diskSize}`, agent.data)
}

async function within({ bed, agent, forMs }: Scene, inside: Inside): Promise<void> {
  bed.setInside(agent, inside)
  await sleep(forMs)
  bed.setInside(agent, {})
  // It has read the file once it answers, so the next fault may take its descriptors.
  await agent.aliveCount()
}

async function freeze({ bed, agent, forMs }: Scene): Promise<void> {
  bed.absent.add(agent)
  agent.child?.kill('SIGSTOP')
  await sleep(forMs)
  agent.child?.kill('SIGCONT')
  bed.absent.delete(agent)
}

async function takeDescriptors({ agent, forMs }: Scene): Promise<void> {
  const { pid } = agent
  const [, usual] = /open files +(\w+)/.exec(readFileSync(`/proc/${pid}/limits`, 'utf8'))!
  must('prlimit', `--pid=${pid}`, '--nofile=3:')
  await sleep(forMs)
  if (agent.isRunning && agent.pid === pid) must('prlimit', `--pid=${pid}`, `--nofile=${usual}:`)
}

async function mute({ bed, agent, random, forMs }: Scene, whom: 'one' | 'all'): Promise<void> {
  const hostOf = (each: LocalAgent) => bed.agents.indexOf(each) + 1
  const others = bed.agents.filter((each) => each !== agent)
  const deaf = whom === 'all' ? others : [random.pick(others)!]
  for (const other of deaf) bed.network!.mute(hostOf(agent), hostOf(other))
  await sleep(forMs)
  for (const other of deaf) bed.network!.unmute(hostOf(agent), hostOf(other))
}

async function dropLargePackets({ bed, agent, forMs }: Scene): Promise<void> {
  const inside = bed.network!.options.wrap(bed.agents.indexOf(agent)) as [string]
  const rule = 'type filter hook input priority 0; iifname eth0 meta length > 1400 drop;'
  must(...inside, 'nft', `table ip small-mtu { chain input { ${rule} }; }`)
  await sleep(forMs)
  must(...inside, 'nft', 'delete table ip small-mtu')
}

async function hangEngine({ bed, agent, forMs }: Scene): Promise<void> {
  const link = bed.engineLinks.get(agent)!
  link.hold()
  await sleep(forMs)
  link.release()
}

async function keepBusy({ forMs }: Scene): Promise<void> {
  const loop = `while (performance.now() < ${forMs});`
  const spin = () => once(spawn(process.execPath, ['-e', loop], { stdio: 'ignore' }), 'exit')
  await Promise.all(Array.from({ length: availableParallelism() }, spin))
}
