/** All nodes: who may be down, the map, who watches whom, and the table. */
import { useEffect, useMemo, useState } from 'preact/hooks'
import type { Allocation } from '../../api/allocations.ts'
import type { Node } from '../../api/nodes.ts'
import { address, linkTo } from '../data/address.ts'
import { dimensionNames } from '../data/amounts.ts'
import { cluster } from '../data/cluster.ts'
import { type Live, useLive } from '../data/live.ts'
import { Opening } from '../parts/section.tsx'
import { StateShape } from '../parts/state.tsx'
import { conditionOf } from './condition.ts'
import { groupingOf } from './grouping.ts'
import { NodeMap } from './map.tsx'
import { liveInstances, type Marked, markedNodes } from './marked-job.ts'
import './nodes.css'
import { FillKey } from '../parts/quantity.tsx'
import { openingOf } from './opening.ts'
import { matcherOf } from './order.ts'
import { Ring } from './ring.tsx'
import { NodeTable } from './table.tsx'
import { type Fill, Tools } from './tools.tsx'
import { quantityOfNode } from './totals.ts'
import { watchersOf } from './watchers.ts'
import { sayDoubt } from './watching.ts'

export function AllNodes({ nodes }: { nodes: readonly Node[] }) {
  const { query } = address.value
  const job = query.get('job') ?? ''
  return (
    <>
      <Headline nodes={nodes} />
      {job === '' ? <MapPart nodes={nodes} /> : <MapOfJob key={job} nodes={nodes} job={job} />}
      <NodeTable nodes={nodes} />
    </>
  )
}

function Headline({ nodes }: { nodes: readonly Node[] }) {
  const { state, say, worst, more } = openingOf(nodes)
  return (
    <Opening
      more={
        <>
          {worst && (
            <a class="link" href={linkTo('nodes', worst.name)}>
              <b>{worst.name}</b>
            </a>
          )}{' '}
          {worst?.state === 'suspect' ? <Doubt node={worst} /> : more}
        </>
      }
    >
      <StateShape state={state} /> {say}
    </Opening>
  )
}

function Doubt({ node }: { node: Node }) {
  return <>{sayDoubt(useLive(watchersOf(node.id, true)) ?? [], node.instances)}</>
}

function MapOfJob({ nodes, job }: { nodes: readonly Node[]; job: string }) {
  const source: Live<Allocation[]> = useMemo(() => liveInstances(job), [job])
  const instances = useLive(source)
  const marked = useMemo(() => instances && markedNodes(instances), [instances])
  return <MapPart nodes={nodes} marked={marked} />
}

const fills: readonly string[] = ['memory', 'cpu', 'disk', 'gpu', 'health']

function MapPart({ nodes, marked }: { nodes: readonly Node[]; marked?: Marked | undefined }) {
  const { query } = address.value
  const asked = query.get('fill') ?? ''
  const fill = (fills.includes(asked) ? asked : 'memory') as Fill
  const group = query.get('group') ?? undefined
  const grouping = useMemo(() => groupingOf(nodes, group === 'none' ? '' : group), [nodes, group])
  const text = query.get('find') ?? ''
  const found = useMemo(() => {
    const matches = matcherOf(text)
    return matches && new Set(nodes.filter(matches).map(({ id }) => id))
  }, [nodes, text])
  const [pointed, setPointed] = useState<Node>()
  return (
    <>
      <Tools nodes={nodes} grouping={grouping} fill={fill} marked={marked} />
      <div class="split">
        <div>
          <NodeMap
            nodes={nodes}
            grouping={grouping}
            fill={fill}
            marking={marked}
            found={found}
            onPoint={setPointed}
          />
          <div class="key under">
            {fill === 'health' ? <HealthKey /> : <FillKey />}
            <span>
              <i class="cell drain" />
              drained
            </span>
            <span>
              <i class="cell down" />
              down
            </span>
            <output id="node-told">{pointed && tell(pointed, fill, marked)}</output>
          </div>
        </div>
        <RingOfOne nodes={nodes} pointed={pointed} />
      </div>
    </>
  )
}

/** The pointer rests on a node for this time before its watchers are asked. */
const restMs = 250

/** Of a suspect, if there is one, else of the node that was last pointed at, and at first of the agent's own. */
function RingOfOne({ nodes, pointed }: { nodes: readonly Node[]; pointed: Node | undefined }) {
  const [chosen, setChosen] = useState<string>()
  useEffect(() => {
    const timer = setTimeout(() => setChosen(pointed?.id), restMs)
    return () => clearTimeout(timer)
  }, [pointed?.id])
  const byId = (id: string | undefined) => nodes.find((node) => node.id === id)
  const suspect = nodes.find(({ state }) => state === 'suspect')
  const subject = suspect ?? byId(chosen) ?? byId(cluster.value.value?.self)
  return subject ? <Ring nodes={nodes} subject={subject} /> : null
}

function HealthKey() {
  return (
    <>
      <span>
        <i class="is-healthy" /> healthy
      </span>
      <span>
        <i class="is-waiting" />
        degraded
      </span>
    </>
  )
}

function tell(node: Node, fill: Fill, marked: Marked | undefined): string {
  const { text } = conditionOf(node)
  const { allocated, used } = quantityOfNode(node, fill === 'health' ? 'memory' : fill)
  const what =
    fill === 'cpu' || fill === 'gpu' ? dimensionNames[fill] : fill === 'disk' ? fill : 'memory'
  const load = node.state === 'down' ? [] : [`${allocated} % of ${what} reserved`, `${used} % used`]
  const state = marked?.states.get(node.id)
  const runs = state === undefined ? [] : [state === 'failing' ? 'job failing' : 'job running']
  return `${node.name}: ${[text, ...load, ...runs].filter(Boolean).join(', ')}`
}
