/** All jobs by folder. What is asked for stands in the address, so that a link shows the same. */

import { useMemo } from 'preact/hooks'
import { bytes, cores, counted, whole } from '../../client/units.ts'
import './jobs.css'
import { address, linkTo, setQuery } from '../data/address.ts'
import { jobs } from '../data/cluster.ts'
import { Button } from '../parts/controls.tsx'
import { onceDrawn } from '../parts/once-drawn.ts'
import { RowsInView } from '../parts/rows-in-view.tsx'
import { Opening } from '../parts/section.tsx'
import { StateCell, StateShape } from '../parts/state.tsx'
import { states } from '../parts/states.ts'
import { type InstanceCounts, Strip } from '../parts/strip.tsx'
import { Heads } from '../parts/table.tsx'
import { calmWordOf, conditionOf, instancesOf } from './condition.ts'
import { Filters } from './filters.tsx'
import { type Filter, type Folder, type Listed, listingOf, type Row, rowsOf } from './folders.ts'
import { StoppedLately } from './stopped.tsx'
import { summary } from './summary.ts'

export function JobList() {
  const all = jobs.value.value
  const { query } = address.value
  const filter = readFilter(query)
  const listing = useMemo(() => listingOf(all ?? [], filter), [all, query])
  const rows = useMemo(() => rowsOf(listing.folders), [listing])
  if (all === undefined) return <Opening>Loading…</Opening>
  if (all.length === 0)
    return (
      <>
        <NoJobs />
        <StoppedLately text="" />
      </>
    )
  const { state, say, more } = summary(all)
  return (
    <>
      <Opening more={more}>
        <StateShape state={state} /> {say}
      </Opening>
      <Filters filter={filter} listing={listing} />
      {rows.length === 0 ? (
        <NothingFits />
      ) : (
        <table class="fixed jobs">
          <Heads>
            <td class="shape" />
            <th>Job</th>
            <th class="wide">State</th>
            <th class="wide">Instances</th>
            <th class="r">Ready</th>
            <th class="r wide">Reserved</th>
          </Heads>
          <RowsInView items={rows} row={drawRow} />
        </table>
      )}
      {filter.state === undefined && <StoppedLately text={filter.text} />}
    </>
  )
}

function readFilter(query: URLSearchParams): Filter {
  const type = query.get('type')
  const known = ['service', 'batch', 'system'] as const
  return {
    text: query.get('text') ?? '',
    state: states.find((each) => each === query.get('state')),
    type: known.find((each) => each === type),
    withEnded: query.get('ended') === 'true',
  }
}

function drawRow(row: Row) {
  return 'folder' in row ? (
    <FolderRow key={`folder ${row.folder.name}`} {...row.folder} />
  ) : (
    <JobRow key={row.listed.job.id} job={row.listed.job} />
  )
}

function FolderRow({ name, jobs, instances, asked }: Folder) {
  return (
    <tr class="group">
      <td colSpan={2}>
        {name === '' ? (
          <b>No folder</b>
        ) : (
          <Button class="plain" onClick={() => setQuery({ text: name })}>
            <b>{name}</b>
          </Button>
        )}{' '}
        <span class="quiet small">{counted(jobs.length, 'job')}</span>
      </td>
      <td class="wide" />
      <Instances counts={instances} />
      <td class="r wide quiet">{inWords(asked)}</td>
    </tr>
  )
}

const JobRow = onceDrawn(({ job }: Pick<Listed, 'job'>) => {
  const { id, live, resources } = job
  const { state, text } = conditionOf(job)
  const word = text || calmWordOf(job)
  const look = state === 'healthy' ? 'quiet' : state
  return (
    <tr>
      <StateCell state={state} />
      <td class="name">
        <a href={linkTo('jobs', id)}>{id.slice(id.lastIndexOf('/') + 1)}</a>
        <small class={`narrow ${look}`}>{word}</small>
      </td>
      <td class={`wide ${look}`} title={word}>
        {word}
      </td>
      <Instances counts={instancesOf(job)} />
      <td class="r wide quiet">
        {inWords({ cpu: live * resources.cpu, memory: live * resources.memory })}
      </td>
    </tr>
  )
})

/** One tick for each, and how many of them are well. */
function Instances({ counts }: { counts: InstanceCounts }) {
  const all = Object.values(counts).reduce((sum, count) => sum + count, 0)
  return (
    <>
      <td class="wide">
        <Strip counts={counts} />
      </td>
      <td class="r">
        {all > 0 && (
          <>
            {whole(counts.healthy ?? 0)}
            <span class="quiet"> of {whole(all)}</span>
          </>
        )}
      </td>
    </>
  )
}

function inWords({ cpu, memory }: Folder['asked']): string {
  return cpu === 0 && memory === 0 ? '' : `${cores(cpu)}, ${bytes(memory)}`
}

function NothingFits() {
  const clear = () => setQuery({ text: '', state: '', type: '' })
  return (
    <p class="nothing">
      No jobs match.{' '}
      <Button class="link plain" onClick={clear}>
        Show all
      </Button>
    </p>
  )
}

function NoJobs() {
  return <Opening more={<a href={linkTo('submit')}>Submit a job</a>}>No jobs.</Opening>
}
