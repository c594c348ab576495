/**
 * Gets certificates from an authority of ACME, and renews them. They are secrets, so every ingress has them. Agents
 * take turns and note failures in variables, so that the cluster as a whole keeps to the authority's rates.
 * Both sides of a partition may order the same certificate, which does no harm.
 */

import { setTimeout as pause } from 'node:timers/promises'
import type { Command } from '../../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import type { Backend } from '../../../api/backend.ts'
import { Chore } from '../../../base/chore.ts'
import type { Logger } from '../../../base/logger.ts'
import { within } from '../../../base/within.ts'
import type { SecureHost } from '../table/table.ts'
import { AcmeRefusal } from './refusal.ts'
import { RenewalInfo } from './renewal-info.ts'
import { accountSecret, acmePrefix, type Certificate, StoredCertificates } from './stored.ts'

interface OrdersInit {
  readonly backend: Backend
  readonly logger: Logger
  readonly authority: string
  /** Returns undefined until the table is read. */
  readonly hosts: () => readonly SecureHost[] | undefined
}

const lookMs = 2000
/** Its author may order, and nobody else. */
const turnVariable = 'acme-order'
const orderMs = 150_000
/** The turn of an agent that has died ends after this time. */
const turnMs = 180_000
/** By then a write has reached the other agents, and their processes. */
const spreadMs = 2000
/** It doubles with each failure. Let's Encrypt allows five in an hour, and the fifth comes after 75 minutes. */
const backOffMs = 300_000
const backOffMaxMs = 12 * 3_600_000

/** Returns how the last orders for the host have failed, and when the next one is due. */
export function failureOf(view: Pick<ClusterView, 'variable'>, host: string) {
  const variable = view.variable(acmePrefix + host)
  const [, count, reason = ''] = /^(\d+) failed: (.*)$/s.exec(variable?.value ?? '') ?? []
  if (count === undefined) return undefined
  const dueAt = variable!.setAt + Math.min(backOffMs * 2 ** (Number(count) - 1), backOffMaxMs)
  const [, notBefore = ''] = / \(retry-after=([\w:.-]{24})\)$/.exec(variable!.value) ?? []
  return { count: Number(count), reason, dueAt: Math.max(dueAt, Date.parse(notBefore) || 0) }
}

/** A certificate is renewed when a third of its life is left. */
export function needsRenewal({ leaf }: Certificate, now: number): boolean {
  const [from, to] = [leaf.validFromDate.getTime(), leaf.validToDate.getTime()]
  return to - now < (to - from) / 3
}

export class Orders extends Chore {
  readonly #init: OrdersInit
  readonly #stored: StoredCertificates
  readonly #renewals: RenewalInfo

  constructor(init: OrdersInit) {
    super(lookMs)
    this.#init = init
    this.#stored = new StoredCertificates(init.backend)
    this.#renewals = new RenewalInfo(init.authority)
  }

  async look(): Promise<void> {
    const { backend, hosts, logger } = this.#init
    const host = hosts()?.find((each) => this.#isDue(each))?.host
    try {
      if (host === undefined) return await this.#askAboutRenewals()
      if (!backend.ready() || !(await this.#takeTurn(host))) return
      await this.#order(host)
    } catch (err) {
      logger.warn({ err }, `the certificate order for ${host} cannot be recorded`)
      // Nothing in the cluster keeps this agent from ordering again at once.
      await pause(backOffMs, undefined, { ref: false })
    }
  }

  async #askAboutRenewals(): Promise<void> {
    const { backend, hosts } = this.#init
    const leaves = (hosts() ?? []).flatMap((each) => {
      const held = each.secret === undefined && this.#stored.of(each)
      return typeof held === 'object' ? [held.leaf] : []
    })
    if (leaves.length > 0) await this.#renewals.refresh(leaves, backend.view().time())
  }

  #isDue({ host, secret, isAcme }: SecureHost): boolean {
    if (!isAcme || secret !== undefined) return false
    const view = this.#init.backend.view()
    const held = this.#stored.in(acmePrefix + host)
    const isWanted =
      typeof held === 'string' ||
      needsRenewal(held, view.time()) ||
      this.#renewals.isDue(held.leaf, view.time())
    return isWanted && view.time() >= (failureOf(view, host)?.dueAt ?? 0)
  }

  /** Of agents that ask at the same time, the one whose write wins has the turn. */
  async #takeTurn(host: string): Promise<boolean> {
    const { backend } = this.#init
    const turn = () => backend.view().variable(turnVariable)
    const held = turn()
    if (
      held !== undefined &&
      held.setBy !== backend.self &&
      backend.view().time() < held.setAt + turnMs
    )
      return false
    await this.#setVariables({ [turnVariable]: `${host} ${Math.floor(backend.view().time())}` })
    await pause(spreadMs, undefined, { ref: false })
    return turn()?.setBy === backend.self
  }

  async #order(host: string): Promise<void> {
    const { backend, logger } = this.#init
    const name = acmePrefix + host
    // The certificate of the agent before may have come after its turn had ended.
    if (!this.#isDue({ host, isAcme: true })) return this.#setVariables({ [turnVariable]: null })
    const tooLate = () =>
      Promise.reject(new Error(`the ACME CA has not finished within ${orderMs / 1000} s`))
    const failure = await within(this.#fetch(host), orderMs, tooLate).then(
      () => undefined,
      (error: Error) => noteOn(error, backend.view().time()),
    )
    if (failure === undefined) logger.info(`the ingress has a new certificate for ${host}`)
    else logger.warn(`the ingress cannot get a certificate for ${host}: ${failure}`)
    const count = (failureOf(backend.view(), host)?.count ?? 0) + 1
    const noted =
      failure !== undefined
        ? { [name]: `${count} failed: ${failure}` }
        : count > 1 && { [name]: null }
    await this.#setVariables({ ...noted, [turnVariable]: null })
  }

  async #fetch(host: string): Promise<void> {
    const { fetchCertificate } = await import('./authority.ts')
    const pem = await fetchCertificate(this.#init.authority, host, {
      key: this.#stored.valueOf(accountSecret),
      keep: async (key) => {
        await this.#setSecret(accountSecret, key)
        await pause(spreadMs, undefined, { ref: false })
      },
    })
    await this.#setSecret(acmePrefix + host, pem)
    const kept = this.#stored.in(acmePrefix + host)
    if (typeof kept === 'string') throw new Error(kept)
  }

  #setSecret(name: string, value: string): Promise<void> {
    const { sealer } = this.#init.backend
    const [sealed, valueId] = [sealer.seal(name, value), sealer.nameOf(name, value, undefined)]
    return this.#write({
      type: 'set-secret',
      name,
      sealed,
      valueId,
      mode: 'upsert',
      ifMatch: null,
      copies: 1,
    })
  }

  #setVariables(changes: { readonly [name: string]: string | null }): Promise<void> {
    return this.#write({ type: 'set-variables', changes, copies: 1 })
  }

  async #write(command: Command): Promise<void> {
    const reply = await this.#init.backend.request(command)
    if (!reply.ok) throw new Error(reply.problem.detail)
  }
}

/** `failureOf` reads the suffix. For older agents it is a part of the reason. */
export function noteOn(error: Error, now: number): string {
  if (!(error instanceof AcmeRefusal) || error.retryAfterMs === 0) return reasonOf(error)
  return `${reasonOf(error)} (retry-after=${new Date(now + error.retryAfterMs).toISOString()})`
}

function reasonOf({ message, cause }: Error): string {
  const text = cause instanceof Error ? `${message}: ${cause.message}` : message
  const cure = "name the certificate of the ACME CA in the agent's NODE_EXTRA_CA_CERTS"
  return text
    .replace(/\s+/g, ' ')
    .replace(/if the root CA is installed locally.*/, cure)
    .slice(0, 500)
}
