/** What runs on a node, the worst first, and what each instance uses of what its job has asked for. */

import type { Allocation } from '../../api/allocations.ts'
import type { Use } from '../../api/usage.ts'
import { duration } from '../../client/units.ts'
import { share } from '../data/amounts.ts'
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
    <Section title="Instances" note="worst first">
      <table class="fixed dense on-node">
        <Heads>
          <td class="shape" />
          <th>Job</th>
          <th class="r slot">No.</th>
          <th class="wide">CPU</th>
          <th class="wide">Memory</th>
          <th class="r since">Runs for</th>
        </Heads>
        <RowsInView
          items={rows}
          row={({ instance, state }) => {
            const { id, job, slot, trouble, reason, runningSince } = instance
            const use = useOf.get(id)
            return (
              <tr key={id}>
                <StateCell state={state} />
                <td class="name">
                  <JobName id={job} />
                  <span class={state}>{harmless(trouble ?? reason ?? '', textMax)}</span>
                </td>
                <td class="r">{slot}</td>
                <td class="wide">{use && share('cpu', use.cpu, use.asked.cpu)}</td>
                <td class="wide">{use && share('memory', use.memory, use.asked.memory)}</td>
                <td class="r quiet">{runningSince && duration(second.value - runningSince)}</td>
              </tr>
            )
          }}
        />
      </table>
    </Section>
  )
}
