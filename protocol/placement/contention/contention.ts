/**
 * The messages about scarce room, for all roles that a member has in them: the steward that wants a slot, the keeper of
 * a folder's limit, the host that makes room, and the steward of a victim.
 */
import type { Config } from '../../base/config.ts'
import type { MemberId, Millis } from '../../base/id.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { Host } from '../host/host.ts'
import type {
  ConsentRequest,
  ContentionMessage,
  PermitResponse,
  PlacementMessage,
  PlaceResponse,
} from '../state/message.ts'
import type { Steward } from '../steward/steward.ts'
import { Claims, type ClaimsInit } from './claims.ts'
import { Permits } from './permits.ts'
import { Spare } from './promise.ts'

export interface ContentionInit {
  readonly config: Config
  readonly recordOf: (key: string) => unknown
  readonly askSelf: (message: PlacementMessage) => void
}

export class Contention {
  readonly claims: Claims
  readonly #steward: Steward
  readonly #permits: Permits
  readonly #send: ClaimsInit['send']

  constructor(
    { host, steward }: { host: Host; steward: Steward },
    { config, recordOf, askSelf }: ContentionInit,
  ) {
    const { context, inventory, rules, ledger } = steward.scarcity
    this.#steward = steward
    this.#send = (to, message, out) => {
      if (to === context.self) askSelf(message)
      else out.push({ type: 'send', to, message })
    }
    this.#permits = new Permits(steward.scarcity)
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
        return this.#onPermit(message, now, out)
    }
  }

  /** A host that still makes room for a slot says so again and again. The permit has to last as long. */
  onPlaceResponse({ requested, allocation }: PlaceResponse, out: EffectSink): void {
    const permit = this.#steward.pending.get(requested)?.permit
    if (permit !== undefined && allocation !== null) this.#send(permit.keeper, permit.request, out)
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
