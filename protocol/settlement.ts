/**
 * The second half of each step: what is due is performed, then the modules tell each other what changed until
 * nothing does, and what others are to know is published. So no module calls another.
 */

import type { Config } from './base/config.ts'
import { earlier, earliest, isDue } from './base/deadline.ts'
import type { Millis } from './base/id.ts'
import { blame, invariant } from './base/invariant.ts'
import { limits } from './base/limits.ts'
import type { Effect } from './contract/effect.ts'
import { isArrival } from './membership/census.ts'
import type { MeshKeeper } from './mesh/keeper.ts'
import type { OwnTime } from './own-time.ts'
import type { Parts } from './parts.ts'
import { kinds } from './records/kinds.ts'
import type { Rejections } from './rejections.ts'
import { Retirer } from './retirer.ts'
import { Trimmer } from './trimmer.ts'

export class Settlement {
  readonly #parts: Parts
  readonly #time: OwnTime
  readonly #mesh: MeshKeeper
  readonly #rejections: Rejections
  readonly #trimmer: Trimmer
  readonly #retirer: Retirer
  /** By how much `now` has leapt so far. */
  #leapMs: Millis = 0

  constructor(
    parts: Parts,
    time: OwnTime,
    mesh: MeshKeeper,
    rejections: Rejections,
    config: Config,
  ) {
    this.#parts = parts
    this.#trimmer = new Trimmer(parts)
    this.#retirer = new Retirer(parts, config)
    this.#time = time
    this.#mesh = mesh
    this.#rejections = rejections
  }

  /** The earliest deadline of all modules but membership. */
  deadline(): Millis | undefined {
    const { replica, placement, rebalancer, timekeeper, memberJournal, coordinator } = this.#parts
    return earliest(
      earlier(replica.deadline(), this.#parts.aggregation.deadline),
      earlier(placement.deadline(), rebalancer.deadline),
      earlier(timekeeper.deadline(), this.#mesh.deadline),
      earlier(memberJournal.deadline, coordinator.deadline()),
      earlier(this.#parts.forwarder.deadline, this.#parts.shards.deadline()),
    )
  }

  settle(now: Millis, out: Effect[]): void {
    const { placement, leaving, requests, replica, timekeeper } = this.#parts
    this.#time.settle(now, out)
    this.#trimmer.settle(now)
    this.#retirer.settle(now)
    placement.strictSlots.settle(now)
    for (let round = 0; this.#settleOnce(now, out); round++)
      invariant(round < limits.settleRounds, 'the modules tell each other news without end')
    this.#parts.rebalancer.settle(now, out)
    if (timekeeper.lookAtSchedules(now)) placement.steward.onScheduleTimeMoved(now)
    leaving.settle(out)
    this.#publish(now, out)
    this.#parts.shards.exchange?.flush(now, out)
    requests.settle(now, out)
    for (const notification of replica.conflicts.takeEvents())
      out.push({ type: 'notify', notification })
    for (const rejection of replica.takeRejections()) this.#rejections.add(rejection, out)
  }

  /** Answers whether there is anything to settle. `hasNews`: the event itself has brought something. */
  performDue(hasNews: boolean, now: Millis, out: Effect[]): boolean {
    const { membership, timekeeper } = this.#parts
    this.#passOnLeap(now)
    if (isDue(membership.deadline(), now)) membership.onDeadlines(now, out)
    if (!hasNews && !isDue(this.deadline(), now)) return membership.hasNews || timekeeper.hasMoved
    this.#performOthers(now, out)
    return true
  }

  #passOnLeap(now: Millis): void {
    const { membership, timekeeper } = this.#parts
    const leapMs = now - timekeeper.steadyTime(now)
    if (leapMs <= this.#leapMs) return
    membership.parts.deadMembers.onLeap(now)
    this.#leapMs = leapMs
  }

  #performOthers(now: Millis, out: Effect[]): void {
    const { timekeeper, replica, placement, rebalancer, coordinator, forwarder } = this.#parts
    if (isDue(forwarder.deadline, now)) forwarder.onDeadline(now, out)
    if (isDue(coordinator.deadline(), now)) coordinator.onDeadlines(now)
    if (isDue(timekeeper.deadline(), now)) timekeeper.onDeadlines(now)
    if (isDue(replica.deadline(), now)) replica.onDeadlines(now, out)
    if (isDue(rebalancer.deadline, now)) rebalancer.onDeadline(now, out)
    if (!isDue(placement.deadline(), now)) return
    // Placement acts on what it was told of members and records, so it hears first what this step has brought.
    this.#passOnMembers(now, out)
    this.passOnRecords(now, out)
    placement.onDeadlines(now, out)
  }

  #settleOnce(now: Millis, out: Effect[]): boolean {
    const members = this.#passOnMembers(now, out)
    const records = this.passOnRecords(now, out)
    const asked = this.#parts.placement.settle(now, out)
    if (members || records || asked || this.#mesh.settle(now)) return true
    if (this.#parts.shards.settle(now)) return true
    // It decides commands, so it comes when the other modules know everything.
    return this.#parts.coordinator.settle(now, out)
  }

  /** Tells placement which records changed; false if none did. */
  passOnRecords(now: Millis, out: Effect[]): boolean {
    const keys = this.#parts.replica.takeChanges()
    if (keys.length === 0) return false
    try {
      this.onRecordsChanged(keys, now, out)
    } catch (error) {
      throw blame(error, keys)
    }
    const { unlisted } = this.#parts.membership.parts
    for (const key of keys)
      if (kinds.node.isKindOf(key)) unlisted.onRecordChanged(kinds.node.idsOf(key)[0], now)
    return true
  }

  onRecordsChanged(keys: readonly string[], now: Millis, out: Effect[]): void {
    const { placement, shards } = this.#parts
    shards.onRecordsChanged(keys, placement.onRecordsChanged(keys, now, out), now)
  }

  #passOnMembers(now: Millis, out: Effect[]): boolean {
    const { membership, memberJournal, placement, replica, leaving } = this.#parts
    const { founders } = placement.strictSlots
    for (const member of membership.census.takeForgotten()) {
      memberJournal.forget(member, now)
      placement.availability.forget(member)
    }
    const changes = membership.census.takeChanges()
    if (changes.length === 0) return false
    for (const { update, previous } of changes) {
      // Two that leave together must not both remember that the other one left first (strict/founders.ts).
      if (!leaving.isGone || update.member === replica.self) memberJournal.note(update, now)
      founders.onStateChanged(update.member, update.state, previous)
      placement.quarantines.bystanders.onUpdate(update, previous, now)
      out.push({ type: 'notify', notification: { type: 'member-changed', update, previous } })
    }
    if (changes.some(isArrival)) placement.availability.noteArrival(now)
    const members = changes.map((change) => change.update.member)
    this.#retirer.onMembersChanged(members)
    this.#parts.coordinator.onMembersChanged()
    replica.onMembersChanged(members, now, out)
    placement.onMembersChanged(members, now, out)
    this.#parts.shards.exchange?.onMembersChanged(members, now)
    return true
  }

  #publish(now: Millis, out: Effect[]): void {
    const { membership, replica, placement, broadcaster, aggregation, leaving } = this.#parts
    const updates = membership.takeUrgent()
    const records = replica.takeBatch(now, leaving.isGone)
    const isReporting = this.#parts.shards.takeCapacityReport(now) || records.length > 0
    const availability = isReporting ? placement.availability.takeOwn(now) : undefined
    // News of members is urgent, and an agent that leaves cannot wait to hear its batch.
    if (updates.length > 0 || (records.length > 0 && leaving.isLeaving))
      broadcaster.publish(updates, records, availability, out)
    else if (records.length > 0 || availability !== undefined)
      aggregation.publish(broadcaster.signed([], records, availability), now, out)
    aggregation.settle(now, out)
  }
}
