/** The pages of nodes: all of them, or what one has, runs and has used. */
import { useMemo } from 'preact/hooks'
import type { Allocation } from '../../api/allocations.ts'
import type { Node } from '../../api/nodes.ts'
import type { Use } from '../../api/usage.ts'
import { linkTo } from '../data/address.ts'
import { clockTime } from '../data/amounts.ts'
import { ask, list } from '../data/client.ts'
import { nodes } from '../data/cluster.ts'
import { recentEvents } from '../data/events.ts'
import { live, useLive } from '../data/live.ts'
import { EventList } from '../events/list.tsx'
import { tell } from '../events/told.ts'
import { AllNodes } from '../nodes/all-nodes.tsx'
import { isEnded } from '../nodes/marked-job.ts'
import { Ring } from '../nodes/ring.tsx'
import { Opening, Section } from '../parts/section.tsx'
import { StateShape } from '../parts/state.tsx'
import { Actions } from './actions.tsx'
import { Facts } from './facts.tsx'
import { InstanceTable } from './instances.tsx'
import { NodeUsage } from './usage.tsx'
import './node.css'
import { openingOf } from './opening.ts'
import { NodeResources } from './resources.tsx'

export function NodesPage({ id }: { id: string }) {
  const all = nodes.value.value
  if (all === undefined) return <Opening>Loading…</Opening>
  if (id === '') return <AllNodes nodes={all} />
  const node = all.find((each) => each.id === id) ?? all.find(({ name }) => name === id)
  if (node !== undefined) return <NodePage node={node} all={all} />
  const more = <a href={linkTo('nodes')}>All nodes</a>
  return <Opening more={more}>Node not found. It may have been removed.</Opening>
}

const changes = { on: ['allocation-changed', 'member-changed'], everyMs: 5000 }

function NodePage({ node, all }: { node: Node; all: readonly Node[] }) {
  const { id } = node
  const [allocations, uses] = useMemo(
    () => [
      live(() => list<Allocation>(`/v1/allocations?node=${id}`), changes),
      live(async () => (await ask<{ items: Use[] }>(`/v1/usage?node=${id}`)).items, changes),
    ],
    [id],
  )
  const there = useLive(allocations)?.filter(({ state }) => !isEnded(state))
  const used = useLive(uses) ?? []
  const { state, say, more } = openingOf(node)
  return (
    <>
      <Opening title={node.name} more={more} actions={<Actions node={node} />}>
        <StateShape state={state} /> {say}
      </Opening>
      {node.state !== 'down' && <NodeUsage node={id} />}
      <div class="cols of-node">
        <NodeResources node={node} />
        <Facts node={node} />
      </div>

      {there && <InstanceTable instances={there} uses={used} />}
      <div class="cols last">
        <Events name={node.name} />
        <Ring nodes={all} subject={node} />
      </div>
    </>
  )
}

const eventsMax = 8

function Events({ name }: { name: string }) {
  const own = recentEvents.value.filter(({ node }) => node === name)
  const told = tell(own).slice(0, eventsMax)
  return (
    <Section title="Events" more={<a href={linkTo('events', '', { text: name })}>All</a>}>
      <EventList events={told} time={clockTime} />
      {told.length === 0 && <p class="quiet">No recent events.</p>}
    </Section>
  )
}
