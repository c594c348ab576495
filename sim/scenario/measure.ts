/**
 * The measures of a run. Expectations, the table, the JSON report and the comparison of two runs use these names.
 * Durations are in microseconds and shares in parts per million.
 */
import type { Resources } from '../../protocol/records/job/resources.ts'

export type Unit = 'duration' | 'share' | 'count' | 'rate'

export interface Measure {
  readonly unit: Unit
  readonly about: string
  /** Which of two values is better; undefined if neither is. */
  readonly better?: 'less' | 'more'
}

const less = 'less'
const more = 'more'

export const measures = {
  boot: {
    unit: 'duration',
    better: less,
    about: 'from the start until all nodes see each other',
  },
  converged: {
    unit: 'duration',
    better: less,
    about: 'from the repair until the cluster has converged',
  },
  deaths: { unit: 'count', about: 'agents and machines that died' },
  'detection.p50': {
    unit: 'duration',
    better: less,
    about: 'from a failure until each other node knows',
  },
  'detection.p99': {
    unit: 'duration',
    better: less,
    about: 'from a failure until each other node knows',
  },
  'detection.max': {
    unit: 'duration',
    better: less,
    about: 'from a failure until the last node knows',
  },
  falseDeaths: { unit: 'count', better: less, about: 'live nodes wrongly declared down' },
  'delivery.p50': {
    unit: 'duration',
    better: less,
    about: 'from publishing a broadcast until each node has it',
  },
  'delivery.p99': {
    unit: 'duration',
    better: less,
    about: 'from publishing a broadcast until each node has it',
  },
  'delivery.max': {
    unit: 'duration',
    better: less,
    about: 'from publishing a broadcast until the last node has it',
  },
  'placement.p50': {
    unit: 'duration',
    better: less,
    about: 'from the acknowledgement of a job until all of it runs',
  },
  'placement.p99': {
    unit: 'duration',
    better: less,
    about: 'from the acknowledgement of a job until all of it runs',
  },
  'placement.rate': {
    unit: 'rate',
    better: more,
    about: 'instances started per second, from the first job until the last instance',
  },
  'agent.cpu': {
    unit: 'share',
    better: less,
    about: 'of a core, in the busiest second of any agent',
  },
  'agent.wait': {
    unit: 'duration',
    better: less,
    about: 'the longest that an event waited for a busy agent',
  },
  'urgent.p99': {
    unit: 'duration',
    better: less,
    about: 'the same for jobs with a priority above 50',
  },
  preemptions: { unit: 'count', better: less, about: 'instances preempted for others' },
  running: { unit: 'share', better: more, about: 'desired instances that run at the end' },
  'running.least': {
    unit: 'share',
    better: more,
    about: 'desired instances of placed jobs that ran at the worst moment',
  },
  'running.beforeRepair': {
    unit: 'share',
    better: more,
    about: 'desired instances that ran just before lost nodes returned',
  },
  recovery: {
    unit: 'duration',
    better: less,
    about: 'from the loss of nodes until all instances ran again, at the worst',
  },
  acknowledged: { unit: 'count', about: 'writes acknowledged' },
  refused: { unit: 'count', better: less, about: 'writes refused' },
  starts: { unit: 'count', better: less, about: 'tasks started' },
  'starts.aborted': {
    unit: 'count',
    about: 'of those, starts that the simulated runtime then failed at random',
  },
  moves: {
    unit: 'count',
    better: less,
    about: 'instances that were restarted as another allocation',
  },
  requests: { unit: 'count', about: 'requests of clients' },
  'requests.failed': { unit: 'count', better: less, about: 'requests that got no answer' },
  'requests.wait': { unit: 'duration', better: less, about: 'the longest that a request waited' },
  'scaling.follow': {
    unit: 'duration',
    better: less,
    about: 'from a step of the load until the instances fit it, at the worst',
  },
  'scaling.flaps': { unit: 'count', better: less, about: 'changes of a count against the load' },
  'machines.added': { unit: 'count', about: 'machines that pools have got' },
  'machines.removed': { unit: 'count', about: 'machines that pools have given back' },
  'rebalance.planned': { unit: 'share', about: 'instances that rebalances have planned to move' },
  'rebalance.made': {
    unit: 'share',
    better: more,
    about: 'those of them that run on the planned node at the end',
  },
  'rebalance.others': {
    unit: 'count',
    better: less,
    about: 'other instances that have changed their node since the first rebalance',
  },
  'rebalance.below': {
    unit: 'count',
    better: less,
    about:
      'services that ran fewer instances than their minHealthy since then, for whatever reason',
  },
  'framework.tasks': { unit: 'count', about: 'tasks that Mesos frameworks have launched' },
  'framework.finished': { unit: 'count', better: more, about: 'those of them that have finished' },
  'framework.lost': {
    unit: 'count',
    better: less,
    about: 'those of them that were dropped or are gone',
  },
  'framework.updates': { unit: 'count', about: 'different updates that they have acknowledged' },
  'framework.repeats': { unit: 'count', better: less, about: 'updates that they got once more' },
  'framework.disorder': {
    unit: 'count',
    better: less,
    about: 'tasks whose updates came out of their order',
  },
  'framework.failovers': { unit: 'count', about: 'times that they have subscribed again' },
  copies: { unit: 'rate', better: less, about: 'copies of a broadcast that a node receives' },
  messages: { unit: 'rate', better: less, about: 'messages that a node sends per second' },
  bytes: { unit: 'rate', better: less, about: 'bytes that a node sends per second' },
  'utilisation.cpu': { unit: 'share', about: 'the largest share of the CPU that tasks had' },
  'utilisation.memory': { unit: 'share', about: 'the largest share of the memory that tasks had' },
  'utilisation.gpu': { unit: 'share', about: 'the largest share of the GPUs that tasks had' },
  lookups: { unit: 'count', about: 'lookups of services' },
  'lookups.failed': {
    unit: 'count',
    better: less,
    about: 'lookups that led to no running instance',
  },
  'lookups.p99': {
    unit: 'duration',
    better: less,
    about: 'until the DHT names a provider, or has none',
  },
  'agent.time': { unit: 'duration', better: less, about: 'the CPU time of an average agent' },
  'agent.state': {
    unit: 'count',
    better: less,
    about: 'bytes of memory for the records of an average agent at the end',
  },
} as const satisfies { readonly [name: string]: Measure }

export type MeasureName = keyof typeof measures
export const measureNames = Object.keys(measures) as MeasureName[]

/** A measure is undefined if there was nothing to measure. */
export type Measured = { readonly [name in MeasureName]: number | undefined }

export function isMeasure(name: string): name is MeasureName {
  return Object.hasOwn(measures, name)
}

/** Writes a value with its unit. */
export function written(unit: Unit, value: number | undefined): string {
  if (value === undefined) return '–'
  switch (unit) {
    case 'duration':
      return writtenDuration(value)
    case 'share':
      return `${trimmed(value / 10_000, 1)} %`
    case 'count':
      return grouped(value)
    case 'rate':
      return value >= 100 ? grouped(Math.round(value)) : trimmed(value, 2)
  }
}

export function writtenDuration(us: number): string {
  if (us === 0) return '0 s'
  if (us < 1000) return `${Math.round(us)} µs`
  if (us < 1_000_000) return `${trimmed(us / 1000, us < 10_000 ? 1 : 0)} ms`
  if (us < 120_000_000) return `${trimmed(us / 1_000_000, us < 10_000_000 ? 2 : 1)} s`
  const seconds = Math.round(us / 1_000_000)
  return `${Math.floor(seconds / 60)} min ${seconds % 60} s`
}

/** Writes a whole number such as `1,234,567`. */
export function grouped(value: number): string {
  return String(Math.round(value)).replace(/\B(?=(\d{3}){1,7}$)/g, ',')
}

/** Writes a count such as `1 slot` or `1,234 slots`. */
export function counted(count: number, what: string): string {
  return `${grouped(count)} ${what}${count === 1 ? '' : 's'}`
}

/** Writes such as `2 instances (2,000 millicores, 512 MiB)`. */
export function writtenShortage(instances: number, { cpu, memory, disk, gpu }: Resources): string {
  const amounts = [`${grouped(cpu)} millicores`, `${grouped(memory)} MiB`]
  if (disk > 0) amounts.push(`${grouped(disk)} MiB of disk`)
  if (gpu > 0) amounts.push(counted(gpu, 'GPU'))
  return `${counted(instances, 'instance')} (${amounts.join(', ')})`
}

function trimmed(value: number, digits: number): string {
  const text = value.toFixed(digits)
  return text.includes('.') ? text.replace(/\.?(?<!0)0+$/, '') : text
}
