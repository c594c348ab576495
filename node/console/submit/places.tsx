/** The nodes by zone, with those marked that would get instances. */

import type { Plan } from '../../api/plan.ts'
import { counted } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { nodes } from '../data/cluster.ts'
import { groupBy, quantityOfNode } from '../nodes/totals.ts'
import { fill } from '../parts/quantity.tsx'

/** So many nodes are named. The map shows the others. */
const namedMax = 8

/** With more nodes than this, each is drawn smaller. */
const largeMax = 200

export function Places({ slots }: { slots: Plan['slots'] }) {
  const all = nodes.value.value ?? []
  const counts = new Map<string, number>()
  for (const { to } of slots) counts.set(to!, (counts.get(to!) ?? 0) + 1)
  return (
    <>
      <Names counts={counts} />
      <div class={all.length > largeMax ? 'many' : ''} aria-hidden="true">
        {groupBy(all, 'zone').map(({ name, nodes }) => (
          <div key={name} class="zone">
            <span class="small quiet">{name}</span>
            <div class="flock">
              {nodes.map((node) => (
                <i
                  key={node.id}
                  class={counts.has(node.name) ? 'cell on' : 'cell'}
                  style={fill(quantityOfNode(node, 'memory'))}
                />
              ))}
            </div>
          </div>
        ))}
      </div>
    </>
  )
}

function Names({ counts }: { counts: ReadonlyMap<string, number> }) {
  const named = [...counts].sort(([, a], [, b]) => b - a)
  const rest = named.length - namedMax
  return (
    <p>
      {named.slice(0, namedMax).map(([name, count], i) => (
        <span key={name}>
          {i > 0 && ', '}
          {count > 1 && `${count} on `}
          <a class="link" href={linkTo('nodes', name)}>
            {name}
          </a>
        </span>
      ))}
      {rest > 0 && ` and ${counted(rest, 'more node')}`}
    </p>
  )
}
