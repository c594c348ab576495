/** Metronome's `/v1/jobs`: jobs, their schedules, and their runs. */
import type { RunView } from '../../../../protocol/contract/view.ts'
import { stateOf } from '../../shared/mesos/task-status.ts'
import { Refusal } from '../../shared/refusal.ts'
import {
  bodyOf,
  type Call,
  flag,
  plainText,
  type Routes,
  read,
  timeText,
  withStatus,
} from '../http/call.ts'
import { invalidField } from '../http/refusal.ts'
import {
  type MetronomeJob,
  metronomeSchema,
  type Schedule,
  scheduleSchema,
} from '../schema/cron.ts'
import { type Entry, readEntries, type Site, siteOf } from '../store/site.ts'
import { metronomeDialect } from '../translate/metronome.ts'
import {
  deleteJob,
  followersOf,
  isActive,
  jobIn,
  resultsOf,
  startRun,
  stopRuns,
  type Wanted,
  writeJob,
} from './jobs.ts'

const job = '^/v1/jobs/([^/]+)'

export const metronomeRoutes: Routes = [
  [/^\/ping$/, { GET: (call) => plainText(call, 'pong') }],
  [
    /^\/info$/,
    { GET: ({ backend }) => ({ version: '0.6.78', libVersion: `starling-${backend.version}` }) },
  ],
  [/^\/v1\/queue$/, { GET: listQueue }],
  [/^\/v1\/jobs$/, { GET: listJobs, POST: write }],
  [/^\/v0\/scheduled-jobs$/, { POST: write }],
  [/^\/v0\/scheduled-jobs\/([^/]+)$/, { PUT: write }],
  [
    new RegExp(`${job}$`),
    { GET: (call) => shownJob(call, ...found(call)), PUT: write, DELETE: remove },
  ],
  [
    new RegExp(`${job}/schedules$`),
    { GET: (call) => schedulesOf(found(call)[1]), POST: writeSchedule },
  ],
  [
    new RegExp(`${job}/schedules/([^/]+)$`),
    { GET: getSchedule, PUT: writeSchedule, DELETE: writeSchedule },
  ],
  [new RegExp(`${job}/runs$`), { GET: (call) => activeOf(...found(call)), POST: run }],
  [new RegExp(`${job}/runs/([^/]+)$`), { GET: (call) => shownRun(...found(call), runIn(call)) }],
  [new RegExp(`${job}/runs/([^/]+)/actions/stop$`), { POST: stop }],
]

function found(call: Call) {
  return jobIn(call, metronomeDialect)
}

/** Metronome writes its times so, and the command line reads no other form. */
function timeOf(ms: number | undefined): string | null {
  return ms === undefined ? null : timeText(ms).replace('Z', '+0000')
}

function listJobs(call: Call) {
  return readEntries(call, metronomeDialect, (site, entry) => [shownJob(call, site, entry)])
}

/** One client fails at a field that it has not asked for, and another takes `activeRuns` to mean that some run. */
function shownJob({ query }: Call, site: Site, entry: Entry<MetronomeJob>) {
  const { schedules: _, ...definition } = entry.definition
  const wants = (name: string) => query.getAll('embed').includes(name)
  const active = wants('activeRuns') ? activeOf(site, entry) : []
  const { good, bad } = resultsOf(site, entry.id)
  const summary = {
    ...{ successCount: good.length, failureCount: bad.length },
    ...{ lastSuccessAt: timeOf(good[0]?.endedAt), lastFailureAt: timeOf(bad[0]?.endedAt) },
  }
  const finished = ({ id, begunAt, endedAt }: RunView) => ({
    ...{ id: suffixOf(id), createdAt: timeOf(begunAt), finishedAt: timeOf(endedAt) },
    tasks: site.view.allocations({ job: id }).map(({ body }) => body.id),
  })
  const history = () => ({
    ...{ ...summary, successfulFinishedRuns: good.map(finished) },
    failedFinishedRuns: bad.map(finished),
  })
  return {
    ...definition,
    ...(wants('schedules') && { schedules: schedulesOf(entry) }),
    ...(active.length > 0 && { activeRuns: active }),
    ...(wants('history') && { history: history() }),
    ...(wants('historySummary') && { historySummary: summary }),
  }
}

function schedulesOf({ definition, job }: Entry<MetronomeJob>) {
  return (definition.schedules ?? []).map((each) => ({
    ...{ ...each, enabled: job.state !== 'paused' },
    nextRunAt: timeOf(job.schedule?.nextAt),
  }))
}

/** Whether the schedule is enabled has a record of its own, which the native API writes as well. */
function wanted(job: MetronomeJob, schedules: readonly Schedule[]): Wanted<MetronomeJob> {
  const plain = schedules.map(({ nextRunAt: _, ...each }) => ({ ...each, enabled: true }))
  const after = { field: 'dependencies', names: (job.dependencies ?? []).map(({ id }) => id) }
  const isPaused = schedules.some(({ enabled }) => !enabled)
  return { definition: { ...job, schedules: plain }, after, isPaused }
}

function heldSchedules(held: Entry<MetronomeJob> | undefined): Schedule[] {
  return held ? schedulesOf(held).map(({ nextRunAt: _, ...each }) => each) : []
}

async function write(call: Call) {
  const { value, notes } = read(metronomeSchema, bodyOf(call))
  const isNew = call.request.method === 'POST'
  const known = isNew ? value.id : found(call)[1].definition.id
  if (known !== value.id) throw invalidField('id', `This must be ${known}, which the path names.`)
  const entry = await writeJob(call, metronomeDialect, value.id, (held) => {
    if (isNew && held) throw new Refusal(409, 'Job with this id already exists')
    const next = wanted(value, value.schedules ?? heldSchedules(held))
    const staysPaused = value.schedules === undefined && held?.job.state === 'paused'
    return { ...next, notes, isPaused: next.isPaused || staysPaused }
  })
  const schedules = value.schedules && { schedules: schedulesOf(entry) }
  return withStatus(call, isNew ? 201 : 200, {
    ...shownJob(call, siteOf(call), entry),
    ...schedules,
  })
}

async function remove(call: Call) {
  if (activeOf(...found(call)).length > 0 && !flag(call, 'stopCurrentJobRuns'))
    throw new Refusal(409, 'There are active job runs. Override with stopCurrentJobRuns=true')
  const [site, { id }] = found(call)
  const names = followersOf(site, metronomeDialect, id).map(({ definition }) => definition.id)
  if (names.length > 0) throw new Refusal(409, `Other jobs depend on this one: ${names.join(', ')}`)
  await deleteJob(call, metronomeDialect)
  return withStatus(call, 200)
}

function getSchedule(call: Call) {
  const schedule = schedulesOf(found(call)[1]).find(({ id }) => id === call.params[1])
  if (schedule === undefined) throw new Refusal(404, `Schedule '${call.params[1]}' does not exist`)
  return schedule
}

async function writeSchedule(call: Call) {
  const { method } = call.request
  const [, { definition }] = found(call)
  const replaced = method === 'POST' ? undefined : getSchedule(call).id
  const given = method === 'DELETE' ? undefined : read(scheduleSchema, bodyOf(call))
  const entry = await writeJob(call, metronomeDialect, call.params[0]!, (held) => {
    const others = heldSchedules(held).filter(({ id }) => id !== replaced)
    if (others.some(({ id }) => id === given?.value.id))
      throw new Refusal(409, `A schedule with id ${given!.value.id} already exists`)
    return {
      ...wanted(definition, given ? [...others, given.value] : others),
      notes: given?.notes ?? [],
    }
  })
  return withStatus(call, method === 'POST' ? 201 : 200, given && schedulesOf(entry)[0])
}

function suffixOf(run: string): string {
  return run.slice(run.lastIndexOf('@') + 1)
}

const statuses = { pending: 'STARTING', running: 'ACTIVE', complete: 'SUCCESS' }

function shownRun({ view }: Site, { definition }: Entry<MetronomeJob>, of: RunView) {
  const tasks = view.allocations({ job: of.id }).map((each) => ({
    ...{ id: each.body.id, startedAt: timeOf(each.body.runningSince ?? undefined) },
    status: stateOf(each),
  }))
  return {
    ...{ id: suffixOf(of.id), jobId: definition.id, tasks },
    status: statuses[of.state as keyof typeof statuses] ?? 'FAILED',
    ...{ createdAt: timeOf(of.begunAt), completedAt: timeOf(of.endedAt) },
  }
}

function activeOf(site: Site, entry: Entry<MetronomeJob>) {
  const runs = site.view.runs(entry.id).filter(isActive)
  return runs.map((each) => shownRun(site, entry, each))
}

function runIn(call: Call, suffix = call.params[1]): RunView {
  const [{ view }, { id }] = found(call)
  const named = view.runs(id).find((each) => suffixOf(each.id) === suffix)
  if (named === undefined) throw new Refusal(404, `Job run '${suffix}' does not exist`)
  return named
}

async function run(call: Call) {
  const id = await startRun(call, found(call)[1].id)
  return withStatus(call, 201, shownRun(...found(call), runIn(call, suffixOf(id))))
}

async function stop(call: Call) {
  await stopRuns(call, [runIn(call)])
  return withStatus(call, 200)
}

function listQueue(call: Call) {
  return readEntries(call, metronomeDialect, (site, { id, definition }) => {
    const waiting = site.view.runs(id, true).filter(({ state }) => state === 'pending')
    const runs = waiting.map((each) => ({ runId: suffixOf(each.id), message: each.reason }))
    return runs.length > 0 ? [{ jobId: definition.id, runs }] : []
  })
}
