/** The frameworks of Mesos: whether they are connected, and what they run. It reads what tools for Mesos read. */
import { bytes, cores, counted, verb } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { ask, send } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from '../parts/action.tsx'
import { Reading } from '../parts/reading.tsx'
import { RowsInView } from '../parts/rows-in-view.tsx'
import { Opening } from '../parts/section.tsx'
import { StateShape } from '../parts/state.tsx'
import { Heads } from '../parts/table.tsx'

interface Framework {
  readonly id: string
  readonly name: string
  /** Marathon and Metronome stand for the other jobs in that list, and have none. */
  readonly folder?: string
  readonly connected: boolean
  readonly used_resources: { readonly cpus: number; readonly mem: number }
  readonly TASK_RUNNING: number
}

async function read(): Promise<Framework[]> {
  const { frameworks } = await ask<{ frameworks: Framework[] }>('/master/state-summary')
  return frameworks
    .filter(({ folder }) => folder !== undefined)
    .sort((a, b) => Number(a.connected) - Number(b.connected) || a.name.localeCompare(b.name))
}

const frameworks = live(read, { on: ['job-changed'], everyMs: 3000 })

export function FrameworksPage() {
  const all = useLive(frameworks)
  if (all === undefined) return <Reading what="the frameworks" of={frameworks} />
  const more =
    all[0]?.connected === false
      ? 'Its tasks keep running until its failover_timeout expires, or until you tear it down.'
      : `A Mesos framework can use any agent as its master, such as ${location.host}. Its tasks are jobs.`
  return (
    <>
      <Opening more={more}>{sentenceOn(all)}</Opening>
      {all.length > 0 && (
        <table>
          <Heads>
            <th>Framework</th>
            <th>Running</th>
            <th class="wide">Reserved</th>
            <th class="wide">Jobs</th>
            <td />
          </Heads>
          <RowsInView items={all} row={(each) => <Row key={each.id} framework={each} />} />
        </table>
      )}
    </>
  )
}

function sentenceOn(all: readonly Framework[]): string {
  if (all[0] === undefined) return 'No Mesos frameworks.'
  if (!all[0].connected) return `The framework ${all[0].name} is disconnected.`
  const tasks = all.reduce((sum, each) => sum + each.TASK_RUNNING, 0)
  return `${counted(all.length, 'framework')} ${verb(all.length, 'runs', 'run')} ${counted(tasks, 'task')}.`
}

function Row({ framework }: { framework: Framework }) {
  const { id, name, folder, connected, used_resources: used } = framework
  const tearDown = async () => {
    const body = { type: 'TEARDOWN', teardown: { framework_id: { value: id } } }
    await send('/api/v1', { method: 'POST', body })
    frameworks.refresh()
  }
  return (
    <tr>
      <td class="cut" title={id}>
        <StateShape state={connected ? 'healthy' : 'waiting'} /> {name}
        <small class="quiet"> {id.slice(0, 8)}</small>
        {!connected && <small> disconnected</small>}
      </td>
      <td>{counted(framework.TASK_RUNNING, 'task')}</td>
      <td class="wide">
        {cores(1000 * used.cpus)}, {bytes(used.mem)}
      </td>
      <td class="wide">
        <a href={linkTo('jobs', '', { text: `${folder}/` })}>{folder}/</a>
      </td>
      <td class="r">
        <Action
          look="btn small"
          label={`Tear down ${name}`}
          warning="Stop all its tasks?"
          run={tearDown}
        >
          Tear down
        </Action>
      </td>
    </tr>
  )
}
