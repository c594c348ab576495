/** Chronos' `/v1/scheduler`. A write is answered with 204, and an update is the same request as the first. */
import type { RunView } from '../../../../protocol/contract/view.ts'
import { timetableOf } from '../../../../protocol/placement/timetable/timetable.ts'
import { durationMs } from '../../../../protocol/records/job/duration.ts'
import { Refusal } from '../../shared/refusal.ts'
import { warn } from '../../shared/warning-headers.ts'
import {
  bodyOf,
  type Call,
  plainText,
  type Routes,
  read,
  timeText,
  withStatus,
} from '../http/call.ts'
import { invalidField } from '../http/refusal.ts'
import { type ChronosJob, chronosCounts, chronosSchema } from '../schema/cron.ts'
import { type Entry, readEntries, type Site, siteOf } from '../store/site.ts'
import { chronosDialect } from '../translate/chronos.ts'
import { markLabel } from '../translate/dialect.ts'
import {
  deleteJob,
  followersOf,
  idNamed,
  isActive,
  jobIn,
  resultsOf,
  startRun,
  stopRuns,
  writeJob,
} from './jobs.ts'

/** Chronos has this `epsilon` if a job names none. */
const usualEpsilon = '1m'

export const chronosRoutes: Routes = [
  [/^\/(iso8601|dependency)$/, { POST: write, PUT: write }],
  [/^\/jobs(?:\/search)?$/, { GET: search }],
  [/^\/jobs\/summary$/, { GET: async (call) => ({ jobs: await all(call, summaryOf) }) }],
  [/^\/job\/stat\/([^/]+)$/, { GET: (call) => statsOf(...jobIn(call, chronosDialect)) }],
  [/^\/job\/success\/([^/]+)$/, { PUT: markSuccess }],
  [
    /^\/job\/([^/]+)$/,
    { GET: (call) => shownJob(...jobIn(call, chronosDialect)), PUT: run, DELETE: remove },
  ],
  [/^\/task\/kill\/([^/]+)$/, { DELETE: kill }],
  [/^\/stats\/(?:(75|95|98|99)thPercentile|(median|mean))$/, { GET: ranking }],
  [/^\/graph\/(csv|dot)$/, { GET: graph }],
]

function all<T>(call: Call, show: (site: Site, entry: Entry<ChronosJob>) => T): Promise<T[]> {
  return readEntries(call, chronosDialect, (site, entry) => [show(site, entry)])
}

function shownJob(site: Site, { id, definition, job }: Entry<ChronosJob>) {
  const { all: ended, good, bad } = resultsOf(site, id)
  const last = ([run]: readonly { endedAt: number }[]) => (run ? timeText(run.endedAt) : '')
  return {
    ...{ ...definition, disabled: job.state === 'paused' },
    successCount: good.length,
    errorCount: bad.length,
    lastSuccess: last(good),
    lastError: last(bad),
    errorsSinceLastSuccess: good.length > 0 ? ended.indexOf(good[0]!) : bad.length,
  }
}

async function search(call: Call) {
  const has = (parameter: string, ...texts: string[]) =>
    texts.some((text) =>
      text.toLowerCase().includes(call.query.get(parameter)?.toLowerCase() ?? ''),
    )
  return (await all(call, shownJob)).filter(
    ({ name, command }) =>
      has('name', name) && has('command', command) && has('any', name, command),
  )
}

function summaryOf(site: Site, { id, definition, job }: Entry<ChronosJob>) {
  const [last] = resultsOf(site, id).all
  const active = site.view.runs(id).filter(isActive)
  const isRunning = active.some(({ state }) => state === 'running')
  return {
    name: definition.name,
    schedule: definition.schedule ?? '',
    parents: definition.parents ?? [],
    status: last === undefined ? 'fresh' : last.state === 'complete' ? 'success' : 'failure',
    state: isRunning ? 'running' : active.length > 0 ? 'queued' : 'idle',
    disabled: job.state === 'paused',
  }
}

async function run(call: Call) {
  const [, { id }] = jobIn(call, chronosDialect)
  if (call.query.get('arguments'))
    throw new Refusal(
      400,
      'Starling does not append arguments to a command. Change the job, and then run it.',
    )
  await startRun(call, id)
  return withStatus(call, 204)
}

function markSuccess(): never {
  throw new Refusal(
    501,
    'Starling counts only runs that have succeeded. Start the jobs that follow by hand.',
  )
}

async function kill(call: Call) {
  const [{ view }, { id }] = jobIn(call, chronosDialect)
  await stopRuns(call, view.runs(id))
  return withStatus(call, 204)
}

function lengthOf({ startedAt, begunAt, endedAt = begunAt }: RunView): number {
  return Math.max(0, endedAt - (startedAt ?? begunAt))
}

/** The figures are milliseconds. */
function statsOf(site: Site, { id, definition }: Entry<ChronosJob>) {
  const { all: ended } = resultsOf(site, id)
  const lengths = ended.map(lengthOf).sort((a, b) => a - b)
  const at = (percent: number) => lengths[Math.ceil((lengths.length * percent) / 100) - 1] ?? 0
  const histogram: { [figure: string]: number } = {
    ...Object.fromEntries(
      [75, 95, 98, 99].map((percent) => [`${percent}thPercentile`, at(percent)]),
    ),
    ...{ median: at(50), count: lengths.length },
    mean: lengths.reduce((sum, each) => sum + each, 0) / Math.max(1, lengths.length),
  }
  const taskStatHistory = ended.map((each) => ({
    ...{ taskId: each.id, jobName: definition.name, slaveId: each.member },
    ...{ startTime: timeText(each.startedAt ?? each.begunAt), endTime: timeText(each.endedAt) },
    status: each.state === 'complete' ? 'Success' : 'Failure',
  }))
  return { histogram, taskStatHistory }
}

/** These figures are seconds. */
async function ranking(call: Call) {
  const figure = call.params[1] ?? `${call.params[0]}thPercentile`
  const times = await all(call, (site, entry) => ({
    jobNameLabel: entry.definition.name,
    time: statsOf(site, entry).histogram[figure]! / 1000,
  }))
  return times.sort((a, b) => b.time - a.time)
}

async function graph(call: Call) {
  const jobs = await all(call, summaryOf)
  const links = jobs.flatMap(({ name, parents }) => parents.map((parent) => [parent, name]))
  const csv = [
    ...jobs.map(({ name, status, state }) => `node,${name},${status},${state}`),
    ...links.map(([parent, name]) => `link,${parent},${name}`),
  ]
  const dot = [...jobs.map(({ name }) => [name]), ...links].map(
    (names) => `  ${names.map((name) => `"${name}"`).join(' -> ')};`,
  )
  const lines = call.params[0] === 'csv' ? csv : ['digraph G {', ...dot, '}']
  return plainText(call, `${lines.join('\n')}\n`)
}

async function write(call: Call) {
  const { value, notes } = read(chronosSchema, bodyOf(call))
  const { name, schedule, parents = [], disabled } = value
  const field = call.params[0] === 'iso8601' ? 'schedule' : 'parents'
  if (!value[field]?.length) throw invalidField(field, 'This is required.')
  const now = timeText(siteOf(call).now).replace(/\.\d+/, '')
  const begun = schedule?.includes('//') && {
    schedule: schedule.replace('//', `/${now}/`),
    scheduleTimeZone: '',
  }
  const asked = Object.entries({ ...value, ...begun }).filter(
    ([key]) => !Object.hasOwn(chronosCounts, key),
  )
  const definition = { ...Object.fromEntries(asked), disabled: false } as ChronosJob
  let hasNewTimes = false
  const entry = await writeJob(call, chronosDialect, name, (held) => {
    if (held?.stored && held.definition.name !== name)
      throw new Refusal(
        409,
        `The jobs ${name} and ${held.definition.name} would both be ${held.id}.`,
      )
    if (held?.spec.labels[markLabel] === 'metronome')
      throw new Refusal(409, `${name} is a Metronome job. Delete that, or choose another name.`)
    hasNewTimes = field === 'schedule' && held?.definition.schedule !== definition.schedule
    return { definition, notes, after: { field: 'parents', names: parents }, isPaused: disabled }
  })
  if (hasNewTimes && !disabled) await catchUp(call, entry)
  return withStatus(call, 204)
}

/** A schedule counts from the moment at which it is written. Chronos also runs a time within `epsilon` before that. */
async function catchUp(call: Call, { id, spec: { schedule } }: Entry<ChronosJob>): Promise<void> {
  const site = siteOf(call)
  const { specAt } = site.timesOf(id)
  const times = timetableOf(schedule!)
  const lateMs = specAt - (times.upTo(specAt) ?? 0)
  if (lateMs <= durationMs(schedule!.startDeadline ?? usualEpsilon)) {
    if (!site.view.runs(id).some(isActive)) await startRun(call, id)
  } else if (times.after(specAt) === undefined)
    warn(call, [
      {
        path: 'schedule',
        text: 'The schedule has no future runs, so the job runs only when started manually.',
      },
    ])
}

/** The jobs that have followed it get its parents in its place, or else its schedule, as they do in Chronos. */
async function remove(call: Call) {
  const [site, { id, definition: gone }] = jobIn(call, chronosDialect)
  for (const { definition: child, job } of followersOf(site, chronosDialect, id)) {
    const others = (child.parents ?? []).filter((name) => idNamed(site, name) !== id)
    const names = [...new Set([...others, ...(gone.parents ?? [])])]
    const { schedule, scheduleTimeZone, epsilon } = gone
    if (names.length === 0 && !schedule)
      throw new Refusal(
        409,
        `The job ${child.name} follows only this one. Change or delete it first.`,
      )
    const times =
      names.length > 0
        ? { parents: names }
        : { parents: undefined, schedule, scheduleTimeZone, epsilon }
    await writeJob(call, chronosDialect, child.name, () => ({
      definition: { ...child, ...times },
      after: { field: 'parents', names },
      isPaused: job.state === 'paused',
    }))
  }
  await deleteJob(call, chronosDialect)
  return withStatus(call, 204)
}
