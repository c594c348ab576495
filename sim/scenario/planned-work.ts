/** Predicts from a scenario when tasks start and end, and when nodes fail and return. */
import { clamp } from '../../protocol/base/integer.ts'
import { minHealthyDefault } from '../../protocol/records/job/update.ts'
import { naturalLog } from '../base/distribution.ts'
import { countRange, durationRangeUs, durationUs, sharePpm } from '../base/quantity.ts'
import type { Topology } from '../network/topology.ts'
import type { FaultShape, Target } from './fault-shape.ts'
import type { Scenario } from './shape.ts'
import type { ArrivalsShape, JobsShape, WorkloadShape } from './workload-shape.ts'

interface Tasks {
  starts: number
  ends: number
}

export interface PlannedWork {
  starts: number
  /** The records of allocations that each member applies. */
  records: number
  /** The deaths and returns that each member learns of. */
  changes: number
  /** The broadcasts that carry records. */
  broadcasts: number
}

/** Times count from the start of the safety phase. */
interface Span {
  readonly fromUs: number
  readonly toUs: number
}

/** Work that becomes due evenly over a time. */
export type Burst = Span & Partial<PlannedWork>

/** From the start of an instance until it is stable. */
const stableUs = durationUs(minHealthyDefault)

/** Members that fail together are declared down one by one, within this time. */
const detectionUs = 3_000_000

/** The first batches of a burst go out alone, until the members notice it and gather them. */
const broadcastsMax = { atOnce: 25, perSecond: 7 }

/** Faults that the other members see as a death and a return. */
const outages: ReadonlySet<FaultShape['fault']> = new Set([
  'kill-agent',
  'restart-agent',
  'stop-agent',
  'power-off',
  'freeze',
  'destroy',
  'replace',
  'roll-back-disk',
  'cut',
  'flap',
] as const)

/** Faults after which the instances of the targets run elsewhere. */
const displacing: ReadonlySet<FaultShape['fault']> = new Set([
  'stop-agent',
  'power-off',
  'destroy',
  'replace',
  'cut',
  'drain',
] as const)

export function plannedBursts(scenario: Scenario, topology: Topology): Burst[] {
  const bursts: Burst[] = []
  let running = 0
  for (const load of scenario.workload) {
    const { starts, ends } = tasksOf(load, running, scenario)
    const span = spanOf(load, scenario)
    running = Math.max(0, running + starts - ends)
    bursts.push(...starting(span, starts), ending(later(span, starts > 0 ? stableUs : 0), ends))
    if (load.load === 'arrivals') bursts.push({ ...span, broadcasts: arrivalsOf(load, scenario) })
  }
  bursts.push(...scenario.faults.flatMap((it) => burstsOf(it, running, scenario, topology)))
  return bursts.map((burst) => ({ broadcasts: broadcastsOf(burst), ...burst }))
}

/** A record that comes alone has its own broadcast. Those of a dense burst share a few. */
function broadcastsOf({ records = 0, fromUs, toUs }: Burst): number {
  const { atOnce, perSecond } = broadcastsMax
  return Math.min(records, atOnce + (perSecond * Math.max(0, toUs - fromUs)) / 1_000_000)
}

/** The work that is due before this time. */
export function workUntil(bursts: readonly Burst[], untilUs: number): PlannedWork {
  const work = { starts: 0, records: 0, changes: 0, broadcasts: 0 }
  for (const burst of bursts) {
    const lengthUs = Math.max(1, burst.toUs - burst.fromUs)
    const share = clamp((untilUs - burst.fromUs) / lengthUs, 0, 1)
    for (const kind of Object.keys(work) as (keyof PlannedWork)[])
      work[kind] += share * (burst[kind] ?? 0)
  }
  return work
}

/** An allocation is broadcast when it runs, when it is stable, when it has ended, and often while it stops. */
export function recordsOf(starts: number, ends: number): number {
  return 2 * starts + 1.5 * ends
}

function starting(span: Span, starts: number): Burst[] {
  return [
    { ...span, starts, records: starts },
    { ...later(span, stableUs), records: starts },
  ]
}

function ending(span: Span, ends: number): Burst {
  return { ...span, records: recordsOf(0, ends) }
}

function burstsOf(
  fault: FaultShape,
  running: number,
  scenario: Scenario,
  topology: Topology,
): Burst[] {
  if (!('target' in fault)) return []
  const members = scenario.members.count
  const safetyUs = durationUs(scenario.durations.safety)
  const size = Math.min(members, sizeOf(fault.target, members, topology))
  // Each side of a partition takes the other for dead.
  const lost = fault.fault === 'cut' ? 2 * Math.min(size, members - size) : size
  const struck = strikesOf(fault, safetyUs) * lost
  const span = spanOf(fault, scenario)
  const { min, max } = durationRangeUs(('for' in fault && fault.for) || scenario.durations.safety)
  const repair = {
    fromUs: Math.min(safetyUs, span.fromUs + min),
    toUs: Math.min(safetyUs, span.toUs + max),
  }
  const changes = outages.has(fault.fault) ? struck : 0
  // Members that fail together do not notice each other's death.
  const witnesses = 'within' in fault && fault.within ? 1 : 1 - size / members
  const moved = displacing.has(fault.fault) ? (running * struck) / members : 0
  return [
    { ...span, changes: changes * witnesses },
    ...starting({ ...span, toUs: span.toUs + (changes > 0 ? detectionUs : 0) }, moved),
    { ...repair, changes },
    ending(fault.fault === 'drain' ? later(span, stableUs) : repair, moved),
  ]
}

type Timing = {
  readonly [field in 'at' | 'until' | 'within' | 'every' | 'mean']?: string | undefined
}

function spanOf(timing: Timing, { durations }: Scenario): Span {
  const { at = '0s', until = durations.safety, within = '0s', every, mean } = timing
  const fromUs = durationUs(at)
  const isRepeated = (every ?? mean) !== undefined
  return { fromUs, toUs: isRepeated ? durationUs(until) : fromUs + durationUs(within) }
}

function later({ fromUs, toUs }: Span, byUs: number): Span {
  return { fromUs: fromUs + byUs, toUs: toUs + byUs }
}

/** `running` instances are there from earlier loads. */
function tasksOf(load: WorkloadShape, running: number, scenario: Scenario): Tasks {
  switch (load.load) {
    case 'jobs': {
      const starts = Math.min(
        load.fill === undefined ? Infinity : filling(load, scenario),
        load.jobs === undefined ? Infinity : load.jobs * meanOf(load.count, load.sizes),
      )
      return { starts, ends: load.runs === undefined ? 0 : starts }
    }
    case 'arrivals':
      return arriving(load, scenario)
    case 'scale': {
      const added = running * shareOf(load.share) * ((load.times ?? 1) - 1)
      return { starts: Math.max(0, added), ends: Math.max(0, -added) }
    }
    case 'edit':
      return { starts: running * shareOf(load.share), ends: running * shareOf(load.share) }
    case 'delete':
      return { starts: 0, ends: running * shareOf(load.share) }
    case 'framework':
      return { starts: load.tasks, ends: load.tasks }
    default:
      return { starts: 0, ends: 0 }
  }
}

function arrivalsOf(load: ArrivalsShape, { durations }: Scenario): number {
  const forUs = Math.max(0, durationUs(load.until ?? durations.safety) - durationUs(load.at))
  const ofPeak = load.period === undefined ? 1 : (1 + shareOf(load.low)) / 2
  return (ofPeak * forUs) / Math.max(1, durationUs(load.mean))
}

function arriving(load: ArrivalsShape, scenario: Scenario): Tasks {
  const arrivals = arrivalsOf(load, scenario)
  const { submit, scale, edit, delete: deletes } = load.acts
  const weights = Math.max(1, submit + scale + edit + deletes)
  const perWeight = (arrivals * meanOf(load.count, load.sizes)) / weights
  // A new random count adds or removes about a quarter of a job's instances.
  const replaced = edit + scale / 4
  const ended = load.runs === undefined ? deletes : submit
  return { starts: perWeight * (submit + replaced), ends: perWeight * (ended + replaced) }
}

function filling(load: JobsShape, { members: { count, classes } }: Scenario): number {
  const weights = classes.reduce((sum, { weight }) => sum + weight, 0)
  const fitting = (resource: 'cpu' | 'memory') =>
    classes.reduce((sum, each) => sum + each.weight * each[resource], 0) /
    meanOf(load[resource], load.sizes)
  return (
    (count * shareOf(load.fill ?? '0%') * Math.min(fitting('cpu'), fitting('memory'))) / weights
  )
}

function strikesOf({ at, every, mean, times, until }: FaultShape, safetyUs: number): number {
  const interval = every ?? mean
  if (interval === undefined) return 1
  const forUs = (until === undefined ? safetyUs : durationUs(until)) - durationUs(at)
  const strikes = Math.ceil(Math.max(0, forUs) / Math.max(1, durationUs(interval)))
  return Math.min(strikes, times ?? strikes)
}

function sizeOf(target: Target, members: number, topology: Topology): number {
  if (target.count !== undefined) return meanOf(target.count)
  if (target.share !== undefined) return members * shareOf(target.share)
  const racks = target.racks ?? target.busiestRacks
  if (target.rack !== undefined || racks !== undefined)
    return (members * (racks ?? 1)) / topology.rackNames.length
  if (target.region !== undefined || target.regions !== undefined)
    return (members * (target.regions ?? 1)) / topology.regions.length
  if (target.class !== undefined) return members / topology.classes.length
  return target.members?.length ?? 1
}

function meanOf(written: number | string, spread: JobsShape['sizes'] = 'even'): number {
  const { min, max } = countRange(written)
  const least = Math.max(1, min)
  if (spread === 'even' || max <= least) return (min + max) / 2
  // The mean of a bounded Pareto distribution, whose draws are rounded down.
  return Math.max(least, (least * max * naturalLog(max / least)) / (max - least) - 0.5)
}

function shareOf(written: string): number {
  return sharePpm(written) / 1_000_000
}
