/** What runs on a node, the worst first, and what each instance uses of what its job has asked for. */

import type { Allocation } from '../../api/allocations.ts'
import type { Use } from '../../api/usage.ts'
import { bytes, cores, duration } from '../../client/units.ts'
import { second } from '../data/link.ts'
import { harmless } from '../data/outside-text.ts'
import { stateOfInstance } from '../nodes/marked-job.ts'
import { JobName } from '../parts/job-name.tsx'
import { RowsInView } from '../parts/rows-in-view.tsx'
import { Section } from '../parts/section.tsx'
import { compareStates, StateCell } from '../parts/state.tsx'
import { Heads } from '../parts/table.tsx'

interface InstanceTableProps {
  readonly instances: readonly Allocation[]
  readonly uses: readonly Use[]
}

/** What a program has written can be long. Its beginning is enough to know it. */
const textMax = 200

export function InstanceTable({ instances, uses }: InstanceTableProps) {
  if (instances.length === 0) return null
  const useOf = new Map(uses.map((use) => [use.allocation, use]))
  const rows = instances
    .map((instance) => ({ instance, state: stateOfInstance(instance) }))
    .sort((a, b) => compareStates(a.state, b.state))
  return (
    <Section title="Instances">
      <table class="fixed dense on-node">
        <Heads>
          <td class="shape" />
          <th>Job</th>
          <th class="r slot">Instance</th>
          <th class="wide">Used</th>
          <th class="wide">Reserved</th>
          <th class="wide">Memory limit</th>
          <th class="r since">Age</th>
        </Heads>
        <RowsInView
          items={rows}
          row={({ instance, state }) => {
            const { id, job, slot, trouble, cause, reason, runningSince } = instance
            const use = useOf.get(id)
            return (
              <tr key={id}>
                <StateCell state={state} />
                <td class="name">
                  <JobName id={job} />
                  <span class={state}>
                    {harmless(trouble ?? cause?.message ?? reason ?? '', textMax)}
                  </span>
                </td>
                <td class="r">{slot}</td>
                <td class="wide">{use && `${cores(use.cpu)}, ${bytes(use.memory)}`}</td>
                <td class="wide">{use && `${cores(use.asked.cpu)}, ${bytes(use.asked.memory)}`}</td>
                <td class="wide">
                  {use?.memoryLimit === 0 ? 'none' : use?.memoryLimit && bytes(use.memoryLimit)}
                </td>
                <td class="r quiet">{runningSince && duration(second.value - runningSince)}</td>
              </tr>
            )
          }}
        />
      </table>
    </Section>
  )
}
