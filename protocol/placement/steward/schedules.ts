/**
 * Lets the runs of scheduled jobs begin, and notes how they end. Both go into one record for each schedule, and
 * everybody computes the runs from it. So the steward of the schedule asks nobody to run anything: each run has a
 * steward of its own, which places it like any other batch.
 *
 * A steward that takes over may not have heard yet that a run has begun. Then it lets the same run begin again, with
 * the same id, and whoever knows its allocations sees that nothing is to be done.
 */
import { newsMs } from '../../base/config.ts'
import { earliest } from '../../base/deadline.ts'
import { type Millis, millisOf, type Stamp } from '../../base/id.ts'
import { isSameContent, type Value } from '../../base/value.ts'
import { reasonFields } from '../../records/cause.ts'
import { kinds } from '../../records/kinds.ts'
import type { RunEnd, RunRecord } from '../../records/runs.ts'
import { wasBegun } from '../job/batch.ts'
import { type Followed, settledRuns } from '../job/followed-runs.ts'
import type { Job } from '../job/job.ts'
import { endOfRun } from '../job/run-end.ts'
import { runsBody, type ScheduleState } from '../job/schedule-state.ts'
import { cancellationKey, idOfRun, lateReason, newRun, timesOf } from '../job/scheduled-run.ts'
import type { PlacementContext } from '../state/context.ts'
import { type Turn, turnOf } from '../timetable/turn.ts'
import type { JobPlan } from './job-plan.ts'
import type { StewardInit } from './steward-init.ts'

export type PlanOf = (job: Job) => Pick<JobPlan, 'isOver' | 'wakeAt'>

export interface RunFacts {
  readonly planOf: PlanOf
  /** The runs that somebody has dispatched and that go on, if they are in the way of the others. */
  readonly dispatched: readonly Job[]
  readonly followed: Followed | undefined
  /** True while no run may begin. What comes due meanwhile is treated like a time that was missed. */
  readonly isHeld: boolean
}

const secondMs = 1000
const replacedReason = 'the next run takes its place'

export class Schedules {
  readonly #init: Pick<StewardInit, 'context' | 'inventory'>

  constructor(init: Pick<StewardInit, 'context' | 'inventory'>) {
    this.#init = init
  }

  /** Does what is due. Returns when to look again, if nothing happens before. */
  review(
    job: Job,
    { planOf, dispatched, followed, isHeld }: RunFacts,
    now: Millis,
  ): Millis | undefined {
    const { context } = this.#init
    const aheadMs = context.medianTime(now) - now
    const { runs, wakeAt } = this.#withEnds(job, planOf, now)
    const state = job.schedule!
    const active = runs.filter(({ end }) => end === undefined).length + dispatched.length
    const lagMs = context.scheduleLag()
    const settled = followed && settledRuns(followed, now + aheadMs)
    const begunTimes = timesOf(job.spec.schedule!, runs, lagMs)
    const facts = {
      ...state,
      begun: begunTimes,
      active,
      now: now + aheadMs,
      lagMs,
      followed: settled?.followed,
    }
    const turn = state.isPaused || isHeld ? undefined : turnOf(job.spec.schedule!, facts)
    const begun = turn === undefined ? runs : this.#begun(job, runs, turn, now)
    const replaces = job.spec.schedule!.concurrency === 'replace'
    const next = replaces ? this.#replaced(begun, dispatched, turn?.replaces ?? false) : begun
    const { settledUpTo, marks } = turn ?? state
    const kept = this.#write(job, { ...state, runs: next, settledUpTo, marks })
    // People may have cancelled a run without knowing that it had ended. So this is done again when it is forgotten.
    const isOver = (run: RunRecord) =>
      run.end !== undefined && !(state.runs.includes(run) && kept.includes(run))
    const cancellations = runs.filter(isOver).map((run) => cancellationKey(run, job.id))
    if (cancellations.length > 0) context.expire(cancellations, context.stamp(now))
    const nextAt = earliest(turn?.nextAt, settled?.nextAt)
    return earliest(wakeAt, nextAt === undefined ? undefined : nextAt - aheadMs)
  }

  /** The runs, with the ends that have been found now. */
  #withEnds(
    job: Job,
    planOf: PlanOf,
    now: Millis,
  ): { runs: readonly RunRecord[]; wakeAt: Millis | undefined } {
    const { inventory, context } = this.#init
    let wakeAt: Millis | undefined
    let notedAt = Math.max(0, ...job.schedule!.runs.map(({ end }) => end?.notedAt ?? 0))
    const noted = (run: RunRecord, end: RunEnd): RunRecord => {
      notedAt = Math.max(notedAt + 1, millisOf(context.stamp(now)))
      return { ...run, end: { ...end, notedAt } }
    }
    const runs = job.schedule!.runs.map((run): RunRecord => {
      const of = run.end ? undefined : inventory.job(idOfRun(run, job.id))
      if (of === undefined) return run
      const plan = planOf(of)
      if (plan.isOver) {
        const time = millisOf(context.stamp(now))
        return noted(run, endOfRun(of, inventory.allocationsOf(of.id), time))
      }
      const allocations = inventory.allocationsOf(of.id)
      const hasBegun = allocations.some(({ body }) => wasBegun(body))
      // Whoever has begun the run in time has told everybody by then.
      const missedAt = run.startBy - context.medianTime(now) + now + newsMs
      if (!hasBegun && now >= missedAt) return noted(run, missedEnd(run, context, now))
      wakeAt = earliest(wakeAt, plan.wakeAt, hasBegun ? undefined : missedAt)
      return run
    })
    return { runs, wakeAt }
  }

  #begun(job: Job, runs: readonly RunRecord[], turn: Turn, now: Millis): readonly RunRecord[] {
    const all = [...runs]
    for (const due of turn.begin) {
      const { follows } = due
      if (follows !== undefined && all.some((run) => run.follows === follows)) continue
      const at = freeTime(due.at, all)
      all.push(newRun(job, { ...due, at }, this.#init.context.stamp(now)))
    }
    return all
  }

  /** Ends all runs that go on but the newest. That one has to end, too, if the next one is due. */
  #replaced(
    runs: readonly RunRecord[],
    dispatched: readonly Job[],
    isNextDue: boolean,
  ): readonly RunRecord[] {
    const active = runs.filter(({ end }) => end === undefined)
    const newest = Math.max(...[...active, ...dispatched].map(({ born }) => born))
    const isReplaced = ({ born }: { born: Stamp }) => isNextDue || born < newest
    for (const run of dispatched)
      if (isReplaced(run) && !run.isCancelled) this.#init.context.write(...replacedRun(run))
    return runs.map((run) =>
      run.end === undefined && run.stopped === undefined && isReplaced(run)
        ? { ...run, stopped: replacedReason }
        : run,
    )
  }

  /** Returns the runs that are still remembered. */
  #write(job: Job, state: ScheduleState): readonly RunRecord[] {
    const { context } = this.#init
    const key = kinds.runs.key(job.id)
    const body = runsBody(job, { ...state, lastSuccess: lastSuccessOf(state) })
    const held = kinds.runs.read(context.read(key)?.body ?? null)
    if (!isSameContent((held ?? null) as Value, body as Value)) context.write(key, body as Value)
    return body.runs
  }
}

/**
 * Runs are named after their second. Two jobs that are followed can have had runs for the same one, and it comes again
 * after clocks were set back.
 */
function freeTime(at: Millis, runs: readonly RunRecord[]): Millis {
  const taken = new Set(runs.map((run) => Math.floor(run.at / secondMs)))
  let second = Math.floor(at / secondMs)
  if (!taken.has(second)) return at
  while (taken.has(second)) second += 1
  return second * secondMs
}

/** The record that ends a run which somebody has dispatched. */
function replacedRun({ id, version }: Job): [key: string, body: Value] {
  const outcome = { version, state: 'failed', reason: replacedReason } as const
  return [kinds.outcomes.key(id), { outcomes: [outcome] }]
}

function missedEnd(
  run: RunRecord,
  { stamp, scheduleLag }: Pick<PlacementContext, 'stamp' | 'scheduleLag'>,
  now: Millis,
): RunEnd {
  return {
    state: 'failed',
    endedAt: millisOf(stamp(now)),
    startedAt: null,
    member: null,
    ...reasonFields({ code: 'run-missed', message: lateReason(run, scheduleLag()) }),
  }
}

function lastSuccessOf({ runs, lastSuccess }: ScheduleState): Millis | null {
  const complete = runs.filter(({ end }) => end?.state === 'complete').map(({ at }) => at)
  return complete.length === 0 ? lastSuccess : Math.max(lastSuccess ?? 0, ...complete)
}
