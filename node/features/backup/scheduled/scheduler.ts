/**
 * Starts the backups that are due. One agent claims each by a conditional write of the status. The steward tries
 * first, and the others follow later, since the steward may run an earlier release or may not reach the bucket.
 */
import { hashText } from '../../../../protocol/base/hash.ts'
import { isPresent } from '../../../../protocol/base/member-state.ts'
import { cronTimes } from '../../../../protocol/placement/timetable/cron.ts'
import { toWritten } from '../../../api/shapes.ts'
import { Chore } from '../../../base/chore.ts'
import type { Logger } from '../../../base/logger.ts'
import { RequestProblem } from '../../../http/problem.ts'
import { backupMaxMs, newBackupId } from '../bucket/catalog.ts'
import {
  type Attempt,
  type Documents,
  documentsOf,
  noteLength,
  notesMax,
  type Schedule,
  type Status,
} from './documents.ts'
import type { Outcome, Sources } from './upload.ts'

const lookMs = 2000
const takeOverMs = 60_000
/** It doubles with each further failure, until the schedule is due anyway. */
const retryMs = 60_000

export class BackupScheduler extends Chore {
  readonly documents: Documents
  readonly #sources: Sources
  readonly #logger: Logger
  /** The attempt of this agent, until the status has its outcome. */
  #own: { readonly id: string; readonly abort: AbortController; outcome?: Outcome } | undefined

  constructor(sources: Sources, logger: Logger) {
    super(lookMs)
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

  async look(): Promise<void> {
    try {
      if (this.#sources.backend.ready()) await this.#act()
    } catch (error) {
      // A refusal means that another agent was first, or is tried again at the next look.
      if (!(error instanceof RequestProblem)) this.#logger.error({ err: error }, 'backup failed')
    }
  }

  override stop(): void {
    super.stop()
    this.#own?.abort.abort()
  }

  /** Resolves with the ID of the backup once it has begun. Rejects with a RequestProblem. */
  async begin(): Promise<string> {
    const { backend } = this.#sources
    const [schedule, status] = [this.documents.schedule.read(), this.status()]
    if (schedule === undefined || status === undefined) throw noSchedule()
    if (this.#own !== undefined || status.last?.state === 'running')
      throw new RequestProblem('exists', 'a backup is running already: see `starling backups`')
    const startedAt = Math.floor(backend.view().time())
    const id = newBackupId(startedAt, status.series)
    const last: Attempt = {
      id,
      member: backend.self,
      startedAt,
      state: 'running',
      bytes: 0,
      problems: [],
      live: [],
    }
    this.#own = { id, abort: new AbortController() }
    const reply = await this.documents.status.write({ ...status, last })
    if (!reply.ok) this.#own = undefined
    toWritten(reply)
    void this.#run(schedule, status.series, startedAt)
    return id
  }

  async #act(): Promise<void> {
    const schedule = this.documents.schedule.read()
    if (this.#own !== undefined) return this.#follow(schedule)
    const status = schedule && this.status()
    if (status === undefined || status.last?.state === 'running') return
    const view = this.#sources.backend.view()
    const stored = this.documents.status.read()?.last
    // The others cannot see that this agent has restarted.
    if (stored?.state === 'running' && stored.member === view.self)
      return void (await this.documents.status.write(status))
    const isSteward = view.stewardOf(`backups-${status.failures}`) === view.self
    const delayMs = isSteward ? 0 : takeOverMs + ((hashText(view.self) >>> 0) % takeOverMs)
    const dueAt = nextAt(schedule!, status, view.time())
    if (view.isTimeKnown() && view.time() >= (dueAt ?? Infinity) + delayMs) await this.begin()
  }

  async #run(schedule: Schedule, series: string, at: number): Promise<void> {
    const own = this.#own!
    const limit = setTimeout(() => own.abort.abort(), backupMaxMs).unref()
    try {
      const { Upload } = await import('./upload.ts')
      const backup = { id: own.id, at, series }
      own.outcome = await new Upload(this.#sources, schedule, backup, own.abort.signal).run()
    } catch (error) {
      const isAborted = own.abort.signal.aborted
      own.outcome = failure(
        isAborted ? 'it was cancelled, or took a day' : (error as Error).message,
      )
    }
    clearTimeout(limit)
    const { state, bytes, problems } = own.outcome
    const level = problems.length > 0 ? 'warn' : 'info'
    this.#logger[level]({ backup: own.id, state, bytes, problems: brief(problems) }, 'backup ended')
    await this.look()
  }

  /** Records the outcome of the own attempt, unless a later attempt has taken its place. */
  async #follow(schedule: Schedule | undefined): Promise<void> {
    const own = this.#own!
    if (schedule === undefined) own.abort.abort()
    if (own.outcome === undefined) return
    const status = this.documents.status.read()
    const now = Math.floor(this.#sources.backend.view().time())
    if (status?.last?.id === own.id && status.last.state === 'running')
      toWritten(await this.documents.status.write(ended(status, own.outcome, now)))
    if (this.#own === own) this.#own = undefined
  }

  #isRunning({ id, member, startedAt }: Attempt): boolean {
    const view = this.#sources.backend.view()
    if (member === view.self) return this.#own?.id === id
    return isPresent(view.memberState(member)) && view.time() < startedAt + backupMaxMs
  }
}

/** Undefined if the cron expression has no further time. */
export function nextAt(
  schedule: Schedule,
  { since, last, failures }: Status,
  now: number,
): number | undefined {
  // A time in the future comes from a wrong clock, and must not postpone backups.
  if ((last?.startedAt ?? since) > now + takeOverMs) return 0
  if (last === undefined) return since
  const scheduled = cronTimes(schedule.cron, schedule.timezone).after(last.startedAt)
  if (failures === 0 || last.endedAt === undefined) return scheduled
  return Math.min(scheduled ?? Infinity, last.endedAt + retryMs * 2 ** Math.min(failures - 1, 12))
}

function ended(status: Status, { state, bytes, problems, live }: Outcome, endedAt: number): Status {
  const last = {
    ...status.last!,
    state,
    bytes,
    problems: brief(problems),
    live: brief(live),
    endedAt,
  }
  if (state !== 'complete') return { ...status, last, failures: status.failures + 1 }
  return { ...status, last, failures: 0, completeAt: last.startedAt }
}

function failure(problem: string): Outcome {
  return { state: 'failed', bytes: 0, problems: [problem], live: [] }
}

function brief(notes: readonly string[]): string[] {
  const first = notes.slice(0, notesMax - 1).map((note) => note.slice(0, noteLength).toWellFormed())
  return notes.length > first.length ? [...first, `and ${notes.length - first.length} more`] : first
}

export function noSchedule(): RequestProblem {
  return new RequestProblem('not-found', 'no backups are scheduled: see `starling backups --help`')
}
