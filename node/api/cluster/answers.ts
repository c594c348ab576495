/**
 * What this agent reads of the answers of other agents' APIs. The schemas of the routes cannot serve for that, because
 * they refuse the fields that a later release adds.
 */
import { boolean, literal, optional } from '../../../protocol/base/schema.ts'
import type { WatchFinding } from '../../../protocol/contract/watch.ts'
import { anyNumber, having, many, readJson, unlimitedText } from '../../base/json/shapes.ts'
import { auditFields } from '../auth/audit-log.ts'

const [text, number, texts] = [unlimitedText, anyNumber, many(unlimitedText)]
const missing = many(having({ node: text, reason: text }))

export const auditAnswer = having({ items: many(having({ ...auditFields, node: text })), missing })

const amounts = { cpu: number, memory: number }
const most = optional(having({ ...amounts, since: number }))
const use = having({
  ...{ allocation: text, job: text, slot: number, node: text, nodeId: text },
  ...{ ...amounts, most, asked: having(amounts) },
  memoryLimit: optional(number),
  tasks: optional(many(having({ name: text, ...amounts, most }))),
})

export const usageAnswer = having({ items: many(use), missing })

const progress = { node: text, received: number, size: optional(number), bytesPerSecond: number }
const holding = having({
  sha256: text,
  name: optional(text),
  bytes: number,
  usedAt: number,
  nodes: texts,
  jobs: texts,
  arriving: many(having({ ...progress, from: text })),
})
const pull = having({ ...progress, image: text, jobs: texts, isUnpacking: boolean() })

export const holdingsAnswer = having({ items: many(holding), pulls: optional(many(pull)), missing })

export const removalAnswer = having({ nodes: texts, missing })

const state = literal('answers', 'silent', 'suspect')
const watchersAnswer = having({
  items: many(having({ state, silentMs: number, deadInMs: optional(number) })),
})

/** A watcher that another agent asks tells only of itself. */
export function findingIn(json: string): WatchFinding | undefined {
  const [found] = readJson(json, watchersAnswer)?.items ?? []
  if (found === undefined) return undefined
  const { state, silentMs, deadInMs } = found
  return { state, silentMs, ...(deadInMs !== undefined && { deadInMs }) }
}

const clusterAnswer = having({ api: text })

export function apiIn(json: string): string | undefined {
  const api = readJson(json, clusterAnswer)?.api
  return api !== undefined && URL.canParse(api) ? api : undefined
}
