/** The network: the mesh's setting, a map of sites and paths, and the part of each node. */
import { signal } from '@preact/signals'
import type { MeshNode, MeshStatus } from '../../api/mesh-status.ts'
import type { MapNode, NetworkMap, NodePath } from '../../api/network-map.ts'
import { describeMesh, describeMeshNode, describeSetting } from '../../client/mesh-words.ts'
import {
  describeWay,
  type Grade,
  gradeOf,
  isFaulty,
  type NameOf,
  namesIn,
  notesOn,
  sortPaths,
} from '../../client/path-words.ts'
import { counted, verb } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { ask, parseAnswer, send } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from '../parts/action.tsx'
import { Reading } from '../parts/reading.tsx'
import { RowsInView } from '../parts/rows-in-view.tsx'
import { Opening, Section } from '../parts/section.tsx'
import { type State, StateShape } from '../parts/state.tsx'
import { Heads } from '../parts/table.tsx'
import { Drawing } from './map.tsx'
import './network.css'

const on = ['mesh-changed', 'member-changed', 'node-address-changed']
const status = live(() => ask<MeshStatus>('/v1/mesh'), { on, everyMs: 3000 })
/** Each reading asks up to 32 agents, so events do not cause one. */
const untested = live(() => ask<NetworkMap>('/v1/network'), { everyMs: 15_000 })
/** The result of a test is shown for this time, because only a test finds a missing link. */
const testedMs = 60_000
const tested = signal<NetworkMap | undefined>(undefined)

async function testPaths(): Promise<void> {
  const map = parseAnswer<NetworkMap>(await (await send('/v1/network?probe=true')).text())
  tested.value = map
  setTimeout(() => {
    if (tested.peek() === map) tested.value = undefined
  }, testedMs)
}

const gradeStates: { readonly [grade in Grade]: State } = {
  none: 'failing',
  mtu: 'failing',
  relayed: 'waiting',
  direct: 'healthy',
  idle: 'gone',
}

export function NetworkPage() {
  const mesh = useLive(status)
  const latest = useLive(untested)
  const map = tested.value ?? latest
  if (mesh === undefined) return <Reading what="the mesh" of={status} />
  if (map === undefined) return <Reading what="the paths" of={untested} />
  const nameOf = namesIn(map.nodes)
  const faults = map.paths.filter(isFaulty).length
  const words = describeMesh(mesh)
  const state = `${words[0]!.toUpperCase()}${words.slice(1)}.`
  const more = [
    ...(faults > 0 ? [state] : []),
    mesh.state === 'off'
      ? 'Enable it with “starling mesh on”.'
      : `Settings: ${describeSetting(mesh)}.`,
    ...notesOn(map),
  ]
  const test = (
    <Action needs="read everywhere" run={testPaths}>
      Test paths
    </Action>
  )
  return (
    <>
      <Opening more={more.join(' ')} actions={test}>
        {faults > 0 ? `${counted(faults, 'path')} ${verb(faults, 'is', 'are')} faulty.` : state}
      </Opening>
      <Drawing map={map} />
      <Lists nodes={map.nodes} mesh={mesh} nameOf={nameOf} paths={map.paths} />
    </>
  )
}

interface ListsProps {
  readonly nodes: readonly MapNode[]
  readonly paths: readonly NodePath[]
  readonly mesh: MeshStatus
  readonly nameOf: NameOf
}

/** The worst come first. `starling mesh paths` lists all. */
const pathsShown = 30

function Lists({ nodes, paths, mesh, nameOf }: ListsProps) {
  const parts = new Map(mesh.nodes.map((node) => [node.id, node]))
  const isWell = ({ id }: MapNode) => ['up', 'off'].includes(parts.get(id)?.state ?? 'off')
  const rest = paths.length > pathsShown ? `the worst ${pathsShown} of ${paths.length}` : undefined
  return (
    <>
      {paths.length > 0 && (
        <Section title="Paths" note={rest}>
          <table class="fixed">
            <Heads>
              <th>From</th>
              <th>To</th>
              <th>Mesh</th>
              <th class="wide">Agents</th>
            </Heads>
            <tbody>
              {sortPaths(paths, nameOf)
                .slice(0, pathsShown)
                .map((path) => (
                  <PathRow key={`${path.from} ${path.to}`} path={path} nameOf={nameOf} />
                ))}
            </tbody>
          </table>
        </Section>
      )}
      <Section title="Nodes">
        <table class="fixed">
          <Heads>
            <th>Node</th>
            <th class="wide">Site</th>
            <th class="wide">Subnet</th>
            <th>Mesh</th>
            <th class="wide">Connection</th>
          </Heads>
          <RowsInView
            items={nodes.toSorted((a, b) => Number(isWell(a)) - Number(isWell(b)))}
            row={(node) => (
              <NodeRow key={node.id} node={node} part={parts.get(node.id)} nameOf={nameOf} />
            )}
          />
        </table>
      </Section>
    </>
  )
}

function PathRow({ path, nameOf }: { path: NodePath; nameOf: NameOf }) {
  return (
    <tr>
      <td>
        <StateShape state={gradeStates[gradeOf(path)]} label={gradeOf(path)} /> {nameOf(path.from)}
      </td>
      <td>{nameOf(path.to)}</td>
      <td>{describeWay(path.tunnel, nameOf)}</td>
      <td class="wide">{describeWay(path.agent, nameOf)}</td>
    </tr>
  )
}

function NodeRow(props: { node: MapNode; part: MeshNode | undefined; nameOf: NameOf }) {
  const { node, part, nameOf } = props
  const { name, site, relays } = node
  const via = relays?.length ? `via ${relays.map(nameOf).join(', ')}` : 'no relay'
  return (
    <tr>
      <td>
        <a href={linkTo('nodes', name)}>{name}</a>
      </td>
      <td class="wide">{site ?? '-'}</td>
      <td class="wide mono">{part?.block ?? '-'}</td>
      <td>{part ? describeMeshNode(part) : '-'}</td>
      <td class="wide">{relays === undefined ? 'direct' : via}</td>
    </tr>
  )
}
