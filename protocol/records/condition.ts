/**
 * A condition is a problem that harms a task or a node without stopping it. Programs decide by the code. Later releases
 * may add codes, so a node condition carries its own severity and remedy.
 */
import { list, natural, object, optional, type Schema, text } from '../base/schema.ts'

export interface Condition {
  readonly code: string
  /** For a person. */
  readonly message: string
  /** For what can happen again and again: it has happened at least this often since the task started. */
  readonly count?: number | undefined
  /** Of a node condition: `problem` or `warning`. */
  readonly severity?: string | undefined
  /** Of a node condition: what the operator should do. */
  readonly remedy?: string | undefined
  /** It is left out if the condition is replicated to all nodes. See `ConditionKind`. */
  readonly scope?: string | undefined
}

/** Declares a node condition. */
export interface ConditionKind {
  readonly code: string
  readonly severity: 'problem' | 'warning'
  /** One sentence for the reference. */
  readonly meaning: string
  readonly remedy: string
  /**
   * By default a condition is replicated, and `/readyz` shows it without a token. `agent` keeps it out of the node's
   * record. `admin` also shows it only to the doctor.
   */
  readonly scope?: 'agent' | 'admin'
}

const textMax = 1024

export function raise(kind: ConditionKind, message: string, remedy = kind.remedy): Condition {
  return {
    code: kind.code,
    message: shortened(message),
    severity: kind.severity,
    remedy: shortened(remedy),
    ...(kind.scope && { scope: kind.scope }),
  }
}

/** A record must not contain half of a surrogate pair. */
function shortened(words: string): string {
  return words.slice(0, textMax).toWellFormed()
}

export const conditionsMax = 8

export const conditionSchema: Schema<Condition> = object(
  {
    code: text({ max: 64 }),
    message: text({ max: textMax }),
    count: optional(natural),
    severity: optional(text({ max: 64 })),
    remedy: optional(text({ max: textMax })),
    scope: optional(text({ max: 64 })),
  },
  { keepUnknown: true },
)

export const conditionsSchema: Schema<readonly Condition[]> = list(conditionSchema, conditionsMax)

interface WithConditions {
  readonly conditions?: readonly Condition[] | undefined
}

export function conditionOf({ conditions }: WithConditions, code: string): Condition | undefined {
  return conditions?.find((each) => each.code === code)
}

/** Those that the agent finds itself. The task's own checks raise `alert`. */
export function observedConditions({ conditions = [] }: WithConditions): Condition[] {
  return conditions.filter(({ code }) => code !== 'alert')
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
