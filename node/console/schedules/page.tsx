/** What runs by itself: when it runs next, how it went last, and what it has done before. */

import type { BriefJob } from '../../api/jobs.ts'
import { pathOf } from '../../client/requests.ts'
import { counted } from '../../client/units.ts'
import { address, linkTo, setQuery } from '../data/address.ts'
import { fromNow } from '../data/amounts.ts'
import { may } from '../data/caller.ts'
import { jobs } from '../data/cluster.ts'
import { second } from '../data/link.ts'
import { runTimes } from '../data/run-times.ts'
import { Action } from '../parts/action.tsx'
import { Button } from '../parts/controls.tsx'
import { JobName } from '../parts/job-name.tsx'
import { Reading } from '../parts/reading.tsx'
import { Opening, Section } from '../parts/section.tsx'
import { StateCell } from '../parts/state.tsx'
import { Heads, Rows } from '../parts/table.tsx'
import { ruleOf, type Scheduled, scheduledAmong, sentenceOn, stateOf } from './order.ts'
import { RunForm } from './run-form.tsx'
import { Runs } from './runs.tsx'
import './schedules.css'

export function SchedulesPage({ id }: { id: string }) {
  return id === '' ? <AllSchedules /> : <RunForm id={id} />
}

function AllSchedules() {
  const known = jobs.value.value
  if (known === undefined) return <Reading what="the schedules" of={jobs} />
  const all = scheduledAmong(known)
  const onDemand = known.filter(({ state }) => state === 'ready')
  return (
    <>
      {all.length === 0 ? <NoSchedules /> : <Schedules all={all} />}
      {onDemand.length > 0 && <OnDemand jobs={onDemand} />}
    </>
  )
}

function Schedules({ all }: { all: readonly Scheduled[] }) {
  return (
    <>
      <Opening more={`${counted(all.length, 'scheduled job')}.`}>
        {sentenceOn(all, second.value)}
      </Opening>
      <table class="schedules">
        <Heads>
          <td class="shape" />
          <th>Job</th>
          <th class="wide">Schedule</th>
          <th>Next run</th>
          <th>Last run</th>
          <td />
        </Heads>
        {all.map((job) => (
          <Row key={job.id} job={job} isOpen={address.value.query.get('runs') === job.id} />
        ))}
      </table>
    </>
  )
}

/** Jobs with parameters wait for somebody who gives them. */
function OnDemand({ jobs }: { jobs: readonly BriefJob[] }) {
  return (
    <div class="on-demand">
      <Section title="On demand">
        <Rows>
          {jobs.map(({ id }) => (
            <tr key={id}>
              <td>
                <JobName id={id} />
              </td>
              <td class="r">
                <a class="btn small" href={linkTo('schedules', id)} aria-label={`Run ${id}`}>
                  Run
                </a>
              </td>
            </tr>
          ))}
        </Rows>
      </Section>
    </div>
  )
}

function NoSchedules() {
  return (
    <Opening
      more="Add a schedule to a batch job to run it periodically."
      actions={
        may('submit') && (
          <a class="btn main" href={linkTo('submit', '', { example: 'schedule' })}>
            Create scheduled job
          </a>
        )
      }
    >
      No scheduled jobs.
    </Opening>
  )
}

function Row({ job, isOpen }: { job: Scheduled; isOpen: boolean }) {
  const { id, schedule } = job
  const now = second.value
  const { last, nextAt, active } = schedule
  const isPaused = job.state === 'paused'
  const next = isPaused ? 'paused' : nextAt === undefined ? ruleOf(job) : fromNow(nextAt, now)
  return (
    <tbody>
      <tr>
        <StateCell state={stateOf(job)} />
        <td>
          <JobName id={id} />
        </td>
        <td class="wide quiet mono">{ruleOf(job)}</td>
        <td title={nextAt === undefined ? '' : runTimes([nextAt], schedule)}>
          <span class="narrow-word">next </span>
          {next}
        </td>
        <td>
          {last && <span class="narrow-word">last </span>}
          <Button
            class="link plain"
            aria-expanded={isOpen}
            onClick={() => setQuery({ runs: isOpen ? '' : id })}
          >
            {active > 0 ? `${active} running` : last === undefined ? 'no runs' : last.state}
          </Button>{' '}
          {active === 0 && last && (
            <span class="quiet">{fromNow(last.endedAt ?? last.begunAt, now)}</span>
          )}
        </td>
        <td class="r">
          <Buttons job={job} />
        </td>
      </tr>
      {isOpen && (
        <tr class="open">
          <td />
          <td colSpan={5}>
            <Runs job={id} />
          </td>
        </tr>
      )}
    </tbody>
  )
}

function Buttons({ job: { id, state } }: { job: Scheduled }) {
  const verb = state === 'paused' ? 'resume' : 'pause'
  const tell = (path: string) => jobs.write('POST', path)
  return (
    <span class="buttons">
      <Action
        look="btn small"
        label={`Run now: ${id}`}
        run={async () => {
          await tell(pathOf('jobs', id, 'dispatch'))
          setQuery({ runs: id })
        }}
      >
        Run now
      </Action>
      <Action look="btn small" label={`${verb} ${id}`} run={() => tell(pathOf('jobs', id, verb))}>
        {verb === 'pause' ? 'Pause' : 'Resume'}
      </Action>
    </span>
  )
}
