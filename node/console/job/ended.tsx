/** The instances of a job that ended in the last seven days, with the usage and the log of one of them. */
import { useMemo, useState } from 'preact/hooks'
import type { Line } from '../../api/lines/line.ts'
import { pathOf } from '../../client/requests.ts'
import { chunksOf, piecesOf } from '../../client/streams.ts'
import { counted } from '../../client/units.ts'
import type { Ended, EndedList, EndedUsage } from '../../features/ended/shapes.ts'
import { address, linkTo } from '../data/address.ts'
import { clockTime } from '../data/amounts.ts'
import { ask, send } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { harmless } from '../data/outside-text.ts'
import { versionNumber } from '../jobs/condition.ts'
import { type KeptLine, KeptLines } from '../log/kept-lines.ts'
import { LineList } from '../log/line-list.tsx'
import { Opening, Section } from '../parts/section.tsx'
import { Heads } from '../parts/table.tsx'
import { UsageCharts } from '../parts/usage-charts.tsx'

export function EndedLink({ job }: { job: string }) {
  return <a href={linkTo('jobs', job, { ended: 'last' })}>Ended instances</a>
}

export function EndedPage({ id }: { id: string }) {
  const source = useMemo(() => live(() => ask<EndedList>(pathOf('jobs', id, 'ended'))), [id])
  const list = useLive(source)
  const wanted = address.value.query.get('ended')
  const chosen = list?.items.find(({ allocation }) => allocation === wanted) ?? list?.items[0]
  const empty = source.error.value?.message ?? (list ? 'No instance has ended.' : 'Loading.')
  return (
    <>
      <Opening more={<a href={linkTo('jobs', id)}>Back to the job</a>}>{id}</Opening>
      <Section title="Ended instances" note="in the last seven days">
        {list?.missing.slice(0, 10).map(({ node, reason }) => (
          <p key={node} class="quiet">
            No data from node {node}: {reason}.
          </p>
        ))}
        {chosen ? (
          <EndedTable job={id} items={list!.items} chosen={chosen} />
        ) : (
          <p class="quiet">{empty}</p>
        )}
      </Section>
      {chosen && <Usage key={`usage ${chosen.allocation}`} job={id} ended={chosen} />}
      {chosen && <Log key={chosen.allocation} job={id} ended={chosen} />}
    </>
  )
}

function EndedTable(props: { job: string; items: readonly Ended[]; chosen: Ended }) {
  return (
    <div class="ended-list">
      <table>
        <Heads>
          {['Allocation', 'Version', 'Node', 'State', 'Ended', 'Reason'].map((head) => (
            <th key={head}>{head}</th>
          ))}
        </Heads>
        <tbody>
          {props.items.map(({ allocation, version, node, state, endedAt, reason }) => (
            <tr key={allocation} aria-current={allocation === props.chosen.allocation}>
              <td>
                <a href={linkTo('jobs', props.job, { ended: allocation })}>{allocation}</a>
              </td>
              <td>{versionNumber(version)}</td>
              <td>{node}</td>
              <td>{state}</td>
              <td>{clockTime(endedAt)}</td>
              <td>{harmless(reason ?? '')}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

interface Chosen {
  readonly job: string
  readonly ended: Ended
}

function pathTo({ job, ended }: Chosen, part: string, search = ''): string {
  const query = new URLSearchParams({ node: ended.nodeId, ...(search && { search }) })
  return `${pathOf('jobs', job, 'ended', ended.allocation, part)}?${query}`
}

function Usage(chosen: Chosen) {
  const source = useMemo(() => live(() => ask<EndedUsage>(pathTo(chosen, 'usage'))), [])
  const samples = useLive(source)?.samples
  return (
    <Section title="Usage" note={chosen.ended.allocation}>
      {samples ? (
        <UsageCharts samples={samples} isPast />
      ) : (
        <p class="quiet">{source.error.value?.message}</p>
      )}
    </Section>
  )
}

async function readLines(path: string): Promise<readonly KeptLine[]> {
  const kept = new KeptLines()
  for await (const some of piecesOf(chunksOf((await send(path)).body!), '\n'))
    kept.add(some.map((line) => JSON.parse(line) as Line))
  return kept.list()
}

function Log(chosen: Chosen) {
  const [search, setSearch] = useState('')
  const [isPaused, pause] = useState(false)
  const source = useMemo(() => live(() => readLines(pathTo(chosen, 'logs', search))), [search])
  const lines = useLive(source)
  const field = (
    <input
      type="search"
      aria-label="Search the log"
      placeholder="Search, then Enter"
      maxLength={256}
      onChange={({ currentTarget }) => setSearch(currentTarget.value)}
    />
  )
  const note = source.error.value?.message ?? (lines && `last ${counted(lines.length, 'line')}`)
  return (
    <Section title="Log" note={note} more={field}>
      <div class="ended-log">
        {lines && (
          <LineList
            key={search}
            lines={lines}
            sought={search}
            isPaused={isPaused}
            pause={pause}
            nameOf={chosen.ended.tasks.length > 1 ? ({ task }) => task : undefined}
          />
        )}
      </div>
    </Section>
  )
}
