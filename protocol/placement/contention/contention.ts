/**
 * The messages about scarce room, for all roles that a member has in them: the steward that wants a slot, the keeper of
 * a folder's limit, the host that makes room, and the steward of a victim.
 */

import type { Config } from '../../base/config.ts'
import type { MemberId, Millis } from '../../base/id.ts'
import type { EffectSink } from '../../contract/effect.ts'
import { readReason } from '../../records/cause.ts'
import { durationMs } from '../../records/job/duration.ts'
import type { TaskSpec } from '../../records/job/task.ts'
import type { Host } from '../host/host.ts'
import type {
  ConsentRequest,
  ContentionMessage,
  PermitResponse,
  PlacementMessage,
  PlaceResponse,
} from '../state/message.ts'
import { forReceiver } from '../state/message.ts'
import type { PendingPlacement } from '../steward/pending-placements.ts'
import type { Steward } from '../steward/steward.ts'
import { Claims, type ClaimsInit } from './claims.ts'
import { Permits } from './permits.ts'
import { Spare } from './promise.ts'
import { SystemPermits } from './system-permits.ts'

export interface ContentionInit {
  readonly config: Config
  readonly recordOf: (key: string) => unknown
  readonly askSelf: (message: PlacementMessage) => void
}

/** A slot that gives up its claim may lose both places to others. So it waits out a stop this brief. */
const briefStopMs = 15_000

export class Contention {
  readonly claims: Claims
  readonly systemPermits: SystemPermits
  readonly #host: Host
  readonly #steward: Steward
  readonly #permits: Permits
  readonly #send: ClaimsInit['send']

  constructor(
    { host, steward }: { host: Host; steward: Steward },
    { config, recordOf, askSelf }: ContentionInit,
  ) {
    const { context, inventory, rules, ledger } = steward.scarcity
    this.#host = host
    this.#steward = steward
    this.#send = (to, message, out) => {
      if (to === context.self) askSelf(message)
      else if (message.type !== 'place-response') out.push({ type: 'send', to, message })
      else out.push({ type: 'send', to, message: forReceiver(message, inventory.node(to)) })
    }
    this.#permits = new Permits(steward.scarcity)
    this.systemPermits = new SystemPermits({
      sources: steward.scarcity,
      keeperOf: (folder) => steward.scarcity.keeperOf(folder, steward.stewardship.ring),
      send: this.#send,
    })
    this.claims = new Claims({
      ...{ config, host, recordOf, context, inventory, rules, ledger },
      stewardOf: (job) => steward.stewardship.stewardOf(job),
      send: this.#send,
    })
  }

  onRecordsChanged(keys: readonly string[], now: Millis): void {
    const { rules, context } = this.#steward.scarcity
    if (rules.refresh(keys, context)) this.#steward.retry(now)
  }

  onMessage(from: MemberId, message: ContentionMessage, now: Millis, out: EffectSink): void {
    switch (message.type) {
      case 'preempt-request':
        return this.claims.onRequest(from, message, now, out)
      case 'withdraw-request':
        return this.claims.onWithdrawal(from, message.claim, now, out)
      case 'consent-request': {
        const { claim, job } = message
        const isGiven = this.#consents(message, now)
        return this.#send(from, { type: 'consent-response', claim, job, isGiven }, out)
      }
      case 'consent-response':
        return this.claims.onConsent(message, now, out)
      case 'permit-request': {
        const { allocation } = message
        const refusal = this.#permits.ask(message, now)
        return this.#send(from, { type: 'permit-response', allocation, refusal }, out)
      }
      case 'permit-response':
        if (this.systemPermits.onResponse(message)) return this.#host.onSystemPermit(now, out)
        return this.#onPermit(message, now, out)
    }
  }

  /**
   * A host that still makes room for a slot says so again and again. The permit has to last as long, and room may have
   * come free elsewhere meanwhile. The slot goes there only when the host has given it up, so it never begins twice.
   * This has to see the answer before the steward does.
   */
  onPlaceResponse(from: MemberId, response: PlaceResponse, now: Millis, out: EffectSink): void {
    const { pending, scarcity } = this.#steward
    const { requested, allocation } = response
    const placement = pending.get(requested)
    if (placement?.member !== from) return
    // That host is not avoided. If the other room is gone, its victims are stopping already, and no others have to.
    if (readReason('placement', response)?.code === 'preemption-withdrawn') {
      pending.close(placement)
      return this.#steward.retry(now, placement.job)
    }
    if (allocation === null || scarcity.inventory.allocation(allocation) !== undefined) return
    const { permit, victims } = placement
    if (permit !== undefined) this.#send(permit.keeper, permit.request, out)
    const mayTakeLong = victims && pending.isAccepted(placement) && this.#stopsSlowly(from)
    if (mayTakeLong && this.#fitsElsewhere(placement, now))
      this.#send(from, { type: 'withdraw-request', claim: requested }, out)
  }

  #stopsSlowly(member: MemberId): boolean {
    const { inventory } = this.#steward.scarcity
    const isSlow = ({ stopDelay = '0s', stopGrace }: TaskSpec) =>
      durationMs(stopDelay) + durationMs(stopGrace) > briefStopMs
    return inventory
      .allocationsOn(member)
      .some(
        ({ body }) =>
          body.state === 'stopping' && (inventory.job(body.job)?.spec.tasks.some(isSlow) ?? true),
      )
  }

  #fitsElsewhere({ job: id, slot, member }: PendingPlacement, now: Millis): boolean {
    const { scarcity, evaluator, pending } = this.#steward
    const job = scarcity.inventory.job(id)
    if (job === undefined) return false
    const { slotSearch } = evaluator.factsOf(job, now)
    slotSearch.occupancy.remove(member)
    const skips = (each: MemberId) => each === member || !!pending.avoided(id, slot, each, now)
    return !slotSearch.search(slot, skips).isEmpty
  }

  #onPermit({ allocation, refusal }: PermitResponse, now: Millis, out: EffectSink): void {
    const { pending, scarcity } = this.#steward
    const placement = pending.get(allocation)
    if (placement?.permit === undefined || pending.isAccepted(placement)) return
    if (refusal === null) return this.#send(placement.member, placement.permit.held, out)
    scarcity.noteRefusal(placement.job, refusal, now)
    pending.close(placement)
    this.#steward.retry(now, placement.job)
  }

  /**
   * Roll-outs, drains and preemptions of a job all pass its steward, and count in the same table of what is about to
   * stop. So two of them never spend the same spare instance.
   */
  #consents({ job: id, victims }: ConsentRequest, now: Millis): boolean {
    const { scarcity, evaluator } = this.#steward
    const job = scarcity.inventory.job(id)
    const placed = victims.flatMap((each) => scarcity.inventory.allocation(each) ?? [])
    if (job === undefined || !this.#steward.decides(job, now)) return false
    if (placed.length < victims.length || placed.some(({ body }) => body.job !== id)) return false
    if (!new Spare(job, evaluator.stops, scarcity).allows(placed)) return false
    for (const { body } of placed) evaluator.stops.expect(body, now)
    return true
  }
}
