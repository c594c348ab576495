/**
 * Who watches a node: all nodes as a circle, the watched one on top, and a line to each that watches it. Below, the
 * same as a list.
 */
import type { Watcher } from '../../api/cluster/watchers.ts'
import type { Node } from '../../api/nodes.ts'
import { linkTo } from '../data/address.ts'
import { useLive } from '../data/live.ts'
import { Section } from '../parts/section.tsx'
import { StateShape } from '../parts/state.tsx'
import { watchersOf } from './watchers.ts'
import { sayFinding, stateOfWatcher } from './watching.ts'

interface RingProps {
  readonly nodes: readonly Node[]
  readonly subject: Node
}

export function Ring({ nodes, subject }: RingProps) {
  const watchers = useLive(watchersOf(subject.id, subject.state === 'suspect')) ?? []
  const note = (
    <span class="quiet small">
      of <a href={linkTo('nodes', subject.name)}>{subject.name}</a>
    </span>
  )
  return (
    <Section title="Health probes" note={note}>
      {subject.state !== 'down' && (
        <div class="ring wide">
          <Circle nodes={nodes} subject={subject} watchers={watchers} />
        </div>
      )}
      <ul class="watchers">
        {watchers.map((watcher) => (
          <li key={watcher.nodeId}>
            <StateShape state={stateOfWatcher(watcher)} />
            <a href={linkTo('nodes', watcher.node)}>{watcher.node}</a>
            <small class="quiet">{sayFinding(watcher)}</small>
          </li>
        ))}
      </ul>
      {subject.state === 'down' && <p class="quiet">Nodes that are down are not probed.</p>}
    </Section>
  )
}

const centre = 140
const radius = 124
/** More of them would run into each other. */
const ticksMax = 300

function Circle({ nodes, subject, watchers }: RingProps & { watchers: readonly Watcher[] }) {
  const members = nodes.filter(({ id, state }) => state !== 'down' || id === subject.id)
  const start = members.findIndex(({ id }) => id === subject.id)
  const step = (2 * Math.PI) / members.length
  const angles = new Map(members.map(({ id }, i) => [id, (i - start) * step - Math.PI / 2]))
  const ticks = [...angles.values()]
    .slice(0, members.length > ticksMax ? 0 : undefined)
    .map((angle) => `M${point(angle, radius)}L${point(angle, radius + 8)}`)
  const top = point(-Math.PI / 2, radius - 6)
  return (
    <svg viewBox="0 0 280 280" aria-hidden="true">
      <circle cx={centre} cy={centre} r={radius + 4} class="rim" />
      <path d={ticks.join('')} class="ticks" />
      {watchers.map(({ nodeId, state }) => {
        const from = point(angles.get(nodeId) ?? 0, radius - 4)
        const look = state === undefined ? 'unknown' : state === 'answers' ? 'heard' : 'missed'
        return (
          <g key={nodeId} class={look}>
            <path d={`M${from}Q${centre} ${centre} ${top}`} />
            <circle cx={from.split(' ')[0]} cy={from.split(' ')[1]} r={4} />
          </g>
        )
      })}
      <circle cx={centre} cy={centre - radius - 2} r={7} class={`subject ${subject.state}`} />
    </svg>
  )
}

function point(angle: number, distance: number): string {
  const [x, y] = [Math.cos(angle), Math.sin(angle)].map((part) => centre + part * distance)
  return `${x!.toFixed(1)} ${y!.toFixed(1)}`
}
