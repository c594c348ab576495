/**
 * Lets the counts of jobs follow their load. Each member passes on what its agent has measured to the stewards of those
 * jobs, and as a steward it writes down the count that follows. Only a change of a count is broadcast.
 */
import { Deadlines } from '../../base/deadline.ts'
import type { JobId, MemberId, Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { isPresent } from '../../base/member-state.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import { isLive } from '../../records/allocation.ts'
import { slotResources } from '../../records/job/job.ts'
import { kinds } from '../../records/kinds.ts'
import type { Job } from '../job/job.ts'
import type { JobLoad, LoadReport } from '../state/message.ts'
import type { StewardInit } from '../steward/steward-init.ts'
import type { Stewardship } from '../steward/stewardship.ts'
import { findingBody } from './finding.ts'
import { firstHop } from './relay.ts'
import { ScaledJob, type Verdict } from './scaled-job.ts'

export class Autoscaler {
  readonly #init: Pick<StewardInit, 'config' | 'context' | 'inventory'>
  readonly #stewardship: Pick<Stewardship, 'stewardOf'>
  readonly #jobs = new SparseMap<JobId, ScaledJob>()
  /** Most members are the steward of no such job, and a simulator has members by the ten thousand. */
  #looks: Deadlines | undefined

  constructor(init: StewardInit, stewardship: Stewardship) {
    this.#init = init
    this.#stewardship = stewardship
  }

  /** This member is the steward of the job, which may have changed. */
  follow({ id, scaling }: Job, now: Millis): void {
    if (scaling === undefined) return this.forget(id)
    if (!this.#jobs.has(id)) this.#jobs.set(id, new ScaledJob())
    this.#lookSoon(id, now)
  }

  forget(id: JobId): void {
    if (this.#jobs.delete(id)) this.#looks?.clear(id)
  }

  /** What this member found when it last looked. It is undefined unless this member is the steward. */
  verdictOn(id: JobId): Verdict | undefined {
    return this.#jobs.get(id)?.last
  }

  onMeasured(loads: readonly JobLoad[], now: Millis, out: EffectSink): void {
    const { self, present } = this.#init.context
    const others = this.#takeOwn(self, loads, now)
    this.#send(others, (steward) => firstHop(present(), self, steward), {}, out)
  }

  /** A report is passed on once at most. If it misses its steward, the next one comes in two seconds. */
  onReport(from: MemberId, { loads, origin }: LoadReport, now: Millis, out: EffectSink): void {
    const others = this.#takeOwn(origin ?? from, loads, now)
    if (origin === undefined) this.#send(others, (steward) => steward, { origin: from }, out)
  }

  /** Returns the loads that are not for this member. */
  #takeOwn(from: MemberId, loads: readonly JobLoad[], now: Millis): JobLoad[] {
    const others: JobLoad[] = []
    for (const load of loads) {
      const scaled = this.#jobs.get(load.job)
      scaled?.take(from, load, now)
      if (scaled === undefined) others.push(load)
      else this.#lookSoon(load.job, now)
    }
    return others
  }

  #send(
    loads: readonly JobLoad[],
    wayTo: (steward: MemberId) => MemberId,
    passed: Pick<LoadReport, 'origin'>,
    out: EffectSink,
  ): void {
    const { self } = this.#init.context
    const nextOf = ({ job }: JobLoad) => {
      const steward = this.#stewardship.stewardOf(job) ?? self
      return steward === self ? self : wayTo(steward)
    }
    for (const [to, some] of Map.groupBy(loads, nextOf))
      for (let i = 0; i < some.length && to !== self; i += limits.loadsPerReport) {
        const part = some.slice(i, i + limits.loadsPerReport)
        out.push({ type: 'send', to, message: { type: 'load-report', loads: part, ...passed } })
      }
  }

  /** A job that is looked at each second waits for its turn, unless it has no instance. */
  #lookSoon(id: JobId, now: Millis): void {
    const last = this.verdictOn(id)
    const isWatched = last !== undefined && last.count > 0 && !last.isAtRest
    this.#looks ??= new Deadlines()
    if (!isWatched) this.#looks.set(id, now)
  }

  deadline(): Millis | undefined {
    return this.#looks?.next()
  }

  onDeadlines(now: Millis, out: EffectSink): void {
    for (let jobs = 0; jobs < limits.jobsPerStep; jobs++) {
      const id = this.#looks?.takeDue(now)
      if (id === undefined) return
      this.#look(id, now, out)
    }
  }

  #healthySlotsOf({ id, count }: Job): number[] {
    const { context, inventory } = this.#init
    const slots = inventory
      .allocationsOf(id)
      .filter(
        ({ member, body }) =>
          body.healthy && isLive(body.state) && isPresent(context.stateOf(member)),
      )
      .map(({ body }) => body.slot)
    return [...new Set(slots)].filter((slot) => slot < count).sort((a, b) => a - b)
  }

  #look(id: JobId, now: Millis, out: EffectSink): void {
    const { context, inventory } = this.#init
    const job = inventory.job(id)
    if (job?.scaling === undefined) return this.forget(id)
    const time = context.medianTime(now) - context.scheduleLag()
    const scaled = {
      policy: job.scaling.policy,
      count: job.count,
      resources: slotResources(job.spec),
      healthySlots: () => this.#healthySlotsOf(job),
    }
    const { count, reason, nextAt } = this.#jobs.get(id)!.look(scaled, now, time)
    if (nextAt !== undefined) this.#looks!.set(id, nextAt)
    if (count === job.count) return
    if (context.lacksRoomFor?.('finding'))
      return this.#looks!.setEarliest(id, now + this.#init.config.waitingRetryMs)
    context.write(kinds.scale.key(id), findingBody(job, count, reason, context))
    const change = { job: id, member: context.self, change: 'scaled', count, reason } as const
    out.push({ type: 'notify', notification: { type: 'job-changed', ...change } })
  }
}
