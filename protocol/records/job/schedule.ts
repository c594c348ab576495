/** When a batch runs by itself. All fields came later, so none has a default in the schema (see update.ts). */

import { withUnit } from '../../base/quantity.ts'
import {
  choice,
  described,
  type Infer,
  join,
  list,
  optional,
  refine,
  type Schema,
  text,
} from '../../base/schema.ts'
import { jobsMax } from './dependencies.ts'
import { duration } from './duration.ts'
import { jobIdSchema } from './job-id.ts'
import { part } from './part.ts'

const fields = refine(
  part({
    cron: described(
      'A cron expression with five fields, or six with seconds first. Quote it in YAML if it starts with `*`. When ' +
        "daylight saving time skips an hour, that hour's runs start right after it. When an hour repeats, a fixed " +
        'time runs once.',
      optional(text({ min: 1, max: 256 })),
      '0 3 * * *',
    ),
    every: described(
      'An alternative to `cron`: a duration, or an ISO 8601 repeating interval such as ' +
        '`R/2026-12-18T03:00:00/P1M`. Without a start time, intervals count from the Unix epoch.',
      optional(withUnit('duration', text({ min: 1, max: 128 }))),
      '10m',
    ),
    after: described(
      'An alternative to `cron`: scheduled or parameterized jobs whose runs trigger this job.',
      optional(list(jobIdSchema, jobsMax, 1)),
      ['import'],
    ),
    when: described(
      'Which runs of the `after` jobs trigger a run. Cancelled runs never do. Default: `all-succeeded`.',
      optional(
        choice({
          'all-succeeded': 'a new successful run of every job',
          'any-succeeded': 'each successful run of any job',
          'any-failed': 'each failed run of any job',
        }),
      ),
    ),
    timezone: described(
      'The time zone for `cron`, and for days and months in `every`. Default: `UTC`.',
      optional(text({ min: 1, max: 64 })),
      'Europe/Berlin',
    ),
    concurrency: described(
      'What happens if a run is due or dispatched while another is active. Default: `allow`.',
      optional(
        choice({
          allow: 'both run',
          forbid: 'the scheduled run is skipped, or the dispatch is rejected',
          replace: 'the active run is stopped first',
        }),
      ),
    ),
    startDeadline: described(
      'How late a run may start. Default: until the next scheduled time, or unlimited with `after`.',
      optional(duration),
      '1h',
    ),
    catchUp: described(
      'Which missed runs start after a cluster outage, within `startDeadline`. Default: `last`.',
      optional(
        choice({
          none: 'none that is over a minute late',
          last: 'the most recent one',
          all: 'all of them',
        }),
      ),
    ),
  }),
  (schedule, path, complain) => {
    const { cron, every, after, when, timezone, concurrency, startDeadline, catchUp } = schedule
    if ([cron, every, after].filter((each) => each !== undefined).length !== 1)
      complain(path, 'must have one of cron, every and after')
    if (after === undefined && when !== undefined)
      complain(join(path, 'when'), 'applies to the jobs in after, and there are none')
    if (after !== undefined && timezone !== undefined)
      complain(join(path, 'timezone'), 'has no effect with after')
    if (catchUp !== 'all') return
    if (startDeadline === undefined)
      complain(join(path, 'startDeadline'), 'is required with catchUp: all, such as 24h')
    if (concurrency === 'replace')
      complain(join(path, 'concurrency'), 'must not be replace with catchUp: all')
  },
)

export type ScheduleSpec = Infer<typeof fields>

/** What has to happen before each run of a schedule that follows other jobs, for a person. */
export function followedText({ after = [], when = 'all-succeeded' }: ScheduleSpec): string {
  const [kind, word] = [
    when === 'any-failed' ? 'failed' : 'complete',
    when === 'all-succeeded' ? 'and' : 'or',
  ]
  return `a ${kind} run of ${after.join(` ${word} of `)}`
}

/** In other systems a schedule is the text of a cron expression. */
export const scheduleSchema: Schema<ScheduleSpec> = {
  ...fields,
  read(value, path, issues) {
    if (typeof value !== 'string') return fields.read(value, path, issues)
    issues.push({ path, message: `must be an object: write { cron: '${value}' }` })
    return {}
  },
}
