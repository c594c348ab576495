/** Chronos' `/v1/scheduler`. A write is answered with 204, and an update is the same request as the first. */
import type { RunView } from '../../../../protocol/contract/view.ts'
import { Refusal } from '../../shared/refusal.ts'
import { type Call, plainText, type Routes, timeText, withStatus } from '../http/call.ts'
import type { ChronosJob } from '../schema/cron.ts'
import { type Entry, type Site, siteOf } from '../store/site.ts'
import { chronosDialect } from '../translate/chronos.ts'
import { remove, write } from './chronos-writes.ts'
import { isActive, jobIn, resultsOf, startRun, stopRuns } from './jobs.ts'

export const chronosRoutes: Routes = [
  [/^\/(iso8601|dependency)$/, { POST: write, PUT: write }],
  [/^\/jobs(?:\/search)?$/, { GET: search }],
  [/^\/jobs\/summary$/, { GET: (call) => ({ jobs: all(call, summaryOf) }) }],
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

function all<T>(call: Call, show: (site: Site, entry: Entry<ChronosJob>) => T): T[] {
  const site = siteOf(call)
  return site.entries(chronosDialect).map((entry) => show(site, entry))
}

function shownJob(site: Site, { id, definition, job }: Entry<ChronosJob>) {
  const { all: ended, good, bad } = resultsOf(site, id)
  const last = ([run]: readonly { endedAt: number }[]) => (run ? timeText(run.endedAt) : '')
  return {
    ...{ ...definition, disabled: job.state === 'paused' },
    ...{
      successCount: good.length,
      errorCount: bad.length,
      lastSuccess: last(good),
      lastError: last(bad),
    },
    errorsSinceLastSuccess: good.length > 0 ? ended.indexOf(good[0]!) : bad.length,
  }
}

function search(call: Call) {
  const has = (parameter: string, ...texts: string[]) =>
    texts.some((text) =>
      text.toLowerCase().includes(call.query.get(parameter)?.toLowerCase() ?? ''),
    )
  return all(call, shownJob).filter(
    ({ name, command }) =>
      has('name', name) && has('command', command) && has('any', name, command),
  )
}

function summaryOf(site: Site, { id, definition, job }: Entry<ChronosJob>) {
  const [last] = resultsOf(site, id).all
  const active = site.view.runs(id).filter(isActive)
  const isRunning = active.some(({ state }) => state === 'running')
  return {
    ...{
      name: definition.name,
      schedule: definition.schedule ?? '',
      parents: definition.parents ?? [],
    },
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
      'Starling pastes nothing into a command. Change the job, and then run it.',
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
function ranking(call: Call) {
  const figure = call.params[1] ?? `${call.params[0]}thPercentile`
  const times = all(call, (site, entry) => ({
    jobNameLabel: entry.definition.name,
    time: statsOf(site, entry).histogram[figure]! / 1000,
  }))
  return times.sort((a, b) => b.time - a.time)
}

function graph(call: Call) {
  const jobs = all(call, summaryOf)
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
