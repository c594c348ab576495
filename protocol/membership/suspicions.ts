/**
 * Subjects that did not answer us. Their other observers are asked, and what they find decides: if one reaches the
 * subject, nothing is wrong with it; if some do not reach it either, it is suspected, and counts as dead unless
 * somebody hears of it in time. Whoever was told that we do not reach a subject is told when we do after all.
 *
 * Each observer has a link of its own to the subject, and no other evidence is worth anything: what comes over one
 * late link (our probe, the subject's refutation) is late together. In a large cluster observers of the same subject
 * have no links to each other either; they are asked all the same, over links that open on demand.
 */

import type { Config } from '../base/config.ts'
import { Deadlines } from '../base/deadline.ts'
import type { MemberId, Millis } from '../base/id.ts'
import { mulDiv } from '../base/integer.ts'
import { SparseMap } from '../base/sparse.ts'
import type { EffectSink } from '../contract/effect.ts'
import { BusyGrace } from './busy-grace.ts'
import type { Census } from './census.ts'
import type { Contacts } from './contacts.ts'
import type { LinkSet } from './link-set.ts'
import type { ProbeTimeout } from './probe-timeout.ts'
import { areInOneSite, type SiteParts, witnessesOf } from './sites.ts'
import { confirmationsNeeded, suspicionTimeoutMs } from './suspicion-time.ts'

/** Observers of one member declare its death one after the other, so that one broadcast is enough. */
const declareStaggerMs = 40

/** What was found out about a subject, in the order in which it was. */
export interface Finding {
  readonly type: 'suspected' | 'cleared' | 'dead'
  readonly subject: MemberId
  /** That of the subject when it did not answer. */
  readonly incarnation: number
}

interface Suspicion {
  readonly incarnation: number
  /** When our own probe had failed. */
  since: Millis
  /** Enough is known, or enough time has passed, to accuse the subject. */
  isAnnounced: boolean
  /** When the subject counts as dead. Undefined before it is accused. */
  deadAt: Millis | undefined
  /** `excused` while the accusation waits because its port accepts connections. That counts once. */
  excuse: 'none' | 'excused' | 'over'
  /** How long its death waits for the same reason. */
  readonly grace: BusyGrace
  /** Until then, its silence may be an outage between its site and ours. 0 if it cannot be. */
  outageUntil: Millis
  /** How many observers without a link to us are asked; those that are linked always are. */
  calls: number
  /** Observers whose report is awaited, or has come. */
  readonly asked: Set<MemberId>
  /** Observers that do not reach the subject. */
  readonly unreached: Set<MemberId>
}

export interface SuspicionParts extends SiteParts {
  readonly links: Pick<LinkSet, 'has'>
  readonly contacts: Pick<Contacts, 'isCutOff'>
  readonly census: Pick<Census, 'incarnationOf'>
  readonly timeout: ProbeTimeout
}

export class Suspicions {
  readonly #self: MemberId
  readonly #config: Config
  readonly #parts: SuspicionParts
  readonly #suspicions = new SparseMap<MemberId, Suspicion>()
  /** The observers that we told that we do not reach a subject, by subject. */
  readonly #told = new SparseMap<MemberId, Set<MemberId>>()
  readonly #deadlines = new Deadlines()
  #findings: Finding[] = none

  constructor({ config, self }: { config: Config; self: MemberId }, parts: SuspicionParts) {
    this.#self = self
    this.#config = config
    this.#parts = parts
  }

  get isEmpty(): boolean {
    return this.#suspicions.size + this.#told.size === 0
  }

  has(subject: MemberId): boolean {
    return this.#suspicions.has(subject)
  }

  get(subject: MemberId): Pick<Suspicion, 'since' | 'deadAt'> | undefined {
    return this.#suspicions.get(subject)
  }

  isSuspect(subject: MemberId): boolean {
    return this.#suspicions.get(subject)?.isAnnounced ?? false
  }

  /**
   * Whether the subject's process alone stands still: its port accepts connections, and others answer in time. It will
   * answer all its probes at once, and that says nothing about how long answers take.
   */
  isBlocked(subject: MemberId, now: Millis): boolean {
    const { ms } = this.#parts.timeout
    if (this.#suspicions.size > 1 || ms >= this.#config.busyMs) return false
    const suspicion = this.#suspicions.get(subject)
    if (suspicion === undefined) return false
    return suspicion.grace.isRenewed(now) && now >= suspicion.since + ms
  }

  /** Whether other observers are looking for the subject right now. */
  isAsking(subject: MemberId): boolean {
    const suspicion = this.#suspicions.get(subject)
    return suspicion?.isAnnounced === false && suspicion.excuse !== 'excused'
  }

  subjects(): Iterable<MemberId> {
    return this.#suspicions.keys()
  }

  /** What was found out since the last call. */
  takeFindings(): readonly Finding[] {
    const findings = this.#findings
    this.#findings = none
    return findings
  }

  deadline(): Millis | undefined {
    return this.#deadlines.next()
  }

  /** We were asleep: what came meanwhile is not read yet. */
  postpone(byMs: Millis): void {
    for (const [subject, suspicion] of this.#suspicions) {
      suspicion.since += byMs
      suspicion.grace.postpone(byMs)
      if (suspicion.outageUntil > 0) suspicion.outageUntil += byMs
      this.#deadlines.postpone(`knock/${subject}`, byMs)
      if (suspicion.isAnnounced) this.#arm(subject, suspicion)
      else this.#deadlines.postpone(`ask/${subject}`, byMs)
    }
  }

  /**
   * The subject did not answer our probe, or `atOnce`: its link closed. All its observers see that in the same moment,
   * so those that are linked to us are asked, or one other where none is: links that all of them open take longer on a
   * small machine than a suspicion lasts.
   */
  ask(subject: MemberId, { atOnce }: { atOnce: boolean }, now: Millis, out: EffectSink): void {
    if (this.#suspicions.has(subject)) return
    const isNear = areInOneSite(this.#self, subject, this.#parts)
    const suspicion: Suspicion = {
      incarnation: this.#incarnationOf(subject),
      since: now,
      isAnnounced: false,
      deadAt: undefined,
      excuse: 'none',
      grace: new BusyGrace(this.#config, this.#parts.timeout, now),
      outageUntil: isNear ? 0 : now + this.#config.sitePatienceMs,
      calls: atOnce ? 1 : Number.POSITIVE_INFINITY,
      asked: new Set(),
      unreached: new Set(),
    }
    this.#suspicions.set(subject, suspicion)
    this.#askOthers(subject, suspicion, out)
    const { incarnation } = suspicion
    for (const to of isNear ? [] : witnessesOf(subject, this.#parts))
      out.push({ type: 'send', to, message: { type: 'probe-request', subject, incarnation } })
    if (suspicion.asked.size === 0) this.#suspect(subject, suspicion, out)
    else this.#awaitReports(subject, now)
    this.#knock(subject, now, out)
  }

  /**
   * Tests whether the subject's port accepts connections, and again until it does. Without the record of its node we
   * have no address, so we can neither knock nor dial. Its silence then proves nothing, unless its link has closed.
   */
  #knock(subject: MemberId, now: Millis, out: EffectSink): void {
    const { recorded, contacts, timeout } = this.#parts
    this.#deadlines.set(`knock/${subject}`, now + timeout.ms)
    if (recorded.has(subject)) out.push({ type: 'knock', member: subject })
    else if (contacts.isCutOff(subject)) this.onKnockFailed(subject)
    else this.excuse(subject, now)
  }

  onKnockFailed(subject: MemberId): void {
    const suspicion = this.#suspicions.get(subject)
    suspicion?.grace.onFailed()
    if (suspicion?.isAnnounced) this.#arm(subject, suspicion)
  }

  /** The others take as long to give up as we did, and a little longer to say so. */
  #awaitReports(subject: MemberId, now: Millis): void {
    this.#deadlines.set(`ask/${subject}`, now + mulDiv(this.#parts.timeout.ms, 3, 2))
  }

  /**
   * The subject's process is there and says nothing: its event loop is blocked, by a big job, its garbage or its disk.
   * It is not accused before `busyMs` have passed, whatever others find. After that it is a suspect, which gets no new
   * instances, but it is not dead while its grace lasts.
   */
  excuse(subject: MemberId, now: Millis): void {
    const suspicion = this.#suspicions.get(subject)
    if (suspicion === undefined) return
    this.#deadlines.set(`knock/${subject}`, suspicion.grace.onAnswered(now))
    if (suspicion.isAnnounced) return this.#arm(subject, suspicion)
    if (suspicion.excuse !== 'none') return
    suspicion.excuse = 'excused'
    this.#deadlines.set(`ask/${subject}`, suspicion.since + this.#config.busyMs)
  }

  /** Its link closed: its process has ended, or the link has timed out. A new knock tells which. */
  endExcuse(subject: MemberId, now: Millis, out: EffectSink): void {
    const suspicion = this.#suspicions.get(subject)
    if (suspicion === undefined) return
    suspicion.grace.onLinkClosed(now)
    this.#knock(subject, now, out)
    if (suspicion.excuse !== 'excused') return
    suspicion.excuse = 'over'
    this.#awaitReports(subject, now)
  }

  /** Asks observers that are linked to us, and others until `calls` are asked. */
  #askOthers(subject: MemberId, { incarnation, asked, calls }: Suspicion, out: EffectSink): void {
    const others = this.#callable(subject)
    const isNew = (each: MemberId) => !asked.has(each)
    const linked = others.filter((each) => isNew(each) && this.#isLinked(each))
    const unlinked = others.filter((each) => isNew(each) && !this.#isLinked(each))
    const room = Math.max(0, calls - (others.length - unlinked.length))
    for (const to of [...linked, ...unlinked.slice(0, room)]) {
      asked.add(to)
      out.push({ type: 'send', to, message: { type: 'probe-request', subject, incarnation } })
    }
  }

  #callable(subject: MemberId): MemberId[] {
    const { around, contacts } = this.#parts
    return around.otherObservers(subject).filter((each) => !contacts.isCutOff(each))
  }

  /**
   * Observers whose confirmation is waited for. Those whose links are closed are not: half a cluster can die at once.
   * Those that are only silent are: when everyone is overloaded, everyone is silent, and nobody is dead. When the
   * subject has no link to us any more, that is a confirmation itself, and only those who have one are waited for.
   */
  #awaited(subject: MemberId): MemberId[] {
    const others = this.#callable(subject)
    if (this.#isLinked(subject)) return others
    return others.filter((each) => this.#isLinked(each))
  }

  /**
   * Another observer does not reach the subject, or a witness in its site. A late report of a witness may be the first
   * message after an outage, and rest on one slow probe. So the subject gets as long again as the report has taken.
   */
  confirm(from: MemberId, subject: MemberId, now: Millis, out: EffectSink): void {
    const suspicion = this.#suspicions.get(subject)
    if (suspicion === undefined || suspicion.unreached.has(from)) return
    const isObserver = this.#parts.around.otherObservers(subject).includes(from)
    const isWitness = suspicion.outageUntil > 0 && areInOneSite(from, subject, this.#parts)
    if (isObserver) suspicion.unreached.add(from)
    const waitedMs = Math.max(0, now - suspicion.since)
    if (isWitness) suspicion.outageUntil = Math.min(suspicion.outageUntil, now + waitedMs)
    if (isObserver || isWitness) this.#weigh(subject, suspicion, out)
  }

  #weigh(subject: MemberId, suspicion: Suspicion, out: EffectSink): void {
    if (suspicion.isAnnounced) return this.#arm(subject, suspicion)
    if (suspicion.excuse === 'excused') return
    const others = this.#awaited(subject)
    const confirmations = others.filter((each) => suspicion.unreached.has(each)).length
    if (confirmations >= Math.min(confirmationsNeeded, others.length))
      this.#suspect(subject, suspicion, out)
  }

  /** Observers have come or gone, or are cut off and cannot report: others are asked instead. */
  review(out: EffectSink): void {
    for (const [subject, suspicion] of this.#suspicions) {
      this.#askOthers(subject, suspicion, out)
      this.#weigh(subject, suspicion, out)
    }
  }

  #suspect(subject: MemberId, suspicion: Suspicion, out: EffectSink): void {
    this.#deadlines.clear(`ask/${subject}`)
    suspicion.isAnnounced = true
    this.#arm(subject, suspicion)
    const { asked, incarnation } = suspicion
    for (const to of [subject, ...asked])
      out.push({ type: 'send', to, message: { type: 'suspect', subject, incarnation } })
    for (const to of asked) this.#noteTold(to, subject)
    this.#find('suspected', subject, suspicion)
  }

  /** Sets the time at which the subject counts as dead: the more observers miss it, the sooner. */
  #arm(subject: MemberId, suspicion: Suspicion): void {
    const { since, unreached, grace, outageUntil } = suspicion
    const others = this.#awaited(subject)
    const confirmed = others.filter((each) => unreached.has(each))
    const { suspicionMinMs, suspicionMaxMs, probeTimeoutMs } = this.#config
    const { ms } = this.#parts.timeout
    const timeoutMs = suspicionTimeoutMs(
      { confirmations: confirmed.length, others: others.length },
      {
        minMs: mulDiv(suspicionMinMs, ms, probeTimeoutMs),
        maxMs: mulDiv(suspicionMaxMs, ms, probeTimeoutMs),
      },
    )
    // The observer with the smallest id declares the death, and the others hear of it before their turn.
    const turn = Math.min(4, confirmed.filter((each) => each < this.#self).length)
    suspicion.deadAt =
      Math.max(since + timeoutMs, grace.until, outageUntil) + declareStaggerMs * turn
    this.#deadlines.set(`suspect/${subject}`, suspicion.deadAt)
  }

  /** Tells an observer that has asked us whether we reach the subject. */
  report(to: MemberId, subject: MemberId, reached: boolean, out: EffectSink): void {
    if (reached) this.#told.get(subject)?.delete(to)
    else this.#noteTold(to, subject)
    this.#sendReport(to, subject, reached, out)
  }

  #noteTold(to: MemberId, subject: MemberId): void {
    const told = this.#told.get(subject) ?? new Set()
    if (this.#parts.around.otherObservers(subject).includes(to))
      this.#told.set(subject, told.add(to))
  }

  #sendReport(to: MemberId, subject: MemberId, reached: boolean, out: EffectSink): void {
    const incarnation = this.#incarnationOf(subject)
    const message = { type: 'probe-report', subject, incarnation, reached } as const
    out.push({ type: 'send', to, message })
  }

  /** We have heard the subject: observers that count on our word are told. */
  onHeard(subject: MemberId, out: EffectSink): void {
    this.clear(subject)
    const told = this.#told.get(subject)
    if (told === undefined) return
    this.#told.delete(subject)
    for (const to of told) this.#sendReport(to, subject, true, out)
  }

  /** Somebody has heard the subject. */
  clear(subject: MemberId): void {
    const suspicion = this.#suspicions.get(subject)
    if (suspicion === undefined) return
    this.#drop(subject)
    if (suspicion.isAnnounced) this.#find('cleared', subject, suspicion)
  }

  /** The member is dead, has left, or is back under another incarnation: what was open about it is void. */
  forget(subject: MemberId): void {
    if (this.#suspicions.has(subject)) this.#drop(subject)
    this.#told.delete(subject)
  }

  #drop(subject: MemberId): void {
    this.#suspicions.delete(subject)
    this.#deadlines.clear(`ask/${subject}`)
    this.#deadlines.clear(`suspect/${subject}`)
    this.#deadlines.clear(`knock/${subject}`)
  }

  onDeadlines(now: Millis, out: EffectSink): void {
    for (const key of this.#deadlines.due(now)) {
      const subject = key.slice(key.indexOf('/') + 1)
      const suspicion = this.#suspicions.get(subject)
      if (suspicion === undefined) continue
      if (key.startsWith('knock/')) {
        this.#knock(subject, now, out)
        continue
      }
      if (suspicion.excuse === 'excused') {
        suspicion.excuse = 'over'
        suspicion.since = now
      }
      if (suspicion.isAnnounced) this.#find('dead', subject, suspicion)
      else this.#onReportsMissing(subject, suspicion, out)
    }
  }

  #onReportsMissing(subject: MemberId, suspicion: Suspicion, out: EffectSink): void {
    if (suspicion.unreached.size === 0) this.#parts.timeout.onNobodyAnswers()
    suspicion.calls = Number.POSITIVE_INFINITY
    this.#askOthers(subject, suspicion, out)
    this.#suspect(subject, suspicion, out)
  }

  #find(type: Finding['type'], subject: MemberId, { incarnation }: Suspicion): void {
    if (this.#findings === none) this.#findings = []
    this.#findings.push({ type, subject, incarnation })
  }

  #isLinked(member: MemberId): boolean {
    return this.#parts.links.has(member)
  }

  #incarnationOf(member: MemberId): number {
    return this.#parts.census.incarnationOf(member) ?? 0
  }
}

/** Never written to: thousands of simulated members share it. */
const none: Finding[] = []
