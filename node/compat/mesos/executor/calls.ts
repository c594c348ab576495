/** Checks the calls of executors in the words of Mesos, and reads their updates. */
import { executorLimits, type Update } from '../../../../protocol/frameworks/supervisor.ts'
import { Refusal } from '../../shared/refusal.ts'
import type { ExecutorCall, TaskStatus } from '../wire/messages.ts'

function invalid(text: string): Refusal {
  return new Refusal(400, `Failed to validate Executor::Call: ${text}`)
}

/** Throws a refusal. */
export function validate(call: ExecutorCall): void {
  if (call.type === undefined) throw invalid("Expecting 'type' to be present")
  const field = ({ SUBSCRIBE: 'subscribe', UPDATE: 'update', MESSAGE: 'message' } as const)[
    call.type as 'SUBSCRIBE'
  ]
  if (field !== undefined && call[field] === undefined)
    throw invalid(`Expecting '${field}' to be present`)
}

/** Throws a refusal. */
export function updateOf(call: ExecutorCall, status: TaskStatus, now: number): Update {
  const { task_id, state, source, uuid, reason, message, healthy, timestamp, ...rest } = status
  const { executor_id = call.executor_id, agent_id: _, ...more } = rest
  const from = `from executor ${call.executor_id.value} of framework ${call.framework_id.value}`
  if (uuid === undefined) throw invalid("Expecting 'uuid' to be present")
  const bytes = Buffer.from(uuid, 'base64')
  if (bytes.length !== 16) throw invalid('Not a valid UUID')
  if (executor_id.value !== call.executor_id.value)
    throw invalid(
      `ExecutorID in Call: ${call.executor_id.value} does not match ExecutorID in TaskStatus: ${executor_id.value}`,
    )
  if (source !== 'SOURCE_EXECUTOR')
    throw invalid(`Received Call ${from} with invalid source, expecting 'SOURCE_EXECUTOR'`)
  if (state === 'TASK_STAGING') throw invalid(`Received TASK_STAGING ${from} which is not allowed`)
  const at = Number.isFinite(timestamp) ? 1000 * timestamp! : Math.floor(now)
  const told = { state, source, at, uuid: bytes.toString('hex'), reason, message, healthy, more }
  // A report is ASCII, in which each other character takes six bytes.
  const bytesInReport = JSON.stringify(told).replace(/[^ -~]/g, '\\u0000').length
  if (bytesInReport <= executorLimits.updateBytes) return { task: task_id.value, status: told }
  // A refusal would leave the task in its old state for good.
  const note = `[Starling keeps ${executorLimits.updateBytes} bytes of a status, so its data and labels are left out.]`
  const shortened = {
    ...told,
    message: `${note} ${message?.slice(0, 1024) ?? ''}`,
    more: undefined,
  }
  return { task: task_id.value, status: shortened }
}
