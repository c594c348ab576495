/**
 * The host's side of a preemption. A claim is a slot for which this node makes room. The host checks the victims with
 * what it knows, gets the consent of the stewards of those whose jobs promise something, stops them, and admits the
 * slot in the step in which the last of them ends. Until then it gives that room to nobody else.
 *
 * A claim is in no record, and is lost with the agent. That costs a needless stop and never an overload, since the slot
 * is admitted by the usual rules. The host repeats its answer while the victims stop, so the steward notices the loss.
 */
import type { Config } from '../../base/config.ts'
import { earliest } from '../../base/deadline.ts'
import type { AllocationId, JobId, MemberId, Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import { isLive } from '../../records/allocation.ts'
import { reasonFields } from '../../records/cause.ts'
import { sharesIn } from '../../records/job/device-amounts.ts'
import { fixedPorts, type JobSpec, slotResources } from '../../records/job/job.ts'
import {
  add,
  gpuMilliOf,
  greatest,
  noResources,
  type Resources,
  subtract,
} from '../../records/job/resources.ts'
import { kinds } from '../../records/kinds.ts'
import type { Reason } from '../../records/reasons.ts'
import { refusalToHost } from '../host/admission.ts'
import type { Host } from '../host/host.ts'
import { versionOf } from '../job/proven-version.ts'
import { preemptedReason } from '../job/stop-reasons.ts'
import type {
  ConsentResponse,
  PlacementMessage,
  PlaceRequest,
  PreemptRequest,
} from '../state/message.ts'
import { ofSlot } from '../state/placed-list.ts'
import { promiseOf } from './promise.ts'
import { type Asked, type Sources, Standing } from './standing.ts'
import { lackingFor } from './use.ts'
import { causeOf, chooseVictims, type Victim } from './victims.ts'

export interface ClaimsInit extends Sources {
  readonly config: Pick<Config, 'waitingRetryMs'>
  readonly host: Host
  readonly recordOf: (key: string) => unknown
  readonly stewardOf: (job: JobId) => MemberId | undefined
  readonly send: (to: MemberId, message: PlacementMessage, out: EffectSink) => void
}

interface Claim extends Asked {
  from: MemberId
  request: PlaceRequest
  readonly spec: JobSpec
  readonly chosen: readonly Victim[]
  /** The chosen ones, and those that were leaving anyway. */
  readonly victims: readonly AllocationId[]
  /** The allocations of the slot in spite of which the steward has asked. */
  readonly earlier: readonly (AllocationId | null)[]
  /** The jobs whose stewards have not consented yet. */
  readonly awaited: Set<JobId>
  /** When the wait for consents ends, or else when the steward is answered again. */
  dueAt: Millis
}

/** A steward counts a consent for `waitingRetryMs`, so the news of the stop has four seconds to reach it. */
const consentMs = 1000

/** Older stewards decide by this message. */
export const withdrawn: Reason = {
  code: 'preemption-withdrawn',
  message: 'room has come free elsewhere',
}
const noConsent: Reason = {
  code: 'preemption-refused',
  message: 'a job that would have to stop needs all of its instances',
}
const noAnswer: Reason = {
  code: 'no-answer',
  message: 'the node that schedules a job to be preempted does not answer',
}
const placedElsewhere: Reason = { code: 'request-outdated', message: 'the instance runs elsewhere' }
const notWanted: Reason = { code: 'request-outdated', message: 'the instance is no longer wanted' }

export class Claims {
  readonly #init: ClaimsInit
  /** By job and slot, in the order in which they came. */
  readonly #claims = new SparseMap<string, Claim>()

  constructor(init: ClaimsInit) {
    this.#init = init
  }

  /** The part of the free room that the claims need beyond that of their victims. */
  get held(): Resources {
    return this.#claims.size === 0 ? noResources : this.#heldBy([...this.#claims.values()])
  }

  onRequest(from: MemberId, preempt: PreemptRequest, now: Millis, out: EffectSink): void {
    const { inventory, context } = this.#init
    const { victims: _, rankMax: __, ...fields } = preempt
    const request: PlaceRequest = { ...fields, type: 'place-request' }
    const { job, slot } = request
    const held = this.#claims.get(keyOf(request))
    if (held?.request.specHash === request.specHash)
      return this.#answer(Object.assign(held, { from, request }), null, now, out)
    this.#claims.delete(keyOf(request))
    const spec = versionOf(inventory.job(job), request.specHash)?.spec
    const mayClaim = spec !== undefined && this.#claims.size < limits.claimsPerMember
    const fitsNow = this.#refusal(request, this.#init.host.ownState().free, now) === undefined
    const found =
      mayClaim && !fitsNow ? this.#chooseOrOvertake(request, spec, preempt, now, out) : undefined
    // The usual rules take the slot, or say why not.
    if (spec === undefined || found === undefined) return this.#place({ from, request }, now, out)
    const promising = found.chosen
      .map(({ placed }) => inventory.job(placed.body.job)!)
      .filter((each) => promiseOf(each) > 0)
    const claim: Claim = {
      ...{ from, request, job, slot, spec, ...found },
      ...{ member: context.self, need: slotResources(spec) },
      earlier: [...this.#liveOf(request), ...request.ended, request.replaces],
      ...{ awaited: new Set(promising.map(({ id }) => id)), dueAt: now + consentMs },
    }
    this.#claims.set(keyOf(request), claim)
    if (claim.awaited.size === 0) return this.#stopVictims(claim, now, out)
    for (const id of claim.awaited) this.#askConsent(claim, id, out)
  }

  onConsent({ claim: id, job, isGiven }: ConsentResponse, now: Millis, out: EffectSink): void {
    const claim = this.#find(id)
    if (claim === undefined || now >= claim.dueAt || !claim.awaited.delete(job)) return
    if (!isGiven) this.#drop(claim, noConsent, now, out)
    else if (claim.awaited.size === 0) this.#stopVictims(claim, now, out)
  }

  onWithdrawal(from: MemberId, id: AllocationId, now: Millis, out: EffectSink): void {
    const claim = this.#find(id)
    if (claim?.from === from) this.#drop(claim, withdrawn, now, out)
  }

  /**
   * Admits the slots that fit by now, without the room that earlier claims wait for. It gives up those that never will.
   * Returns true if one was admitted.
   */
  review(now: Millis, out: EffectSink): boolean {
    if (this.#claims.size === 0) return false
    const waiting: Claim[] = []
    let hasAdmitted = false
    for (const claim of [...this.#claims.values()]) {
      const free = subtract(add(this.#init.host.ownState().free, this.held), this.#heldBy(waiting))
      const refusal = this.#refusal(claim.request, free, now)
      if (this.#isPlacedElsewhere(claim)) this.#drop(claim, placedElsewhere, now, out)
      else if (!this.#isWanted(claim)) this.#drop(claim, notWanted, now, out)
      else if (refusal === undefined) hasAdmitted = this.#admit(claim, now, out)
      else if (this.#leavingFor(claim).length === 0) this.#drop(claim, refusal, now, out)
      else waiting.push(claim)
    }
    return hasAdmitted
  }

  deadline(): Millis | undefined {
    if (this.#claims.size === 0) return undefined
    return earliest(...[...this.#claims.values()].map(({ dueAt }) => dueAt))
  }

  onDeadlines(now: Millis, out: EffectSink): void {
    for (const claim of [...this.#claims.values()].filter(({ dueAt }) => now >= dueAt)) {
      if (claim.awaited.size === 0) this.#answer(claim, null, now, out)
      else this.#drop(claim, noAnswer, now, out)
    }
  }

  /** Claims of a lower priority are given up if the slot has no room beside them. Their stewards ask again. */
  #chooseOrOvertake(
    request: PlaceRequest,
    spec: JobSpec,
    asked: PreemptRequest,
    now: Millis,
    out: EffectSink,
  ) {
    const found = this.#choose(request, spec, asked, now)
    const lower = [...this.#claims.values()].filter((each) =>
      this.#init.rules.overtakes(spec, each.spec),
    )
    if (found !== undefined || lower.length === 0) return found
    for (const each of lower)
      this.#drop(
        each,
        { code: 'capacity-held', message: `${request.job} takes precedence` },
        now,
        out,
      )
    return this.#choose(request, spec, asked, now)
  }

  /** Takes the victims that the steward has named. If they will not do, it takes others whose rank is no higher. */
  #choose(request: PlaceRequest, spec: JobSpec, asked: PreemptRequest, now: Millis) {
    const { host, context, rules } = this.#init
    if (!rules.mayStopOthers(spec)) return undefined
    const standing = new Standing(spec, this.#claims.values(), this.#init, now)
    const runners = [...host.allocations.roster.runners()]
    const leaving = runners.filter((each) => each.isStopping || standing.going.has(each.body.id))
    const untaken = subtract(add(host.ownState().free, this.held), standing.neededOn(context.self))
    const ports = [...this.#claims.values()].flatMap((claim) => fixedPorts(claim.spec))
    if (fixedPorts(spec).some((port) => ports.includes(port))) return undefined
    const need = slotResources(spec)
    const coming = leaving.reduce((sum, { body }) => add(sum, body.resources), untaken)
    const lacking = lackingFor(need, coming)
    const pool = runners
      .filter(({ isStopping }) => !isStopping)
      .flatMap(
        ({ body }) => standing.victimOf({ member: context.self, stamp: 0, body }, lacking) ?? [],
      )
    const short = {
      need,
      free: coming,
      fits: (free: Resources) => this.#refusal(request, free, now) === undefined,
      mayJoin: (victim: Victim, others: readonly Victim[]) =>
        standing.mayJoin(victim, others, lacking),
    }
    const named = pool.filter(({ placed }) => asked.victims.includes(placed.body.id))
    const others = pool.filter(({ rank }) => rank <= asked.rankMax)
    const chosen = chooseVictims(named, short) ?? chooseVictims(others, short)
    // The share of an earlier claim could be put on the GPU that these victims would clear.
    const hasShares = [...this.#claims.values()].some(({ need }) => sharesIn(need.devices) > 0)
    if (hasShares && gpuMilliOf(short.need) > 0 && chosen?.length !== 0) return undefined
    const bodies = [...leaving, ...(chosen ?? []).map(({ placed }) => placed)]
    return chosen && { chosen, victims: bodies.map(({ body }) => body.id) }
  }

  #refusal(request: PlaceRequest, free: Resources, now: Millis): Reason | undefined {
    const { host, inventory } = this.#init
    return refusalToHost(request, inventory.job(request.job), { ...host.ownState(), free }, now)
  }

  #askConsent({ request, chosen }: Claim, job: JobId, out: EffectSink): void {
    const { stewardOf, send } = this.#init
    const victims = chosen.flatMap(({ placed: { body } }) => (body.job === job ? [body.id] : []))
    const steward = stewardOf(job)
    if (steward !== undefined)
      send(steward, { type: 'consent-request', claim: request.allocation, job, victims }, out)
  }

  #stopVictims(claim: Claim, now: Millis, out: EffectSink): void {
    const { host, context, inventory, recordOf, stewardOf, send } = this.#init
    const { job, slot, chosen } = claim
    this.#answer(claim, null, now, out)
    for (const { placed, rank } of chosen) {
      const reason = preemptedReason(job, causeOf(rank))
      const allocation = placed.body.id
      host.allocations.roster.get(allocation)?.preempt({ job, slot }, reason, now)
      host.onStopRequest({ type: 'stop-request', allocation, ...reasonFields(reason) }, now, out)
      const of = inventory.job(placed.body.job)
      const steward = of && promiseOf(of) > 0 ? stewardOf(of.id) : undefined
      if (steward === undefined || steward === context.self) continue
      // Gossip may take longer than the steward counts its consent.
      const records = [recordOf(kinds.allocation.key(context.self, allocation))]
      send(steward, { type: 'awaited-news', records }, out)
    }
  }

  /** The other claims lose nothing by this: what they have counted on is still free, or still coming. */
  #admit(claim: Claim, now: Millis, out: EffectSink): true {
    this.#claims.delete(keyOf(claim))
    const others = [...this.#claims]
    this.#claims.clear()
    this.#place(claim, now, out)
    for (const [key, other] of others) this.#claims.set(key, other)
    return true
  }

  #place({ from, request }: Pick<Claim, 'from' | 'request'>, now: Millis, out: EffectSink): void {
    this.#init.send(from, this.#init.host.onPlaceRequest(request, now, out), out)
  }

  #drop(claim: Claim, reason: Reason, now: Millis, out: EffectSink): void {
    this.#claims.delete(keyOf(claim))
    this.#answer(claim, reason, now, out)
  }

  /** An answer that accepts the slot and has no record lets the steward wait for `waitingRetryMs`. */
  #answer(claim: Claim, reason: Reason | null, now: Millis, out: EffectSink): void {
    const { job, slot, allocation: requested } = claim.request
    const allocation = reason === null ? requested : null
    if (claim.awaited.size === 0)
      claim.dueAt = now + Math.ceil(this.#init.config.waitingRetryMs / 3)
    const availability = this.#init.host.availability(now)
    const answer = {
      job,
      slot,
      requested,
      allocation,
      ...reasonFields(reason),
      availability,
      records: [],
    }
    this.#init.send(claim.from, { type: 'place-response', ...answer }, out)
  }

  #find(id: AllocationId): Claim | undefined {
    return [...this.#claims.values()].find(({ request }) => request.allocation === id)
  }

  #isWanted({ job: id, slot, request }: Claim): boolean {
    const job = this.#init.inventory.job(id)
    return job !== undefined && slot < job.count && versionOf(job, request.specHash) !== undefined
  }

  #isPlacedElsewhere(claim: Claim): boolean {
    return this.#liveOf(claim).some((id) => !claim.earlier.includes(id))
  }

  #liveOf({ job, slot }: Pick<Asked, 'job' | 'slot'>): AllocationId[] {
    const all = ofSlot(this.#init.inventory.allocationsOf(job), slot)
    return all.flatMap(({ body }) => (isLive(body.state) ? body.id : []))
  }

  /** A victim that another claim had chosen stays if that claim is dropped before it has stopped its victims. */
  #leavingFor({ victims }: Claim) {
    return victims.flatMap((id) => {
      const runner = this.#init.host.allocations.roster.get(id)
      return runner && (runner.isStopping || this.#isChosen(id)) ? runner.body : []
    })
  }

  #isChosen(id: AllocationId): boolean {
    return [...this.#claims.values()].some(({ chosen }) =>
      chosen.some(({ placed }) => placed.body.id === id),
    )
  }

  #heldBy(claims: readonly Claim[]): Resources {
    const leaving = new Set(claims.flatMap((claim) => this.#leavingFor(claim)))
    const needed = claims.reduce((sum, { need }) => add(sum, need), noResources)
    const lacking = [...leaving].reduce((rest, { resources }) => subtract(rest, resources), needed)
    return greatest(noResources, lacking)
  }
}

function keyOf({ job, slot }: Pick<Asked, 'job' | 'slot'>): string {
  return `${job} ${slot}`
}
