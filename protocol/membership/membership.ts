/**
 * Who is there, as one member sees it. Claims about members form a lattice (`supersedes`), travel with probes and
 * acks, and are repaired by comparing tables; joins, deaths and refutations go by gossip too. Suspicion is not a
 * claim: it is the observers' own affair until it becomes a death, and it ends as soon as any observer, or the
 * subject itself, says otherwise.
 */

import { earlier, earliest } from '../base/deadline.ts'
import type { MemberId, Millis } from '../base/id.ts'
import { unreachable } from '../base/invariant.ts'
import type { MemberState } from '../base/member-state.ts'
import type { EffectSink } from '../contract/effect.ts'
import type { Census } from './census.ts'
import { ClaimIntake } from './claim-intake.ts'
import type { LinkSet } from './link-set.ts'
import { isBelievable, type MemberUpdate } from './member.ts'
import type { Join, MembershipMessage } from './message.ts'
import {
  createMembershipParts,
  type MembershipHooks,
  type MembershipInit,
  type MembershipParts,
} from './parts.ts'
import { Returns } from './returns.ts'
import type { Finding } from './suspicions.ts'
import type { Watch } from './watch.ts'

export class Membership {
  readonly #hooks: MembershipHooks
  /** Public for protocol/quiet/, which has a row of numbers instead of most of them while a simulated member is quiet. */
  readonly parts: MembershipParts
  readonly #intake: ClaimIntake
  readonly census: Census
  readonly links: LinkSet
  readonly watch: Watch
  readonly returns: Returns

  constructor(init: MembershipInit) {
    this.#hooks = init.hooks
    this.parts = createMembershipParts(init)
    this.#intake = new ClaimIntake(init, this.parts)
    this.census = this.parts.census
    this.links = this.parts.links
    this.watch = this.parts.watch
    this.returns = new Returns(this.parts)
  }

  /** What an earlier life knew. */
  seed(updates: readonly MemberUpdate[]): void {
    for (const update of updates) this.census.hold(update)
    this.census.takeChanges()
  }

  /** What another member knows, of the two of them too. */
  adopt(other: Membership): void {
    this.census.adopt(other.census)
  }

  start(now: Millis, out: EffectSink): void {
    const { self, deadMembers, schedule, around } = this.parts
    this.census.hold(self.claim('alive'))
    for (const member of this.census.dead()) deadMembers.add(member, now)
    schedule.advance(around.subjects(), now)
    around.keepLinks(out)
  }

  onMessage(from: MemberId, message: MembershipMessage, now: Millis, out: EffectSink): void {
    if (this.parts.self.hasLeft) return
    this.#hear(from, message, now, out)
    this.#receive(from, message, now, out)
    this.#settle(now, out)
  }

  #receive(from: MemberId, message: MembershipMessage, now: Millis, out: EffectSink): void {
    const { tables, watch, writer } = this.parts
    switch (message.type) {
      case 'join':
        return this.#onJoin(from, message, now, out)
      case 'member-table':
        this.#intake.learnAll(message.updates, now, out)
        return tables.onTable(from, message, out)
      case 'probe':
        this.#intake.learnAll(message.updates, now, out)
        this.#hooks.onExchange(from, message.exchange, now, out)
        return writer.send('ack', from, message.sequence, now, out)
      case 'ack':
        this.#hooks.onAck(from, message, watch.onAck(message.sequence, now), now, out)
        this.#intake.learnAll(message.updates, now, out)
        return this.#hooks.onExchange(from, message.exchange, now, out)
      case 'probe-request':
        if (this.#isCurrent(from, message, out))
          watch.onProbeRequest(from, message.subject, now, out)
        return
      case 'probe-report':
        if (message.incarnation >= (this.incarnationOf(message.subject) ?? 0))
          watch.onReport(from, message, now, out)
        return
      case 'suspect':
        if (this.#isCurrent(from, message, out)) watch.onSuspect(from, message.subject, now, out)
        return
      case 'claim':
        return this.#intake.learnAll(message.updates, now, out)
      default:
        unreachable(message)
    }
  }

  /** Something has come from the member, whatever it is. */
  onHeard(from: MemberId, now: Millis, out: EffectSink): void {
    this.parts.unconfirmedDeaths.drop(from)
    this.watch.onHeard(from, now, out)
    this.#readFindings(now, out)
  }

  /** `isAsked`: its answer to a probe is to tell what time it has. */
  onLinkOpened(member: MemberId, isAsked: boolean, now: Millis, out: EffectSink): void {
    if (this.parts.self.hasLeft) return
    this.links.add(member)
    this.onHeard(member, now, out)
    if (isAsked) this.watch.probe(member, now, out)
    this.parts.tables.greetSoon(member, now, out)
  }

  onLinkClosed(member: MemberId, now: Millis, out: EffectSink): void {
    if (!this.links.delete(member) || this.parts.self.hasLeft) return
    if (this.census.isAlive(member)) this.watch.onLinkClosed(member, now, out)
    this.#settle(now, out)
  }

  /** From a verified broadcast. */
  applyUpdates(updates: readonly MemberUpdate[], now: Millis, out: EffectSink): void {
    if (this.parts.self.hasLeft) return
    this.#intake.hearAll(updates, now, out)
    this.returns.onBroadcast(updates)
    this.#settle(now, out)
  }

  leave(out: EffectSink): void {
    const { self, urgent, claims } = this.parts
    const update = self.claim('left')
    this.census.hold(update)
    urgent.add(update)
    for (const to of this.links.list()) claims.tell(to, self.id, out)
    self.hasLeft = true
  }

  deadline(): Millis | undefined {
    const { self, schedule, unconfirmedDeaths, tables, deadMembers, watch } = this.parts
    if (self.hasLeft) return undefined
    return earliest(
      schedule.at,
      unconfirmedDeaths.deadline(),
      tables.deadline(),
      this.returns.deadline(),
      earlier(deadMembers.deadline(), this.parts.unlisted.deadline),
      watch.deadline(),
    )
  }

  onDeadlines(now: Millis, out: EffectSink): void {
    const { suspicions, watch, tables, deadMembers, claims, contacts, schedule } = this.parts
    suspicions.onDeadlines(now, out)
    this.#readFindings(now, out)
    watch.onDeadlines(now, out)
    this.#readFindings(now, out)
    this.#intake.onDeadlines(now, out)
    tables.onDeadlines(now, out)
    this.returns.onDeadlines(now)
    deadMembers.onDeadlines(now, out)
    for (const member of deadMembers.takeForgotten(now)) {
      watch.forget(member)
      contacts.forget(member)
      claims.forget(member)
      this.parts.unlisted.review(member, now)
    }
    this.parts.unlisted.onDeadline(now, out)
    if (schedule.at <= now) this.#onTurn(now, out)
    this.#settle(now, out)
  }

  /** Whether the census has changes, or `takeUrgent` has updates. */
  get hasNews(): boolean {
    return this.census.hasNews || !this.parts.urgent.isEmpty
  }

  takeUrgent(): MemberUpdate[] {
    return this.parts.urgent.take()
  }

  stateOf(member: MemberId): MemberState | undefined {
    return this.census.stateOf(member)
  }

  incarnationOf(member: MemberId): number | undefined {
    return this.census.incarnationOf(member)
  }

  #onTurn(now: Millis, out: EffectSink): void {
    const { around, watch, schedule, tables } = this.parts
    const subjects = around.subjects()
    watch.probeDoubtful(subjects, now, out)
    if (subjects.length > 0) watch.probe(schedule.subject(subjects), now, out)
    const compared = schedule.compared(subjects)
    if (compared !== undefined) tables.compare(compared, now, out)
    schedule.advance(subjects, now)
  }

  /** Nobody else knows the newcomer yet: its first acquaintance tells all. */
  #onJoin(from: MemberId, join: Join, now: Millis, out: EffectSink): void {
    if (join.isNew && this.census.isAlive(from)) this.parts.urgent.add(this.census.updateOf(from))
    this.parts.tables.onJoin(from, join, now, out)
  }

  /** The message itself shows that its sender is alive, under the incarnation that it names. */
  #hear(from: MemberId, message: MembershipMessage, now: Millis, out: EffectSink): void {
    const incarnation = 'sequence' in message || message.type === 'join' ? message.incarnation : 0
    const held = this.census.get(from)
    const isDead = held !== undefined && held.state !== 'alive'
    if (incarnation > (held?.incarnation ?? 0)) {
      const update: MemberUpdate = { member: from, incarnation, state: 'alive' }
      this.#intake.learn(update, now, out)
      if (isDead) this.returns.add(from, now)
    }
    this.onHeard(from, now, out)
    if (isDead && !this.census.isAlive(from)) this.parts.claims.remind(from, now, out)
  }

  /** A doubt about us is refuted; one about an old incarnation is answered with what is known since. */
  #isCurrent(
    from: MemberId,
    { subject, incarnation }: { subject: MemberId; incarnation: number },
    out: EffectSink,
  ): boolean {
    const { self, claims } = this.parts
    const claim = this.census.get(subject)
    if (claim === undefined || !isBelievable(incarnation, claim.incarnation)) return false
    const isAboutUs = subject === self.id
    // To be heard is enough against a doubt; only a death has to be outbid.
    if (isAboutUs && incarnation > self.incarnation) this.#intake.refute(incarnation)
    else if (!isAboutUs && claim.state === 'alive' && incarnation >= claim.incarnation) return true
    claims.tell(from, subject, out)
    return false
  }

  /** What the observers have found out since the last call. */
  #readFindings(now: Millis, out: EffectSink): void {
    for (const finding of this.parts.suspicions.takeFindings())
      if (finding.type === 'dead') this.#declareDead(finding, now, out)
      else this.census.noteSuspicion(finding.subject, finding.type === 'suspected')
  }

  #declareDead({ subject, incarnation }: Finding, now: Millis, out: EffectSink): void {
    this.#intake.learn({ member: subject, incarnation, state: 'down' }, now, out)
    this.parts.suspicions.forget(subject)
    if (this.stateOf(subject) === 'down') this.parts.urgent.add(this.census.updateOf(subject))
  }

  #settle(now: Millis, out: EffectSink): void {
    const { around } = this.parts
    this.#readFindings(now, out)
    around.keepLinks(out)
    const before = this.#intake.takeSubjectsBefore()
    if (before === undefined) return
    this.watch.onReshaped(before, around.subjects(), out)
    this.#readFindings(now, out)
  }
}
