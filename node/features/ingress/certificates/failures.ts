/**
 * The retry state of a host's certificate orders. Its fields are in one variable. The variable `acme.HOST` has a
 * summary, which is all that older agents read and write, and which an admin deletes to retry at once.
 */
import { hashText } from '../../../../protocol/base/hash.ts'
import type { Command } from '../../../../protocol/contract/request.ts'
import type { ClusterView, VariableView } from '../../../../protocol/contract/view.ts'
import { type Backoff, backoffMs } from '../../../base/backoff.ts'
import { anyNumber, having, readJson, unlimitedText } from '../../../base/json/shapes.ts'
import { AcmeRefusal } from './refusal.ts'
import { acmePrefix } from './stored.ts'

/** Let's Encrypt allows five failures in an hour, and the fifth comes after 75 minutes. */
export const retry: Backoff = { firstMs: 300_000, maxMs: 12 * 3_600_000 }

export interface Failure {
  readonly count: number
  readonly reason: string
  /** When the next order is due. */
  readonly dueAt: number
}

const stateSchema = having({
  count: anyNumber,
  reason: unlimitedText,
  dueAt: anyNumber,
  summary: unlimitedText,
})

export function failureOf(view: Pick<ClusterView, 'variable'>, host: string): Failure | undefined {
  const summary = view.variable(acmePrefix + host)
  if (summary === undefined) return undefined
  const state = readJson(view.variable(stateName(host))?.value ?? '', stateSchema)
  return state?.summary === summary.value ? state : failureOfOlderAgent(summary)
}

/** Returns the write that counts an error, or that clears the state after a success. */
export function noteOutcome(view: ClusterView, host: string, error: Error | undefined): Command {
  const write = (summary: string | null, state: string | null): Command => {
    const changes = { [acmePrefix + host]: summary, [stateName(host)]: state }
    return { type: 'set-variables', changes, mayBeAbsent: true, copies: 1 }
  }
  if (error === undefined) return write(null, null)
  const count = (failureOf(view, host)?.count ?? 0) + 1
  const reason = reasonOf(error)
  const askedMs = error instanceof AcmeRefusal ? error.retryAfterMs : 0
  const dueAt = Math.floor(view.time()) + Math.max(askedMs, backoffMs(retry, count))
  const suffix = askedMs > 0 ? ` (retry-after=${new Date(dueAt).toISOString()})` : ''
  const summary = `${count} failed: ${reason}${suffix}`
  return write(summary, JSON.stringify({ count, reason, dueAt, summary }))
}

/** With the host itself, the name could be too long. */
function stateName(host: string): string {
  return `acme-retry.${hashText(host) >>> 0}`
}

function failureOfOlderAgent({ value, setAt }: VariableView): Failure | undefined {
  const [, count, reason = ''] = /^(\d+) failed: (.*)$/s.exec(value) ?? []
  if (count === undefined) return undefined
  const [, notBefore = ''] = / \(retry-after=([\w:.-]{24})\)$/.exec(value) ?? []
  const dueAt = Math.max(setAt + backoffMs(retry, Number(count)), Date.parse(notBefore) || 0)
  return { count: Number(count), reason, dueAt }
}

export function reasonOf({ message, cause }: Error): string {
  const text = cause instanceof Error ? `${message}: ${cause.message}` : message
  const cure = "name the certificate of the ACME CA in the agent's NODE_EXTRA_CA_CERTS"
  return text
    .replace(/\s+/g, ' ')
    .replace(/if the root CA is installed locally.*/, cure)
    .slice(0, 500)
}
