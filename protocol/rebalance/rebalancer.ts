/**
 * The steward of rebalances is the member that the placement ring gives for their name. It lets the moves take turns,
 * and begins a rebalance by itself if somebody has turned that on. All that counts is in the records, so the next
 * member on the ring goes on where it has stopped. While no rebalance is wanted, no member does anything here.
 */
import { type MemberId, type Millis, millisOf } from '../base/id.ts'
import type { Value } from '../base/value.ts'
import type { EffectSink } from '../contract/effect.ts'
import type { RebalanceViews } from '../contract/rebalance.ts'
import type { Membership } from '../membership/membership.ts'
import type { Placement } from '../placement/placement.ts'
import type { Placed } from '../placement/state/placed.ts'
import type { Rebalance } from '../placement/state/rebalance.ts'
import { durationMs } from '../records/job/duration.ts'
import { kinds } from '../records/kinds.ts'
import type { Reason } from '../records/reasons.ts'
import {
  marks,
  packMoves,
  type RebalanceBody,
  type RebalancePolicy,
  rebalanceIdOf,
  theRebalance,
} from '../records/rebalance.ts'
import type { Replica } from '../replication/replica.ts'
import { openMembers, planRebalance } from './plan.ts'
import { type Sources, whyTooOld } from './sources.ts'
import { Turns } from './turns.ts'
import { standstillOf, stateOf, viewRebalance } from './view.ts'

/** No job can have this id. */
const nameOnRing = '@rebalance'
/** The progress is written at most this often, since each write is a broadcast. */
const lookMs = 1000
/** A member that has just started, or has just met the others again, has their records after this time. */
const catchUpMs = 3000
/** A plan that is older when it arrives here is no news. */
const freshMs = 60_000

export interface RebalancerInit {
  readonly placement: Placement
  readonly membership: Membership
  readonly replica: Replica
  readonly now: () => Millis
  /** This is the cluster's time. */
  readonly time: () => Millis
  readonly tellsNews: boolean
}

export class Rebalancer {
  readonly #init: RebalancerInit
  /** This is undefined unless this member is the steward. */
  #lookAt: Millis | undefined
  #turns: Turns | undefined
  /** These nodes were open at the last automatic look, each with its incarnation. */
  #seen: { readonly at: Millis; readonly lives: ReadonlySet<string> } | undefined
  #rebalance: Rebalance | undefined
  #policy: RebalancePolicy | undefined
  #hasStarted = false
  #isStill = false

  constructor(init: RebalancerInit) {
    this.#init = init
  }

  get deadline(): Millis | undefined {
    return this.#lookAt
  }

  /** It has to be called after each change of records or members. */
  settle(now: Millis, out: EffectSink): void {
    const { placement, replica } = this.#init
    const { newest, policy, isActive } = placement.inventory.rebalance
    const isNews = this.#hasStarted && (newest !== this.#rebalance || policy !== this.#policy)
    if (isNews && newest !== undefined) this.#tell(newest, out)
    this.#rebalance = newest
    this.#policy = policy
    this.#hasStarted = true
    if (!isActive || placement.steward.stewardship.stewardOf(nameOnRing) !== replica.self) {
      this.#lookAt = undefined
      this.#turns = undefined
      this.#seen = undefined
    } else if (this.#lookAt === undefined) this.#lookAt = now + (isNews ? lookMs : catchUpMs)
    else if (isNews) this.#lookAt = Math.min(this.#lookAt, now + lookMs)
  }

  onDeadline(now: Millis, out: EffectSink): void {
    const { newest, policy } = this.#init.placement.inventory.rebalance
    if (newest !== undefined && !newest.isOver) this.#lookAt = this.#review(newest, now, out)
    else this.#lookAt = policy && this.#beginByItself(policy, now)
  }

  views(): RebalanceViews {
    const { rebalance } = this.#init.placement.inventory
    return {
      planRebalance: (options) => planRebalance(options, this.#sources()),
      rebalance: () => rebalance.newest && viewRebalance(rebalance.newest, this.#sources()),
      rebalancePolicy: () => rebalance.policy,
    }
  }

  /** Returns when to look again. */
  #review(rebalance: Rebalance, now: Millis, out: EffectSink): Millis {
    const sources = this.#sources()
    const { id } = rebalance.plan
    const wasStill = this.#isStill
    this.#isStill = standstillOf(rebalance, sources) !== undefined
    // The time until the next automatic rebalance counts from the end of this one.
    this.#seen = undefined
    if (this.#isStill || wasStill) {
      this.#turns = undefined
      return now + catchUpMs
    }
    if (this.#turns?.id !== id) this.#turns = new Turns(id, now)
    const { stops } = this.#init.placement.steward.evaluator
    const reason: Reason = { code: 'rebalance-failed', message: 'not healthy in time' }
    const stop = (placed: Placed) => stops.send({ placed, reason }, now, out)
    const all = this.#turns.review(rebalance, { sources, now, stop })
    if (all !== rebalance.marks)
      this.#init.replica.writeOwn(
        kinds.rebalanceProgress.key(theRebalance),
        { id, marks: all },
        now,
      )
    return now + lookMs
  }

  /** Returns when to look again. A node takes part once it has been here from one look to the next. */
  #beginByItself(policy: RebalancePolicy, now: Millis): Millis {
    const { membership, replica } = this.#init
    const [seen, everyMs] = [this.#seen, durationMs(policy.every)]
    if (seen !== undefined && now < seen.at + everyMs) return seen.at + everyMs
    const sources = this.#sources()
    const lifeOf = (member: MemberId) => `${member} ${membership.incarnationOf(member)}`
    const open = openMembers(sources)
    this.#seen = { at: now, lives: new Set(open.map(lifeOf)) }
    const { alive, suspect, down } = membership.census.counts()
    const isMixed = whyTooOld(sources.present(), (member) => sources.inventory.node(member))
    if (seen === undefined || alive <= suspect + down || isMixed) return now + everyMs
    const steady = open.filter((member) => seen.lives.has(lifeOf(member)))
    const { moves, parallel } = planRebalance(policy, sources, {
      members: steady,
      batchesBefore: this.#init.time() - everyMs,
    })
    if (moves.length === 0) return now + everyMs
    const body: RebalanceBody = {
      id: rebalanceIdOf(replica.self, replica.stamp(now)),
      members: sources.present().length,
      ...{ parallel, stopFirst: policy.stopFirst, moveVolumes: policy.moveVolumes },
      ...packMoves(moves),
    }
    replica.writeOwn(kinds.automaticRebalance.key(theRebalance), body as Value, now)
    return now + lookMs
  }

  #tell(rebalance: Rebalance, out: EffectSink): void {
    const before = this.#rebalance
    const { plan, isAutomatic, marks: all } = rebalance
    const state = stateOf(rebalance)
    const isKnown = before?.plan.id === plan.id
    const isFresh = this.#init.time() - millisOf(rebalance.stamp) < freshMs
    if (!this.#init.tellsNews || (isKnown ? stateOf(before) === state : !isFresh)) return
    const done = [...all].filter((mark) => mark === marks.done).length
    const told = { rebalance: plan.id, state, moves: all.length, done, isAutomatic }
    out.push({ type: 'notify', notification: { type: 'rebalance-changed', ...told } })
  }

  #sources(): Sources {
    const { placement, membership, now } = this.#init
    return {
      inventory: placement.inventory,
      present: () => membership.census.present(),
      stateOf: (member) => membership.stateOf(member),
      factsOf: (job) => placement.steward.evaluator.factsOf(job, now()),
      isLost: (job, member) =>
        placement.steward.evaluator.statuses(job, now())(member).type === 'lost',
    }
  }
}
