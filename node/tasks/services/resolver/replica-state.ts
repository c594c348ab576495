/** Decides how far this node's replica can be trusted. */
import { agreementMs } from '../../../../protocol/base/config.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import type { Timers } from '../../../base/controller/timers.ts'

/** `stale` may lack recent changes. `unknown` may lack anything. */
export type Completeness = 'complete' | 'stale' | 'unknown'

export interface ReplicaStateInit {
  view(): ClusterView
  /** Whether it has compared its records with another node since it started. */
  hasCompared(): boolean
  /** Whether the agent has stopped waiting for other nodes after its start. */
  isReady(): boolean
  /** It was told to look for other agents. */
  readonly joins: boolean
  /** Its disk had the record of no other node at the start. */
  readonly isNew: boolean
  readonly timers: Timers
}

export class ReplicaState {
  /** It has not caught up, and there is nobody to ask. Then it works with what it has (guarantee S8). */
  isAlone = false
  readonly #init: ReplicaStateInit
  #hasCaughtUp: boolean
  #comparedAt: number | undefined

  constructor(init: ReplicaStateInit) {
    this.#init = init
    this.#hasCaughtUp = init.isNew && !init.joins
  }

  get completeness(): Completeness {
    const view = this.#init.view()
    this.#hasCaughtUp ||= this.#catchesUp(view)
    if (this.#hasCaughtUp) return view.nodeBody(view.self)?.isBehind ? 'stale' : 'complete'
    return this.#init.isNew && !this.isAlone && !this.#init.hasCompared() ? 'unknown' : 'stale'
  }

  /** It stays true if the node falls behind later. */
  get hasCaughtUp(): boolean {
    return this.completeness === 'complete' || this.#hasCaughtUp
  }

  /** Updates `isAlone`. This visits all nodes, unless the replica is complete. */
  review(): void {
    const view = this.#init.view()
    this.isAlone =
      this.completeness !== 'complete' &&
      this.#init.isReady() &&
      view.nodeBriefs().every(({ id, state }) => id === view.self || state !== 'alive')
    // The first agent of a cluster may have been told to join others, too.
    this.#hasCaughtUp ||= this.isAlone && view.nodeBriefs().length === 1 && view.jobIds().length > 0
  }

  /** One comparison is not enough for a new node, because the other side may be just as new. */
  #catchesUp(view: ClusterView): boolean {
    if (!this.#init.hasCompared()) return false
    const now = this.#init.timers.now()
    this.#comparedAt ??= now
    return !this.#init.isNew || view.apartMs() < Infinity || now - this.#comparedAt > agreementMs
  }
}
