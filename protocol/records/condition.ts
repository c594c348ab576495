/**
 * A condition is harm that the kernel, the container engine or the network has done to a task or a node, short of
 * ending it. Programs decide by the code. Later releases may add codes.
 */
import { list, natural, object, optional, type Schema, text } from '../base/schema.ts'

export interface Condition {
  readonly code: string
  /** For a person. */
  readonly message: string
  /** For what can happen again and again: it has happened at least this often since the task started. */
  readonly count?: number | undefined
}

export const conditionsMax = 8

export const conditionsSchema: Schema<readonly Condition[]> = list(
  object(
    { code: text({ max: 64 }), message: text({ max: 1024 }), count: optional(natural) },
    { keepUnknown: true },
  ),
  conditionsMax,
)

interface WithConditions {
  readonly conditions?: readonly Condition[] | undefined
}

export function conditionOf({ conditions }: WithConditions, code: string): Condition | undefined {
  return conditions?.find((each) => each.code === code)
}

/** The condition for which a task cannot answer where it is listed, whatever its health checks have said. */
export function disablingCondition(task: WithConditions): Condition | undefined {
  return conditionOf(task, 'address-gone') ?? conditionOf(task, 'paused')
}

export function isSameCondition(a: Condition, b: Condition): boolean {
  return a.code === b.code && a.message === b.message && a.count === b.count
}

export function areSameConditions(
  a: readonly Condition[] = [],
  b: readonly Condition[] = [],
): boolean {
  return a.length === b.length && a.every((each, i) => isSameCondition(each, b[i]!))
}
