/** Puts changes together: what would be lost, added, scaled or stopped. */

import { useState } from 'preact/hooks'
import { limits } from '../../../protocol/base/limits.ts'
import type { Change } from '../../../protocol/contract/what-if.ts'
import type { Node } from '../../api/nodes.ts'
import { counted } from '../../client/units.ts'
import { jobs, nodes } from '../data/cluster.ts'
import { groupingLabels } from '../nodes/grouping.ts'
import { groupBy } from '../nodes/totals.ts'
import { Select } from '../parts/controls.tsx'
import { changes, setChanges } from './prediction.ts'
import { sayChange } from './words.ts'

type Kind = 'kill' | 'drain' | 'add' | 'scale' | 'stop' | 'rebalance'

const kinds: { readonly [kind in Kind]: string } = {
  kill: 'lose',
  drain: 'drain',
  add: 'add',
  scale: 'scale',
  stop: 'stop',
  rebalance: 'rebalance',
}

export function Builder() {
  const [kind, setKind] = useState<Kind>('kill')
  const [chosen, setChosen] = useState('')
  const [count, setCount] = useState(2)
  const all = nodes.value.value ?? []
  const known = kind === 'scale' || kind === 'stop' ? jobChoices() : nodeChoices(all, kind)
  const change = changeOf(kind, chosen || (known[0]?.value ?? ''), count, all)
  return (
    <>
      <form
        class="builder"
        onSubmit={(event) => {
          event.preventDefault()
          if (change) setChanges([...changes.value, change])
        }}
      >
        <Select
          label="Action"
          value={kind}
          options={Object.entries(kinds)}
          onChange={(value) => {
            setKind(value as Kind)
            setChosen('')
          }}
        />
        {kind === 'add' && <Count value={count} onChange={setCount} />}
        {kind === 'add' && <span>like</span>}
        <Select
          label="Target"
          class="what"
          value={chosen || known[0]?.value}
          options={known.map(({ value, word }) => [value, word])}
          onChange={setChosen}
        />
        {kind === 'scale' && <span>to</span>}
        {kind === 'scale' && <Count value={count} onChange={setCount} />}
        <button type="submit" class="btn" disabled={change === undefined}>
          Add change
        </button>
      </form>
      <Chosen />
    </>
  )
}

function Count({ value, onChange }: { value: number; onChange: (value: number) => void }) {
  return (
    <input
      type="number"
      aria-label="Count"
      min="0"
      max="10000"
      value={value}
      onInput={({ currentTarget }) => onChange(Math.max(0, currentTarget.valueAsNumber || 0))}
    />
  )
}

function Chosen() {
  return (
    <ol class="chosen">
      {changes.value.map((change, i) => (
        <li key={`${i} ${sayChange(change)}`}>
          {i > 0 && <span class="quiet">then </span>}
          {sayChange(change)}
          <button
            type="button"
            aria-label={`Remove: ${sayChange(change)}`}
            onClick={() => setChanges(changes.value.filter((_, other) => other !== i))}
          >
            ×
          </button>
        </li>
      ))}
    </ol>
  )
}

interface Choice {
  readonly value: string
  readonly word: string
}

const rebalances: Choice[] = [
  { value: 'all', word: 'only moves without downtime' },
  { value: 'stopping', word: 'include stateful jobs' },
]

function jobChoices(): Choice[] {
  return (jobs.value.value ?? [])
    .filter(({ runOf, schedule }) => runOf === undefined && schedule === undefined)
    .map(({ id, count }) => ({ value: id, word: `${id} (${count} now)` }))
}

/** Whole zones and racks come first, since those are what fails together. */
function nodeChoices(all: readonly Node[], kind: Kind): Choice[] {
  const one = all.map(({ name }) => ({ value: name, word: name }))
  if (kind === 'add') return one
  if (kind === 'rebalance') return rebalances
  const groups = groupingLabels(all).flatMap((label) =>
    groupBy(all, label)
      .filter(({ name, nodes }) => name !== '' && nodes.length > 1 && nodes.length < all.length)
      .map(({ name, nodes }) => ({
        value: `${label}=${name}`,
        word: `${label} ${name}: ${counted(nodes.length, 'node')}`,
      })),
  )
  return [...one.slice(0, 1), ...groups, ...one.slice(1)]
}

function changeOf(
  kind: Kind,
  chosen: string,
  count: number,
  all: readonly Node[],
): Change | undefined {
  if (chosen === '') return undefined
  if (kind === 'rebalance') {
    const stopFirst = chosen === 'stopping'
    return { type: kind, stopFirst, moveVolumes: stopFirst, tolerance: limits.rebalanceTolerance }
  }
  if (kind === 'stop') return { type: kind, job: chosen }
  if (kind === 'scale') return { type: kind, job: chosen, count }
  if (kind === 'add') return count < 1 ? undefined : { type: kind, count, like: chosen, labels: {} }
  const [label = '', value] = chosen.split('=')
  const names = all.filter(({ labels }) => labels[label] === value).map(({ name }) => name)
  return { type: kind, nodes: value === undefined ? [chosen] : names }
}
