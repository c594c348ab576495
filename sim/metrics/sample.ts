/**
 * Samples the whole cluster four times a simulated second. Whether members agree is a question for each pair of them,
 * so only some members, evenly spread, are asked.
 */
import { gpuMilliOf } from '../../protocol/records/job/resources.ts'
import { witnesses } from '../checker/convergence.ts'
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'
import type { Ledger } from '../workload/ledger.ts'
import { Recovery } from './recovery.ts'
import { type SeriesKind, TimeSeries } from './series.ts'

export const sampleUs = 250_000

const kinds = {
  up: 'level',
  /** The share of the members asked that see as many alive as there are. */
  sighted: 'level',
  /** The share of the members asked that hold the most common state. */
  agreed: 'level',
  running: 'level',
  tasks: 'level',
  cpu: 'level',
  memory: 'level',
  gpu: 'level',
  messages: 'flow',
  bytes: 'flow',
  events: 'flow',
} as const satisfies { readonly [name: string]: SeriesKind }

/** Lookups of one sample: 8 to 64 members are asked about all. */
const lookupsMax = 200_000

export class Sampler {
  readonly series = new TimeSeries(sampleUs, kinds)
  /** The smallest share of the wanted slots that ran, in millionths. A job counts once all of it has run. */
  runningLeastPpm: number | undefined
  readonly recovery = new Recovery()
  readonly most = { cpu: 0, memory: 0, gpu: 0 }
  readonly #simulator: Simulator
  readonly #ledger: Ledger
  readonly #before = { messages: 0, bytes: 0, events: 0 }
  readonly #placedJobs = new Set<string>()
  #sighted = { state: '', ppm: 0 }

  constructor(simulator: Simulator, ledger: Ledger) {
    this.#simulator = simulator
    this.#ledger = ledger
  }

  take(): void {
    const { machines, metrics, network, events } = this.#simulator
    const up = machines.filter((machine) => machine.isUp)
    const asked = witnesses(up, Math.min(64, Math.max(8, Math.floor(lookupsMax / machines.length))))
    const runningPpm = this.runningPpm()
    this.#noteLeast()
    if (this.#ledger.wanted.size > 0)
      this.recovery.note(this.#simulator.nowUs, up.length, runningPpm)
    const shares = this.#shares(metrics.running)
    this.series.add([
      up.length,
      this.#sightedPpm(asked, up.length),
      agreement(asked),
      runningPpm,
      metrics.running.tasks,
      shares.cpu,
      shares.memory,
      shares.gpu,
      this.#flow('messages', network.counts.sent),
      this.#flow('bytes', network.counts.bytes + metrics.bytesWeighed),
      this.#flow('events', events),
    ])
  }

  /** The share of the acknowledged slots of services that run, in millionths. */
  runningPpm(jobs: Iterable<string> = this.#ledger.wanted.keys()): number {
    const { runningOfJob } = this.#simulator.metrics
    let wanted = 0
    let running = 0
    for (const job of jobs) {
      const count = this.#ledger.wanted.get(job) ?? 0
      wanted += count
      running += Math.min(count, runningOfJob.get(job) ?? 0)
    }
    return wanted === 0 ? 1_000_000 : Math.floor((running * 1_000_000) / wanted)
  }

  /** To count costs a look at every member, so it is only done again when the answer may be another. */
  #sightedPpm(asked: readonly Machine[], up: number): number {
    const lives = asked.map(({ index, life }) => `${index}.${life}`)
    const state = `${this.#simulator.memberChanges} ${up} ${lives.join()}`
    if (state === this.#sighted.state) return this.#sighted.ppm
    const ppm = shareOf(asked, (machine) => machine.core.view().counts().members.alive === up)
    this.#sighted = { state, ppm }
    return ppm
  }

  #noteLeast(): void {
    const { wanted } = this.#ledger
    const { runningOfJob } = this.#simulator.metrics
    const placed = this.#placedJobs
    for (const job of placed) if (!wanted.get(job)) placed.delete(job)
    for (const [job, count] of wanted)
      if (count > 0 && (runningOfJob.get(job) ?? 0) >= count) placed.add(job)
    if (placed.size === 0) return
    this.runningLeastPpm = Math.min(this.runningPpm(placed), this.runningLeastPpm ?? 1_000_000)
  }

  /** The shares of the cluster's resources that tasks take. Machines without power do not count. */
  #shares(running: { readonly cpu: number; readonly memory: number; readonly gpu: number }) {
    const room = { cpu: 0, memory: 0, gpu: 0 }
    for (const { capacity, isDestroyed, isOff } of this.#simulator.machines) {
      if (isDestroyed || isOff) continue
      room.cpu += capacity.cpu
      room.memory += capacity.memory
      room.gpu += gpuMilliOf(capacity)
    }
    const ppm = (name: 'cpu' | 'memory' | 'gpu') => {
      const share = room[name] === 0 ? 0 : Math.floor((running[name] * 1_000_000) / room[name])
      this.most[name] = Math.max(this.most[name], share)
      return share
    }
    return { cpu: ppm('cpu'), memory: ppm('memory'), gpu: ppm('gpu') }
  }

  #flow(name: 'messages' | 'bytes' | 'events', total: number): number {
    const since = total - this.#before[name]
    this.#before[name] = total
    return since
  }
}

function shareOf(machines: readonly Machine[], holds: (machine: Machine) => boolean): number {
  if (machines.length === 0) return 0
  return Math.floor((machines.filter(holds).length * 1_000_000) / machines.length)
}

function agreement(machines: readonly Machine[]): number {
  const holders = new Map<string, number>()
  for (const machine of machines) {
    const digest = machine.core.view().digest()
    holders.set(digest, (holders.get(digest) ?? 0) + 1)
  }
  const most = Math.max(0, ...holders.values())
  return machines.length === 0 ? 0 : Math.floor((most * 1_000_000) / machines.length)
}
