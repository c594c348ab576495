/**
 * Draws a scenario in which features meet: a random subset of the features under a random subset of the faults. Faults
 * last for longer than a lease and the wait for an agent that restarts. In one run of eight they also outlast the wait
 * of an isolated node. long.ts has longer faults.
 */

import { Random } from '../../protocol/base/random.ts'
import { check } from '../../protocol/base/schema.ts'
import type { SeededScenario } from '../scenario/draw.ts'
import type { FaultName } from '../scenario/fault-shape.ts'
import { promises, scenarioSchema } from '../scenario/shape.ts'
import {
  type Dice,
  type FeatureName,
  features,
  handoffs,
  heldUpdates,
  inPlaceImages,
  limitedSystemJobs,
  machineCpu,
  neighbours,
  type Part,
  sharedVolumes,
} from './features.ts'
import { drawFocus } from './focus.ts'
import { drawMesh, hasMesh } from './mesh.ts'
import { drawRouting } from './routing.ts'

export interface MixedLimits {
  readonly membersMin: number
  readonly membersMax: number
  /** Each scenario has the mesh and one other feature, and is short. Otherwise one in four has it. */
  readonly isAboutMesh?: boolean
  /** Each scenario with at least four members has regions behind NAT. */
  readonly hasNat?: boolean
}

export const usualMembers: MixedLimits = { membersMin: 3, membersMax: 7 }

const one = { count: 1 }
const some = { count: '1..2' }

/** A simulated change of address only restarts tasks on their node. The others are drawn separately. */
type DrawnFault = Exclude<
  FaultName,
  'change-address' | 'evict' | 'replace' | 'roll-back-disk' | 'skip-time'
>

/** `lasts` is the range of times for which a fault holds. */
const faults: { readonly [fault in DrawnFault]: (lasts: string, random: Random) => object } = {
  'kill-agent': (lasts) => ({ target: some, for: lasts }),
  'restart-agent': (lasts) => ({ target: some, for: lasts }),
  'stop-agent': (lasts) => ({ target: some, for: lasts }),
  'power-off': (lasts) => ({ target: some, for: lasts }),
  freeze: (lasts) => ({ target: one, for: lasts }),
  // If two machines lost their disks, a write with two copies could be lost.
  destroy: () => ({ target: one, times: 1 }),
  cut: (lasts) => ({ target: some, for: lasts }),
  deafen: (lasts, random) => {
    const direction = random.pick(['in', 'out'])
    return { target: one, other: some, direction, for: lasts }
  },
  flap: (lasts) => ({ target: one, down: '200ms..8s', up: '200ms..3s', for: lasts }),
  lose: () => ({ target: one, loss: '30%', for: '2s..20s' }),
  slow: () => ({ target: one, delay: '10ms..1s', for: '2s..20s' }),
  'fill-disk': (lasts) => ({ target: one, for: lasts }),
  'jump-clock': (_, random) => ({ target: one, times: 1, by: random.pick(['17520h', '-17520h']) }),
  drain: (lasts) => ({ target: one, for: lasts }),
  'add-members': () => ({ count: 1, times: 2 }),
  flood: () => ({ target: one, perSecond: 20, for: '1s..3s' }),
  'fail-starts': () => ({ target: one, share: '50%', for: '1s..10s' }),
}

/** These come up more often, because most of the protocol is about them. */
const frequent: readonly DrawnFault[] = [
  'cut',
  'cut',
  'cut',
  'power-off',
  'stop-agent',
  'stop-agent',
]

export function drawMixedScenario(seed: number, limits = usualMembers): SeededScenario {
  const random = new Random(seed)
  const more = (): number => random.below(limits.membersMax - limits.membersMin + 1)
  // Some faults strike two members.
  const members = Math.max(2, limits.membersMin + Math.min(more(), more()))
  const featureCount = limits.isAboutMesh ? 1 : 2 + random.below(3)
  const names = random.sample(Object.keys(features) as FeatureName[], featureCount).sort()
  const folders = names.includes('quotas') ? [{}, { folder: 'lab' }, { folder: 'data' }] : [{}]
  const dice: Dice = { random, members, folder: () => random.pick(folders)! }
  const parts: Part[] = names.map((name) => features[name](dice))
  if (!names.includes('quotas') && !limits.isAboutMesh)
    parts.push(...drawSystemQuota(seed, members))
  const acts = [...new Set(parts.flatMap((part) => part.acts ?? [])), 'forget']
  const isLong = random.chance(1, 8) && !limits.isAboutMesh
  const drawn = {
    name: `mixed-${seed}`,
    about: names.join(', '),
    members: {
      count: members,
      classes: [{ name: 'usual', cpu: machineCpu, memory: 16_384 }],
      ...drawRegions(seed, members, limits.hasNat),
    },
    links: { sameRack: { latency: `200us..${1 + random.below(20)}ms` } },
    clocks: { skew: `${random.below(300)}ms`, driftPpm: random.below(200) },
    ...Object.assign({}, ...parts.map(({ rules }) => rules)),
    workload: [
      ...parts.flatMap(({ workload }) => workload),
      { load: 'commands', at: '10s', mean: '12s', acts },
      ...(limits.isAboutMesh
        ? []
        : [...drawFullState(seed, members), ...drawOccasional(seed, members)]),
      ...drawRouting(seed),
    ],
    faults: [
      ...drawFaults(random, isLong),
      ...drawEpisode(random, members, isLong),
      ...parts.flatMap((part) => part.faults ?? []),
      ...drawEvictions(seed),
      ...drawOutage(seed),
    ],
    ...drawFewLinks(seed, members),
    start: 'warm',
    durations: { safety: isLong ? '260s' : limits.isAboutMesh ? '60s' : '110s', liveness: '400s' },
    idleKnobs: 'tell',
    mayBeFull: true,
    promises: [...promises],
    encode: random.chance(1, 8),
  }
  const focus = drawFocus(dice, names)
  const focused = focus && {
    faults: focus.faults,
    workload: [...drawn.workload, ...focus.workload],
  }
  const { workload, faults } = { ...drawn, ...focused }
  const mesh = (limits.isAboutMesh || hasMesh(seed)) && drawMesh(seed)
  const meshed = mesh && {
    workload: [...workload, ...mesh.workload],
    faults: [...faults, ...mesh.faults],
  }
  return checkedScenario(seed, { ...drawn, ...focused, ...meshed })
}

export function checkedScenario(seed: number, drawn: object): SeededScenario {
  const checked = check(scenarioSchema, drawn)
  if (!checked.ok)
    throw new Error(`seed ${seed} draws no scenario: ${JSON.stringify(checked.issues)}`)
  return { ...checked.value, seed }
}

/** It has its own random numbers, because it goes with any faults and features. */
function drawFullState(seed: number, members: number): object[] {
  const random = new Random(~seed)
  if (!random.chance(1, 8)) return []
  const at = random.below(50)
  // The reserve for commands is 1% of the share. As in an agent, it has to be larger than one instance's records.
  const fill = { load: 'fill-state', at: `${at}s`, share: 4 }
  if (members > 4 || random.chance(1, 2)) return [fill]
  // The share is full by then, and has no room for the records of so many instances and proven versions.
  const tiny = { jobs: 40 * members, count: 2, cpu: 1, memory: 4, group: 'tiny' }
  return [fill, { load: 'jobs', at: `${at + 30}s`, ...tiny }]
}

/** Without a full mesh, a few members forward requests as a large cluster does. This has its own random numbers. */
function drawFewLinks(seed: number, members: number): object {
  const isDrawn = members >= 6 && new Random(seed ^ 0x6c696e6b).chance(1, 2)
  return isDrawn ? { protocol: { fullMeshMax: 3, ringsMin: 2, ringsMax: 2 } } : {}
}

/** One run in eight has evictions, by its own random numbers. */
function drawEvictions(seed: number): object[] {
  const random = new Random(seed ^ 0x65766963)
  const at = `${10 + random.below(40)}s`
  return random.chance(1, 8) ? [{ fault: 'evict', at, mean: '40s', times: 2, target: one }] : []
}

/** In one run of eight, all starts wait for a service for a while. */
function drawOutage(seed: number): object[] {
  const random = new Random(seed ^ 0x6f757461)
  const at = `${random.below(50)}s`
  const everywhere = { target: { share: '100%' }, share: '100%', outage: true }
  return random.chance(1, 8) ? [{ fault: 'fail-starts', at, for: '5s..60s', ...everywhere }] : []
}

function drawSystemQuota(seed: number, members: number): Part[] {
  const random = new Random(seed ^ 0x6461656d)
  return random.chance(1, 12) ? [limitedSystemJobs({ random, members, folder: () => ({}) })] : []
}

const occasionalWorkloads = [
  { draw: heldUpdates, oneIn: 6, salt: 0x686f6c64 },
  { draw: sharedVolumes, oneIn: 6, salt: 0x73686172 },
  { draw: handoffs, oneIn: 8, salt: 0x68616e64 },
  { draw: neighbours, oneIn: 8, salt: 0x6e656967 },
  { draw: inPlaceImages, oneIn: 12, salt: 0x696d6167 },
]

/** Each workload has its own random numbers, so adding one leaves the rest of a seed as it is. */
function drawOccasional(seed: number, members: number): object[] {
  return occasionalWorkloads.flatMap(({ draw, oneIn, salt }) => {
    const random = new Random(seed ^ salt)
    return random.chance(1, oneIn) ? draw({ random, members, folder: () => ({}) }) : []
  })
}

/**
 * One run in four has regions behind NAT, sites, or both. It needs two public machines, because one may be destroyed.
 * This has its own random numbers, too.
 */
function drawRegions(seed: number, members: number, hasNat = false): object {
  const random = new Random(seed ^ 0x6e6174)
  if (members < 4 || !(random.chance(1, 4) || hasNat)) return {}
  const { nat, site } = random.pick([
    { nat: true, site: false },
    { nat: true, site: true },
    { nat: false, site: true },
  ])!
  const inside = ['office', 'shop'].map((name) => ({ name, nat: nat || hasNat, site }))
  return { regions: [{ name: 'cloud', weight: 2, site }, ...inside] }
}

function drawFaults(random: Random, isLong: boolean): object[] {
  const all = Object.keys(faults) as DrawnFault[]
  const names = new Set(random.sample([...all, ...frequent], 1 + random.below(4)))
  // A run with rare faults has the calm in which S9 and quota limits are checked.
  const mean = `${(isLong ? 2 : 1) * random.pick([25, 50, 100])!}s`
  return [...names].map((fault) => {
    const lasts = random.pick(['200ms..15s', '5s..80s', isLong ? '150s..240s' : '40s..80s'])!
    return { fault, at: `${3 + random.below(40)}s`, mean, ...faults[fault](lasts, random) }
  })
}

const outages: readonly FaultName[] = [
  'stop-agent',
  'stop-agent',
  'power-off',
  'kill-agent',
  'restart-agent',
]

/** Independent faults rarely strike the same machines. Here some machines come back before their network does. */
function drawEpisode(random: Random, members: number, isLong: boolean): object[] {
  if (!random.chance(1, 3)) return []
  const names = Array.from({ length: members }, (_, index) => `n${index}`)
  const target = { members: random.sample(names, 1 + random.below(members - 1)).sort() }
  const at = 5 + random.below(25)
  const down = 2 + random.below(20)
  const cutAt = `${at + random.below(down)}s`
  return [
    { fault: random.pick(outages), at: `${at}s`, target, for: `${down}s` },
    { fault: 'cut', at: cutAt, target, for: isLong ? '150s..240s' : '60s..100s' },
  ]
}
