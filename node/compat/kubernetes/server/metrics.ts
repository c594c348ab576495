/** `metrics.k8s.io`, for `kubectl top`. Pods are measured when they are asked for, and nodes tell by gossip. */

import { usageOf } from '../../../api/usage.ts'
import { signalOf } from '../../../http/stream.ts'
import { type HeldNode, nodes } from '../kinds/nodes.ts'
import { type HeldPod, pods } from '../kinds/pods.ts'
import type { Resource } from '../kinds/resource.ts'
import { type Fields, type KubeObject, namedBy, timeAt } from '../objects/object.ts'
import { noSuchPath, notFound } from '../objects/refusals.ts'
import { canonicalQuantity } from '../schema/quantity.ts'
import { type Asked, warn } from './call.ts'
import { find, selectionOf } from './read.ts'
import { scanAll } from './scan.ts'

const apiVersion = 'metrics.k8s.io/v1beta1'
/** The CPU is an average over at least this time. */
const window = '5s'

type Measured = readonly [KubeObject, Fields]

export const metrics = [
  metricsOf(nodes, 'NodeMetrics', (_, held) => measureNodes(held as HeldNode[])),
  metricsOf(pods, 'PodMetrics', (asked, held) => measurePods(asked, held as HeldPod[])),
]

function metricsOf(
  resource: Resource,
  kind: string,
  measure: (asked: Asked, held: unknown[]) => Measured[] | Promise<Measured[]>,
) {
  const naming = { apiVersion, kind, plural: resource.plural }
  const GET = async (asked: Asked) => {
    if (asked.subresource !== undefined) throw noSuchPath()
    const state = asked.store.state()
    const timestamp = timeAt(state.now)
    const call = { ...asked, resource }
    const selected = await scanAll(call, selectionOf(call))
    const held = await asked.store
      .reading()
      .flatMap(selected.values(), ({ object }, current) =>
        [find(current, { resource, ...namedBy(object) }) ?? []].flat(),
      )
    const items = (await measure(asked, held)).map(([object, figures]) => {
      const { name, namespace, labels } = object.metadata
      const metadata = { name, namespace, labels, creationTimestamp: timestamp }
      return { metadata, timestamp, window, ...figures }
    })
    if (asked.name === undefined) return { apiVersion, kind: `${kind}List`, metadata: {}, items }
    if (items.length === 0) throw notFound(naming, asked.name)
    return { apiVersion, kind, ...items[0] }
  }
  return { ...naming, isGlobal: !!resource.isGlobal, verbs: ['get', 'list'], handlers: { GET } }
}

/** The arguments are millicores and MiB. */
function quantities({ cpu, memory }: { readonly cpu: number; readonly memory: number }) {
  return {
    cpu: canonicalQuantity(`${Math.round(1000 * cpu)}u`),
    memory: `${Math.round(1024 * memory)}Ki`,
  }
}

/** What a node uses is the sum of its tasks. */
function measureNodes(held: readonly HeldNode[]): Measured[] {
  const present = held.filter(({ node }) => node.state !== 'down')
  return present.map(({ object, node }) => [object, { usage: quantities(node.used) }])
}

async function measurePods(asked: Asked, held: readonly HeldPod[]): Promise<Measured[]> {
  const running = held.filter(({ instance }) => instance.allocation?.state === 'running')
  const allocations = running.map(({ instance }) => instance.allocation!)
  const usage = await usageOf(asked.backend, allocations, undefined, signalOf(asked.reply))
  const missing = usage.missing.map(({ node, reason }) => `pods on ${node} are missing: ${reason}`)
  warn(asked, missing)
  const tasksOf = new Map(usage.items.map(({ allocation, tasks }) => [allocation, tasks]))
  return running.flatMap(({ object, instance }): Measured[] => {
    const tasks = tasksOf.get(instance.allocation!.body.id) ?? []
    const containers = tasks.map((task) => ({ name: task.name, usage: quantities(task) }))
    return containers.length === 0 ? [] : [[object, { containers }]]
  })
}
