/**
 * Estimates what a run will take before it starts. Every member applies every record and every change of a member, so
 * the cost is mostly the product of the members and the changes. The factors are fitted to runs of `rack-loss` and
 * `many-instances` with 12 to 600 members on a busy virtual machine.
 */
import { countRange, durationUs, sharePpm } from '../base/quantity.ts'
import type { Topology } from '../network/topology.ts'
import type { FaultShape, Target } from './fault-shape.ts'
import type { Scenario } from './shape.ts'
import type { JobsShape, WorkloadShape } from './workload-shape.ts'

export interface Estimate {
  readonly cpuMs: number
  readonly memoryMiB: number
}

const cpuMs = { member: 10, instance: 3, outageAtMember: 1 }
/** Members with a CPU cost are for loads that come in large batches, which share the cost of a step. */
const cpuMsOfRecordAtMember = { usual: 0.09, batched: 0.03 }
const memoryMiB = { least: 300, member: 0.25, instance: 0.01 }
const bytesOfRecordAtMember = 50
/** An allocation is broadcast when it runs, and again when it is stable. */
const recordsPerInstance = 2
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

/** What a run does, or has done so far. */
export interface Work {
  readonly instances: number
  readonly outages: number
  /** The share of the run's simulated time. */
  readonly time: number
}

export function estimate(scenario: Scenario, topology: Topology): Estimate {
  return costOf(plannedWork(scenario, topology), scenario)
}

export function plannedWork(scenario: Scenario, topology: Topology): Work {
  const members = scenario.members.count
  const safetyUs = durationUs(scenario.durations.safety)
  let instances = 0
  for (const load of scenario.workload) instances += instancesOf(load, instances, scenario)
  let struck = 0
  for (const fault of scenario.faults)
    if (outages.has(fault.fault) && 'target' in fault)
      struck += strikesOf(fault, safetyUs) * sizeOf(fault.target, members, topology)
  return { instances, outages: struck, time: 1 }
}

export function costOf({ instances, outages: struck, time }: Work, scenario: Scenario): Estimate {
  const members = scenario.members.count
  const records = recordsPerInstance * instances + (scenario.start === 'cold' ? members : 0)
  const recordMs = cpuMsOfRecordAtMember[scenario.cpuCost ? 'batched' : 'usual']
  const atMemberMs = time * cpuMs.member + records * recordMs + struck * cpuMs.outageAtMember
  const atMemberMiB = memoryMiB.member + (records * bytesOfRecordAtMember) / 2 ** 20
  return {
    cpuMs: members * atMemberMs + instances * cpuMs.instance,
    memoryMiB: memoryMiB.least + members * atMemberMiB + instances * memoryMiB.instance,
  }
}

/** The instances that the load starts or stops, if earlier loads have started `before`. */
function instancesOf(load: WorkloadShape, before: number, scenario: Scenario): number {
  switch (load.load) {
    case 'jobs':
      return Math.min(
        load.fill === undefined ? Infinity : filling(load, scenario),
        load.jobs === undefined ? Infinity : load.jobs * meanOf(load.count),
      )
    case 'arrivals': {
      const forUs = durationUs(load.until ?? scenario.durations.safety) - durationUs(load.at)
      return (Math.max(0, forUs) / Math.max(1, durationUs(load.mean))) * meanOf(load.count)
    }
    case 'scale':
    case 'edit':
    case 'delete':
      return before * shareOf(load.share) * (load.times ?? 1)
    case 'framework':
      return load.tasks
    default:
      return 0
  }
}

function filling(load: JobsShape, { members: { count, classes } }: Scenario): number {
  const weights = classes.reduce((sum, { weight }) => sum + weight, 0)
  const fitting = (resource: 'cpu' | 'memory') =>
    classes.reduce((sum, each) => sum + each.weight * each[resource], 0) / meanOf(load[resource])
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

function meanOf(written: number | string): number {
  const { min, max } = countRange(written)
  return (min + max) / 2
}

function shareOf(written: string): number {
  return sharePpm(written) / 1_000_000
}
