/** How much CPU and memory a task uses: invented, but always the same for the same task and time. */
import type { Sample } from '../../node/tasks/usage/history.ts'
import { hashText } from '../../protocol/base/hash.ts'
import type { JobId, Millis } from '../../protocol/base/id.ts'
import type { Resources } from '../../protocol/records/job/resources.ts'

export interface RunningTask {
  readonly job: JobId
  readonly slot: number
  readonly startedAt: Millis
  readonly resources: Resources
}

const sampleMs = 30_000
const dayMs = 86_400_000
/** The use wanders from one random value to the next in this time. */
const wanderMs = 240_000

export function useOf(task: RunningTask, at: Millis): { cpu: number; memory: number } {
  const { job, slot, startedAt, resources } = task
  const [cpuShare, memoryShare] = sharesOf(job)
  // The day has its peak at 17 UTC.
  const hour = Math.cos((2 * Math.PI * (at - 17 * 3_600_000)) / dayMs)
  const load = cpuShare * (0.8 + 0.25 * hour) * (0.7 + 0.6 * wander(`${job}/${slot}`, at))
  const warmth = Math.min(1, 0.6 + Math.max(0, at - startedAt) / 3_600_000)
  return {
    cpu: Math.round(resources.cpu * Math.min(1.6, load)),
    memory: Math.round(resources.memory * memoryShare * warmth * (0.95 + 0.05 * wander(job, at))),
  }
}

export function cpuSecondsOf({ job, startedAt, resources }: RunningTask, at: Millis): number {
  return (((at - startedAt) / 1000) * resources.cpu * sharesOf(job)[0]) / 1000
}

export function samplesOf(task: RunningTask, since: Millis, now: Millis): Sample[] {
  const first = Math.ceil(Math.max(since, task.startedAt, now - dayMs) / sampleMs)
  const count = Math.max(0, Math.floor(now / sampleMs) - first + 1)
  return Array.from({ length: Number.isFinite(count) ? count : 0 }, (_, i) => {
    const at = (first + i) * sampleMs
    return { at, ...useOf(task, at) }
  })
}

/** The shares that a job uses of what it asks for. One in twelve asks for far too much, and one for too little. */
function sharesOf(job: JobId): [number, number] {
  const hash = hashText(job) >>> 0
  const kind = hash % 12
  const cpu = kind === 0 ? 0.04 : kind === 1 ? 1.15 : 0.2 + 0.5 * fraction(hash * 7)
  return [cpu, kind === 0 ? 0.1 : 0.45 + 0.5 * fraction(hash * 13)]
}

function wander(name: string, at: Millis): number {
  const step = Math.floor(at / wanderMs)
  const between = (at % wanderMs) / wanderMs
  const value = (i: number) => fraction(hashText(`${name} ${i}`))
  return value(step) * (1 - between) + value(step + 1) * between
}

function fraction(hash: number): number {
  return (hash % 1000) / 1000 + (hash < 0 ? 1 : 0)
}
