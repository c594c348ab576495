/**
 * Tells the operator which agents were refused: once for each host and reason, and then rarely. While they go on
 * trying, the API of this agent tells of them, too.
 */

import type { Multiaddr } from '@multiformats/multiaddr'
import { LruMap } from 'toad-cache'
import { type Condition, raise } from '../../../../protocol/records/condition.ts'
import { nodeConditions } from '../../../../protocol/records/node-conditions.ts'
import { toHostPort } from '../wire/address.ts'
import type { Stranger } from '../wire/refusal.ts'
import type { Report } from './report.ts'

/** What the operator can do something about. Others, such as port scans, are only counted. */
const explanations: { readonly [stranger in Stranger]?: string } = {
  'another-key':
    "it has another cluster's key, or an old one. A node that was off fetches the new key by itself " +
    'from a node that it knew, and a revoked one exits. ' +
    'Any other machine needs the command from `starling join-command`',
  'another-version': 'its release uses a different handshake. Run the same release on both',
}

const reportAgainMs = 600_000
/** Whoever wants to join tries several times within this time. */
const presentMs = 120_000
/** Pairs of a host and a reason: 256 × 300 B. The oldest is forgotten, and would be reported again. */
const rememberedMax = 256

export class StrangerReport {
  readonly #report: Report
  readonly #reportedAt = new LruMap<number>(rememberedMax)
  /** By host: since when it is refused, and when it was the last time. */
  readonly #refused = new Map<string, { since: number; lastAt: number; explanation: string }>()

  constructor(report: Report) {
    this.#report = report
  }

  onStranger(address: Multiaddr, stranger: Stranger, now = Date.now()): void {
    const explanation = explanations[stranger]
    if (explanation !== undefined) this.onRefused(address, explanation, now)
  }

  /** The explanation must have no text that a stranger has chosen, because each new one is logged. */
  onRefused(address: Multiaddr, explanation: string, now = Date.now()): void {
    const host = hostOf(address)
    if (host === undefined) return
    const { since } = this.#present(now).find(([each]) => each === host)?.[1] ?? { since: now }
    if (this.#refused.has(host) || this.#refused.size < rememberedMax)
      this.#refused.set(host, { since, lastAt: now, explanation })
    if (this.isDue(`${host} ${explanation}`, now))
      this.#report('warn', `an unknown agent from ${host} was refused: ${explanation}`)
  }

  /** An agent there has the right key now. */
  onMember(address: Multiaddr): void {
    this.#refused.delete(hostOf(address) ?? '')
  }

  /** One condition, however many are refused, since anybody who reaches the port can cause it. */
  conditions(now = Date.now()): Condition[] {
    const [first, ...others] = this.#present(now)
    if (first === undefined) return []
    const [host, { since, explanation }] = first
    const more = others.length > 0 ? ' and others' : ''
    const time = new Date(since).toISOString().replace(/\.\d+/, '')
    const message = `an agent from ${host}${more} is refused since ${time}: ${explanation}`
    return [raise(nodeConditions.stranger, message)]
  }

  #present(now: number) {
    for (const [host, { lastAt }] of this.#refused)
      if (now - lastAt > presentMs) this.#refused.delete(host)
    return [...this.#refused]
  }

  /** Whether something is to be reported now. If so, it is not due again for a while. */
  isDue(what: string, now = Date.now()): boolean {
    if (now - (this.#reportedAt.get(what) ?? Number.NEGATIVE_INFINITY) < reportAgainMs) return false
    this.#reportedAt.set(what, now)
    return true
  }
}

export function hostOf(address: Multiaddr): string | undefined {
  return toHostPort(address.toString())?.replace(/:\d+$/, '')
}
