/**
 * Gets certificates from an authority of ACME, and renews them. They are secrets, so every ingress has them. Agents
 * take a lock and note failures in variables, so that the cluster as a whole keeps to the authority's rates.
 * Both sides of a partition may order the same certificate, which does no harm.
 */

import type { Command, Condition, Reply } from '../../../../protocol/contract/request.ts'
import type { Backend } from '../../../api/backend.ts'
import { Controller } from '../../../base/controller/controller.ts'
import { sleep } from '../../../base/controller/sleep.ts'
import type { Timers } from '../../../base/controller/timers.ts'
import type { Logger } from '../../../base/logger.ts'
import type { SecureHost } from '../table/table.ts'
import { failureOf, noteOutcome, reasonOf, retry } from './failures.ts'
import { RenewalInfo } from './renewal-info.ts'
import {
  accountSecret,
  acmePrefix,
  type Certificate,
  parseCertificate,
  StoredCertificates,
} from './stored.ts'

interface OrdersInit {
  readonly backend: Backend
  readonly logger: Logger
  readonly timers: Timers
  readonly authority: string
  /** The defaults ask the authority over the network. */
  readonly client?: typeof import('./authority.ts')
  readonly renewals?: Pick<RenewalInfo, 'isDue' | 'refresh'>
  /** Returns undefined until the table is read. */
  readonly hosts: () => readonly SecureHost[] | undefined
}

const resyncMs = 2000
/** Its author may order, and nobody else. */
const lockVariable = 'acme-order'
const orderMs = 150_000
/** The lock of an agent that has died ends after this time. */
const lockMs = 180_000
/** By then a write has reached the other agents, and their processes. */
const spreadMs = 2000

/** A certificate is renewed when a third of its life is left. */
export function needsRenewal({ leaf }: Certificate, now: number): boolean {
  const [from, to] = [leaf.validFromDate.getTime(), leaf.validToDate.getTime()]
  return to - now < (to - from) / 3
}

export class Orders {
  readonly controller = new Controller({
    name: 'acme-orders',
    resyncMs,
    startDelayMs: resyncMs,
    // If an outcome cannot be recorded, nothing else keeps this agent from ordering again at once.
    backoff: retry,
    reconcile: (_, signal) => this.#reconcile(signal),
  })
  readonly #init: OrdersInit
  /** By the encrypted value, so that a resync decrypts nothing. */
  readonly #opened = new WeakMap<object, Certificate>()
  readonly #stored: StoredCertificates
  readonly #renewals: NonNullable<OrdersInit['renewals']>

  constructor(init: OrdersInit) {
    this.#init = init
    this.#stored = new StoredCertificates(init.backend)
    this.#renewals = init.renewals ?? new RenewalInfo(init.authority)
  }

  async #reconcile(signal: AbortSignal): Promise<void> {
    const { backend, hosts } = this.#init
    const due = hosts()?.find((each) => this.#isDue(each))
    if (due === undefined) return await this.#askAboutRenewals()
    const version = backend.ready() && (await this.#lock(due.host, signal))
    if (!version) return
    // The previous holder may have got the certificate meanwhile.
    if (this.#isDue(due)) await this.#order(due.host)
    await this.#writeLock(null, { ifMatch: version })
  }

  async #askAboutRenewals(): Promise<void> {
    const { backend, hosts } = this.#init
    const leaves = (hosts() ?? []).flatMap((each) => {
      const held = each.isAcme && each.secret === undefined && this.#held(each.host)
      return typeof held === 'object' ? [held.leaf] : []
    })
    if (leaves.length > 0) await this.#renewals.refresh(leaves, backend.view().time())
  }

  #held(host: string): Certificate | string {
    const sealed = this.#init.backend.view().secret(acmePrefix + host)?.sealed ?? {}
    const held = this.#opened.get(sealed) ?? this.#stored.in(acmePrefix + host)
    if (typeof held === 'object') this.#opened.set(sealed, held)
    return held
  }

  #isDue({ host, secret, isAcme }: SecureHost): boolean {
    if (!isAcme || secret !== undefined) return false
    const view = this.#init.backend.view()
    const held = this.#held(host)
    const isWanted =
      typeof held === 'string' ||
      needsRenewal(held, view.time()) ||
      this.#renewals.isDue(held.leaf, view.time())
    return isWanted && view.time() >= (failureOf(view, host)?.dueAt ?? 0)
  }

  /** Takes the lock with a conditional write. Resolves with its version, or with null if another agent has it. */
  async #lock(host: string, signal: AbortSignal): Promise<string | null> {
    const { backend, timers } = this.#init
    const held = backend.view().variable(lockVariable)
    const now = Math.floor(backend.view().time())
    if (held && held.setBy !== backend.self && now < held.setAt + lockMs) return null
    const condition: Condition = held ? { ifMatch: held.version } : { mode: 'create' }
    const reply = await this.#writeLock(`${host} ${now}`, condition)
    if (!reply.ok) return null
    // Older agents write it without a condition, and order if their write has won after this time.
    await sleep(timers, spreadMs, signal)
    return backend.view().variable(lockVariable)?.version === reply.version ? reply.version : null
  }

  #writeLock(value: string | null, condition: Condition): Promise<Reply> {
    const changes = { [lockVariable]: value }
    return this.#init.backend.request({ type: 'set-variables', changes, ...condition, copies: 1 })
  }

  async #order(host: string): Promise<void> {
    const { backend, logger, timers } = this.#init
    const late = sleep(timers, orderMs).then(
      () => new Error(`the ACME CA has not finished within ${orderMs / 1000} s`),
    )
    const error = await Promise.race([this.#fetch(host), late]).catch((error: Error) => error)
    if (error === undefined) logger.info(`the ingress has a new certificate for ${host}`)
    else logger.warn(`the ingress cannot get a certificate for ${host}: ${reasonOf(error)}`)
    await this.#write(noteOutcome(backend.view(), host, error))
  }

  async #fetch(host: string): Promise<undefined> {
    const { fetchCertificate } = this.#init.client ?? (await import('./authority.ts'))
    const pem = await fetchCertificate(this.#init.authority, host, {
      key: this.#stored.valueOf(accountSecret),
      keep: async (key) => {
        await this.#setSecret(accountSecret, key)
        await sleep(this.#init.timers, spreadMs)
      },
    })
    const parsed = parseCertificate(pem)
    if (typeof parsed === 'string') throw new Error(`the answer of the ACME CA ${parsed}`)
    await this.#setSecret(acmePrefix + host, pem)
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

  async #write(command: Command): Promise<void> {
    const reply = await this.#init.backend.request(command)
    if (!reply.ok) throw new Error(reply.problem.detail)
  }
}
