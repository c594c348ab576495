/**
 * Replays traces on whole simulated agents at 95 % load. Every task takes all of its
 * `stopGrace` to stop, and one that was preempted begins again from its start. The figures come from the simulated
 * runtimes, and leave out the minutes in which the cluster fills up.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Random } from '../../../protocol/base/random.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import { clusterOf } from '../../../sim/cli/recorded.ts'
import { Run } from '../../../sim/scenario/run.ts'
import { BrokenTrace } from '../../../sim/trace/broken-trace.ts'
import { readTrace, type TraceTask } from '../../../sim/trace/trace.ts'
import type { ArrivalSource } from '../../../sim/workload/arrival.ts'
import { slowToStop } from '../../../sim/workload/job.ts'
import { atLeast, atMost, type Figure, percentile } from '../figure.ts'
import { atLoad, type Loaded, resources, runTimesMs } from './at-load.ts'

/** By trace, as many machines as run 100 to 150 tasks at a time. A run then takes about a minute. */
const machinesOf = { 'alibaba-gpu-2023': 30, 'alibaba-dlrm-2025': 40, swf: 16 }
const graceMs = 5000
const fillingMs = runTimesMs.most
const measuredMs = 600_000

interface Replayed {
  /** From the submission of each urgent task until it runs. One that never does counts until the end. */
  readonly waitsMs: number[]
  preemptions: number
  batches: number
  /** These are amounts of the scarcest resource, times milliseconds. */
  readonly sums: { all: number; taken: number; batch: number; left: number; lost: number }
}

export function benchHighLoad(directory: string, seeds: number, preemption: boolean): Figure[] {
  const there = Object.entries(machinesOf).filter(([name]) => existsSync(join(directory, name)))
  if (there.length === 0)
    throw new BrokenTrace(directory, undefined, `has none of ${Object.keys(machinesOf).join(', ')}`)
  return there.flatMap(([name, machines]) => {
    const trace = readTrace(name, join(directory, name))
    const load = { machines, share: 0.95, seconds: (fillingMs + measuredMs) / 1000 }
    const loads = Array.from({ length: seeds }, (_, i) => atLoad(trace, load, new Random(i + 1)))
    const replayed = loads.map((each, i) => replay(each, i + 1, preemption)).reduce(together)
    const note = `${machines} machines, ${seeds} seeds, by ${loads[0]!.scarcest}`
    if (preemption) return figuresOf(name, replayed, note)
    const plain = figuresOf(`${name} without preemption`, replayed, note)
    return plain.map(({ target: _, isMet: __, ...figure }) => figure)
  })
}

function together(a: Replayed, b: Replayed): Replayed {
  const sums = Object.entries(a.sums).map(([name, sum]) => [name, sum + b.sums[name as 'all']])
  return {
    waitsMs: [...a.waitsMs, ...b.waitsMs],
    ...{ preemptions: a.preemptions + b.preemptions, batches: a.batches + b.batches },
    sums: Object.fromEntries(sums),
  }
}

function figuresOf(trace: string, on: Replayed, note: string): Figure[] {
  const { all, taken, batch, left, lost } = on.sums
  const late = on.waitsMs.filter((ms) => ms >= graceMs + 1000).length
  const waited = on.waitsMs.filter((ms) => ms >= graceMs).length
  const percent = (part: number, of: number) => (100 * part) / of
  return [
    atMost(1000, {
      name: `${trace}: urgent tasks wait beyond stopGrace, p99`,
      ...{ value: percentile(on.waitsMs, 99) - graceMs, unit: 'ms' },
      note: `${waited} of ${on.waitsMs.length} wait for 5 s or more, ${late} for 6 s or more`,
    }),
    atLeast(90, {
      name: `${trace}: batch gets of what is left`,
      ...{ value: percent(batch, left), unit: '%' },
      note: `${percent(lost, batch).toFixed(1)} % of that is lost by preemptions`,
    }),
    {
      name: `${trace}: preemptions`,
      ...{ value: on.preemptions, unit: '' },
      note: `among ${on.batches} batch tasks; ${percent(taken, all).toFixed(1)} % taken; ${note}`,
    },
  ]
}

function withClasses(source: ArrivalSource, tasks: ReadonlyMap<string, TraceTask>): ArrivalSource {
  const next = () => {
    const arrival = source.next()
    if (arrival === undefined) return undefined
    const spec = {
      ...arrival.spec,
      priority: tasks.get(arrival.job)!.isUrgent ? 90 : 20,
      tasks: (arrival.spec.tasks as JobSpec['tasks']).map((task) => slowToStop(task, graceMs)),
    }
    return { ...arrival, spec }
  }
  return { ...source, next }
}

export function replay(loaded: Loaded, seed: number, preemption: boolean): Replayed {
  const tasks = new Map(loaded.tasks.map((task) => [task.name, task]))
  const { scenario, machines, arrivals } = clusterOf('high-load', loaded, '')
  // The time after the last arrival lets the waits of the last tasks end.
  const durations = { ...scenario.durations, safety: `${(fillingMs + measuredMs) / 1000 + 60}s` }
  const options = { machines, arrivals: withClasses(arrivals(), tasks) }
  const run = new Run({ ...scenario, seed, preemption, durations }, options)
  const watch = new Watch(run, loaded, tasks)
  for (const _ of run.steps()) {
    if (run.phase === 'safety') watch.sample()
    if (run.phase === 'liveness') break
  }
  if (run.violations.length > 0) throw new Error(run.violations.slice(0, 10).join('\n'))
  return watch.result()
}

class Watch {
  readonly #run: Run
  readonly #loaded: Loaded
  readonly #amountOf: (task: TraceTask) => number
  readonly #seen: Replayed
  readonly #firstStartMs = new Map<TraceTask, number>()
  /** The tasks that run, with the time at which they have begun. */
  readonly #running = new Map<TraceTask, number>()
  readonly #done = new Set<TraceTask>()
  #sampledMs = 0

  constructor(run: Run, loaded: Loaded, tasks: ReadonlyMap<string, TraceTask>) {
    this.#run = run
    this.#loaded = loaded
    this.#amountOf = resources[loaded.scarcest].ofTask
    const sums = { all: 0, taken: 0, batch: 0, left: 0, lost: 0 }
    this.#seen = { waitsMs: [], preemptions: 0, batches: 0, sums }
    for (const { runtime } of run.simulator.machines) {
      const counted = runtime.onChange
      runtime.onChange = (task, change) => {
        counted?.(task, change)
        this.#note(tasks.get(task.job)!, change)
      }
    }
  }

  get #nowMs(): number {
    return (this.#run.simulator.nowUs - this.#run.bootUs!) / 1000
  }

  #note(task: TraceTask, change: 1 | -1): void {
    const now = this.#nowMs
    if (change === 1) {
      this.#running.set(task, now)
      if (!this.#firstStartMs.has(task)) this.#firstStartMs.set(task, now)
      return
    }
    const ranMs = now - (this.#running.get(task) ?? now)
    this.#running.delete(task)
    if (ranMs >= task.durationMs - 1) this.#done.add(task)
    else if (isMeasured(now)) this.#seen.sums.lost += this.#amountOf(task) * ranMs
  }

  /** What is left is what urgent tasks do not take, as far as batch tasks are there that ask for it. */
  sample(): void {
    const [now, { capacity, tasks }] = [this.#nowMs, this.#loaded]
    const ms = now - this.#sampledMs
    this.#sampledMs = now
    if (now <= fillingMs) this.#seen.preemptions = -this.#run.simulator.metrics.preemptions
    if (!isMeasured(now)) return
    let [urgent, batch, wanted] = [0, 0, 0]
    for (const task of this.#running.keys())
      if (task.isUrgent) urgent += this.#amountOf(task)
      else batch += this.#amountOf(task)
    for (const task of tasks)
      if (
        task.arrivalMs <= now &&
        !task.isUrgent &&
        (this.#running.has(task) || !this.#done.has(task))
      )
        wanted += this.#amountOf(task)
    const { sums } = this.#seen
    sums.all += capacity * ms
    sums.taken += (urgent + batch) * ms
    sums.batch += batch * ms
    sums.left += Math.min(wanted, capacity - urgent) * ms
  }

  result(): Replayed {
    const tasks = this.#loaded.tasks.filter(({ arrivalMs }) => isMeasured(arrivalMs))
    const urgent = tasks.filter(({ isUrgent }) => isUrgent)
    return {
      ...this.#seen,
      waitsMs: urgent.map((task) => (this.#firstStartMs.get(task) ?? this.#nowMs) - task.arrivalMs),
      preemptions: this.#seen.preemptions + this.#run.simulator.metrics.preemptions,
      batches: tasks.length - urgent.length,
    }
  }
}

function isMeasured(ms: number): boolean {
  return ms > fillingMs && ms <= fillingMs + measuredMs
}
