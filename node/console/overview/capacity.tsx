/** What the cluster has, what is allocated and what is used: as a whole, by dimension, and in each zone. */

import type { Node } from '../../api/nodes.ts'
import { counted } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { conditionOf, type Deviation } from '../nodes/condition.ts'
import { Dimensions } from '../nodes/dimensions.tsx'
import {
  fullest,
  type Group,
  groupBy,
  quantityOf,
  quantityOfNode,
  totalsOf,
} from '../nodes/totals.ts'
import { fill, Key, Ring } from '../parts/quantity.tsx'
import { Section } from '../parts/section.tsx'

export function Capacity({ nodes }: { nodes: readonly Node[] }) {
  const totals = totalsOf(nodes)
  const most = fullest(totals)
  return (
    <Section title="Capacity" note={<Key />} more={<a href={linkTo('capacity')}>Details</a>}>
      <div class="cols capacity">
        <Ring {...quantityOf(totals, most)} of={most === 'cpu' ? 'CPU' : most} />
        <Dimensions totals={totals} />
        <div class="zones">
          {groupBy(nodes, 'zone').map((group) => (
            <Zone key={group.name} group={group} />
          ))}
        </div>
      </div>
    </Section>
  )
}

function Zone({ group: { name, nodes } }: { group: Group }) {
  const totals = totalsOf(nodes)
  const most = fullest(totals)
  const states = nodes.map((node) => conditionOf(node))
  const among = (deviation: Deviation) =>
    states.filter((each) => each.deviation === deviation).length
  const notes = (['down', 'suspect', 'drained'] as const)
    .map((word) => ({ word, count: among(word) }))
    .filter(({ count }) => count > 0)
  return (
    <a href={linkTo('nodes', '', name === '' ? {} : { find: `zone=${name}` })}>
      <div class="t">
        <b>{name === '' ? 'Nodes' : name}</b>
        <span class="quiet small">
          {counted(nodes.length, 'node')}
          {notes.map(({ word, count }) => `, ${count} ${word}`)}
        </span>
        <span>
          <b>{quantityOf(totals, most).allocated} %</b> <small>reserved</small>
        </span>
      </div>
      <div class="flock">
        {nodes.map((node, i) => (
          <i
            key={node.id}
            class={`cell ${cellLook(states[i]!.deviation)}`}
            style={fill(quantityOfNode(node, most))}
          />
        ))}
      </div>
    </a>
  )
}

function cellLook(deviation: Deviation | undefined): string {
  if (deviation === 'down') return 'down'
  if (deviation === 'suspect') return 'doubt'
  return deviation === 'drained' ? 'drain' : ''
}
