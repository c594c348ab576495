/** What the allocation of a task says of it, in the words of Mesos. */
import type { Millis } from '../base/id.ts'
import type { ClusterView } from '../contract/view.ts'
import { type AllocationBody, isEnded, type TaskStatus } from '../records/allocation.ts'
import { readReason } from '../records/cause.ts'
import type { Reason } from '../records/reasons.ts'
import type { Task } from './records.ts'
import type { Status } from './status.ts'

type Told = Omit<Status, 'at' | 'source'> & { readonly source?: Status['source'] }

/** Returns the allocation that has begun the work of the task's job. There is never a second one. */
export function begunAllocation(
  view: Pick<ClusterView, 'allocations'>,
  { job, member }: Pick<Task, 'job' | 'member'>,
): AllocationBody | undefined {
  return view.allocations({ job, member }).find(({ body }) => (body.tries ?? 0) > 0)?.body
}

/** Returns the statuses that follow `last`. No state is left out that the task has been in between two looks. */
export function newsOf(
  task: Task,
  body: AllocationBody,
  last: Status | undefined,
  { now, tellsKilling }: { readonly now: Millis; readonly tellsKilling: boolean },
): Status[] {
  const part = body.tasks.find(({ name }) => name === task.part)
  if (part === undefined) return []
  const news: Told[] = []
  const state = () => (news.at(-1) ?? last)?.state
  const hasRun = part.state === 'running' || (part.startedAt !== null && part.exitCode !== null)
  if (last === undefined) news.push({ state: 'TASK_STARTING' })
  if (state() === 'TASK_STARTING' && hasRun) news.push({ state: 'TASK_RUNNING' })
  const isEnding = body.state === 'stopping' || part.state === 'exited'
  if (isEnding && tellsKilling && task.kill && state() === 'TASK_RUNNING')
    news.push({ state: 'TASK_KILLING' })
  if (part.state === 'exited') {
    const isStopped = wasStopped(part, body) && !task.kill
    news.push((isStopped && overdueEnd(task, part, last, now)) || endOf(task, part, body))
  } else if (isEnded(body.state)) {
    // A node with an old or damaged disk ends the allocation without having seen its tasks end.
    news.push({ ...byAgent, state: 'TASK_GONE', reason: 'REASON_AGENT_RESTARTED' })
  } else if (state() === 'TASK_RUNNING' && !isEnding) {
    const healthy = healthOf(task, part, body, last, now)
    if (healthy !== undefined && healthy !== last?.healthy)
      news.push({
        state: 'TASK_RUNNING',
        healthy,
        reason: healthReason,
        message: part.failingCheck,
      })
  }
  return news.map((told) => ({ source: 'SOURCE_EXECUTOR', ...told, at: now }))
}

/** Returns undefined while the task has time to come up. A group first turns healthy as a whole. */
function healthOf(
  { health }: Task,
  part: TaskStatus,
  body: AllocationBody,
  last: Status | undefined,
  now: Millis,
) {
  if (health === undefined) return undefined
  const isKnown = last?.healthy !== undefined
  if (part.failingCheck === undefined) return body.healthy || isKnown || undefined
  return isKnown || now >= (part.startedAt ?? now) + health.graceMs ? false : undefined
}

/** Returns the end of a task that has run for too long, or has not been healthy for too long. */
export function overdueEnd(
  { deadlineMs = Infinity, health }: Task,
  { startedAt }: TaskStatus,
  last: Status | undefined,
  now: Millis,
): Told | undefined {
  if (now >= (startedAt ?? Infinity) + deadlineMs)
    return { state: 'TASK_FAILED', reason: 'REASON_MAX_COMPLETION_TIME_REACHED' }
  const isIll = last?.healthy === false && now >= last.at + (health?.killAfterMs ?? Infinity)
  const message = 'Its health check has failed'
  return isIll ? { state: 'TASK_KILLED', healthy: false, reason: healthReason, message } : undefined
}

const healthReason = 'REASON_TASK_HEALTH_CHECK_STATUS_UPDATED'
const byAgent = { source: 'SOURCE_AGENT' } as const

/** A task that was stopped has a copy of its allocation's reason. One that has failed has a reason of its own. */
function wasStopped(part: TaskStatus, body: AllocationBody): boolean {
  return part.reason !== null && part.reason === body.reason
}

function endOf(task: Task, part: TaskStatus, body: AllocationBody): Told {
  const reason = readReason('task', part)
  if (reason === undefined)
    return {
      state: task.kill ? 'TASK_KILLED' : 'TASK_FINISHED',
      message: 'Command exited with status 0',
    }
  if (wasStopped(part, body)) return stoppedEnd(task, part, reason)
  const failed = { state: 'TASK_FAILED', message: reason.message } as const
  const exited = `Command exited with status ${part.exitCode}`
  switch (reason.code) {
    case 'exited':
      return { ...failed, message: exited }
    case 'killed':
      return { ...failed, message: `Command ${reason.message}` }
    case 'out-of-memory':
      return { ...failed, ...byAgent, reason: 'REASON_CONTAINER_LIMITATION_MEMORY' }
    case 'ended-unobserved':
      if (part.exitCode !== null)
        return { ...failed, message: `${exited} while the agent was away` }
      // Nobody knows how a process has ended that no agent was watching.
      return { ...failed, ...byAgent, state: 'TASK_GONE', reason: 'REASON_AGENT_RESTARTED' }
    default:
      // A start of which nobody knows the outcome is followed by a stop, so it has an exit code, too.
      return { ...failed, ...byAgent, reason: 'REASON_CONTAINER_LAUNCH_FAILED' }
  }
}

function stoppedEnd({ kill }: Task, { startedAt }: TaskStatus, { code, message }: Reason): Told {
  const killed = { state: 'TASK_KILLED', message } as const
  if (kill && startedAt === null) return { ...killed, reason: 'REASON_TASK_KILLED_DURING_LAUNCH' }
  if (kill) return { ...killed, message: 'Command terminated, as the framework has asked' }
  if (code === 'node-leaving')
    return { ...killed, ...byAgent, state: 'TASK_GONE', reason: 'REASON_AGENT_REMOVED' }
  if (code === 'disk-evicted' || code === 'volume-full')
    return {
      ...killed,
      ...byAgent,
      state: 'TASK_FAILED',
      reason: 'REASON_CONTAINER_LIMITATION_DISK',
    }
  if (code === 'drain-deadline' || code === 'drained')
    return { ...killed, ...byAgent, reason: 'REASON_AGENT_DRAINING' }
  return killed
}
