/** Carries out what an admin decides: to rotate the key, to revoke nodes, and to lock the cluster. */

import PQueue from 'p-queue'
import type { Command, Reply } from '../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { Revoked, Rotation } from '../../../protocol/records/trust.ts'
import { keyName, newClusterKey } from '../../cluster/identity/cluster-key.ts'
import type { RosterNews } from '../../cluster/identity/roster.ts'
import type { DataDirectory } from '../../data/data-directory.ts'
import { accepting } from './key-steps.ts'
import { recorded } from './recorded.ts'

export interface DecisionsInit {
  readonly directory: Pick<DataDirectory, 'keyring' | 'roster'>
  view(): Pick<ClusterView, 'time' | 'record'>
  request(command: Command): Promise<Reply>
  /** It lets this agent act at once on what it has decided. */
  learn(news: RosterNews): Promise<void>
}

export class Decisions {
  readonly #init: DecisionsInit
  readonly #rotations = new PQueue({ concurrency: 1 })

  constructor(init: DecisionsInit) {
    this.#init = init
  }

  /**
   * Makes a new key, which the `revoked` nodes never get. Rejects with an AgentError if the key cannot be written to
   * the disk. Rotations take turns, so that each knows whom the one before has revoked.
   */
  rotate(wish: {
    readonly revoked?: readonly Revoked[]
    readonly graceMs?: number
  }): Promise<Reply> {
    return this.#rotations.add(() => this.#rotate(wish.revoked ?? [], wish.graceMs ?? 0))
  }

  async lock(isLocked: boolean): Promise<Reply> {
    const reply = await this.#decide({ type: 'lock-cluster', isLocked, copies: null })
    if (isLocked) await this.certify(false)
    return reply
  }

  /** It waits for no second copy, because the only other node may be the one that it revokes. */
  announce(rotation: Rotation, isLocking = false): Promise<Reply> {
    return this.#decide({ type: 'rotate-key', rotation, isLocking, copies: 1 })
  }

  /** Certifies all listed nodes. With `isPruning`, those that are no longer listed lose their certificates. */
  async certify(isPruning: boolean): Promise<void> {
    for (let isDone = false; !isDone;) {
      const reply = await this.#init.request({ type: 'certify-nodes', isPruning, copies: 1 })
      isDone = !reply.ok || !reply.created
    }
  }

  async #rotate(revoked: readonly Revoked[], graceMs: number): Promise<Reply> {
    const { directory, learn, view } = this.#init
    const { keyring, roster } = directory
    // A revocation cannot be taken back, so a disk that is full has to show before it.
    await keyring.save()
    // Those who must not fetch the new key lose their standing before it exists.
    await learn({ revoked: [...revoked] })
    await this.certify(true)
    const key = newClusterKey()
    await keyring.replace(accepting(keyring, key))
    const rotation = {
      number: (roster.rotation?.number ?? 0) + 1,
      key: keyName(key),
      graceUntil: graceMs === 0 ? 0 : view().time() + graceMs,
      revoked: [...roster.revoked],
    }
    const reply = await this.announce(rotation, roster.isExposed)
    await this.certify(false)
    return reply
  }

  async #decide(command: Command): Promise<Reply> {
    const reply = await this.#init.request(command)
    await this.#init.learn(recorded(this.#init.view()))
    return reply
  }
}
