/**
 * The secrets of the cluster, as this agent uses them. It opens them for the tasks that name them, at the moment when
 * these start. After a change of the cluster's key it seals them again, so that the old key can be dropped.
 */

import type { AllocationId } from '../../../protocol/base/id.ts'
import { takeoverMs } from '../../../protocol/base/owner.ts'
import { remembered } from '../../../protocol/base/remembered.ts'
import type { Command, Reply } from '../../../protocol/contract/request.ts'
import type { ClusterView, DocumentView, SecretView } from '../../../protocol/contract/view.ts'
import { secretNotSet } from '../../../protocol/placement/job/documents.ts'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import type { OwnValues } from '../../../protocol/records/job/placeholder.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import type { Sealed } from '../../../protocol/records/secret.ts'
import { Controller } from '../../base/controller/controller.ts'
import { audiencePrefix } from '../../cluster/identity/account-bundle.ts'
import type { Account, AccountTokens } from '../../cluster/identity/account-token.ts'
import { authorityCertificate } from '../../cluster/identity/authority.ts'
import type { Keyring } from '../../cluster/identity/keyring.ts'
import { RuntimeFailure } from '../runtime/runtime.ts'
import { Sealer, sealedAs } from './sealer.ts'

/** Somebody who replaces the key looks whether all seals are renewed. */
const resyncMs = 5000
const takeoverStepMs = 30_000

/** The files of each pod are computed again whenever something happens in the cluster. */
const authorityOf = remembered(authorityCertificate)

export interface SecretsInit {
  readonly keyring: Keyring
  /** It is needed only for tasks that name a service account. */
  readonly accounts?: AccountTokens
  readonly view: () => Pick<
    ClusterView,
    'self' | 'nodes' | 'secret' | 'secrets' | 'documents' | 'minority'
  >
  readonly request: (command: Command) => Promise<Reply>
  /** Whether a node is down or was shut down, and is not forgotten. */
  readonly hasAbsentNodes: () => boolean
}

export class Secrets {
  readonly controller = new Controller({
    name: 'secrets',
    resyncMs,
    concurrency: 2,
    keys: () => ['check', 'reseal'],
    reconcile: (key) => (key === 'check' ? this.check() : this.renewSeals()),
  })
  readonly sealer: Sealer
  readonly accounts: AccountTokens | undefined
  readonly #init: SecretsInit
  /** How long this agent has left the seals to others. */
  #waitedMs = 0
  #conditions: readonly Condition[] = []

  constructor(init: SecretsInit) {
    this.#init = init
    this.accounts = init.accounts
    this.sealer = new Sealer(init.keyring)
  }

  /**
   * The variables of the task that get the value of a secret. `known` has values that it is to get in place of those of
   * now. Throws a RuntimeFailure if one cannot be opened.
   */
  variablesOf(
    { env }: Pick<TaskSpec, 'env'>,
    known: OwnValues = {},
  ): { [variable: string]: string } {
    return Object.fromEntries(
      Object.entries(env).flatMap(([variable, value]) =>
        typeof value === 'string'
          ? []
          : [[variable, known[`secret.${value.secret}`] ?? this.valueOf(value.secret)]],
      ),
    )
  }

  /** Returns the value of the secret that stands for a service account (../identity/account-bundle.ts). */
  accountOf(account: Account, allocation: AllocationId, audiences: readonly string[]): string {
    const [key] = this.#init.keyring.keys
    const token = this.accounts!.sign({ ...account, allocation })
    const others = audiences.map((audience) => [
      audiencePrefix + audience,
      this.accounts!.sign({ ...account, allocation, audiences: [audience] }),
    ])
    const usual = { token, 'ca.crt': authorityOf(key), namespace: account.namespace }
    return JSON.stringify({ ...usual, ...Object.fromEntries(others) })
  }

  /** The password with which the image of the task is pulled. Throws a RuntimeFailure if it cannot be opened. */
  loginOf({ docker }: Pick<TaskSpec, 'docker'>): { registryPassword?: string } {
    const name = docker?.credentials?.password.secret
    return name === undefined ? {} : { registryPassword: this.valueOf(name) }
  }

  /**
   * Seals with the key in use what a former one has sealed, and never the other way round: an agent that has missed a
   * rotation would undo the work of the others. One member is enough for it. But after both sides of a partition have
   * rotated, that one may lack a key, so the others look now and then, too.
   */
  async renewSeals(isForced = false): Promise<void> {
    const { sealer } = this
    const { view, keyring } = this.#init
    // The key of a minority may be on only one disk.
    if (keyring.former.length === 0 || view().minority() !== undefined) return
    const alive = view()
      .nodes()
      .filter(({ state }) => state === 'alive')
    // A node whose peers were shut down is no minority.
    if (alive.length < 2 && this.#init.hasAbsentNodes()) return
    // A node that cannot fetch the new key could no longer start its tasks.
    if (alive.some(({ body }) => body?.keys?.includes(sealer.key) === false)) return
    const able = alive.flatMap(({ id, body }) => (body?.keys?.[0] === sealer.key ? id : []))
    this.#waitedMs += resyncMs
    if (!isForced && this.#waitedMs < takeoverMs('seals/', view().self, able, takeoverStepMs))
      return
    this.#waitedMs = 0
    for (const secret of view().secrets()) await this.#renew(secret)
    for (const document of view().documents()) await this.#renewDocument(document)
  }

  /** Which secrets do not open here, and what to do about it. */
  conditions(): readonly Condition[] {
    return this.#conditions
  }

  /** Checks whether all secrets can be decrypted. */
  check(): void {
    const secrets = this.#init.view().secrets()
    const closed = secrets.filter(({ sealed }) => this.sealer.standingOf(sealed) === 'unknown')
    const [first] = closed
    const others = closed.length > 1 ? ` and ${closed.length - 1} more` : ''
    const message = first && `secret ${first.name}${others} ${cannotBeOpened(first)}`
    this.#conditions = message === undefined ? [] : [raise(nodeConditions.secretClosed, message)]
  }

  /** What is refused, because the secret has just changed for instance, is looked at again the next time. */
  async #renew({ name, version: ifMatch, sealed, before }: SecretView): Promise<void> {
    const renewed = this.renewed(name, sealed)
    if (renewed === sealed) return
    const earlier = before && this.renewed(name, before.sealed)
    const request = { name, ifMatch, sealed: renewed, before: earlier, copies: null }
    await this.#init.request({ type: 'reseal-secret', ...request })
  }

  async #renewDocument({ name, stamp: ifStamp, body: { key, text } }: DocumentView): Promise<void> {
    const body = key === undefined ? undefined : this.renewed(sealedAs(name), { key, text })
    if (body === undefined || body.key === key) return
    const change = { documents: [{ name, body, ifStamp }], steps: [], isRewording: true }
    await this.#init.request({ type: 'write-together', ...change, copies: null })
  }

  /** Returns the value under the key in use, if a former one has sealed it. */
  renewed(name: string, sealed: Sealed): Sealed {
    if (this.sealer.standingOf(sealed) !== 'former') return sealed
    const value = this.sealer.open(name, sealed)
    return value === undefined ? sealed : this.sealer.seal(name, value)
  }

  /** Throws a RuntimeFailure if it is not set or cannot be opened. */
  valueOf(name: string): string {
    const secret = this.#init.view().secret(name)
    if (secret === undefined) throw new RuntimeFailure('secret-missing', secretNotSet(name), true)
    return this.open(name, secret.sealed)
  }

  /** Throws a RuntimeFailure if none of this node's keys opens the value. */
  open(name: string, sealed: Sealed): string {
    const value = this.sealer.open(name, sealed)
    if (value !== undefined) return value
    throw new RuntimeFailure('secret-sealed', `secret ${name} ${cannotBeOpened({ sealed })}`, true)
  }
}

function cannotBeOpened({ sealed: { key } }: Pick<SecretView, 'sealed'>): string {
  return (
    `cannot be opened on this node: its key file lacks key ${key}. See \`starling keyring\`, ` +
    "give the node the cluster's current key file, or set the secret again if no node can decrypt it"
  )
}
