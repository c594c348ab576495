/**
 * Decides when members are dialled. A member is dialled because its link is kept, or because there is something to
 * send. There is one attempt at a time. After a failure comes a jittered, exponential back-off, during which only
 * the request of a user causes another attempt. A kept link that has closed is dialled again at once, unless it had
 * only just opened: otherwise a member that hangs up at once would be dialled without end.
 */
import type { MemberId } from '../../../protocol/base/id.ts'
import { networkLimits } from '../../base/limits.ts'
import { backOffMs, timing } from './wire/timing.ts'

export interface DiallerInit {
  self: MemberId
  /** Resolves once the member is linked. The signal aborts when the member's route has changed. */
  dial(member: MemberId, outdated: AbortSignal): Promise<void>
  /** When this changes, earlier failures say nothing, so the back-off ends. */
  readonly routeOf?: ((member: MemberId) => string) | undefined
  isLinked(member: MemberId): boolean
  onFailed(member: MemberId): void
}

interface Target {
  kept: boolean
  failures: number
  /** Monotonic time of the end of the back-off. */
  notBefore: number
  linkedAt: number
  attempt: Promise<void> | undefined
  timer: NodeJS.Timeout | undefined
  /** The route of the last attempt, and how to abort that. */
  tried?: { readonly route: string | undefined; readonly abort: () => void }
}

export class Dialler {
  readonly #init: DiallerInit
  readonly #targets = new Map<MemberId, Target>()
  #stopped = false

  constructor(init: DiallerInit) {
    this.#init = init
  }

  keep(members: readonly MemberId[]): void {
    const wanted = new Set(members)
    wanted.delete(this.#init.self)
    for (const [member, target] of this.#targets) {
      if (target.kept && !wanted.has(member)) this.#release(member, target)
    }
    for (const member of wanted) {
      const target = this.#target(member)
      if (target.kept) continue
      target.kept = true
      if (!this.#init.isLinked(member)) this.#schedule(member, target, this.#yieldMs(member))
    }
  }

  isKept(member: MemberId): boolean {
    return this.#targets.get(member)?.kept ?? false
  }

  /** Returns the attempt that is under way, or begins one. Returns undefined during the back-off. */
  demand(member: MemberId, urgency: 'may-wait' | 'now'): Promise<void> | undefined {
    if (this.#stopped) return undefined
    const known = this.#targets.get(member)
    if (known?.attempt !== undefined) return known.attempt
    if (urgency === 'may-wait') {
      if (known !== undefined && performance.now() < known.notBefore) return undefined
      if (known === undefined && this.#targets.size >= networkLimits.diallingTargets)
        return undefined
    }
    return this.#attempt(member, this.#target(member))
  }

  onLinked(member: MemberId): void {
    const target = this.#targets.get(member)
    if (target === undefined) return
    target.linkedAt = performance.now()
    clearTimeout(target.timer)
  }

  onUnlinked(member: MemberId): void {
    const target = this.#targets.get(member)
    if (target === undefined || this.#stopped) return
    const wasStable = performance.now() - target.linkedAt >= timing.stableMs
    if (wasStable) target.failures = 0
    else this.#backOff(target)
    if (target.kept) this.#schedule(member, target, wasStable ? this.#yieldMs(member) : 0)
  }

  /** Follows changed routes, and forgets members that need not be dialled any more. */
  sweep(now: number): void {
    for (const [member, target] of this.#targets) {
      if (!this.#init.isLinked(member)) this.#followRoute(member, target)
      if (target.kept || target.attempt !== undefined || now < target.notBefore) continue
      if (!this.#init.isLinked(member)) this.#targets.delete(member)
    }
  }

  stop(): void {
    this.#stopped = true
    for (const target of this.#targets.values()) clearTimeout(target.timer)
    this.#targets.clear()
  }

  #followRoute(member: MemberId, target: Target): void {
    const { tried } = target
    if (tried === undefined || tried.route === this.#init.routeOf?.(member)) return
    target.failures = 0
    target.notBefore = 0
    if (target.attempt !== undefined) tried.abort()
    else if (target.kept) this.#schedule(member, target, 0)
  }

  #target(member: MemberId): Target {
    const known = this.#targets.get(member)
    if (known !== undefined) return known
    const target: Target = {
      kept: false,
      failures: 0,
      notBefore: 0,
      linkedAt: Number.NEGATIVE_INFINITY,
      attempt: undefined,
      timer: undefined,
    }
    this.#targets.set(member, target)
    return target
  }

  #release(member: MemberId, target: Target): void {
    target.kept = false
    clearTimeout(target.timer)
    if (target.attempt === undefined && !this.#init.isLinked(member)) this.#targets.delete(member)
  }

  /** When two members keep a link to each other, the one with the larger id waits for the other to dial. */
  #yieldMs(member: MemberId): number {
    return this.#init.self < member
      ? 0
      : backOffMs(0, { minMs: timing.yieldMs, maxMs: timing.yieldMs })
  }

  #schedule(member: MemberId, target: Target, delayMs: number): void {
    clearTimeout(target.timer)
    const waitMs = Math.max(delayMs, target.notBefore - performance.now())
    target.timer = setTimeout(() => {
      if (!this.#stopped && target.kept && !this.#init.isLinked(member))
        this.#attempt(member, target)
    }, waitMs)
  }

  #attempt(member: MemberId, target: Target): Promise<void> {
    clearTimeout(target.timer)
    if (target.attempt !== undefined) return target.attempt
    const outdated = new AbortController()
    target.tried = { route: this.#init.routeOf?.(member), abort: () => outdated.abort() }
    target.attempt = this.#init
      .dial(member, outdated.signal)
      .catch(() => this.#onFailure(member, target))
      .finally(() => {
        target.attempt = undefined
      })
    return target.attempt
  }

  #onFailure(member: MemberId, target: Target): void {
    if (this.#stopped || this.#init.isLinked(member)) return
    this.#backOff(target)
    this.#init.onFailed(member)
    if (target.kept) this.#schedule(member, target, 0)
  }

  #backOff(target: Target): void {
    const bounds = { minMs: timing.redialMinMs, maxMs: timing.redialMaxMs }
    target.notBefore = performance.now() + backOffMs(target.failures++, bounds)
  }
}
