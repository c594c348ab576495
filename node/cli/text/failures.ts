/**
 * What is wrong in the slots of jobs, and the last lines that a program wrote there. An allocation says itself what is
 * wrong with it. If it is new in its slot, the failure of the one before matters until it has proved itself.
 */
import { stripVTControlCharacters } from 'node:util'
import type { Allocation } from '../../api/allocations.ts'
import type { BriefJob } from '../../api/jobs.ts'

export interface Failure {
  readonly reason: string
  /** The allocation that has failed, or is about to. */
  readonly allocation: Allocation
}

/**
 * `all` are sorted by slot, and the oldest allocation of each comes first. How another version has failed in the slot
 * says nothing about an allocation.
 */
export function failuresOf(all: readonly Allocation[]): Map<Allocation, Failure> {
  const failures = new Map<Allocation, Failure>()
  const last = new Map<string, Failure>()
  for (const allocation of all) {
    const { job, slot, state, trouble, failures: earlier, proven } = allocation
    if (allocation.preemptedFor !== undefined) continue
    const isLive = state === 'pending' || state === 'starting' || state === 'running'
    const reason = state === 'failed' ? allocation.reason : trouble
    const failure = reason === undefined ? undefined : { reason, allocation }
    if (state === 'failed' && failure) last.set(`${job}/${slot}`, failure)
    const isNew = isLive && !proven && earlier > 0
    const before = isNew ? last.get(`${job}/${slot}`) : undefined
    const shown = failure ?? (before && isAlike(before.allocation, allocation) ? before : undefined)
    if (shown !== undefined) failures.set(allocation, shown)
  }
  return failures
}

/** Whether both do the same. A change that takes no restart makes another version of it. */
function isAlike(a: Allocation, b: Allocation): boolean {
  return a.version === b.version || (a.current && b.current)
}

/**
 * What has failed in the slots of a job and still matters. It does not once somebody has submitted another version, or
 * while the slot has an instance that is well and does what the job asks for.
 */
export function presentFailures(all: readonly Allocation[], job: BriefJob): Failure[] {
  const failures = failuresOf(all)
  const placeOf = ({ slot, nodeId }: Allocation) => (job.type === 'system' ? nodeId : slot)
  const well = new Set(all.filter(isWell).map(placeOf))
  // The newest allocation of a slot may be one of the version that it has fallen back to.
  const tried = all.filter(({ version }) => version === job.version)
  return [...new Set([...newestOfSlots(tried, job), ...newestOfSlots(all, job)])]
    .flatMap((each) => failures.get(each) ?? [])
    .filter(({ allocation }) =>
      allocation.current ? !well.has(placeOf(allocation)) : allocation.version === job.version,
    )
}

function isWell({ state, current, proven }: Allocation): boolean {
  return state === 'running' && current && proven
}

/** The newest allocation of each slot that the job still has. */
export function newestOfSlots(
  all: readonly Allocation[],
  { type, count }: Pick<BriefJob, 'type' | 'count'>,
): Allocation[] {
  // A system job has the same slot on each node.
  const isSystem = type === 'system'
  const wanted = all.filter(({ slot }) => isSystem || slot < count)
  const newest = new Map(wanted.map((each) => [isSystem ? each.nodeId : each.slot, each]))
  return [...newest.values()]
}

/** What has failed in slots that wait for their next allocation, so that nothing runs there now. */
export function failedAndAwaited(
  all: readonly Allocation[],
  jobs: readonly BriefJob[],
): Allocation[] {
  const byJob = Map.groupBy(all, ({ job }) => job)
  return jobs
    .filter(({ waiting, failed }) => waiting > 0 && failed === 0)
    .flatMap((job) => newestOfSlots(byJob.get(job.id) ?? [], job))
    .filter(({ state, preemptedFor }) => state === 'failed' && preemptedFor === undefined)
}

export interface LastOutput {
  readonly slot: number
  readonly allocation: string
  readonly task: string
  readonly lines: readonly string[]
}

/** A page should stay a page: a job of a thousand slots mostly fails for one reason. */
const slotsMax = 3
const linesMax = 5
const lineMax = 200

/** The last lines of the tasks that have failed. What cannot be read is left out: its node may be gone. */
export async function lastOutputs(
  readLogs: (allocation: string, query: { task: string; tail: number }) => Promise<string>,
  failures: Iterable<Failure>,
): Promise<LastOutput[]> {
  const failed = new Set([...failures].map(({ allocation }) => allocation))
  const read = [...failed].slice(0, slotsMax).map(async ({ id, slot, tasks }) => {
    const troubled = tasks.find((task) => (task.failingCheck ?? task.reason) !== undefined)
    const task = (troubled ?? tasks[0])?.name ?? ''
    const lines = lastLines(await readLogs(id, { task, tail: linesMax }))
    return { slot, allocation: id, task, lines }
  })
  const outputs = await Promise.allSettled(read)
  return outputs
    .flatMap((output) => (output.status === 'fulfilled' ? [output.value] : []))
    .filter(({ lines }) => lines.length > 0)
}

/** A program may write colours, and letters that move the cursor. They belong into its log and not on this page. */
function lastLines(text: string): string[] {
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  return lines.slice(-linesMax).map((line) =>
    stripVTControlCharacters(line)
      .replace(/\p{Cc}/gu, ' ')
      .slice(0, lineMax),
  )
}

export function showOutput({ slot, task, lines }: LastOutput): string {
  return `last output of ${task} in instance ${slot}:\n${lines.map((line) => `  ${line}\n`).join('')}`
}
