/** The routes of scheduled backups. */
import { randomBytes } from 'node:crypto'
import { type Infer, list, nullable, object, optional } from '../../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { cronTimes } from '../../../../protocol/placement/timetable/cron.ts'
import type { Backend } from '../../../api/backend.ts'
import { anyText, toWritten, type Written, whole, writtenShape } from '../../../api/shapes.ts'
import { checkBody } from '../../../http/body.ts'
import { allRights } from '../../../http/need.ts'
import { name } from '../../../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../../../http/problem.ts'
import { objectShape, type Route, route } from '../../../http/route.ts'
import { listedSchema } from '../bucket/catalog.ts'
import {
  attemptSchema,
  scheduleFields as fields,
  type Schedule,
  savedVolumesMax,
  scheduleSchema,
} from './documents.ts'
import { type BackupScheduler, nextAt, noSchedule, staleAt } from './scheduler.ts'
import { restorableVolumes } from './status.ts'

const defaults = { cron: '0 3 * * *', timezone: 'UTC', keep: 14, exclude: [] }
const listedMax = 10_000

const { credentials, recipient, ...shownFields } = fields

const changeSchema = object({
  ...fields,
  url: optional(fields.url),
  credentials: optional(credentials),
  recipient: optional(recipient),
  cron: optional(fields.cron),
  timezone: optional(fields.timezone),
  keep: optional(fields.keep),
  exclude: optional(fields.exclude),
})

const shownSchema = object({
  schedule: nullable(object(shownFields)),
  last: optional(attemptSchema),
  completeAt: optional(whole),
  nextAt: optional(whole),
  /** From then on the backups count as stale, unless another one completes. */
  staleAt: optional(whole),
  /** The newest complete backup, and the IDs of those of its volumes whose nodes are down. */
  restorable: optional(
    object({
      backup: anyText,
      volumes: list(anyText, savedVolumesMax),
      /** Why a restore of the job of such a volume would be refused. */
      obstacles: optional(list(object({ job: anyText, message: anyText }), savedVolumesMax)),
      /** The jobs that were not checked for obstacles. The parameter `job` checks one. */
      unchecked: optional(list(anyText, savedVolumesMax)),
    }),
  ),
})

export type ShownBackups = Infer<typeof shownSchema>

const written = { 200: { shape: writtenShape }, ...problemAnswers(409, 503) }

export function scheduleRoutes(backend: Backend, scheduler: BackupScheduler): Route[] {
  const path = '/v1/backup-schedule'
  return [
    route({
      method: 'GET',
      path,
      need: { role: 'read', subject: 'cluster' },
      summary: 'Show the schedule of backups, and the outcome of the last one',
      query: { job: name('Limits `restorable` to the volumes of this job.') },
      answers: { 200: { shape: { name: 'BackupSchedule', schema: shownSchema } } },
      handle: ({ query }) => show(scheduler, backend.view(), query.job),
    }),
    route({
      method: 'PUT',
      path,
      need: allRights,
      summary: 'Schedule backups to an S3-compatible store. Omitted fields keep their values',
      body: { name: 'BackupScheduleChange', schema: changeSchema },
      answers: { ...written, ...problemAnswers(400, 413, 415, 422) },
      handle: ({ body }) => change(backend, scheduler, checkBody('schedule', changeSchema, body)),
    }),
    route({
      method: 'DELETE',
      path,
      need: allRights,
      summary: 'Stop scheduled backups. Those in the bucket stay',
      answers: { ...written, ...problemAnswers(404) },
      async handle() {
        if ((await scheduler.documents.schedule.readLatest()) === undefined) throw noSchedule()
        return toWritten(await scheduler.documents.schedule.write(undefined))
      },
    }),
    ...bucketRoutes(scheduler),
  ]
}

function bucketRoutes(scheduler: BackupScheduler): Route[] {
  const { documents } = scheduler
  const listShape = objectShape('BackupList', { items: list(listedSchema, listedMax) })
  const startedShape = objectShape('StartedBackup', { id: anyText })
  return [
    route({
      method: 'GET',
      path: '/v1/backups',
      need: allRights,
      summary: 'List the backups in the bucket, the newest first',
      answers: { 200: { shape: listShape }, ...problemAnswers(404, 502) },
      async handle() {
        const schedule = documents.schedule.read()
        if (schedule === undefined) throw noSchedule()
        const { listBackups } = await import('./upload.ts')
        const items = await listBackups(schedule).catch((error: Error) => {
          throw new RequestProblem('unreachable', error.message)
        })
        return { items: items.slice(0, listedMax) }
      },
    }),
    route({
      method: 'POST',
      path: '/v1/backups',
      need: { role: 'operate', subject: 'cluster' },
      summary: 'Start a backup to the bucket now',
      answers: { 200: { shape: startedShape }, ...problemAnswers(404, 409, 503) },
      handle: async () => ({ id: await scheduler.beginManual() }),
    }),
    route({
      method: 'POST',
      path: '/v1/backups/cancel',
      need: { role: 'operate', subject: 'cluster' },
      summary: 'Cancel the running backup',
      answers: { 200: { shape: startedShape }, ...problemAnswers(404, 409, 503) },
      handle: async () => ({ id: await scheduler.cancel() }),
    }),
  ]
}

export function show(scheduler: BackupScheduler, view: ClusterView, job?: string): ShownBackups {
  const [schedule, status] = [scheduler.documents.schedule.read(), scheduler.status()]
  if (schedule === undefined) return { schedule: null }
  const { url, endpoint, region, addressing, cron, timezone, keep, exclude } = schedule
  return {
    schedule: { url, endpoint, region, addressing, cron, timezone, keep, exclude },
    last: status?.last,
    completeAt: status?.completeAt,
    nextAt: status && nextAt(schedule, status, view.time()),
    staleAt: status && staleAt(schedule, status),
    restorable: status && restorableVolumes(status, view, job),
  } as ShownBackups
}

async function change(
  backend: Backend,
  { documents }: BackupScheduler,
  given: Infer<typeof changeSchema>,
): Promise<Written> {
  const before = await documents.schedule.readLatest()
  const schedule = checkBody('schedule', scheduleSchema, { ...defaults, ...before, ...given })
  const now = Math.floor(backend.view().time())
  requireTimes(schedule, now)
  const inBucket = await (await import('./upload.ts')).checkAccess(schedule)
  const status = await documents.status.readLatest()
  const isFresh = (['url', 'endpoint', 'recipient'] as const).some(
    (field) => schedule[field] !== before?.[field],
  )
  const series = status?.series ?? randomBytes(4).toString('hex')
  const answer = toWritten(await documents.schedule.write(schedule))
  const complete = inBucket.find((each) => each.series === series && each.state === 'complete')
  const fresh = { series, since: now, failures: 0, ...(complete && { completeAt: complete.at }) }
  if (isFresh || status === undefined) toWritten(await documents.status.write(fresh))
  return answer
}

function requireTimes({ cron, timezone }: Schedule, now: number): void {
  let why = 'it has no time in the future'
  try {
    if (cronTimes(cron, timezone).after(now) !== undefined) return
  } catch (error) {
    why = (error as Error).message
  }
  throw new RequestProblem('invalid', `the cron expression or time zone is not valid: ${why}`)
}
