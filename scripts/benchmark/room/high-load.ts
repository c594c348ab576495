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
import { atLoad, type Loaded } from './at-load.ts'
import { fillingMs, measuredMs, type Replayed, Watch } from './watch.ts'

/** By trace, as many machines as run 100 to 150 tasks at a time. A run then takes about a minute. */
const machinesOf = { 'alibaba-gpu-2023': 30, 'alibaba-dlrm-2025': 40, swf: 16 }
const graceMs = 5000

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
    waits: [...a.waits, ...b.waits],
    ...{ preemptions: a.preemptions + b.preemptions, batches: a.batches + b.batches },
    sums: Object.fromEntries(sums),
  }
}

function figuresOf(trace: string, replayed: Replayed, note: string): Figure[] {
  const { waits, sums, preemptions, batches } = replayed
  const percent = (part: number, of: number) => (100 * part) / of
  const beyondGrace = (name: string, some: Replayed['waits']) => {
    const all = some.map(({ ms }) => ms)
    const over = (ms: number) => all.filter((each) => each >= ms).length
    return atMost(1000, {
      ...{ name: `${trace}: ${name}`, value: percentile(all, 99) - graceMs, unit: 'ms' },
      note: `${over(graceMs)} of ${all.length} wait for 5 s or more, ${over(graceMs + 1000)} for 6 s or more`,
    })
  }
  const gets = (name: string, left: number, note: string) =>
    atLeast(90, { name: `${trace}: ${name}`, value: percent(sums.batch, left), unit: '%', note })
  const ofAll = (sum: number) => `${percent(sum, sums.all).toFixed(1)} %`
  return [
    beyondGrace('urgent tasks wait beyond stopGrace, p99', waits),
    beyondGrace(
      'those that no other urgent task kept out',
      waits.filter(({ hadRoom }) => hadRoom),
    ),
    gets(
      'batch gets of what is left',
      sums.left,
      `${ofAll(sums.taken)} are taken, ${ofAll(sums.batch)} by batch`,
    ),
    gets('of what is left and fits a waiting task', sums.usable, note),
    {
      ...{ name: `${trace}: preemptions`, value: preemptions, unit: '' },
      note: `among ${batches} batch tasks, which lose ${percent(sums.lost, sums.batch).toFixed(1)} % of their work`,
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

function replay(loaded: Loaded, seed: number, preemption: boolean): Replayed {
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
