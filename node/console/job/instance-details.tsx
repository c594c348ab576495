/** One instance: what is wrong with it in the machine's own words, its tasks and checks, and what it has used. */

import { useMemo } from 'preact/hooks'
import type { Allocation } from '../../api/allocations.ts'
import type { Job } from '../../api/jobs.ts'
import { pathOf } from '../../client/requests.ts'
import { counted, duration } from '../../client/units.ts'
import { linkTo, setQuery } from '../data/address.ts'
import { ask } from '../data/client.ts'
import { second } from '../data/link.ts'
import { live, useLive } from '../data/live.ts'
import { harmless } from '../data/outside-text.ts'
import { Action } from '../parts/action.tsx'
import { Button } from '../parts/controls.tsx'
import { Section } from '../parts/section.tsx'
import { UsageCharts } from '../parts/usage-charts.tsx'
import type { Instance } from './instances.ts'

interface InstanceDetailsProps {
  readonly job: Job
  readonly instance: Instance
  readonly refresh: () => void
}

export function InstanceDetails({ job, instance, refresh }: InstanceDetailsProps) {
  const { name, node, text, state, allocation } = instance
  const title = job.type === 'system' ? name : `Instance ${name}`
  const isLive = allocation?.state === 'running'
  const replace = async () => {
    await ask(pathOf('allocations', allocation!.id, 'stop'), { method: 'POST' })
    refresh()
  }
  return (
    <Section
      title={title}
      note={
        node &&
        node !== name && (
          <span class="quiet small">
            on <a href={linkTo('nodes', node)}>{node}</a>
          </span>
        )
      }
      more={
        allocation && (
          <span class="buttons">
            <Button
              class="plain link"
              onClick={() => setQuery({ panel: 'log', only: 'one', instance: instance.id })}
            >
              Log
            </Button>
            {isLive && (
              <Action look="plain link" run={replace}>
                Replace
              </Action>
            )}
          </span>
        )
      }
    >
      {text !== '' && allocation && <pre class={`own-words ${state}`}>{harmless(text)}</pre>}
      {allocation && <Tasks allocation={allocation} job={job} />}
      {isLive && <History key={allocation.id} allocation={allocation} />}
    </Section>
  )
}

function Tasks({ allocation, job }: { allocation: Allocation; job: Job }) {
  const { tasks, ports, host, address, meshAddress } = allocation
  const reached = Object.entries(ports).map(([name, port]) => `${name} ${host ?? ''}:${port}`)
  return (
    <dl class="task-facts">
      {tasks.map((task) => (
        <div key={task.name}>
          <dt>{task.role === undefined ? task.name : `${task.name} (${task.role})`}</dt>
          <dd>{allocation.state === 'lost' ? 'unknown' : describeTask(task)}</dd>
        </div>
      ))}
      {tasks.map(({ name, conditions = [] }) =>
        conditions.map(({ code, message }) => (
          <div key={`${name} ${code}`}>
            <dt>Problem of {name}</dt>
            <dd>{harmless(message)}</dd>
          </div>
        )),
      )}
      {tasks.map((task) =>
        checksOf(job, task.name).map(({ type, text }) => (
          <div key={`${task.name} ${text}`}>
            <dt>Check</dt>
            <dd>
              <span class="mono">{text}</span>{' '}
              {failingCheckType(task) === type ? 'does not pass' : ''}
            </dd>
          </div>
        )),
      )}
      {address !== undefined && (
        <div>
          <dt>Its own address</dt>
          <dd class="mono">{address}</dd>
        </div>
      )}
      {meshAddress !== undefined && (
        <div>
          <dt>Mesh address</dt>
          <dd class="mono">{meshAddress}</dd>
        </div>
      )}
      {reached.map((place) => (
        <div key={place}>
          <dt>Port</dt>
          <dd class="mono">{place}</dd>
        </div>
      ))}
    </dl>
  )
}

function describeTask({ role, state, startedAt, restarts, exitCode }: Allocation['tasks'][number]) {
  // Its volume was prepared for an earlier instance.
  if (role === 'prepare' && state === 'exited' && startedAt === undefined) return 'not needed again'
  const isRunning = state === 'running' && startedAt !== undefined
  return [
    isRunning ? `runs for ${duration(second.value - startedAt)}` : state,
    exitCode !== undefined && state !== 'running' && `exit code ${exitCode}`,
    restarts > 0 && counted(restarts, 'restart'),
  ]
    .filter((part) => part !== false)
    .join(', ')
}

/** `http / every 2s` */
function failingCheckType(task: Allocation['tasks'][number]): string | undefined {
  const reason = task.failingCheckCause
  return reason?.code === 'check-failed' ? reason.check : undefined
}

function checksOf({ spec }: Job, task: string): { type: string; text: string }[] {
  const checks = spec.tasks.find(({ name }) => name === task)?.checks ?? []
  return checks.map(({ type, interval, ...rest }) => {
    const what = 'path' in rest ? ` ${rest.path}` : ''
    return { type, text: `${type}${what} every ${interval}` }
  })
}

interface Stats {
  readonly samples: readonly { at: number; cpu: number; memory: number }[]
}

/** The last hour. Nothing is drawn before there are two samples, which takes a minute. */
function History({ allocation: { id } }: { allocation: Allocation }) {
  const stats = useMemo(
    () =>
      live(() => ask<Stats>(`${pathOf('allocations', id, 'stats')}?since=1h`), { everyMs: 30_000 }),
    [id],
  )
  const samples = useLive(stats)?.samples ?? []
  return samples.length > 1 ? <UsageCharts samples={samples} /> : null
}
