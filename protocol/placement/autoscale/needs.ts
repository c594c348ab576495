/**
 * How many instances each metric of a job needs, by what the members have reported. A reading may be incomplete, so a
 * need is a range. Instances are added only for what is surely needed, and stopped only if they are surely not.
 */
import type { AutoscaleSpec } from '../../records/job/autoscale.ts'
import type { Resources } from '../../records/job/resources.ts'
import type { JobLoad } from '../state/message.ts'

export const metrics = ['requests', 'concurrency', 'cpu', 'memory', 'queue', 'query'] as const
export type Metric = (typeof metrics)[number]

export interface Reading {
  readonly metric: Metric
  readonly target: number
  /** It is the average of the instances for `cpu` and `memory`, and else that of the whole job. */
  readonly value?: number
  /** Why there is no value. */
  readonly trouble?: string
}

export interface Need extends Reading {
  readonly least: number
  readonly most: number
}

/** A load that is within a tenth of the target changes nothing, as in Kubernetes. */
const tolerancePercent = 10

export interface Scaled {
  readonly policy: AutoscaleSpec
  readonly count: number
  /** What one instance asks for. */
  readonly resources: Pick<Resources, 'cpu' | 'memory'>
}

export function needsOf({ policy, count, resources }: Scaled, loads: readonly JobLoad[]): Need[] {
  const sum = (field: 'requests' | 'open' | 'cpu' | 'memory' | 'instances') =>
    loads.reduce((total, load) => total + (load[field] ?? 0), 0)
  return metrics.flatMap((metric): Need | [] => {
    const given = policy[metric]
    if (given === undefined) return []
    const aim = { metric, target: typeof given === 'number' ? given : given.target }
    if (metric === 'requests') return ofTotal(aim, sum('requests'), count)
    if (metric === 'concurrency') return ofTotal(aim, 1000 * sum('open'), count)
    const unknown = (trouble: string) => ({ ...aim, trouble, least: 0, most: count })
    if (metric === 'cpu' || metric === 'memory')
      return resources[metric] === 0
        ? unknown(
            'the tasks request none, so there is no percentage to compute: give them a request',
          )
        : ofInstances(aim, sum(metric), sum('instances'), count)
    const { value, trouble = 'not read yet' } =
      loads.find((load) => load[metric] !== undefined)?.[metric] ?? {}
    return value === undefined ? unknown(trouble) : ofTotal(aim, value, count)
  })
}

/** Whether somebody calls the job, or is connected to it. */
export function isCalled(loads: readonly JobLoad[]): boolean {
  return loads.some(({ requests = 0, open = 0 }) => requests + open > 0)
}

/** `total` is in thousandths. */
function ofTotal(aim: Reading, total: number, count: number): Need {
  const wanted = instancesFor(total, aim.target, count)
  return { ...aim, value: total / 1000, least: wanted, most: wanted }
}

/**
 * An instance that was not measured, as one that still starts, may be idle or at its target. Even an idle instance
 * uses something, so these metrics never keep the last one awake.
 */
function ofInstances(aim: Reading, total: number, measured: number, count: number): Need {
  const unknown = 1000 * aim.target * Math.max(0, count - measured)
  // During a roll-out there are more instances than slots, and each has its memory however little it does.
  const ofSlots =
    aim.metric === 'memory' && measured > count ? Math.floor((total * count) / measured) : total
  const wanted = (load: number) => {
    const instances = instancesFor(load, aim.target, count)
    return instances > 1 ? instances : 0
  }
  const read =
    measured > 0
      ? { value: Math.round(total / measured) / 1000 }
      : { trouble: 'no healthy instance has been measured yet' }
  return { ...aim, ...read, least: wanted(ofSlots), most: wanted(ofSlots + unknown) }
}

function instancesFor(total: number, target: number, count: number): number {
  const capacity = 1000 * target * count
  const isNear = Math.abs(total - capacity) <= (capacity / 100) * tolerancePercent
  return isNear ? count : Math.ceil(total / (1000 * target))
}

/** Puts a reading into words, such as `950 requests a second (120 for each instance)`. */
export function describeReading({ metric, target, value, trouble }: Reading): string {
  if (value === undefined) return `${metric} is not known: ${trouble}`
  const amount = value >= 10 ? Math.round(value) : Math.round(value * 10) / 10
  if (metric === 'cpu' || metric === 'memory')
    return `${metric} is at ${amount} % (the target is ${target} %)`
  const said = {
    requests: `${amount} requests per second`,
    concurrency: `${amount} requests or connections are open`,
    queue: `${amount} queued`,
    query: `the query returns ${amount}`,
  }
  return `${said[metric]} (${target} for each instance)`
}
