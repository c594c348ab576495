/** Opens new connections along the paths of tasks: from this node and its instances, to itself and to other nodes. */
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import type { NodeView } from '../../../../protocol/contract/view.ts'
import { rangeOf } from '../../../../protocol/discovery/address-range.ts'
import type { Backend } from '../../../api/backend.ts'
import { ask } from '../../../api/proxy.ts'
import { readJson } from '../../../base/json/shapes.ts'
import { run } from '../../../base/run.ts'
import type { Knocked } from '../../../cluster/network/knock.ts'
import { isLoopback } from '../../../http/auth.ts'
import {
  type Connection,
  examinedMax,
  type Target,
  targetsPath,
  targetsSchema,
} from '../rules/facts.ts'
import { probe } from './probe.ts'
import { type Sample, samplesOf } from './samples.ts'
import { openHostPort, type PortRange } from './targets.ts'

type Destination = Pick<Connection, 'nodeId' | 'target'>

const prober = fileURLToPath(new URL('./prober.ts', import.meta.url))
const peersMax = 3
/** Together these stay below the time in which a checkup has to answer. */
const askMs = 3000
const proberSeconds = 5

/** `nodes` are in the order in which they are examined. */
export async function testConnections(
  backend: Backend,
  ports: PortRange,
  nodes: readonly NodeView[],
): Promise<Connection[]> {
  const view = backend.view()
  const asked = peersOf(view.self, nodes).map(({ id }) => askForTargets(backend, id))
  const remote = (await Promise.all(asked)).flat()
  const samples = samplesOf(view, 'egress')
  const local = samples.length === 0 ? [] : await localTargets(backend, ports)
  const forInstances = [
    ...local.map((target) => ({ nodeId: view.self, target })),
    ...remote,
  ].filter(({ target }) => !isLoopback(target.host))
  const tested = await Promise.all([
    ...remote.map(
      async (each): Promise<Connection> => ({ ...each, result: await probe(each.target) }),
    ),
    ...samples.map((sample) => probeFrom(sample, forInstances)),
  ])
  // An instance that has ended meanwhile has lost its network.
  return tested
    .flat()
    .filter(({ from }) => from === undefined || view.allocation(from)?.state === 'running')
}

/** Each node tests the next ones in a ring, so each is also tested. */
function peersOf(self: string, nodes: readonly NodeView[]): NodeView[] {
  const isMeshed = (node: NodeView | undefined): boolean => node?.body?.mesh?.serves !== undefined
  const hasMesh = isMeshed(nodes.find(({ id }) => id === self))
  const ring = nodes.filter(({ state }) => state === 'alive').slice(0, examinedMax)
  const at = ring.findIndex(({ id }) => id === self) + 1
  return [...ring.slice(at), ...ring.slice(0, at)]
    .filter((node) => node.id !== self && (isMeshed(node) ? hasMesh : !node.body?.relays))
    .slice(0, peersMax)
}

/** An older agent has none. One that does not answer is reported by another rule. */
async function askForTargets(backend: Backend, nodeId: string): Promise<Destination[]> {
  const answer = ask(backend, nodeId, targetsPath, AbortSignal.timeout(askMs), askMs)
  const said = await answer.then(text).catch(() => '')
  return (readJson(said, targetsSchema)?.targets ?? []).map((target) => ({ nodeId, target }))
}

async function localTargets(backend: Backend, ports: PortRange): Promise<Target[]> {
  const view = backend.view()
  const own = await openHostPort(view, ports)
  if ((backend.servicePath?.().servicePath ?? 'host-ports') === 'host-ports') return own
  const { resolver, api } = rangeOf(view.nodeBody(view.self) ?? {})
  return [
    ...own,
    { kind: 'dns', host: resolver, port: 53 },
    { kind: 'service', host: api, port: 80 },
  ]
}

/** It is empty if the network cannot be entered, as without root. */
async function probeFrom(
  { allocation, network }: Sample,
  all: readonly Destination[],
): Promise<Connection[]> {
  const enter = ['timeout', String(proberSeconds), 'nsenter', `--net=${network}`]
  const targets = JSON.stringify(all.map(({ target }) => target))
  const said = await run([...enter, process.execPath, '--no-warnings', prober, targets]).catch(
    () => '[]',
  )
  return (JSON.parse(said) as Knocked[]).map((result, i) => ({
    ...all[i]!,
    from: allocation,
    result,
  }))
}
