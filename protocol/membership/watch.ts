/**
 * One observer's view of the members that it watches: whom it probes, who answers, whose link closed. What follows
 * from a probe that fails is in suspicions.ts. Whatever is heard from the subject meanwhile ends it all.
 *
 * Probing and indirect probing are SWIM's (Das et al., DSN 2002, section 3.1); that the subject's fixed observers
 * are asked, and not members drawn by lot, is Rapid's: the same few know at once whether their links broke too.
 */

import { earlier } from '../base/deadline.ts'
import type { MemberId, Millis } from '../base/id.ts'
import type { EffectSink } from '../contract/effect.ts'
import type { Contacts } from './contacts.ts'
import type { LinkSet } from './link-set.ts'
import type { Neighbourhood } from './neighbourhood.ts'
import type { ProbeTimeout } from './probe-timeout.ts'
import type { ProbeWriter } from './probe-writer.ts'
import { ownProbe, type Probe, type Probes } from './probes.ts'
import type { Suspicions } from './suspicions.ts'
import type { UnconfirmedDeaths } from './unconfirmed-deaths.ts'

/** How fresh a word from the subject must be to vouch for it without another probe. */
const freshMs = 250
/**
 * After a sleep, reading what has come meanwhile takes time too: the answer to the very probe whose time-out woke us is
 * among it. This time is given once in `readingEveryMs`, or a member that is always late would never find a death.
 */
const readingMs = 250
const readingEveryMs = 1000

export interface WatchParts {
  readonly around: Neighbourhood
  readonly links: LinkSet
  readonly contacts: Contacts
  readonly probes: Probes
  readonly timeout: ProbeTimeout
  readonly suspicions: Suspicions
  readonly unconfirmedDeaths: UnconfirmedDeaths
  readonly writer: ProbeWriter
}

export class Watch {
  readonly #parts: WatchParts
  #readAgainAt: Millis = 0

  constructor(parts: WatchParts) {
    this.#parts = parts
  }

  /** Nobody is missing or suspected, and no answer is awaited. */
  get #isAtEase(): boolean {
    return this.#parts.probes.size === 0 && this.hasNoDoubts
  }

  get hasNoDoubts(): boolean {
    return this.#parts.contacts.missing === 0 && this.#parts.suspicions.isEmpty
  }

  /** We were asleep: what came meanwhile is not read yet, and nobody else is to blame. */
  onLoopDelayed(sleptMs: Millis, now: Millis): void {
    const { timeout, suspicions, probes, unconfirmedDeaths } = this.#parts
    timeout.onLoopDelayed(sleptMs)
    const isToRead = now >= this.#readAgainAt
    if (isToRead) this.#readAgainAt = now + readingEveryMs
    const byMs = isToRead ? sleptMs + readingMs : sleptMs
    suspicions.postpone(byMs)
    probes.postpone(byMs)
    unconfirmedDeaths.postpone(byMs)
  }

  deadline(): Millis | undefined {
    return earlier(this.#parts.probes.deadline(), this.#parts.suspicions.deadline())
  }

  probe(subject: MemberId, now: Millis, out: EffectSink): void {
    if (!this.#parts.suspicions.isAsking(subject)) this.#start(subject, ownProbe, now, out)
  }

  /** Asks whether the member is there. If it is not, that means nothing, unless this member observes it. */
  askOnce(member: MemberId, now: Millis, out: EffectSink): void {
    if (this.#parts.around.subjects().includes(member)) this.probe(member, now, out)
    else this.#start(member, { isRetry: false, isOwn: false, waiting: [] }, now, out)
  }

  /**
   * Whoever is suspected may have been heard by others only, or not be our subject any more; and a subject of
   * whom nothing was heard does not have to wait for its turn.
   */
  probeDoubtful(subjects: readonly MemberId[], now: Millis, out: EffectSink): void {
    const { contacts, suspicions } = this.#parts
    for (const subject of suspicions.subjects()) this.probe(subject, now, out)
    if (contacts.missing === 0) return
    for (const subject of subjects) if (contacts.isMissing(subject)) this.probe(subject, now, out)
  }

  /** Notes how long the answer took, even when nobody waits for it any more. Returns when it was asked for. */
  onAck(sequence: number, now: Millis): Millis | undefined {
    const sentAt = this.#parts.probes.onAnswered(sequence)
    if (sentAt !== undefined) this.#parts.timeout.patience.observe(now - sentAt)
    return sentAt
  }

  /** Anything from the member shows that it is alive. */
  onHeard(member: MemberId, now: Millis, out: EffectSink): void {
    const { contacts, probes, timeout, suspicions } = this.#parts
    const isAtEase = this.#isAtEase
    contacts.onHeard(member, now)
    if (isAtEase) return
    const probe = probes.get(member)
    if (probe !== undefined) {
      probes.end(member)
      timeout.onAnswered()
      for (const observer of probe.waiting) suspicions.report(observer, member, true, out)
    }
    suspicions.onHeard(member, out)
  }

  /** The member's port accepts connections: the member is busy, and gets more time. */
  onKnockAnswered(member: MemberId, now: Millis): void {
    this.#parts.suspicions.excuse(member, now)
  }

  onKnockFailed(member: MemberId): void {
    this.#parts.suspicions.onKnockFailed(member)
  }

  /** Links that are not kept close when they are idle: that says nothing of their other end. */
  onLinkClosed(member: MemberId, now: Millis, out: EffectSink): void {
    const { around, contacts, probes, suspicions } = this.#parts
    const isKept = around.neighbours().includes(member) || probes.get(member) !== undefined
    contacts.onLinkClosed(member, isKept)
    if (!isKept) return
    suspicions.endExcuse(member, now, out)
    suspicions.review(out)
    if (probes.get(member) !== undefined) this.#onProbeFailed(member, now, out)
    else if (around.subjects().includes(member)) suspicions.ask(member, { atOnce: true }, now, out)
  }

  /**
   * The rings have changed. Of the members that we observe from now on, one without a link to us has perhaps died
   * with its observers, and does not wait for its turn.
   */
  onReshaped(before: readonly MemberId[], subjects: readonly MemberId[], out: EffectSink): void {
    const { links, contacts, suspicions } = this.#parts
    for (const subject of subjects === before ? [] : subjects)
      if (!before.includes(subject) && !links.has(subject)) contacts.onSilent(subject)
    suspicions.review(out)
  }

  onProbeRequest(from: MemberId, subject: MemberId, now: Millis, out: EffectSink): void {
    const { contacts, probes, suspicions } = this.#parts
    if (contacts.heardWithin(subject, freshMs, now))
      return suspicions.report(from, subject, true, out)
    // Who asks did not reach it either.
    suspicions.confirm(from, subject, now, out)
    if (contacts.isCutOff(subject)) return suspicions.report(from, subject, false, out)
    if (probes.get(subject) !== undefined) return probes.awaitToo(from, subject)
    this.#start(subject, { isRetry: false, isOwn: false, waiting: [from] }, now, out)
  }

  onReport(
    from: MemberId,
    { subject, reached }: { subject: MemberId; reached: boolean },
    now: Millis,
    out: EffectSink,
  ): void {
    if (reached) this.#parts.suspicions.clear(subject)
    else this.#parts.suspicions.confirm(from, subject, now, out)
  }

  /** Another observer suspects it. */
  onSuspect(from: MemberId, subject: MemberId, now: Millis, out: EffectSink): void {
    const { suspicions } = this.#parts
    if (suspicions.has(subject)) suspicions.confirm(from, subject, now, out)
    else this.onProbeRequest(from, subject, now, out)
  }

  /** The member is dead, has left, or is back under a higher incarnation: what was open about it is void. */
  forget(member: MemberId): void {
    this.#parts.probes.end(member)
    this.#parts.suspicions.forget(member)
    this.#parts.contacts.clear(member)
  }

  /** Probes that were not answered in time. */
  onDeadlines(now: Millis, out: EffectSink): void {
    const { probes, suspicions } = this.#parts
    for (const subject of probes.due(now)) this.#onProbeFailed(subject, now, out)
    for (const subject of suspicions.subjects())
      if (suspicions.isBlocked(subject, now)) probes.ignoreLateAnswers(subject)
  }

  #start(subject: MemberId, how: Omit<Probe, 'sequence'>, now: Millis, out: EffectSink): void {
    const { probes, timeout, writer } = this.#parts
    if (probes.get(subject) !== undefined) return
    const sequence = probes.add(subject, how, now, timeout.ms)
    writer.send('probe', subject, sequence, now, out)
  }

  #onProbeFailed(subject: MemberId, now: Millis, out: EffectSink): void {
    const { around, links, contacts, probes, suspicions } = this.#parts
    const probe = probes.get(subject)
    if (probe === undefined) return
    probes.giveUp(subject)
    contacts.onSilent(subject)
    for (const observer of probe.waiting) suspicions.report(observer, subject, false, out)
    if (!probe.isOwn || suspicions.has(subject)) return
    const isAlone = around.otherObservers(subject).length === 0
    const isLinked = links.has(subject)
    // With nobody to ask, one lost message must not be enough.
    if (isAlone && !probe.isRetry && isLinked)
      return this.#start(subject, { ...ownProbe, isRetry: true }, now, out)
    suspicions.ask(subject, { atOnce: contacts.isCutOff(subject) }, now, out)
  }
}
