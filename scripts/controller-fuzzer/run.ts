/** One seed of the controller fuzzer: a cluster forms, clients work under faults, and then it must recover. */
import type { Config } from '../../protocol/base/config.ts'
import { Random } from '../../protocol/base/random.ts'
import { Shards } from './subjects/shards.ts'
import { subjects } from './subjects.ts'
import { pinGlobals } from './world/determinism.ts'
import { endFaults, faults } from './world/faults.ts'
import { World } from './world/world.ts'

const recoveryMs = 1_200_000
const stepMs = 10_000

export interface Options {
  readonly membersMin: number
  readonly membersMax: number
  /** The default is a random subset. */
  readonly subjects?: readonly string[] | undefined
  /** The default is one seed in four. */
  readonly hasShards?: boolean | undefined
}

export interface Run extends Pick<World, 'findings' | 'counts' | 'trace'> {
  readonly about: string
}

export async function runSeed(seed: number, options: Options): Promise<Run> {
  const random = new Random(seed)
  const more = (): number => random.below(options.membersMax - options.membersMin + 1)
  const members = options.membersMin + Math.min(more(), more())
  const names = options.subjects ?? drawSubjects(random)
  // Network partitions matter most, because controllers then act on both sides.
  const drawn = Array.from({ length: 2 + random.below(3) }, () =>
    random.chance(1, 3) ? 'partition' : random.pick(Object.keys(faults))!,
  )
  const { hasShards = seed % 4 === 0 } = options
  const world = new World(random, drawConfig(random), hasShards)
  const unpin = pinGlobals(new Random(~seed), () => world.now)
  try {
    for (const name of names) world.use(subjects[name]!)
    if (hasShards) world.use(Shards)
    await setUp(world, members)
    for (const name of drawn) await strike(world, name)
    await recover(world)
    for (const subject of world.subjects.values()) subject.check?.()
    world.note(`the digests are ${world.nodes().map(({ view }) => view().digest())}`)
  } catch (error) {
    world.fail('bug', (error as Error).stack!)
  } finally {
    unpin()
  }
  const { findings, counts, trace } = world
  return {
    findings,
    counts,
    trace,
    about: `${members} members  ${names.join()}${hasShards ? ' with shards' : ''}  ${drawn.join(' ')}`,
  }
}

/** Few subjects make a seed cheap, and keep one from hiding the bugs of another. */
function drawSubjects(random: Random): string[] {
  const all = Object.keys(subjects)
  return random.chance(1, 20) ? all : random.sample(all, 1 + random.below(3))
}

/** Probes would be most of the work. With short retention times, an ordinary fault stands for one of days. */
function drawConfig(random: Random): Partial<Config> {
  const short = { memberRetentionMs: 40_000, tombstoneTtlMs: 60_000 }
  return { probeIntervalMs: 4000, ...(random.chance(1, 3) && short) }
}

async function setUp(world: World, members: number): Promise<void> {
  const first = world.addMachine(undefined)
  for (let i = 1; i < members; i++) world.addMachine(first)
  await world.advance(stepMs)
  for (const subject of world.subjects.values()) world.spawn(subject.setUp?.(world.node(first)!))
  await world.advance(stepMs)
  world.phase = 'faults'
  await work(world, world.random.below(2 * stepMs))
}

async function strike(world: World, name: string): Promise<void> {
  const { random } = world
  // Stopped and new nodes need time to start and take writes, before a deletion can do harm.
  const leastMs =
    ['stop-agent', 'add-member'].includes(name) && random.chance(2, 3) ? 150_000 : 1000
  const lastsMs = leastMs + random.below(random.pick([15_000, 60_000, 240_000])!)
  if (world.nodes().length === 0) endFaults(world)
  const [first, ...others] = random.shuffle(world.nodes())
  if (first) world.note(`fault ${name}: ${await faults[name]!(world, [first, ...others], lastsMs)}`)
  await work(world, lastsMs)
  if (random.chance(1, 2)) return
  endFaults(world)
  await work(world, random.below(2 * stepMs))
}

/** Clients are busiest just after a change. */
async function work(world: World, ms: number): Promise<void> {
  const { random, now: beganAt } = world
  while (world.now <= beganAt + ms) {
    for (const subject of world.subjects.values()) {
      const node = random.pick(world.nodes())
      if (node !== undefined) world.spawn(subject.act?.(node))
    }
    await world.advance(random.below(6000 + (world.now - beganAt) / 3))
  }
}

async function recover(world: World): Promise<void> {
  endFaults(world)
  world.phase = 'recovery'
  await world.advance(2 * stepMs)
  let admin = world.nodes()[0]!
  for (const member of world.destroyed)
    world.spawn(admin.request({ type: 'forget-node', member, copies: null }))
  for (const member of world.drained)
    world.spawn(admin.request({ type: 'drain-node', member, draining: false, copies: null }))
  const unrepaired = new Set(world.subjects.values())
  const repair = (): void => {
    for (const subject of unrepaired)
      world.spawn(subject.repair?.(admin).then(() => void unrepaired.delete(subject)))
  }
  repair()
  const end = world.now + recoveryMs
  do {
    await world.advance(stepMs + world.random.below(1000))
    // An upgrade can restart the admin's agent, which ends the repairs that run there.
    const nodes = world.nodes()
    if (nodes.length > 0 && !nodes.includes(admin)) {
      admin = nodes[0]!
      repair()
    }
  } while (pendingIn(world).length > 0 && world.now < end)
  for (const text of pendingIn(world)) world.fail('progress', text)
}

function pendingIn(world: World): string[] {
  return [
    ...[...world.subjects.values()].flatMap((subject) => subject.pending?.() ?? []),
    ...world
      .nodes()
      .flatMap(({ controllers }) => controllers.conditions().map(({ message }) => message)),
    ...(world.agents.areEqual() ? [] : ['the replicas differ']),
  ]
}
