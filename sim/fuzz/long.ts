/**
 * Draws a scenario whose outages and network partitions outlast the protocol's retention times, with replaced machines
 * and old disks. To simulate each second of a month would take minutes. So a run either shortens the retention
 * settings, or keeps the defaults and skips time while its faults hold.
 */
import { defaultConfig } from '../../protocol/base/config.ts'
import { Random } from '../../protocol/base/random.ts'
import type { SeededScenario } from '../scenario/draw.ts'
import { promises } from '../scenario/shape.ts'
import { type Dice, type FeatureName, features, machineCpu, type Part } from './features.ts'
import { hasMassStops, withMassStops } from './mass-stops.ts'
import { checkedScenario, drawMixedScenario, type MixedLimits, usualMembers } from './mixed.ts'
import { hasShards, withShards } from './shards.ts'

/** Times are seconds of the safety phase. */
interface Absence {
  readonly fault: string
  readonly members: readonly string[]
  readonly at: number
  readonly lasts: number
}

const safety = 190
/** A setting of at least this length counts as a retention time. */
const retentionMinMs = 200_000
/** From a quarter of an hour to 400 days, with values on both sides of a day. */
const skips = ['15m', '2h', '13h', '23h', '25h', '72h', '360h', '1080h', '2400h', '9600h']
const absences = ['cut', 'cut', 'cut', 'power-off', 'power-off', 'stop-agent', 'kill-agent']

/** What the fuzzer runs by default: one seed in three has long faults. */
export function drawAnyScenario(seed: number, limits = usualMembers): SeededScenario {
  const isLong = new Random(seed ^ 0x6d6f6e74).chance(1, 3) && !limits.isAboutMesh && !limits.hasNat
  const drawn = (isLong ? drawLongScenario : drawMixedScenario)(seed, limits)
  const scenario = hasMassStops(seed) ? withMassStops(drawn) : drawn
  return hasShards(seed) ? withShards(scenario) : scenario
}

export function drawLongScenario(seed: number, limits: MixedLimits = usualMembers): SeededScenario {
  const random = new Random(seed ^ 0x6c6f6e67)
  const more = (): number => random.below(limits.membersMax - limits.membersMin + 1)
  // The rules for a pair differ, because neither node is a majority.
  const isPair = limits.membersMin <= 3 && random.chance(1, 6)
  const members = isPair ? 2 : Math.max(2, limits.membersMin + Math.min(more(), more(), more()))
  const dice: Dice = { random, members, folder: () => ({}) }
  const name = random.chance(1, 5)
    ? 'volumes'
    : random.pick(Object.keys(features) as FeatureName[])!
  const feature: Part = features[name](dice)
  const drawn = drawAbsences(dice)
  const skipsTime = random.chance(1, 2)
  return checkedScenario(seed, {
    name: `long-${seed}`,
    about: `${name}, ${skipsTime ? 'skipped time' : 'short retention'}`,
    members: { count: members, classes: [{ name: 'usual', cpu: machineCpu, memory: 16_384 }] },
    links: { sameRack: { latency: `200us..${1 + random.below(20)}ms` } },
    clocks: { skew: `${random.below(300)}ms`, driftPpm: random.below(200) },
    ...(!skipsTime && { protocol: drawRetention(random) }),
    ...feature.rules,
    workload: [
      ...feature.workload,
      { load: 'commands', at: '10s', mean: '20s', acts: [...(feature.acts ?? []), 'forget'] },
      ...(name === 'volumes'
        ? [{ load: 'commands', mean: '10s', acts: ['resolve-rollback'] }]
        : []),
      ...drawClients(random),
    ],
    faults: [
      ...drawn.map(({ fault, members, at, lasts }) => {
        return { fault, at: `${at}s`, target: { members }, for: `${lasts}s` }
      }),
      ...(skipsTime ? drawSkips(random, drawn) : []),
      ...drawDiskLosses(random),
      ...drawQuorumLoss(seed, members, drawn),
    ],
    start: 'warm',
    durations: { safety: `${safety}s`, liveness: '400s' },
    idleKnobs: 'tell',
    mayBeFull: true,
    promises: [...promises],
    encode: random.chance(1, 8),
  })
}

function drawRetention(random: Random): object {
  const long = Object.entries(defaultConfig).filter(
    ([name, value]) => name.endsWith('Ms') && value >= retentionMinMs,
  )
  return Object.fromEntries(long.map(([name]) => [name, 1000 * (25 + random.below(21))]))
}

/** The first quorum lock and the first singleton often come when a fault already holds. */
function drawClients(random: Random): object[] {
  const at = (): string => `${random.pick([1, 1 + random.below(120)])}s`
  const singletons = { group: 'strict', count: 1, cpu: 50, singleton: true }
  const acts = { submit: 1, scale: 0, edit: 2, delete: 1 }
  return [
    { load: 'writes', until: '5s', mean: '500ms' },
    { load: 'writes', at: '5s', mean: '3s' },
    ...(random.chance(2, 3) ? [{ load: 'locks', at: at(), mean: '4s' }] : []),
    ...(random.chance(1, 2)
      ? [{ load: 'arrivals', at: at(), mean: '30s', acts, ...singletons }]
      : []),
  ]
}

/** Each absence begins during the one before it. It often strikes the other nodes, so that the sides take turns. */
function drawAbsences({ random, members: count }: Dice): Absence[] {
  const all = Array.from({ length: count }, (_, index) => `n${index}`)
  const drawn: Absence[] = []
  for (let left = 1 + random.below(4); left > 0; left--) {
    const last = drawn.at(-1)
    const fault = random.pick(absences)!
    const others = all.filter((name) => !last?.members.includes(name))
    const size = 1 + random.below(fault === 'cut' ? count - 1 : count)
    const takesTurn = last !== undefined && others.length > 0 && random.chance(1, 2)
    const members = takesTurn ? others : random.sample([...all], size).sort()
    const at = last ? Math.min(100, last.at + random.below(last.lasts)) : 2 + random.below(30)
    const isShort = left > 1 && random.chance(1, 2)
    const lasts = isShort ? 5 + random.below(25) : 50 + random.below(80)
    drawn.push({ fault, members, at, lasts: Math.min(lasts, safety - at) })
  }
  return drawn
}

/** There are several, because one timeout often starts the next. */
function drawSkips(random: Random, drawn: readonly Absence[]): object[] {
  return Array.from({ length: 2 + random.below(3) }, () => {
    const { at, lasts } = random.pick([...drawn, drawn.at(-1)!])!
    return {
      fault: 'skip-time',
      at: `${at + 1 + random.below(lasts - 1)}s`,
      by: random.pick(skips),
    }
  })
}

/** In one run of six, at least half of the machines are replaced and forgotten during an absence. */
function drawQuorumLoss(seed: number, members: number, drawn: readonly Absence[]): object[] {
  const random = new Random(seed ^ 0x71756f72)
  if (!random.chance(1, 6)) return []
  const { at, lasts } = random.pick([...drawn])!
  const half = Math.ceil(members / 2)
  const target = { count: half + random.below(members - half) }
  const strike = { at: `${at + random.below(lasts)}s`, target }
  return [{ fault: 'replace', ...strike, sameName: random.chance(1, 2), forget: true }]
}

function drawDiskLosses(random: Random): object[] {
  return Array.from({ length: random.pick([0, 0, 1, 1, 1, 2])! }, () => {
    const strike = { at: `${5 + random.below(safety - 40)}s`, target: { count: 1 } }
    if (random.chance(1, 2)) return { fault: 'roll-back-disk', ...strike, for: '5s..120s' }
    return {
      fault: 'replace',
      ...strike,
      sameName: random.chance(1, 2),
      forget: random.chance(1, 2),
    }
  })
}
