/**
 * Follows what the cluster has decided about its members and its key: it cuts the links to revoked nodes,
 * takes the steps of a rotation, and mends what two decisions at the same time have left undone.
 * See docs/security/certificates.md.
 */

import { existsSync } from 'node:fs'
import { isPresent } from '../../../protocol/base/member-state.ts'
import type { Command, Reply } from '../../../protocol/contract/request.ts'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import type { Rotation } from '../../../protocol/records/trust.ts'
import { Controller } from '../../base/controller/controller.ts'
import type { AgentError } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import { keyName } from '../../cluster/identity/cluster-key.ts'
import type { Handover } from '../../cluster/identity/handover.ts'
import { formerMax } from '../../cluster/identity/keyring.ts'
import { ownKeyFile } from '../../cluster/identity/live-keyring.ts'
import type { RosterNews } from '../../cluster/identity/roster.ts'
import type { Network } from '../../cluster/network/network.ts'
import { revokedError } from '../../data/data-directory.ts'
import type { DeletionGate } from '../deletions/gate.ts'
import { Decisions } from './decisions.ts'
import { type Keys, mergedKeys, nextKeys } from './key-steps.ts'
import { oldKeyDeletions } from './old-keys.ts'
import { recorded } from './recorded.ts'
import { Renewal, type RenewalInit } from './renewal.ts'
import { Repairs } from './repairs.ts'

export interface TrustInit extends Omit<RenewalInit, 'onHandover'> {
  readonly data: string
  readonly gate: DeletionGate
  /** This is the id of the join token with which the agent was started. */
  readonly joinToken: string | undefined
  readonly network: RenewalInit['network'] & Pick<Network, 'cut'>
  readonly logger: Pick<Logger, 'info' | 'warn'>
  request(command: Command): Promise<Reply>
  /** This node has been revoked, and its agent has to end. */
  onRevoked(): void
}

/** The tasks of a revoked node go on for so long, because the others send them clients until they find it down. */
export const lingerMs = 15_000

/** A resync costs a few lookups of records while nothing happens. */
const resyncMs = 500

export class Trust {
  /** Renewals and repairs wait for other agents, so they have keys of their own. */
  readonly controller = new Controller({
    name: 'trust',
    resyncMs,
    startDelayMs: resyncMs,
    concurrency: 3,
    keys: () => ['keys', 'renewal', 'repairs'],
    reconcile: (key) => {
      if (this.#failure !== undefined) return
      if (key === 'keys') return this.#reconcile()
      return key === 'renewal' ? this.#renewal.reconcile() : this.#repairs.reconcile()
    },
  })
  readonly oldKeys = new Controller({
    name: 'old-keys',
    resyncMs: 60_000,
    startDelayMs: 60_000,
    isNeeded: () => this.#init.directory.keyring.former.length > formerMax,
    reconcile: async () => {
      const { gate, directory, view } = this.#init
      await gate.delete(oldKeyDeletions(directory.keyring, view))
    },
  })
  readonly decisions: Decisions
  readonly #init: TrustInit
  readonly #renewal: Renewal
  readonly #repairs: Repairs
  #steppedAt: number
  #seen: Rotation | undefined
  #unsaved: Condition | undefined
  #failure: AgentError | undefined

  constructor(init: TrustInit) {
    this.#init = init
    this.#steppedAt = init.timers.now()
    init.directory.keyring.follow(() => {
      this.#steppedAt = init.timers.now()
      this.oldKeys.onRecordsChanged()
    })
    this.decisions = new Decisions({ ...init, learn: (news) => this.#learn(news) })
    this.#repairs = new Repairs({ ...init, decisions: this.decisions })
    this.#renewal = new Renewal({
      ...init,
      onHandover: (handover) => this.#take(handover),
      onRevoked: () => this.#end(),
    })
  }

  /** It is set once this node knows that it was revoked. */
  get failure(): AgentError | undefined {
    return this.#failure
  }

  /** Returns the keys whose API token and join tokens count, the newest first. */
  soundKeys(): readonly Uint8Array[] {
    const { keyring, roster } = this.#init.directory
    return roster.soundKeys(keyring, this.#init.view().time())
  }

  conditions(): Condition[] {
    return [...this.#renewal.conditions(), ...(this.#unsaved === undefined ? [] : [this.#unsaved])]
  }

  async #reconcile(): Promise<void> {
    await this.#follow()
    if (this.#failure !== undefined) return
    await this.#step()
    if (this.#unsaved !== undefined || this.#hasLostKeyFile()) await this.#saveAll()
  }

  /** The agent would not start again without the file, and by then the key may be nowhere else. */
  #hasLostKeyFile(): boolean {
    const { directory, data, logger } = this.#init
    const { file } = directory.keyring
    if (file !== ownKeyFile(data) || existsSync(file) || !existsSync(data)) return false
    logger.warn(`${file} is gone, so the key is written there again`)
    return true
  }

  async #follow(): Promise<void> {
    const { isLocked, rotation } = recorded(this.#init.view())
    const isNew = rotation !== this.#seen
    this.#seen = rotation
    await this.#learn({
      isLocked,
      rotation: isNew ? rotation : undefined,
      spentToken: this.#spentToken(),
    })
  }

  #spentToken(): string | undefined {
    const { directory, network, view, joinToken } = this.#init
    if (joinToken === undefined || joinToken === directory.roster.spentToken) return undefined
    const isCertified = view().record(kinds.certificate.key(directory.identity.self))?.body
    return isCertified && network.counters().links > 0 ? joinToken : undefined
  }

  async #learn(news: RosterNews): Promise<void> {
    const { directory, network, logger } = this.#init
    const { roster, identity } = directory
    const [before, rotation] = [roster.revoked, roster.rotation]
    if (!roster.learn(news)) return
    if (roster.isRevoked(identity.self)) return this.#end()
    for (const { member: id, name } of roster.revoked.filter((each) => !before.includes(each))) {
      network.cut(id)
      logger.info({ id }, `node ${name} is revoked`)
    }
    if (roster.rotation !== rotation) this.#renewal.hurry()
    await this.#noteSaved(roster.save())
  }

  /** The roster comes first, so this agent never has a key without knowing who must not get it. */
  async #take({ keyring: theirs, roster: told }: Handover): Promise<void> {
    const { keyring, roster } = this.#init.directory
    await this.#learn({ ...told, isLocked: roster.isLocked || told?.isLocked })
    await this.#replace(mergedKeys(keyring, theirs, roster.rotation))
  }

  async #step(): Promise<void> {
    const { keyring, roster } = this.#init.directory
    const { rotation } = roster
    if (rotation === undefined) return
    const view = this.#init.view()
    const others = () =>
      view
        .nodes()
        .filter(({ id, state }) => id !== view.self && isPresent(state) && !roster.isRevoked(id))
        .map(({ body }) => body?.keys ?? [])
    const waitedMs = this.#init.timers.now() - this.#steppedAt
    const next = nextKeys(keyring, { rotation, now: view.time(), waitedMs, others })
    if (next !== undefined) await this.#replace(next)
  }

  async #replace(next: Keys): Promise<void> {
    const { keyring } = this.#init.directory
    const namesOf = ({ keys, former }: Keys) => [keys, former].map((all) => all.map(keyName).join())
    if (namesOf(next).join(' ') === namesOf(keyring).join(' ')) return
    const [inUse, ...accepted] = next.keys.map(keyName)
    this.#init.logger.info({ inUse, accepted }, "the cluster's keys have changed")
    await this.#noteSaved(keyring.replace(next))
  }

  async #saveAll(): Promise<void> {
    const { keyring, roster } = this.#init.directory
    const saved = roster.save().then(() => keyring.save())
    await this.#noteSaved(saved.then(() => (this.#unsaved = undefined)))
  }

  /** An agent with a full disk goes on with what it has in memory, and fetches that again after a restart. */
  async #noteSaved(saving: Promise<unknown>): Promise<void> {
    await saving.catch((error: Error) => {
      const message = `the cluster's key or the list of revoked nodes is not on the disk: ${error.message}`
      if (this.#unsaved === undefined) this.#init.logger.warn(message)
      this.#unsaved = raise(nodeConditions.keyUnsaved, message)
    })
  }

  #end(): void {
    const { directory, data, onRevoked } = this.#init
    if (this.#failure !== undefined) return
    this.#failure = revokedError(data)
    directory.roster.learn({ revoked: [{ member: directory.identity.self, name: '' }] })
    void this.#noteSaved(directory.roster.save())
    onRevoked()
  }
}
