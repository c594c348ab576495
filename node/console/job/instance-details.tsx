/** One instance: what is wrong with it in the machine's own words, its tasks and checks, and what it has used. */

import type { Allocation } from '../../api/allocations.ts'
import type { Job } from '../../api/jobs.ts'
import { taskGraphs } from '../../client/graphs.ts'
import { pathOf } from '../../client/requests.ts'
import { counted, duration } from '../../client/units.ts'
import { linkTo, setQuery } from '../data/address.ts'
import { ask } from '../data/client.ts'
import { second } from '../data/link.ts'
import { harmless } from '../data/outside-text.ts'
import { Action } from '../parts/action.tsx'
import { Button } from '../parts/controls.tsx'
import { Section } from '../parts/section.tsx'
import { UsageCharts, useUsage } from '../parts/usage-charts.tsx'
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
              Logs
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
      {allocation && <Tasks allocation={allocation} />}
      {isLive && <History key={allocation.id} allocation={allocation} />}
    </Section>
  )
}

function Tasks({ allocation }: { allocation: Allocation }) {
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
            <dt>Problem ({name})</dt>
            <dd>{harmless(message)}</dd>
          </div>
        )),
      )}
      {tasks.map(
        ({ name, failingCheck }) =>
          failingCheck && (
            <div key={name}>
              <dt>Failed check</dt>
              <dd>{harmless(failingCheck, 300)}</dd>
            </div>
          ),
      )}
      {tasks.map(
        ({ name, result }) =>
          result && (
            <div key={name}>
              <dt>Result ({name})</dt>
              <dd class="mono">{harmless(result, 300)}</dd>
            </div>
          ),
      )}
      {address !== undefined && (
        <div>
          <dt>IP address</dt>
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
  if (role === 'prepare' && state === 'exited' && startedAt === undefined) return 'skipped'
  const isRunning = state === 'running' && startedAt !== undefined
  return [
    isRunning ? `running for ${duration(second.value - startedAt)}` : state,
    exitCode !== undefined && state !== 'running' && `exit code ${exitCode}`,
    restarts > 0 && counted(restarts, 'restart'),
  ]
    .filter((part) => part !== false)
    .join(', ')
}

interface Stats {
  readonly samples: readonly { at: number; cpu: number; memory: number }[]
}

/** The last hour. Nothing is drawn before there are two samples, which takes a minute. */
function History({ allocation: { id } }: { allocation: Allocation }) {
  const samples = useUsage<Stats>(pathOf('allocations', id, 'stats'))[0]?.samples ?? []
  return samples.length > 0 ? <UsageCharts graphs={taskGraphs(samples)} /> : null
}
