/**
 * Plays the clients of a service with `autoscale`, and the agents that measure them. Requests arrive at random at a few
 * machines with an ingress. Each of those passes them on to the instances that its own core knows as healthy, as fast
 * as these can answer, and lets the rest wait. Times and limits are those of node/features/ingress/ and
 * node/features/autoscale/.
 *
 * It is a flow, and no request is an event. One that goes to an instance that has ended fails, as a POST may. A cut of
 * the network stops no request, and an instance answers as soon as it runs.
 */
import type { JobId } from '../../protocol/base/id.ts'
import type { Random } from '../../protocol/base/random.ts'
import { reportMs } from '../../protocol/placement/autoscale/scaled-job.ts'
import type { JobLoad } from '../../protocol/placement/state/message.ts'
import { wakeTimeoutMs } from '../../protocol/records/job/autoscale.ts'
import { exponential } from '../base/distribution.ts'
import { durationUs } from '../base/quantity.ts'
import type { Machine } from '../machine/machine.ts'
import { follow } from '../machine/readers.ts'
import type { TrafficShape } from '../scenario/workload-shape.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { Following } from './following.ts'

export const stepUs = 250_000
const second = 1_000_000
/** A proxy tells the rate of 2.5 s. */
const stepsOfRate = 10
const stepsOfReport = (1000 * reportMs) / stepUs
const timeoutUs = 60 * second
const waitingMax = 5000

interface Ingress {
  readonly machine: Machine
  /** How many have arrived in each of the last steps. */
  readonly arrivals: number[]
  /** The oldest come first. */
  waiting: { readonly atUs: number; count: number }[]
}

export function specOfTraffic({ job: id, autoscale, cpu, memory }: TrafficShape) {
  const task = {
    name: 'main',
    process: { command: ['sleep', 'infinity'] },
    resources: { cpu, memory },
  }
  const tasks = [{ ...task, ports: [{ name: 'http' }] }]
  return { id, autoscale, tasks, services: [{ name: id, port: 'http' }] }
}

export class Traffic {
  readonly counts = { sent: 0, failed: 0, longestWaitUs: 0 }
  readonly following: Following
  readonly #simulator: Simulator
  readonly #shape: TrafficShape
  readonly #random: Random
  readonly #ingresses: Ingress[]
  readonly #beganUs: number
  /** By allocation: how many it has answered since its last report. */
  readonly #answered = new Map<string, number>()
  readonly #reporters = new Set<Machine>()
  #steps = 0

  constructor(simulator: Simulator, shape: TrafficShape, random: Random) {
    this.#simulator = simulator
    this.#shape = shape
    this.#random = random
    this.#beganUs = simulator.nowUs
    this.following = new Following(shape)
    this.#ingresses = simulator.machines
      .slice(0, shape.ingresses)
      .map((machine) => ({ machine, arrivals: [], waiting: [] }))
  }

  /** It has to be called each `stepUs`. */
  step(): void {
    const { nowUs } = this.#simulator
    const rate = this.#shape.rates.findLast(
      ({ at }) => durationUs(at) <= nowUs - this.#beganUs,
    )?.rate
    const open = this.#ingresses.filter(({ machine }) => machine.isUp)
    const served = open.map((ingress) => {
      this.#arrive(ingress, (rate ?? 0) / open.length)
      return this.#pass(ingress, open.length)
    })
    this.#steps++
    this.#report(open, rate ?? 0)
    const count = open[0]?.machine.core.view().autoscale(this.#shape.job)?.count
    if (rate !== undefined && count !== undefined)
      this.following.note({ rate, count, serving: served }, nowUs)
  }

  #arrive({ arrivals, waiting }: Ingress, rate: number): void {
    let count = 0
    // The gaps are in nanoseconds, so that their rounding does not raise a high rate.
    const gap = () => exponential(this.#random, (1000 * second) / rate)
    if (rate > 0) for (let atNs = gap(); atNs < 1000 * stepUs; atNs += gap()) count++
    if (arrivals.push(count) > stepsOfRate) arrivals.shift()
    const taken = Math.min(count, waitingMax - sum(waiting.map((each) => each.count)))
    if (taken > 0) waiting.push({ atUs: this.#simulator.nowUs, count: taken })
    this.counts.sent += count
    this.counts.failed += count - taken
  }

  /** Returns how many instances the ingress knows that can answer. */
  #pass(ingress: Ingress, ingresses: number): number {
    const { nowUs, byId } = this.#simulator
    const { job, serves, autoscale } = this.#shape
    follow(ingress.machine, [job])
    const known =
      ingress.machine.core
        .view()
        .service(job)
        ?.endpoints.filter(({ healthy }) => healthy) ?? []
    const running = known.filter(({ member, allocation }) =>
      byId
        .get(member)!
        .runtime.running()
        .some((task) => task.allocation === allocation),
    )
    let room = Math.ceil((known.length * serves * stepUs) / second / ingresses)
    let passed = 0
    for (const each of ingress.waiting) {
      const count = Math.min(room, each.count)
      if (count > 0)
        this.counts.longestWaitUs = Math.max(this.counts.longestWaitUs, nowUs - each.atUs)
      each.count -= count
      room -= count
      passed += count
    }
    this.counts.failed += Math.ceil(
      (passed * (known.length - running.length)) / (known.length || 1),
    )
    for (const { allocation } of running)
      this.#answered.set(allocation, (this.#answered.get(allocation) ?? 0) + passed / known.length)
    const patienceUs = known.length === 0 ? 1000 * wakeTimeoutMs(autoscale) : timeoutUs
    const isLate = ({ atUs }: Ingress['waiting'][number]) => nowUs - atUs >= patienceUs
    this.counts.failed += sum(ingress.waiting.filter(isLate).map(({ count }) => count))
    ingress.waiting = ingress.waiting.filter((each) => each.count > 0 && !isLate(each))
    return running.length
  }

  /** Each agent has its own beat. The queue is what waits at all ingresses, and the query gives the rate. */
  #report(open: readonly Ingress[], rate: number): void {
    const { job, autoscale } = this.#shape
    const view = open[0]?.machine.core.view()
    if (view === undefined) return
    const loads = new Map<Machine, JobLoad>()
    const isDue = ({ index }: Machine) => (index + this.#steps) % stepsOfReport === 0
    const add = (machine: Machine, more: Omit<JobLoad, 'job'>) =>
      loads.set(machine, { job, ...loads.get(machine), ...more })
    const waitingAt = ({ waiting }: Ingress) => sum(waiting.map(({ count }) => count))
    for (const ingress of open) {
      const requests = Math.round((1000 * second * sum(ingress.arrivals)) / (stepsOfRate * stepUs))
      const wakes = waitingAt(ingress) > 0 && view.autoscale(job)?.count === 0
      const isCalled = requests + waitingAt(ingress) > 0
      if ((isCalled && isDue(ingress.machine)) || wakes)
        add(ingress.machine, { requests, open: waitingAt(ingress) })
    }
    const hosts = new Set(view.allocations({ job }).map(({ member }) => member))
    if ((autoscale.cpu ?? autoscale.memory) !== undefined)
      for (const machine of this.#simulator.machinesOf([...hosts]).filter(isDue))
        add(machine, this.#useOn(machine, job))
    for (const steward of this.#simulator.machinesOf([view.stewardOf(job) ?? '']).filter(isDue)) {
      if (autoscale.queue) add(steward, { queue: { value: 1000 * sum(open.map(waitingAt)) } })
      if (autoscale.query) add(steward, { query: { value: 1000 * rate } })
    }
    // An agent says once that its load has ended.
    for (const machine of [...this.#reporters].filter(isDue))
      if (!loads.has(machine)) add(machine, {})
    for (const [machine, load] of loads)
      if (Object.keys(load).length > 1) this.#reporters.add(machine)
      else this.#reporters.delete(machine)
    for (const [machine, load] of loads) machine.receive({ type: 'load-measured', loads: [load] })
  }

  /** An instance that answers as many requests as it can uses all its CPU and its memory. */
  #useOn(machine: Machine, job: JobId): Omit<JobLoad, 'job'> {
    const tasks = machine.runtime
      .running()
      .filter((task) => task.job === job && this.#answered.has(task.allocation))
    const answered = sum(tasks.map(({ allocation }) => this.#answered.get(allocation)!))
    for (const { allocation } of tasks) this.#answered.delete(allocation)
    const used = Math.round((100_000 * answered) / ((this.#shape.serves * reportMs) / 1000))
    return tasks.length === 0 ? {} : { instances: tasks.length, cpu: used, memory: used }
  }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0)
}
