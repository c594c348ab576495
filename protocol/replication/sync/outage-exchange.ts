/**
 * Replicas tell each other of their long outages before they compare what they hold. So whoever has missed too much
 * drops what may have been deleted meanwhile, before it hands over a record or takes one.
 */
import type { MemberId, Millis } from '../../base/id.ts'
import { areSameOutages, type Outages } from '../outage/outage.ts'
import type { OutageLog } from '../outage/outage-log.ts'
import type { RecordApplier } from '../record-applier.ts'
import type { PeerTable } from './peer-table.ts'

export class OutageExchange {
  readonly #log: OutageLog
  readonly #applier: RecordApplier
  readonly #peers: PeerTable

  constructor(init: { outages: OutageLog; applier: RecordApplier; peers: PeerTable }) {
    this.#log = init.outages
    this.#applier = init.applier
    this.#peers = init.peers
  }

  /** What a message to the member says of our outages. */
  told(to: MemberId, now: Millis): { readonly outages?: Outages } {
    const outages = this.#log.outagesFor(this.#peers.find(to)?.outages, now)
    return outages === undefined ? {} : { outages }
  }

  /** Only a member that has heard our outages can say whether it was there meanwhile. So it has to be asked first. */
  needsReply(from: MemberId, told: Outages | undefined, now: Millis): boolean {
    return told !== undefined && this.#log.seemsStale(from, told, now)
  }

  /** A message has told of the sender's outages. True if ours have changed, because we continue with the sender's. */
  hear(from: MemberId, told: Outages | undefined, now: Millis): boolean {
    if (told === undefined) return false
    this.#peers.get(from).outages = told
    const before = this.#log.outages(now)
    if (this.#log.meet(from, told, now)) this.#applier.dropOthersUpTo(this.#log.staleUpTo(now), now)
    return before !== undefined && !areSameOutages(this.#log.outages(now)!, before)
  }

  /** Whether the member has told the same outages as ours. */
  isSame(member: MemberId, now: Millis): boolean {
    const own = this.#log.outages(now)
    const theirs = this.#peers.find(member)?.outages
    return own !== undefined && theirs !== undefined && areSameOutages(own, theirs)
  }

  /** Undefined unless the sender is back from a long outage: see `RecordApplierInit`. */
  staleUpTo(sender: MemberId, now: Millis): Millis | undefined {
    const told = this.#peers.find(sender)?.outages
    const isStale = told !== undefined && this.#log.isOtherStale(sender, told, now)
    return isStale ? this.#log.staleUpTo(now) : undefined
  }
}
