/**
 * The measurements of a run. They come from the machines, the network and the runtimes, which know what really happens,
 * and not from the agents. What is called for each event only counts; everything else is sampled on a timer
 * (sample.ts).
 */
import { scheduleOfRun } from '../../protocol/placement/job/scheduled-run.ts'
import { gpuMilliOf, type Resources } from '../../protocol/records/job/resources.ts'
import { type Condition, conditions } from '../base/condition.ts'
import { metricLimits } from '../base/limits.ts'
import type { Work } from '../base/work.ts'
import { Deaths } from './deaths.ts'
import { Histogram } from './histogram.ts'

/** A change of a machine's condition: [time in µs, machine, index in `conditions`]. */
export type Mark = readonly [number, number, number]

export interface TaskSize {
  readonly job: string
  readonly slot: number
  readonly allocation: string
  readonly resources: Resources
}

/** The size of each 64th message is measured. To encode each only for its size would cost more than all the rest. */
const weighedOf = 64
/** The conditions in which others may rightly take a member for dead. */
const apart = new Set<Condition>(['cut off', 'deaf', 'frozen', 'agent down', 'off', 'not there'])

export class Metrics {
  readonly deaths = new Deaths()
  readonly work: Work = { messages: {}, broadcasts: {}, records: {} }
  /** The time from the publication of a broadcast until each member has read it. */
  readonly delivery = new Histogram()
  /** The time from the acknowledgement of a new job until all its slots run. */
  readonly placement = new Histogram()
  /** The same for the jobs with a priority above the usual one. */
  readonly urgent = new Histogram()
  /** The largest share of a second for which an agent was busy, the longest wait for one, and the time of all. */
  readonly agentCpu = { usedPpm: 0, waitUs: 0, totalUs: 0 }
  #firstWantedUs: number | undefined
  #lastPlacedUs = 0
  #placedSlots = 0
  /** Instances that were stopped to make room for others. */
  preemptions = 0
  /** An estimate of the bytes of all direct messages. */
  bytesWeighed = 0
  #unweighed = 0
  readonly marks: Mark[] = []
  /** Marks beyond the limit, which are only counted. */
  marksDropped = 0
  /** The tasks that run now on all machines, and what they take. */
  /** GPUs are counted in thousandths. */
  readonly running = { tasks: 0, cpu: 0, memory: 0, gpu: 0 }
  readonly runningOfJob = new Map<string, number>()
  /** Tasks that began to run, tasks that ended, and starts of a slot as another allocation than before. */
  readonly starts = { tasks: 0, ended: 0, moved: 0 }
  /** The last allocation of each slot. */
  readonly #slots = new Map<string, string>()
  readonly #conditions: number[] = []
  /** New jobs that do not run completely yet: when they were acknowledged, and how many slots they have. */
  readonly #placing = new Map<string, { sinceUs: number; count: number; isUrgent: boolean }>()

  started(machine: number, nowUs: number): void {
    this.deaths.started(machine, nowUs)
    this.mark(machine, 'up', nowUs)
  }

  died(machine: number, others: number, nowUs: number): void {
    this.deaths.died(machine, others, nowUs)
  }

  /** The observer takes the subject for dead. `isConnected` is true if the network lets both hear each other. */
  noticedDown(observer: number, subject: number, isConnected: boolean, nowUs: number): void {
    const isHeard = isConnected && !this.#isApart(observer) && !this.#isApart(subject)
    this.deaths.noticed(observer, subject, isHeard, nowUs)
  }

  #isApart(machine: number): boolean {
    return apart.has(this.conditionOf(machine))
  }

  mark(machine: number, condition: Condition, nowUs: number): void {
    const number = conditions.indexOf(condition)
    if (this.#conditions[machine] === number) return
    this.#conditions[machine] = number
    if (this.marks.length < metricLimits.marks) this.marks.push([nowUs, machine, number])
    else this.marksDropped++
  }

  conditionOf(machine: number): Condition {
    return conditions[this.#conditions[machine] ?? conditions.length - 1]!
  }

  /** Call this for each message. Returns true if the size of this one is to be measured. */
  isToWeigh(): boolean {
    this.#unweighed++
    if (this.#unweighed < weighedOf) return false
    this.#unweighed = 0
    return true
  }

  weigh(bytes: number): void {
    this.bytesWeighed += weighedOf * bytes
  }

  /** A new job with so many slots was acknowledged. */
  wanted(job: string, count: number, nowUs: number, isUrgent = false): void {
    if (count === 0) return
    this.#firstWantedUs ??= nowUs
    if ((this.runningOfJob.get(job) ?? 0) >= count) this.#placed(0, isUrgent)
    else this.#placing.set(job, { sinceUs: nowUs, count, isUrgent })
  }

  /** Instances a second, from the first acknowledged job until the last first start of an instance. */
  placementRate(): number | undefined {
    const us = this.#lastPlacedUs - (this.#firstWantedUs ?? Number.POSITIVE_INFINITY)
    return us > 0 ? (this.#placedSlots * 1_000_000) / us : undefined
  }

  #placed(afterUs: number, isUrgent: boolean): void {
    this.placement.add(afterUs)
    if (isUrgent) this.urgent.add(afterUs)
  }

  taskStarted({ job, slot, allocation, resources }: TaskSize, nowUs: number): void {
    this.starts.tasks++
    const before = this.#slots.get(`${job}/${slot}`)
    if (before === undefined) {
      this.#placedSlots++
      this.#lastPlacedUs = nowUs
    }
    if (before !== allocation) this.#slots.set(`${job}/${slot}`, allocation)
    if (before !== undefined && before !== allocation) this.starts.moved++
    this.#add(resources, 1)
    const running = (this.runningOfJob.get(job) ?? 0) + 1
    this.runningOfJob.set(job, running)
    const placing = this.#placing.get(job)
    if (placing === undefined || running < placing.count) return
    this.#placing.delete(job)
    this.#placed(nowUs - placing.sinceUs, placing.isUrgent)
  }

  taskEnded({ job, slot, resources }: Pick<TaskSize, 'job' | 'slot' | 'resources'>): void {
    this.starts.ended++
    // Each run of a schedule has a name of its own, and there may be a million of them.
    if (scheduleOfRun(job) !== undefined) this.#slots.delete(`${job}/${slot}`)
    this.#add(resources, -1)
    const left = (this.runningOfJob.get(job) ?? 0) - 1
    if (left > 0) this.runningOfJob.set(job, left)
    else this.runningOfJob.delete(job)
  }

  #add(resources: Resources, sign: 1 | -1): void {
    this.running.tasks += sign
    this.running.cpu += sign * resources.cpu
    this.running.memory += sign * resources.memory
    this.running.gpu += sign * gpuMilliOf(resources)
  }
}
