/**
 * Mends what a crash, a partition or two admins at the same time can leave behind. Every agent sees the same faults, so
 * they wait for different times, and as a rule only the first has anything to do.
 */

import { takeoverMs } from '../../../protocol/base/owner.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { isLaterRotation } from '../../../protocol/records/trust.ts'
import { aliveMembers } from '../../api/find.ts'
import type { Logger } from '../../base/logger.ts'
import type { Decisions } from './decisions.ts'
import { findKey } from './key-steps.ts'
import { recorded } from './recorded.ts'
import { holdersOf, type RenewalInit } from './renewal.ts'

export interface RepairsInit
  extends Pick<RenewalInit, 'directory' | 'network' | 'timers' | 'view'> {
  readonly decisions: Decisions
  readonly logger: Pick<Logger, 'info'>
}

interface Fault {
  readonly text: string
  /** So long does it have to last. Records that are still on their way end most faults. */
  readonly afterMs: number
  mend(): Promise<unknown>
}

/** Gossip tells the others of a repair within this time. */
const turnMs = 2000

export class Repairs {
  readonly #init: RepairsInit
  #due: { readonly text: string; readonly at: number } | undefined

  constructor(init: RepairsInit) {
    this.#init = init
  }

  async reconcile(): Promise<void> {
    const [fault, now] = [this.#find(), this.#init.timers.now()]
    if (fault?.text !== this.#due?.text)
      this.#due = fault && { text: fault.text, at: now + fault.afterMs + this.#takeoverMs() }
    if (fault === undefined || now < this.#due!.at) return
    this.#init.logger.info(fault.text)
    await fault.mend()
    this.#due = undefined
  }

  #find(): Fault | undefined {
    const { directory, decisions } = this.#init
    const { roster, keyring } = directory
    const { rotation } = roster
    const view = this.#init.view()
    const rotate = () => decisions.rotate({})
    if (roster.isExposed) return { text: texts.exposed, afterMs: 3000, mend: rotate }
    const isLacking = rotation !== undefined && findKey(keyring, rotation.key) === undefined
    if (isLacking && holdersOf(rotation.key, view).length === 0)
      return { text: texts.lost, afterMs: 30_000, mend: rotate }
    if (rotation !== undefined && isLaterRotation(rotation, recorded(view).rotation))
      return { text: texts.hidden, afterMs: 5000, mend: () => decisions.announce(rotation) }
    const isCertified = view.record(kinds.certificate.key(view.self))?.body
    if (roster.isLocked && !isCertified && this.#init.network.counters().links > 0)
      return { text: texts.uncertified, afterMs: 30_000, mend: () => decisions.certify(false) }
    return undefined
  }

  #takeoverMs(): number {
    const view = this.#init.view()
    return takeoverMs('key-repairs/', view.self, aliveMembers(view), turnMs)
  }
}

const texts = {
  exposed: 'a revoked node may have the newest key, so this agent rotates it again',
  lost: 'no live node has the newest key, so this agent creates another',
  hidden: 'the record of the newest rotation is missing, so this agent writes it again',
  uncertified:
    'this node has joined while the cluster was being locked, and gets its certificate now',
}
