/** What a node has, how much of it is allocated, and how much of it is used. */
import type { Node } from '../../api/nodes.ts'
import { amount, dimensionNames, dimensions, share } from '../data/amounts.ts'
import { quantityOfNode } from '../nodes/totals.ts'
import { Bar, Key, Shares } from '../parts/quantity.tsx'
import { Section } from '../parts/section.tsx'

export function NodeResources({ node }: { node: Node }) {
  const { capacity, committed, used, realCpu } = node
  const isDown = node.state === 'down'
  return (
    <Section title="Allocatable" note={isDown ? 'unavailable' : <Key />}>
      <ul class="dims">
        {dimensions
          .filter((each) => capacity[each] > 0)
          .map((each) => {
            const quantity = quantityOfNode(node, each)
            return (
              <li key={each}>
                <span>
                  <b>{dimensionNames[each]}</b>{' '}
                  {!isDown && (
                    <span class="quiet small">
                      {amount(each, used[each])} used,{' '}
                      {share(each, committed[each], capacity[each])} reserved
                      {each === 'cpu' && realCpu && `, overcommitted on ${amount(each, realCpu)}`}
                    </span>
                  )}
                </span>
                {isDown ? <b>{amount(each, capacity[each])}</b> : <Shares {...quantity} />}
                {!isDown && <Bar {...quantity} />}
              </li>
            )
          })}
        {Object.entries(capacity.devices ?? {}).map(([kind, count]) => (
          <li key={kind}>
            <b>{kind === 'cores' ? 'Dedicated cores' : kind}</b>
            <b>{isDown ? count : `${committed.devices?.[kind] ?? 0} of ${count}`}</b>
          </li>
        ))}
      </ul>
    </Section>
  )
}
