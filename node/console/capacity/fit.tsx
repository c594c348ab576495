/** Whether something fits: how many instances of a size, and on how many nodes. */

import { useSignal } from '@preact/signals'
import type { Node } from '../../api/nodes.ts'
import { counted } from '../../client/units.ts'
import type { Resources } from '../data/amounts.ts'
import { Section } from '../parts/section.tsx'
import { fitOf } from './room.ts'

const fields = [
  { of: 'cpu', label: 'Cores', step: 0.1, size: 1000 },
  { of: 'memory', label: 'Memory, MiB', step: 64, size: 1 },
  { of: 'disk', label: 'Disk, MiB', step: 1024, size: 1 },
  { of: 'gpu', label: 'GPUs', step: 1, size: 1 },
] as const

export function FitForm({ nodes, average }: { nodes: readonly Node[]; average: Resources }) {
  const typed = useSignal<Partial<Resources>>({})
  const ask = { ...average, ...typed.value }
  const { instances, nodes: places } = fitOf(nodes, ask)
  return (
    <Section title="Fit calculator" note="defaults to the average instance">
      <form class="fields" onSubmit={(event) => event.preventDefault()}>
        {fields.map(({ of, label, step, size }) => (
          <label key={of}>
            {label}
            <input
              type="number"
              min="0"
              step={step}
              value={ask[of] / size}
              onInput={({ currentTarget }) => {
                const value = Math.max(0, currentTarget.valueAsNumber || 0) * size
                typed.value = { ...typed.value, [of]: value }
              }}
            />
          </label>
        ))}
      </form>
      <p class="answer" aria-live="polite">
        {instances === 0 ? (
          <b>No node has capacity for this.</b>
        ) : (
          <>
            <b>{counted(instances, 'instance')}</b> of this size {instances === 1 ? 'fits' : 'fit'},
            on {counted(places, 'node')}.
          </>
        )}
      </p>
      <p class="quiet small">Constraints are ignored here. A job's plan includes them.</p>
    </Section>
  )
}
