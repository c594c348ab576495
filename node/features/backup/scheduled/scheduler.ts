/**
 * Starts the backups that are due. One agent claims each by a conditional write of the status. The owner tries
 * first, and the others follow later, since the owner may run an earlier release or may not reach the bucket.
 */
import { isPresent } from '../../../../protocol/base/member-state.ts'
import { takeoverMs } from '../../../../protocol/base/owner.ts'
import { remembered } from '../../../../protocol/base/remembered.ts'
import { cronTimes } from '../../../../protocol/placement/timetable/cron.ts'
import { toWritten } from '../../../api/shapes.ts'
import { backoffMs } from '../../../base/backoff.ts'
import { Controller } from '../../../base/controller/controller.ts'
import type { Logger } from '../../../base/logger.ts'
import { RequestProblem } from '../../../http/problem.ts'
import { backupMaxMs, type Listed, newBackupId } from '../bucket/catalog.ts'
import {
  type Attempt,
  type Documents,
  documentsOf,
  noteLength,
  type Schedule,
  type Status,
} from './documents.ts'
import { Progress } from './progress.ts'
import { brief, ended, failure, type Outcome } from './status.ts'
import type { Sources } from './upload.ts'

const resyncMs = 2000
const takeoverStepMs = 60_000
/** A backup that the schedule makes due does not wait for it. */
const retry = { firstMs: 60_000, maxMs: 3 * backupMaxMs }
/** When no data has moved for this long, the status says what the backup waits for. */
const stalledMs = 10_000
const writeAttempts = 3

interface OwnAttempt {
  readonly id: string
  readonly abort: AbortController
  readonly progress: Progress
  /** The status names it. */
  isClaimed?: boolean
  outcome?: Outcome
}

export class BackupScheduler {
  readonly controller = new Controller({
    name: 'backups',
    resyncMs,
    startDelayMs: resyncMs,
    isNeeded: () => this.#own !== undefined || this.documents.schedule.exists(),
    reconcile: () =>
      this.#reconcile().catch((error: unknown) => {
        // A refusal means that another agent was first, or is tried again at the next resync.
        if (!(error instanceof RequestProblem)) throw error
      }),
  })
  readonly documents: Documents
  readonly #sources: Sources
  readonly #logger: Logger
  /** The attempt of this agent, until the status has its outcome. */
  #own: OwnAttempt | undefined

  constructor(sources: Sources, logger: Logger) {
    this.#sources = sources
    this.#logger = logger
    this.documents = documentsOf(sources.backend)
  }

  /** In it, an attempt whose agent has failed or restarted counts as failed. */
  status(): Status | undefined {
    const status = this.documents.status.read()
    if (status?.last?.state !== 'running' || this.#isRunning(status.last)) return status
    return ended(status, failure('its agent stopped during the backup'), status.last.startedAt)
  }

  stop(): void {
    this.#own?.abort.abort()
  }

  /** Resolves with the ID of the backup once it has begun. Rejects with a RequestProblem. */
  async begin(isManual: boolean): Promise<string> {
    const { backend } = this.#sources
    const [schedule, status] = [this.documents.schedule.read(), this.status()]
    if (schedule === undefined || status === undefined) throw noSchedule()
    this.#abortIfUnwanted()
    if (this.#own !== undefined || status.last?.state === 'running')
      throw new RequestProblem(
        'exists',
        'a backup is running already: see `starling backups`, or run `starling backups cancel`',
      )
    const startedAt = this.#now()
    const id = newBackupId(startedAt, status.series)
    const last: Attempt = {
      id,
      member: backend.self,
      startedAt,
      state: 'running',
      bytes: 0,
      problems: [],
      live: [],
      isManual,
    }
    const own: OwnAttempt = {
      id,
      abort: new AbortController(),
      progress: new Progress(this.#sources.timers),
    }
    this.#own = own
    const reply = await this.documents.status.write({ ...status, last })
    if (!reply.ok) this.#own = undefined
    toWritten(reply)
    own.isClaimed = true
    void this.#run(own, schedule, { id, at: startedAt, series: status.series, isManual })
    return id
  }

  /** An agent may write the status at the same time, for example to end the attempt that its restart has broken off. */
  async beginManual(): Promise<string> {
    const { schedule, status } = this.documents
    for (let attempt = 1; ; attempt++) {
      await Promise.all([schedule.readLatest(), status.readLatest()])
      try {
        return await this.begin(true)
      } catch (error) {
        const isRace = error instanceof RequestProblem && error.code === 'version-mismatch'
        if (!isRace || attempt >= writeAttempts) throw error
      }
    }
  }

  /** Any agent can cancel a backup. The one that runs it stops when it sees the status. Resolves with its ID. */
  async cancel(): Promise<string> {
    for (let attempt = 1; ; attempt++) {
      const status = await this.documents.status.readLatest()
      if (status?.last?.state !== 'running')
        throw new RequestProblem('not-found', 'no backup is running')
      const { id, waitsFor } = status.last
      const outcome = failure(
        `the backup was cancelled${waitsFor ? ` while it waited for ${waitsFor.step}` : ''}`,
      )
      const cancelled = { ...status, last: { ...status.last, isCancelled: true } }
      const reply = await this.documents.status.write(ended(cancelled, outcome, this.#now()))
      if (!reply.ok && reply.problem.code === 'version-mismatch' && attempt < writeAttempts)
        continue
      toWritten(reply)
      this.#abortIfUnwanted()
      return id
    }
  }

  #abortIfUnwanted(): void {
    const own = this.#own
    if (!own?.isClaimed) return
    const last = this.documents.schedule.read() && this.documents.status.read()?.last
    if (last?.id === own.id && last.state === 'running') return
    own.abort.abort()
    this.#own = undefined
  }

  #now(): number {
    return Math.floor(this.#sources.backend.view().time())
  }

  async #reconcile(): Promise<void> {
    if (!this.#sources.backend.ready()) return
    this.#abortIfUnwanted()
    if (this.#own !== undefined) return this.#follow(this.#own)
    const schedule = this.documents.schedule.read()
    const status = schedule && this.status()
    if (status === undefined || status.last?.state === 'running') return
    const view = this.#sources.backend.view()
    const stored = this.documents.status.read()?.last
    // The others cannot see that this agent has restarted.
    if (stored?.state === 'running' && stored.member === view.self)
      return void (await this.documents.status.write(status))
    const lateMs = view.time() - (nextAt(schedule!, status, view.time()) ?? Infinity)
    if (!view.isTimeKnown() || lateMs < 0) return
    const present = view.nodeBriefs().flatMap(({ id, state }) => (isPresent(state) ? id : []))
    if (lateMs >= takeoverMs(`backups-${status.failures}/`, view.self, present, takeoverStepMs))
      await this.begin(retriesManual(schedule!, status, view.time()))
  }

  async #run(own: OwnAttempt, schedule: Schedule, backup: Omit<Listed, 'state'>): Promise<void> {
    const cancelLimit = this.#sources.timers.after(backupMaxMs, () => own.abort.abort())
    try {
      const { Upload } = await import('./upload.ts')
      own.outcome = await new Upload(
        this.#sources,
        schedule,
        backup,
        own.abort.signal,
        own.progress,
      ).run()
    } catch (error) {
      const isAborted = own.abort.signal.aborted
      own.outcome = failure(
        isAborted ? 'it was cancelled, or took a day' : (error as Error).message,
      )
    }
    cancelLimit()
    const { state, bytes, problems } = own.outcome
    const level = problems.length > 0 ? 'warn' : 'info'
    this.#logger[level]({ backup: own.id, state, bytes, problems: brief(problems) }, 'backup ended')
    this.controller.enqueue()
  }

  /** Records the outcome of the own attempt, or what it waits for. */
  async #follow({ isClaimed, outcome, progress }: OwnAttempt): Promise<void> {
    if (!isClaimed) return
    const status = this.documents.status.read()!
    if (outcome !== undefined)
      return void (await this.documents.status.write(ended(status, outcome, this.#now())))
    const { waitsFor, ...attempt } = status.last!
    const step = progress.idleMs >= stalledMs ? progress.step.slice(0, noteLength) : undefined
    if (step === waitsFor?.step) return
    const since = this.#now() - Math.floor(progress.idleMs)
    const last = step === undefined ? attempt : { ...attempt, waitsFor: { step, since } }
    await this.documents.status.write({ ...status, last })
  }

  #isRunning({ id, member, startedAt }: Attempt): boolean {
    const view = this.#sources.backend.view()
    if (member === view.self) return this.#own?.id === id
    return isPresent(view.memberState(member)) && view.time() < startedAt + backupMaxMs
  }
}

const timeAfter = remembered(({ cron, timezone }: Schedule, at: number) =>
  cronTimes(cron, timezone).after(at),
)

/** Undefined if the cron expression has no further time. */
export function nextAt(
  schedule: Schedule,
  { since, last, failures }: Status,
  now: number,
): number | undefined {
  // A time in the future comes from a wrong clock, and must not postpone backups.
  if ((last?.startedAt ?? since) > now + takeoverStepMs) return 0
  if (last === undefined) return since
  const scheduled = timeAfter(schedule, last.startedAt)
  if (failures === 0 || last.endedAt === undefined || last.isCancelled) return scheduled
  return Math.min(scheduled ?? Infinity, last.endedAt + backoffMs(retry, failures))
}

const lateMaxMs = 6 * 3_600_000

/** A backup that is due has one more period of the schedule to complete. */
export function staleAt(schedule: Schedule, { since, completeAt = 0 }: Status): number | undefined {
  const dueAt = timeAfter(schedule, Math.max(since, completeAt))
  const nextDueAt = dueAt && timeAfter(schedule, dueAt)
  return dueAt && Math.min(nextDueAt ?? Infinity, dueAt + lateMaxMs)
}

/** The retry of a manual backup must not displace a scheduled one either. */
function retriesManual(schedule: Schedule, { last }: Status, now: number): boolean {
  return last?.isManual === true && now < (timeAfter(schedule, last.startedAt) ?? Infinity)
}

export function noSchedule(): RequestProblem {
  return new RequestProblem('not-found', 'no backups are scheduled: see `starling backups --help`')
}
