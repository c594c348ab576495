/** What is served below an object, such as `deployments/web/scale`. Discovery lists what stands in this table. */
import { callerOf } from '../../../api/auth/caller.ts'
import type { Json } from '../../shared/json.ts'
import { type HeldPod, justEnded } from '../kinds/pods.ts'
import type { Resource } from '../kinds/resource.ts'
import type { Fields, KubeObject } from '../objects/object.ts'
import { selectorText } from '../objects/selectors.ts'
import { patchObject } from '../patch/patch.ts'
import { checkFields } from '../schema/check.ts'
import { badRequest } from '../schema/status-error.ts'
import { answerStream, type StreamName } from '../streams/streams.ts'
import { scalableKinds } from '../translate/autoscaler.ts'
import { requireAccountsHeld } from './authorize.ts'
import { bodyOf, type Call } from './call.ts'
import { evict } from './delete.ts'
import { createToken } from './impersonation.ts'
import { presentOne } from './present.ts'
import { find, findOrRefuse, shown } from './read.ts'
import { change, isApply, typeOf } from './write.ts'

/** Returns the body of the answer, or `call.reply` if it answers by itself. */
export type Handler = (call: Call) => unknown

export interface Subresource {
  readonly name: string
  /** The kinds that have it. */
  readonly of: readonly string[]
  /** What is sent and answered, if that is not the object itself. */
  readonly kind?: { readonly apiVersion: string; readonly kind: string }
  /** The key is the HTTP method. */
  readonly handlers: { readonly [method: string]: Handler }
}

const scale = { apiVersion: 'autoscaling/v1', kind: 'Scale' }

const subresources: readonly Subresource[] = [
  {
    name: 'status',
    of: [...scalableKinds, 'Pod', 'DaemonSet', 'Job', 'CronJob', 'Service', 'Node', 'Namespace'],
    handlers: { GET: get },
  },
  {
    ...{ name: 'scale', of: scalableKinds, kind: scale },
    handlers: {
      GET: (call) => scaleOf(shown(findOrRefuse(call.store.state(), call))),
      PUT: (call) => rescale(call, () => bodyOf(call)),
      PATCH: (call) =>
        rescale(call, (live) =>
          patchObject(
            scale,
            live,
            bodyOf(call),
            isApply(call) ? 'application/merge-patch+json' : typeOf(call),
          ),
        ),
    },
  },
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
  { name: 'log', of: ['Pod'], handlers: { GET: stream } },
  ...['exec', 'attach', 'portforward'].map((name) => ({
    name,
    of: ['Pod'],
    handlers: { GET: stream, POST: stream },
  })),
]

export function subresourcesOf({ kind }: Resource): Subresource[] {
  return subresources.filter(({ of }) => of.includes(kind))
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

function scaleOf({ kind, metadata, spec, status }: KubeObject): KubeObject {
  const { name, namespace, uid, resourceVersion, creationTimestamp } = metadata
  const selector = selectorText(
    kind === 'ReplicationController' ? { matchLabels: spec.selector } : spec.selector,
  )
  return {
    ...{
      ...scale,
      metadata: { name, namespace: namespace!, uid, resourceVersion, creationTimestamp },
    },
    ...{ spec: { replicas: spec.replicas }, status: { replicas: status.replicas, selector } },
  }
}

async function rescale(call: Call, wanted: (live: KubeObject) => Json): Promise<KubeObject> {
  const changed = await change(call, (live) => {
    const { metadata, spec }: Fields = checkFields(scale, wanted(scaleOf(live)), 'Ignore').object
    const seen = metadata.resourceVersion && { resourceVersion: metadata.resourceVersion }
    return {
      ...live,
      metadata: { ...live.metadata, ...seen },
      spec: { ...live.spec, replicas: spec.replicas ?? 0 },
    }
  })
  return scaleOf(changed)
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
