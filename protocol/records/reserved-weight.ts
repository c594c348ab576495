/**
 * A node cannot postpone a change of a live allocation or of a volume. So their records count against its share with
 * room to grow from the start.
 */
import type { Value } from '../base/value.ts'
import { type AllocationBody, failingCheckOf, isEnded, type TaskStatus } from './allocation.ts'
import { causeOf, readReason, reasonFields } from './cause.ts'
import { kindOf, kinds } from './kinds.ts'
import type { Reason } from './reasons.ts'

const allocationWeight = 4096
/** This holds the status of a task after `withShortMessages`, with two reasons and eight conditions. */
const taskWeight = 4096
/** This holds two lists of 16 archives, two failure messages and eight revisions. */
const volumeWeight = 8192
const shortMessageLength = 60

/** Returns the least weight with which the record counts. */
export function reservedWeight(key: string, body: Value): number {
  if (body === null) return 0
  const kind: unknown = kindOf(key)
  if (kind === kinds.volume) return volumeWeight
  const allocation = kind === kinds.allocation ? kinds.allocation.read(body) : undefined
  if (allocation === undefined || isEnded(allocation.state)) return 0
  return allocationWeight + allocation.tasks.length * taskWeight
}

/** Cuts the tasks' messages and drops their results, so that the record fits its reserved weight. All codes stay. */
export function withShortMessages(body: AllocationBody): AllocationBody {
  return { ...body, tasks: body.tasks.map(shortStatus) }
}

function shortStatus({ result: _, ...task }: TaskStatus): TaskStatus {
  const reason = shortReason(readReason('task', task))
  const check = shortReason(failingCheckOf(task))
  const conditions = task.conditions?.map((each) => ({ ...each, message: cut(each.message) }))
  return {
    ...task,
    ...(reason && reasonFields(reason)),
    ...(check && { failingCheck: check.message, failingCheckCause: causeOf(check) }),
    ...(conditions && { conditions }),
  }
}

function shortReason(reason: Reason | undefined): Reason | undefined {
  return reason && ({ code: reason.code, message: cut(reason.message) } as Reason)
}

function cut(message: string): string {
  return message.slice(0, shortMessageLength).toWellFormed()
}
