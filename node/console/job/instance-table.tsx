/** The instances of a job by version, the worst first: where each is, for how long, and what it uses. */

import type { Job } from '../../api/jobs.ts'
import type { Use } from '../../api/usage.ts'
import { bytes, cores, duration } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { may } from '../data/caller.ts'
import { second } from '../data/link.ts'
import { harmless } from '../data/outside-text.ts'
import { versionNumber } from '../jobs/condition.ts'
import { Button } from '../parts/controls.tsx'
import { RowsInView } from '../parts/rows-in-view.tsx'
import { Section } from '../parts/section.tsx'
import { StateCell } from '../parts/state.tsx'
import { Heads } from '../parts/table.tsx'
import type { Instance } from './instances.ts'
import { Scale } from './scale.tsx'

interface InstanceTableProps {
  readonly job: Job
  readonly instances: readonly Instance[]
  readonly uses: ReadonlyMap<string, Use> | undefined
  readonly chosen: Instance | undefined
  readonly choose: (instance: Instance) => void
  readonly refresh: () => void
}

type Row = { readonly version: string } | { readonly instance: Instance }

export function InstanceTable(props: InstanceTableProps) {
  const { job, instances, uses, chosen, choose, refresh } = props
  const isSystem = job.type === 'system'
  const draw = (row: Row) =>
    'version' in row ? (
      <tr key={`version ${row.version}`} class="group">
        <td colSpan={isSystem ? 2 : 3}>
          <b>Version {versionNumber(row.version)}</b>
        </td>
        <td class="wide" colSpan={3} />
        <td />
      </tr>
    ) : (
      <InstanceRow
        key={row.instance.id}
        instance={row.instance}
        use={uses?.get(row.instance.id)}
        isChosen={chosen?.id === row.instance.id}
        choose={choose}
        isSystem={isSystem}
      />
    )
  return (
    <Section
      title="Instances"
      note={
        isSystem
          ? 'one per node'
          : job.autoscale
            ? 'autoscaled'
            : may('submit') && <Scale job={job} refresh={refresh} />
      }
      more={uses && <Total uses={uses} running={job.running} />}
    >
      <table class="instances dense">
        <Heads>
          <td class="shape" />
          {!isSystem && <th class="slot">Instance</th>}
          <th>Node</th>
          <th class="r wide">Age</th>
          <th class="r wide">CPU</th>
          <th class="r wide">Memory</th>
          <th class="r">Restarts</th>
        </Heads>
        <RowsInView items={rowsOf(instances)} row={draw} />
      </table>
    </Section>
  )
}

/** Versions have a row of their own while there are several. */
function rowsOf(instances: readonly Instance[]): Row[] {
  const versions = new Set(instances.flatMap(({ version }) => version ?? []))
  if (versions.size < 2) return instances.map((instance) => ({ instance }))
  return instances.flatMap((instance, i): Row[] => {
    const { version } = instance
    const isFirst = version !== undefined && instances[i - 1]?.version !== version
    return isFirst ? [{ version }, { instance }] : [{ instance }]
  })
}

interface InstanceRowProps {
  readonly instance: Instance
  readonly use: Use | undefined
  readonly isChosen: boolean
  readonly choose: (instance: Instance) => void
  readonly isSystem: boolean
}

function InstanceRow({ instance, use, isChosen, choose, isSystem }: InstanceRowProps) {
  const { name, node, state, text, since, restarts } = instance
  const said = harmless(text, 200)
  const label = isSystem ? name : `Instance ${name}`
  return (
    <tr class={isChosen ? 'on' : ''} onClick={() => choose(instance)}>
      <StateCell state={state} />
      {!isSystem && (
        <td class="slot">
          <Button
            class="plain"
            aria-label={label}
            aria-pressed={isChosen}
            onClick={() => choose(instance)}
          >
            {name}
          </Button>
        </td>
      )}
      <td class="place">{node && <a href={linkTo('nodes', node)}>{node}</a>}</td>
      {text === '' ? (
        <>
          <td class="r wide quiet">{since === undefined ? '' : duration(second.value - since)}</td>
          <td class="r wide">{use && Math.round(use.cpu / 10) / 100}</td>
          <td class="r wide">{use && bytes(use.memory)}</td>
        </>
      ) : (
        <td colSpan={3} class={`wide said ${state === 'healthy' ? 'quiet' : state}`} title={said}>
          {said}
        </td>
      )}
      <td class={`r ${restarts > 0 ? 'failing' : 'quiet'}`}>{restarts}</td>
    </tr>
  )
}

/** What all of them use of what they have asked for. */
function Total({ uses, running }: { uses: ReadonlyMap<string, Use>; running: number }) {
  const all = [...uses.values()]
  if (all.length === 0) return null
  const sum = (of: (use: Use) => number) => all.reduce((total, use) => total + of(use), 0)
  const [cpu, memory] = [sum((use) => use.cpu), sum((use) => use.memory)]
  return (
    <>
      Used: {cores(cpu)}, {bytes(memory)}
      {all.length < running && ` (${all.length} of ${running} instances)`}
    </>
  )
}
