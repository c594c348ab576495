/**
 * Gets certificates from an authority of ACME, and renews them. They are secrets, so every ingress has them. Agents
 * take a lock and note failures in variables, so that the cluster as a whole keeps to the authority's rates.
 * The lock is a quorum write. Without a quorum, an agent orders only a certificate that cannot wait.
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
/** An urgent order waits this long for a quorum. */
const quorumWaitMs = 60_000

/** A certificate is renewed when a third of its life is left. */
export function needsRenewal(certificate: Certificate, now: number): boolean {
  return lifeLeft(certificate, now) < 1 / 3
}

function lifeLeft({ leaf }: Certificate, now: number): number {
  const [from, to] = [leaf.validFromDate.getTime(), leaf.validToDate.getTime()]
  return (to - now) / (to - from)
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
  #noQuorumSince: number | undefined

  constructor(init: OrdersInit) {
    this.#init = init
    this.#stored = new StoredCertificates(init.backend)
    this.#renewals = init.renewals ?? new RenewalInfo(init.authority)
  }

  async #reconcile(signal: AbortSignal): Promise<void> {
    const { backend, hosts, timers } = this.#init
    const all = hosts()?.filter((each) => this.#isDue(each)) ?? []
    const urgent = all.find(({ host }) => this.#isUrgent(host))
    const due = urgent ?? all[0]
    if (due === undefined) {
      this.#noQuorumSince = undefined
      return await this.#askAboutRenewals()
    }
    if (!backend.ready()) return
    if (await this.#orderWithLock(due, 'if-supported', signal)) this.#noQuorumSince = undefined
    else {
      this.#noQuorumSince ??= timers.now()
      if (urgent && timers.now() >= this.#noQuorumSince + quorumWaitMs)
        await this.#orderWithLock(due, undefined, signal)
    }
  }

  /** A due certificate is urgent if it is missing or near its end. So is a young one, which the CA may revoke. */
  #isUrgent(host: string): boolean {
    const held = this.#held(host)
    const left = typeof held === 'string' ? 0 : lifeLeft(held, this.#init.backend.view().time())
    return left < 1 / 6 || left > 1 / 2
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

  /** Orders unless another agent has the lock. Resolves with false if no quorum has answered. */
  async #orderWithLock(
    due: SecureHost,
    quorum: Command['quorum'],
    signal: AbortSignal,
  ): Promise<boolean> {
    const { backend, timers } = this.#init
    const write = (value: string | null, condition: Condition): Promise<Reply> => {
      const changes = { [lockVariable]: value }
      return backend.request({ type: 'set-variables', changes, ...condition, quorum, copies: 1 })
    }
    const held = backend.view().variable(lockVariable)
    const now = Math.floor(backend.view().time())
    if (held && held.setBy !== backend.self && now < held.setAt + lockMs) return true
    const reply = await write(
      `${due.host} ${now}`,
      held ? { ifMatch: held.version } : { mode: 'create' },
    )
    if (!reply.ok) return !['no-quorum', 'outcome-unknown'].includes(reply.problem.code)
    // Older agents write it without a condition, and order if their write has won after this time.
    await sleep(timers, spreadMs, signal)
    if (backend.view().variable(lockVariable)?.version !== reply.version) return true
    // The previous holder may have got the certificate meanwhile.
    if (this.#isDue(due)) await this.#order(due.host)
    await write(null, { ifMatch: reply.version })
    return true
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
