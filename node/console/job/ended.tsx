/** The instances of a job that ended in the last seven days, with the usage and the log of one of them. */

import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import type { Deployment } from '../../api/deployments.ts'
import type { Line } from '../../api/lines/line.ts'
import { taskGraphs } from '../../client/graphs.ts'
import { pathOf } from '../../client/requests.ts'
import { chunksOf, piecesOf } from '../../client/streams.ts'
import { counted } from '../../client/units.ts'
import type { Ended, EndedList, EndedUsage } from '../../features/ended/shapes.ts'
import { linkTo } from '../data/address.ts'
import { dateTime } from '../data/amounts.ts'
import { ask, send } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { harmless } from '../data/outside-text.ts'
import { versionNumber } from '../jobs/condition.ts'
import { type KeptLine, KeptLines } from '../log/kept-lines.ts'
import { LineList } from '../log/line-list.tsx'
import { Opening, Section } from '../parts/section.tsx'
import { StateShape } from '../parts/state.tsx'
import { Heads } from '../parts/table.tsx'
import { MissingNodes, UsageCharts } from '../parts/usage-charts.tsx'

/** The text stands in for an empty list. */
function useEnded(job: string): [EndedList | undefined, string] {
  const source = useMemo(
    () => live(() => ask<EndedList>(pathOf('jobs', job, 'ended')), { everyMs: 30_000 }),
    [job],
  )
  const list = useLive(source)
  return [
    list,
    list ? 'No ended instances.' : source.error.value ? 'The list is unavailable.' : 'Loading…',
  ]
}

export function EndedSection({ job }: { job: string }) {
  const [list, empty] = useEnded(job)
  return (
    <Section title="Ended instances" note="last 7 days">
      {list?.items.length ? (
        <EndedTable job={job} items={list.items} />
      ) : (
        <p class="quiet">{empty}</p>
      )}
      <MissingNodes missing={list?.missing} />
    </Section>
  )
}

export function EndedPage({ id, allocation }: { id: string; allocation: string }) {
  const [list, empty] = useEnded(id)
  // Newer instances may push it off the list while the page is open.
  const found = useRef<Ended | undefined>(undefined)
  found.current ??= list?.items.find((each) => each.allocation === allocation)
  const ended = found.current
  useEffect(() => {
    scrollTo(0, 0)
  }, [])
  const back = (
    <a class="btn" href={linkTo('jobs', id)}>
      Back to the job
    </a>
  )
  if (ended === undefined)
    return (
      <>
        <Opening title={allocation} actions={back}>
          {list ? 'Instance not found.' : empty}
        </Opening>
        <MissingNodes missing={list?.missing} />
      </>
    )
  const { slot, version, node, state, reason, createdAt, endedAt } = ended
  const origin = `Instance ${slot} of ${ended.job}, version ${versionNumber(version)}, on ${node}.`
  const more = `${origin} Created at ${dateTime(createdAt)}.`
  return (
    <>
      <Opening title={allocation} more={more} actions={back}>
        <StateShape state={state === 'failed' ? 'failing' : 'gone'} />{' '}
        {state === 'failed' ? 'Failed' : 'Ended'} at {dateTime(endedAt)}
        {reason && ` (${harmless(reason, 300)})`}
      </Opening>
      <Usage job={id} ended={ended} />
      <Log job={id} ended={ended} />
    </>
  )
}

function EndedTable({ job, items }: { job: string; items: readonly Ended[] }) {
  return (
    <div class="ended-list">
      <table class="dense">
        <Heads>
          <th>Instance</th>
          <th class="wide">Version</th>
          <th class="wide">Node</th>
          <th>Ended</th>
          <th class="wide">Reason</th>
        </Heads>
        <tbody>
          {items.map(({ allocation, version, node, state, endedAt, reason }) => (
            <tr key={allocation}>
              <td>
                <StateShape state={state === 'failed' ? 'failing' : 'gone'} label={state} />{' '}
                <a class="link" href={linkTo('jobs', job, { ended: allocation })}>
                  {allocation}
                </a>
              </td>
              <td class="wide">{versionNumber(version)}</td>
              <td class="wide">{node}</td>
              <td>{dateTime(endedAt)}</td>
              <td class="wide cut quiet">{harmless(reason ?? state)}</td>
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
  const deployments = useMemo(
    () => live(() => ask<{ items: Deployment[] }>(pathOf('jobs', chosen.job, 'deployments'))),
    [],
  )
  const from = samples?.[0]?.at ?? 0
  const marks = (useLive(deployments)?.items ?? []).filter(
    ({ at }) => at >= from && at <= chosen.ended.endedAt,
  )
  return (
    <Section title="Usage">
      {samples ? (
        <UsageCharts graphs={taskGraphs(samples)} marks={marks.toReversed()} />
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
  const source = useMemo(
    () => live(() => readLines(pathTo(chosen, 'logs', search)), { everyMs: 3_600_000 }),
    [search],
  )
  const lines = useLive(source)
  const field = (
    <input
      type="search"
      aria-label="Search the log"
      placeholder="Search"
      maxLength={256}
      onChange={({ currentTarget }) => setSearch(currentTarget.value)}
    />
  )
  const note = source.error.value?.message ?? (lines && `last ${counted(lines.length, 'line')}`)
  return (
    <Section title="Logs" note={note} more={field}>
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
