/** What is served below an object, such as `deployments/web/scale`. Discovery lists what stands in this table. */
import { callerOf } from '../../../api/auth/caller.ts'
import { type HeldPod, justEnded } from '../kinds/pods.ts'
import type { Resource } from '../kinds/resource.ts'
import { builtInKind } from '../objects/groups.ts'
import type { Fields } from '../objects/object.ts'
import { badRequest } from '../schema/status-error.ts'
import { answerStream, type StreamName } from '../streams/streams.ts'
import { scalableKinds } from '../translate/autoscaler.ts'
import { requireAccountsHeld } from './authorize.ts'
import type { Call } from './call.ts'
import { evict } from './delete.ts'
import { createToken } from './impersonation.ts'
import { proxyToNode } from './node-metrics.ts'
import { presentOne } from './present.ts'
import { find, findOrRefuse, shown } from './read.ts'
import { scaleHandlers, scaleKind } from './scale.ts'
import { patch, replace } from './write.ts'

/** Returns the body of the answer, or `call.reply` if it answers by itself. */
export type Handler = (call: Call) => unknown

export interface Subresource {
  readonly name: string
  /** The kinds that have it. */
  readonly of: readonly string[]
  /** What is sent and answered, if that is not the object itself. */
  readonly kind?: { readonly apiVersion: string; readonly kind: string }
  /** A path may follow its name. */
  readonly hasPath?: boolean
  /** The key is the HTTP method. */
  readonly handlers: { readonly [method: string]: Handler }
}

export const verbOfMethod: Fields = { GET: 'get', POST: 'create', PUT: 'update', PATCH: 'patch' }

const scale: Subresource = {
  name: 'scale',
  of: scalableKinds,
  kind: scaleKind,
  handlers: scaleHandlers,
}

const storedStatus: Subresource = {
  name: 'status',
  of: [],
  handlers: { GET: get, PUT: replace, PATCH: patch },
}

const subresources: readonly Subresource[] = [
  scale,
  {
    name: 'eviction',
    of: ['Pod'],
    kind: { apiVersion: 'policy/v1', kind: 'Eviction' },
    handlers: { POST: evict },
  },
  {
    name: 'token',
    of: ['ServiceAccount'],
    kind: { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest' },
    handlers: { POST: (call) => createToken(call) },
  },
  { name: 'proxy', of: ['Node'], hasPath: true, handlers: { GET: proxyToNode } },
  { name: 'log', of: ['Pod'], handlers: { GET: stream } },
  ...['exec', 'attach', 'portforward'].map((name) => ({
    name,
    of: ['Pod'],
    handlers: { GET: stream, POST: stream },
  })),
]

export function subresourcesOf(resource: Resource): Subresource[] {
  return [
    ...(resource.status === 'subresource' ? [storedStatus] : []),
    ...(resource.scale === undefined ? [] : [scale]),
    ...subresources.filter(({ of }) => of.includes(builtInKind(resource))),
  ]
}

export function get(call: Call): Fields {
  const state = call.store.state()
  return presentOne(call, shown(findOrRefuse(state, call)), state.now)
}

async function stream(call: Call): Promise<unknown> {
  const { backend, request, reply, query, namespace, name: pod = '', subresource } = call
  const state = call.store.state()
  // All containers of a pod share their ports.
  const first = () => findOrRefuse(state, call).object.spec.containers[0].name
  const container = subresource === 'portforward' ? first() : query.get('container')
  const held =
    subresource === 'log' ? (find(state, call) ?? justEnded(state, namespace!, pod)) : undefined
  const found = (held ?? findOrRefuse(state, call)) as HeldPod
  const ref = findContainer(found, container)
  if (subresource !== 'log') requireAccountsHeld(state, callerOf(request), found.instance.job)
  await answerStream(subresource as StreamName, { backend, request, reply, pod, ref })
  return reply
}

/**
 * Returns the allocation and the task of a pod's container. The name may be left out if it has only one.
 * Throws 400 if it has no such container, or no node yet.
 */
function findContainer({ object, instance }: HeldPod, container: string | null) {
  const { name } = instance
  const namesOf = (containers: Fields[] = []): string[] => containers.map((each) => each.name)
  const main = namesOf(object.spec.containers)
  const all = [...main, ...namesOf(object.spec.initContainers)]
  const task = container || (main.length === 1 ? main[0] : undefined)
  if (task === undefined)
    throw badRequest(
      `a container name must be specified for pod ${name}, choose one of: [${all.join(' ')}]`,
    )
  if (!all.includes(task)) throw badRequest(`container ${task} is not valid for pod ${name}`)
  if (instance.allocation === undefined)
    throw badRequest(`pod ${name} does not have a host assigned`)
  return { allocation: instance.allocation.body.id, task }
}
