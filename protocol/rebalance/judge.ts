/**
 * Tells from the records how far a move is, and what holds it up. The steward of the rebalance acts on that, and any
 * member shows it.
 */
import type { JobId, MemberId, Millis } from '../base/id.ts'
import type { Job } from '../placement/job/job.ts'
import { progressDeadlineMs, stopsFirst } from '../placement/job/update-policy.ts'
import type { Placed } from '../placement/state/placed.ts'
import { ofSlot } from '../placement/state/placed-list.ts'
import { isEnded, isLive, isProven, troubleOf } from '../records/allocation.ts'
import { durationMs } from '../records/job/duration.ts'
import { minHealthyMs } from '../records/job/update.ts'
import { hasKeptVolumes } from '../records/job/volume.ts'
import type { Mark, Move, RebalanceBody } from '../records/rebalance.ts'
import { settledOf, whyItStays, whyNotNow } from './movable.ts'
import { isOpen, type JobFacts, nameOf, type Sources } from './sources.ts'

export type Finding = { readonly end: Mark } | Wait

export interface Wait {
  readonly waitsFor: string
  /** The move ends with this if it waits too long. Without it, what it waits for has a limit of its own. */
  readonly otherwise?: Mark
  /** It may wait for this long instead of the usual time. */
  readonly limitMs?: Millis
  /** This new allocation has to be stopped before the move ends. */
  readonly undo?: Placed
}

/** Jobs of Kubernetes have no deadline, and one pod that is never ready must not hold up all rebalances. */
const startMaxMs = 1_800_000

export class Judge {
  readonly #plan: RebalanceBody
  readonly #sources: Sources
  readonly #facts = new Map<JobId, { facts: JobFacts; settled: ReadonlySet<Placed> }>()

  /** It is good for one moment. */
  constructor(plan: RebalanceBody, sources: Sources) {
    this.#plan = plan
    this.#sources = sources
  }

  /** Returns undefined if the move can begin. */
  waiting(move: Move): Finding | undefined {
    const { inventory, stateOf } = this.#sources
    const job = inventory.job(move.job)
    const old = this.#oldOf(move)
    if (job === undefined || old === undefined || !isLive(old.body.state))
      return { end: this.#provenAt(move) === move.to ? 'done' : 'gone' }
    if (whyItStays(job, this.#plan) !== undefined) return { end: 'stays' }
    const target = nameOf(move.to, this.#sources)
    if (!isOpen(move.to, this.#sources)) {
      const why = stateOf(move.to) === 'alive' ? 'accepts no instances' : 'is not reachable'
      return { waitsFor: `${target} ${why}`, otherwise: 'targetGone' }
    }
    if (inventory.isCordoned(old.member)) return { end: 'stays' }
    const { facts, settled } = this.#factsOf(job)
    const unsettled =
      whyNotNow(facts) ?? (settled.has(old) ? undefined : 'the instance is not healthy')
    if (unsettled !== undefined) return { waitsFor: unsettled, otherwise: 'unsettled' }
    const refusal = refusalOf(move, old, facts)
    return refusal === undefined
      ? undefined
      : { waitsFor: `${target} cannot run the instance: ${refusal}`, otherwise: 'refused' }
  }

  moving(move: Move): Finding {
    const { inventory } = this.#sources
    const job = inventory.job(move.job)
    if (job === undefined || move.slot >= job.count) return { end: 'gone' }
    if (inventory.volumes.hasFailedToMove(move.job, move.slot)) return { end: 'notCopied' }
    const old = this.#oldOf(move)
    const tried = this.#slotOf(move).findLast(
      ({ body }) => body.succeeds?.rebalance === this.#plan.id,
    )
    if (old !== undefined && isLive(old.body.state)) return this.#beside(move, job, tried)
    if (old !== undefined) return { waitsFor: 'the old instance is stopping' }
    if (inventory.volumes.areMoving(move.job, move.slot))
      return { waitsFor: 'the volumes are being copied' }
    const at = this.#provenAt(move)
    if (at === move.to) return { end: 'done' }
    if (at !== undefined) return { end: tried || stopsFirst(job) ? 'elsewhere' : 'gone' }
    return {
      waitsFor: toProve(tried),
      otherwise: 'elsewhere',
      limitMs: startMs(job.spec),
    }
  }

  /** The old instance still runs. */
  #beside(move: Move, { spec }: Job, tried: Placed | undefined): Finding {
    if (hasKeptVolumes(spec)) {
      const waitsFor = 'waiting for the new node to download the artifacts'
      return { waitsFor, otherwise: 'notBegun', limitMs: startMs(spec) }
    }
    if (tried === undefined)
      return (
        this.waiting(move) ?? {
          waitsFor: 'the new instance is about to start',
          otherwise: 'notBegun',
        }
      )
    if (!this.#isHere(tried)) return { end: 'targetGone' }
    if (!isLive(tried.body.state))
      return { end: isOpen(tried.member, this.#sources) ? 'failed' : 'targetGone' }
    if (this.#sources.stateOf(tried.member) !== 'alive')
      return {
        waitsFor: `${nameOf(tried.member, this.#sources)} is unreachable`,
        otherwise: 'targetGone',
      }
    return { waitsFor: toProve(tried), otherwise: 'failed', limitMs: startMs(spec), undo: tried }
  }

  /** Returns the allocation that is to be replaced, unless it has ended or is lost. */
  #oldOf({ allocation }: Move): Placed | undefined {
    const old = this.#sources.inventory.allocation(allocation)
    return old !== undefined && !isEnded(old.body.state) && this.#isHere(old) ? old : undefined
  }

  #provenAt(move: Move): MemberId | undefined {
    const isGood = (placed: Placed) =>
      isLive(placed.body.state) && isProven(placed.body) && this.#isHere(placed)
    return this.#slotOf(move).findLast(isGood)?.member
  }

  #isHere({ member, body }: Placed): boolean {
    const job = this.#sources.inventory.job(body.job)
    return job !== undefined && !this.#sources.isLost(job, member)
  }

  #slotOf({ job, slot }: Move): readonly Placed[] {
    return ofSlot(this.#sources.inventory.allocationsOf(job), slot)
  }

  #factsOf(job: Job) {
    if (!this.#facts.has(job.id)) {
      const facts = this.#sources.factsOf(job)
      this.#facts.set(job.id, { facts, settled: new Set(settledOf(facts, this.#sources)) })
    }
    return this.#facts.get(job.id)!
  }
}

function refusalOf({ to, slot }: Move, old: Placed, { job, slotSearch }: JobFacts) {
  const isGone = (placed: Placed) => placed === old && stopsFirst(job)
  const refusal = slotSearch.refusalToMove(to, old) ?? slotSearch.portProblem(to, slot, isGone)
  return refusal?.message
}

function toProve(tried: Placed | undefined): string {
  const trouble = tried && troubleOf(tried.body)
  return `waiting for the new instance to become stable${trouble === undefined ? '' : ` (${trouble})`}`
}

function startMs(spec: Job['spec']): Millis {
  const deadlineMs = Math.max(progressDeadlineMs(spec), durationMs(spec.update.healthyDeadline))
  return Math.min(deadlineMs, startMaxMs) + minHealthyMs(spec)
}
