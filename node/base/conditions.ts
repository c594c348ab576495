/**
 * Reads the conditions that a node reports, in its record or in an answer. Every reader uses these functions, so the
 * API, the doctor, the CLI and the console agree.
 */
import type { NodeView } from '../../protocol/contract/view.ts'
import { type Condition, conditionsMax, raise } from '../../protocol/records/condition.ts'
import { behindCondition, nodeConditions } from '../../protocol/records/node-conditions.ts'
import { conditionOfOlderTrouble } from '../../protocol/records/older-reasons.ts'
import { clockTrouble } from './clock-trouble.ts'

export interface ReportedConditions {
  readonly conditions?: readonly Condition[] | undefined
  /** The messages of the conditions. Released agents send only these, and read only these. */
  readonly troubles?: readonly string[] | undefined
}

type Node = Pick<NodeView, 'body' | 'clockAheadMs'>

const rangeIsFull = raise(
  nodeConditions.meshRangeFull,
  'the range of the mesh has no free block, so this node takes no job that has ports',
)

const rolledBack: Condition = raise(
  nodeConditions.diskRolledBack,
  'the data directory was older than what the cluster knows of this node',
)

export function conditionsIn({ conditions = [], troubles = [] }: ReportedConditions): Condition[] {
  const messages = new Set(messagesOf(conditions))
  const older = troubles.filter((trouble) => !messages.has(trouble))
  return [...conditions, ...older.map(conditionOfOlderTrouble)]
}

/** Returns the conditions that the core detects. The node's record has them as fields of their own. */
export function coreConditions({ body, clockAheadMs }: Node): Condition[] {
  const clock = clockTrouble(clockAheadMs)
  const isRebuilt = body?.conditions?.some(
    ({ code }) => code === nodeConditions.journalRebuilt.code,
  )
  return [
    ...(body?.isBehind ? [behindCondition] : []),
    ...(body?.wasRolledBack && !isRebuilt ? [rolledBack] : []),
    ...(body?.lacksBlock ? [rangeIsFull] : []),
    ...(clock === undefined ? [] : [raise(nodeConditions.clock, clock)]),
  ]
}

/** Returns the conditions of a node by its replicated record. */
export function conditionsOfNode(node: Node): Condition[] {
  const conditions = [...(node.body?.conditions ?? []), ...coreConditions(node)]
  return conditionsIn({ conditions, troubles: node.body?.troubles })
}

/** Merges two reports of one node. If both have a code, the newer report counts. */
export function mergeConditions(
  newer: readonly Condition[],
  older: readonly Condition[],
): Condition[] {
  const codes = new Set(newer.map(({ code }) => code))
  return [...newer, ...older.filter(({ code }) => !codes.has(code))]
}

/** Returns as many as a record or an answer may have. Problems come before warnings. */
export function mostUrgent(conditions: readonly Condition[]): Condition[] {
  const rankOf = ({ severity }: Condition): number => (severity === 'warning' ? 1 : 0)
  return conditions.toSorted((a, b) => rankOf(a) - rankOf(b)).slice(0, conditionsMax)
}

export function messagesOf(conditions: readonly Condition[]): string[] {
  return conditions.map(({ message }) => message)
}
