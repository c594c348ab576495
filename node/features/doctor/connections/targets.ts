/** What can be tested on this node. Each target really listens, so a firewall that rejects is found too. */
import { once } from 'node:events'
import { createServer } from 'node:net'
import PQueue from 'p-queue'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { nodeAddressIn } from '../../../../protocol/records/mesh-range.ts'
import { succeeds } from '../../../base/attempt.ts'
import { knock } from '../../../cluster/network/knock.ts'
import type { Target } from '../rules/facts.ts'
import { samplesOf } from './samples.ts'

export type PortRange = readonly [number, number]

const listenMs = 10_000
const localMs = 500
const portsTried = 64

const opening = new PQueue({ concurrency: 1 })
/** By address. All who ask within `listenMs` share one. */
const listeners = new Map<string, { readonly port: number; readonly timer: NodeJS.Timeout }>()

/** Returns the targets for other nodes. */
export async function offerTargets(view: ClusterView, ports: PortRange): Promise<Target[]> {
  const instances = samplesOf(view, 'ingress').flatMap(({ target }) => target ?? [])
  const results = await Promise.all(instances.map((each) => knock(each, localMs)))
  const { mesh, host = '' } = view.nodeBody(view.self) ?? {}
  const own = (await openHostPort(view, ports)).map((each) =>
    mesh?.serves ? each : { ...each, host },
  )
  return [...own, ...instances.filter((_, i) => results[i] === 'open')]
}

/** Listens for a moment where a process would. It is empty if no port is free. */
export async function openHostPort(view: ClusterView, ports: PortRange): Promise<Target[]> {
  const node = view.nodeBody(view.self)
  if (node === undefined) return []
  const host = node.mesh?.serves ? nodeAddressIn(node.mesh.serves) : (node.bindHost ?? node.host)
  await opening.add(async () => {
    if (!listeners.has(host)) await listen(view, host, ports)
  })
  const listener = listeners.get(host)
  listener?.timer.refresh()
  return listener === undefined ? [] : [{ kind: 'host-port', host, port: listener.port }]
}

async function listen(view: ClusterView, host: string, [first, last]: PortRange): Promise<void> {
  const placed = view.allocations({ member: view.self })
  const taken = new Set(placed.flatMap(({ body }) => Object.values(body.ports)))
  for (let port = last; port >= Math.max(first, last - portsTried); port--) {
    if (taken.has(port)) continue
    const server = createServer((socket) => socket.destroy()).on('error', () => undefined)
    if (!(await succeeds(once(server.listen(port, host).unref(), 'listening')))) continue
    const timer = setTimeout(() => {
      listeners.delete(host)
      server.close()
    }, listenMs)
    listeners.set(host, { port, timer: timer.unref() })
    return
  }
}
