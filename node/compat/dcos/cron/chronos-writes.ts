/** Adds, changes and deletes the jobs of Chronos. */
import { timetableOf } from '../../../../protocol/placement/timetable/timetable.ts'
import { durationMs } from '../../../../protocol/records/job/duration.ts'
import { Refusal } from '../../shared/refusal.ts'
import { warn } from '../../shared/warning-headers.ts'
import { bodyOf, type Call, read, timeText, withStatus } from '../http/call.ts'
import { invalidField } from '../http/refusal.ts'
import { type ChronosJob, chronosCounts, chronosSchema } from '../schema/cron.ts'
import { type Entry, siteOf } from '../store/site.ts'
import { chronosDialect } from '../translate/chronos.ts'
import { markLabel } from '../translate/dialect.ts'
import { deleteJob, followersOf, idNamed, isActive, jobIn, startRun, writeJob } from './jobs.ts'

/** Chronos has this `epsilon` if a job names none. */
const usualEpsilon = '1m'

export async function write(call: Call) {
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
      throw new Refusal(409, `${name} is a job of Metronome. Delete that, or choose another name.`)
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
      { path: 'schedule', text: 'It has no time to come, so the job runs only by hand.' },
    ])
}

/** The jobs that have followed it get its parents in its place, or else its schedule, as they do in Chronos. */
export async function remove(call: Call) {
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
      ...{ definition: { ...child, ...times }, after: { field: 'parents', names } },
      isPaused: job.state === 'paused',
    }))
  }
  await deleteJob(call, chronosDialect)
  return withStatus(call, 204)
}
