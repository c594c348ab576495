/** What a node has, how much of it is allocated, and how much of it is used. */
import type { Node } from '../../api/nodes.ts'
import { amount, dimensionNames, dimensions, share } from '../data/amounts.ts'
import { quantityOfNode } from '../nodes/totals.ts'
import { Bar, Key } from '../parts/quantity.tsx'
import { Section } from '../parts/section.tsx'

export function NodeResources({ node }: { node: Node }) {
  const { capacity, committed, used, realCpu } = node
  const isDown = node.state === 'down'
  return (
    <Section title="Resources" note={isDown ? 'once it is back' : <Key />}>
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
                      {share(each, committed[each], capacity[each])} allocated,{' '}
                      {amount(each, used[each])} used
                      {each === 'cpu' && realCpu && `, over-committed on ${amount(each, realCpu)}`}
                    </span>
                  )}
                </span>
                <b>{isDown ? amount(each, capacity[each]) : `${quantity.allocated} %`}</b>
                {!isDown && <Bar {...quantity} />}
              </li>
            )
          })}
        {Object.entries(capacity.devices ?? {}).map(([kind, count]) => (
          <li key={kind}>
            <b>{kind === 'cores' ? 'Cores for one task alone' : kind}</b>
            <b>{isDown ? count : `${committed.devices?.[kind] ?? 0} of ${count}`}</b>
          </li>
        ))}
      </ul>
    </Section>
  )
}
