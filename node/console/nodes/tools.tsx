/** What the map shows: which job is marked, by what the nodes are grouped, and what fills them. */
import type { ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import type { Node } from '../../api/nodes.ts'
import { address, setQuery } from '../data/address.ts'
import { type Dimension, dimensionNames, dimensions } from '../data/amounts.ts'
import { jobs } from '../data/cluster.ts'
import { Icon } from '../parts/icon.tsx'
import { StateShape } from '../parts/state.tsx'
import { type Grouping, groupingLabels, groupingOf, nameOfGrouping } from './grouping.ts'
import { type Marked, markedInWords } from './marked-job.ts'

export type Fill = Dimension | 'health'

interface ToolsProps {
  readonly nodes: readonly Node[]
  readonly grouping: Grouping
  readonly fill: Fill
  readonly marked: Marked | undefined
}

export function Tools({ nodes, grouping, fill, marked }: ToolsProps) {
  const job = address.value.query.get('job') ?? ''
  const labels = useMemo(() => groupingLabels(nodes), [nodes])
  const hasGpus = nodes.some(({ capacity }) => capacity.gpu > 0)
  const fills = dimensions.filter((each) => each !== 'gpu' || hasGpus)
  return (
    <div class="tools">
      {job === '' ? <JobField /> : <MarkedJob job={job} marked={marked} />}
      {labels.length > 0 && (
        <Pick
          label="Group by"
          value={grouping.block || 'none'}
          onPick={(group) => setQuery({ group })}
        >
          {[...labels, ''].map((label) => (
            <option key={label} value={label || 'none'}>
              {nameOfGrouping(groupingOf(nodes, label))}
            </option>
          ))}
        </Pick>
      )}
      <Pick label="Show" value={fill} onPick={(fill) => setQuery({ fill })}>
        {fills.map((each) => (
          <option key={each} value={each}>
            {each === 'memory' || each === 'disk' ? each : dimensionNames[each]}
          </option>
        ))}
        <option value="health">health</option>
      </Pick>
    </div>
  )
}

interface PickProps {
  readonly label: string
  readonly value: string
  readonly onPick: (value: string) => void
  readonly children: ComponentChildren
}

function Pick({ label, value, onPick, children }: PickProps) {
  return (
    <label class="pick">
      <span class="quiet">{label}</span>
      <select value={value} onChange={({ currentTarget }) => onPick(currentTarget.value)}>
        {children}
      </select>
    </label>
  )
}

/** The ids are only listed once somebody wants to choose: there may be thousands. */
function JobField() {
  const [isOpen, setOpen] = useState(false)
  const ids = isOpen ? (jobs.value.value ?? []).map(({ id }) => id) : []
  const choose = (text: string) => {
    if (ids.includes(text)) setQuery({ job: text })
  }
  return (
    <label class="pick">
      <span class="quiet">Job</span>
      <input
        list="jobs-to-mark"
        placeholder="Highlight"
        onFocus={() => setOpen(true)}
        onInput={({ currentTarget }) => choose(currentTarget.value)}
      />
      <datalist id="jobs-to-mark">
        {ids.map((id) => (
          <option key={id} value={id} />
        ))}
      </datalist>
    </label>
  )
}

function MarkedJob({ job, marked }: { job: string; marked: Marked | undefined }) {
  return (
    <>
      <span class="pick on">
        <span class="quiet">Job</span>
        <b>{job}</b>
        <button type="button" aria-label="Clear job" onClick={() => setQuery({ job: '' })}>
          <Icon name="close" />
        </button>
      </span>
      {marked && (
        <span class="quiet found">
          {markedInWords(marked)}
          {marked.failing > 0 && (
            <>
              , <StateShape state="failing" /> {marked.failing} failing
            </>
          )}
        </span>
      )}
    </>
  )
}
