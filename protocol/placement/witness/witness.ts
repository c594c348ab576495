/**
 * Answers hosts that ask whether they may begin. For strict slots see ../strict/promises.ts.
 *
 * A witness also sees to it that the work of a scheduled run is begun once. A host begins it only after another
 * member, its witness, has stored the record that says so. The witness lets nobody begin what another host has begun.
 * It is the first member on the ring after the run's hash that is not the host itself. So it is the steward of the
 * run, or becomes it if the host dies, and it never has to guess whether a lost host had begun.
 */
import type { Millis } from '../../base/id.ts'
import { type AllocationBody, isLive } from '../../records/allocation.ts'
import { lastTry, triesOf, wasBegun } from '../job/batch.ts'
import type { Job } from '../job/job.ts'
import { lateReason, scheduleOfRun } from '../job/scheduled-run.ts'
import { hasStrictVersion } from '../job/strict.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory } from '../state/inventory.ts'
import type { BeginRequest, BeginResponse } from '../state/message.ts'
import type { Placed } from '../state/placed.ts'
import { ofSlot } from '../state/placed-list.ts'
import type { Promises } from '../strict/promises.ts'

/** The allocation, and how often the work of its slot was begun before. */
type BeginQuestion = Pick<BeginRequest, 'job' | 'slot' | 'allocation' | 'tries'>

export interface WitnessInit {
  readonly context: Pick<PlacementContext, 'medianTime' | 'scheduleLag' | 'steadyTime'>
  readonly inventory: Pick<Inventory, 'job' | 'runsOf' | 'allocationsOf' | 'allocation'>
  readonly promises: Pick<
    Promises,
    'rivalOf' | 'canKeep' | 'whyNotYet' | 'whyNotRuledOut' | 'hasOutlivedPlain'
  >
  /** Returns the replica's record of an allocation, to attach to an answer. */
  readonly recordOf: (placed: Placed) => unknown
}

export interface Verdict {
  readonly mayBegin: boolean
  /** For a person: why a run never may, or why a lease or a conversion has to wait. */
  readonly refusal?: string | undefined
  /** The allocation that has begun the work instead. */
  readonly rival?: Placed | undefined
}

export class Witness {
  readonly #init: WitnessInit

  constructor(init: WitnessInit) {
    this.#init = init
  }

  /** The record that came with the request is in the replica by now, and on the disk before the answer leaves. */
  answer(request: BeginRequest, now: Millis): BeginResponse {
    const { mayBegin, refusal = null, rival } = this.judge(request, now)
    const records = rival === undefined ? [] : [this.#init.recordOf(rival)]
    return { type: 'begin-response', allocation: request.allocation, mayBegin, refusal, records }
  }

  /** What this member knows. A host asks itself first, since its witness may have been away for a while. */
  judge({ job: id, slot, allocation, tries }: BeginQuestion, now: Millis): Verdict {
    const { inventory, context } = this.#init
    // Whatever is no scheduled run asks for a lease, although the newest version of its job may need none.
    if (scheduleOfRun(id) === undefined)
      return this.#promise({ job: id, slot, id: allocation }, now)
    const job = inventory.job(id)
    if (job === undefined) return { mayBegin: false }
    const others = inventory.allocationsOf(id).filter(({ body }) => body.id !== allocation)
    const last = lastTry(job, ofSlot(others, slot))
    if (last !== undefined && triesOf(last.body) > tries)
      return { mayBegin: false, refusal: `its work was begun by ${last.body.id}`, rival: last }
    const refusal = whyTooLate(job, others, context, now)
    return { mayBegin: refusal === undefined && !isBarred(job, inventory), refusal }
  }

  /** A promise is worth nothing without the record of the allocation, which could have been refused. */
  #promise(asked: Pick<AllocationBody, 'job' | 'slot' | 'id'>, now: Millis): Verdict {
    const { inventory, promises, context } = this.#init
    const rival = promises.rivalOf(asked, context.steadyTime(now))
    const placed = inventory.allocation(asked.id)
    const isNoted =
      placed !== undefined && (placed.body.isStrict ?? hasStrictVersion(inventory.job(asked.job)))
    const wait = promises.whyNotYet(asked)
    const mustWait = wait !== undefined && !(placed && promises.hasOutlivedPlain(placed.body))
    const isFree = rival === undefined && !mustWait
    const refusal = wait ?? (placed && promises.whyNotRuledOut(placed.body))
    return { mayBegin: isNoted && isFree && promises.canKeep(placed), refusal, rival }
  }
}

/** Whether an earlier run still goes on that has to end first. The schedule's steward may not have heard of it. */
function isBarred({ id, born, scheduled }: Job, inventory: WitnessInit['inventory']): boolean {
  const schedule = inventory.job(scheduleOfRun(id) ?? id)
  if (scheduled === undefined || schedule?.spec.schedule?.concurrency !== 'forbid') return false
  const isEarlier = (run: Job) =>
    run.scheduled === undefined ? run.born < born : run.scheduled.at < scheduled.at
  return inventory
    .runsOf(schedule.id)
    .filter(isEarlier)
    .some((run) =>
      inventory.allocationsOf(run.id).some(({ body }) => isLive(body.state) && triesOf(body) > 0),
    )
}

/** A run that nobody has begun by its deadline never begins. Its later slots may begin at any time. */
function whyTooLate(
  { scheduled }: Job,
  others: readonly Placed[],
  { medianTime, scheduleLag }: WitnessInit['context'],
  now: Millis,
): string | undefined {
  if (scheduled === undefined) return undefined
  if (scheduled.end !== undefined) return scheduled.end.reason ?? 'the run has ended'
  const isInTime = medianTime(now) <= scheduled.startBy
  if (isInTime || others.some(({ body }) => wasBegun(body))) return undefined
  return lateReason(scheduled, scheduleLag())
}
