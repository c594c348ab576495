/**
 * Makes a steady load out of a trace. Its tasks are drawn at random, with their sizes and their classes, because the
 * recorded order has long runs of tasks that are alike. Their run times are scaled so that the median is a minute, and
 * cut to between 20 s and 5 minutes, so that a run of some minutes sees many of them come and go. They arrive as a
 * Poisson process, at the rate at which they ask for the given share of the scarcest resource.
 */
import type { Random } from '../../../protocol/base/random.ts'
import { exponential } from '../../../sim/base/distribution.ts'
import { gpuMilliOf } from '../../../sim/trace/inflate.ts'
import {
  deviceMilli,
  type Trace,
  type TraceMember,
  type TraceTask,
} from '../../../sim/trace/trace.ts'
import { median } from '../figure.ts'

export const resources = {
  cpu: { ofTask: (task: TraceTask) => task.cpu, ofMember: (each: TraceMember) => each.cpu },
  memory: {
    ofTask: (task: TraceTask) => task.memory,
    ofMember: (each: TraceMember) => each.memory,
  },
  gpu: { ofTask: gpuMilliOf, ofMember: (each: TraceMember) => each.devices * deviceMilli },
}

export interface Loaded extends Trace {
  readonly scarcest: keyof typeof resources
  readonly capacity: number
}

export interface Load {
  readonly machines: number
  readonly share: number
  readonly seconds: number
}

export const runTimesMs = { least: 20_000, median: 60_000, most: 300_000 }

export function atLoad(trace: Trace, { machines, share, seconds }: Load, random: Random): Loaded {
  const members = random.shuffle([...trace.members]).slice(0, machines)
  const factor = runTimesMs.median / median(trace.tasks.map(({ durationMs }) => durationMs))
  const scaled = (ms: number) => Math.min(runTimesMs.most, Math.max(runTimesMs.least, ms * factor))
  const all = trace.tasks
    .filter((task) => members.some((member) => fits(task, member)))
    .map((task) => ({ ...task, durationMs: Math.round(scaled(task.durationMs)) }))
  const tasks: TraceTask[] = []
  const asked = names.map(() => 0)
  const has = names.map((name) =>
    members.reduce((sum, each) => sum + resources[name].ofMember(each), 0),
  )
  const fullest = () => asked.findIndex((sum, i) => sum > share * has[i]! * seconds * 1000)
  while (fullest() < 0) {
    const task = random.pick(all)!
    tasks.push({ ...task, name: `task-${tasks.length}` })
    names.forEach((name, i) => {
      asked[i]! += resources[name].ofTask(task) * task.durationMs
    })
  }
  const times = [...tasks, undefined].map(() => exponential(random, 1_000_000))
  for (let i = 1; i < times.length; i++) times[i]! += times[i - 1]!
  const arrivalMs = (i: number) => Math.floor((times[i]! / times.at(-1)!) * seconds * 1000)
  return {
    ...{ members, scarcest: names[fullest()]!, capacity: has[fullest()]! },
    tasks: tasks.map((task, i) => ({ ...task, arrivalMs: arrivalMs(i) })),
  }
}

const names = ['cpu', 'memory', 'gpu'] as const

function fits(task: TraceTask, member: TraceMember): boolean {
  const isModel = task.models.length === 0 || task.models.includes(member.model)
  return (
    isModel &&
    task.cpu <= member.cpu &&
    task.memory <= member.memory &&
    task.devices <= member.devices
  )
}
