/** Predicts from a scenario how many tasks start and end, and how many nodes fail. */
import { naturalLog } from '../base/distribution.ts'
import { countRange, durationUs, sharePpm } from '../base/quantity.ts'
import type { Topology } from '../network/topology.ts'
import type { FaultShape, Target } from './fault-shape.ts'
import type { Scenario } from './shape.ts'
import type { ArrivalsShape, JobsShape, WorkloadShape } from './workload-shape.ts'

interface Tasks {
  starts: number
  ends: number
}

export interface PlannedWork extends Tasks {
  outages: number
}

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

/** The work that begins from this time of the safety phase on. */
export function plannedWork(scenario: Scenario, topology: Topology, fromUs = 0): PlannedWork {
  const members = scenario.members.count
  const safetyUs = durationUs(scenario.durations.safety)
  const work = { starts: 0, ends: 0, outages: 0 }
  let running = 0
  for (const load of scenario.workload) {
    const { starts, ends } = tasksOf(load, running, scenario)
    const share = shareFrom(fromUs, load, safetyUs)
    running = Math.max(0, running + starts - ends)
    work.starts += share * starts
    work.ends += share * ends
  }
  for (const fault of scenario.faults) {
    if (!('target' in fault)) continue
    const strikes = shareFrom(fromUs, fault, safetyUs) * strikesOf(fault, safetyUs)
    const size = Math.min(members, sizeOf(fault.target, members, topology))
    if (outages.has(fault.fault)) work.outages += strikes * size
    if (!displacing.has(fault.fault)) continue
    const moved = (strikes * running * size) / members
    work.starts += moved
    work.ends += moved
  }
  return work
}

type Timing = {
  readonly [field in 'at' | 'until' | 'within' | 'every' | 'mean']?: string | undefined
}

/** The share of a load or fault that comes from this time on. */
function shareFrom(fromUs: number, timing: Timing, safetyUs: number): number {
  const { at = '0s', until, within = '0s', every, mean } = timing
  const beginUs = durationUs(at)
  if (fromUs <= beginUs) return 1
  const untilUs = until === undefined ? safetyUs : durationUs(until)
  const endUs = (every ?? mean) === undefined ? beginUs + durationUs(within) : untilUs
  return fromUs >= endUs ? 0 : (endUs - fromUs) / (endUs - beginUs)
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

function arriving(load: ArrivalsShape, { durations }: Scenario): Tasks {
  const forUs = Math.max(0, durationUs(load.until ?? durations.safety) - durationUs(load.at))
  const ofPeak = load.period === undefined ? 1 : (1 + shareOf(load.low)) / 2
  const arrivals = (ofPeak * forUs) / Math.max(1, durationUs(load.mean))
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
