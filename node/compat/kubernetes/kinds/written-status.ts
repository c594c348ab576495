/**
 * Lets clients write the parts of a built-in kind's status that are not computed: the address of a load balancer, and
 * conditions of their own. Those are a document beside the object, so writing them never touches a job.
 */
import { isEqual } from '../../shared/json.ts'
import { type Fields, type KubeObject, namedBy, withMetadata, without } from '../objects/object.ts'
import { documentOf, type Stored, statusPluralOf } from '../store/documents.ts'
import type { State } from '../store/state.ts'
import type { Plan } from '../store/submit.ts'
import type { Held, Resource } from './resource.ts'

/** The fields besides `conditions` that clients own. The other kinds have a status, too, or at least accept one. */
const ownedFields: { readonly [kind: string]: readonly string[] } = {
  Service: ['loadBalancer'],
  Ingress: ['loadBalancer'],
  PersistentVolume: ['phase', 'message', 'reason', 'lastPhaseTransitionTime'],
}
const otherKinds =
  `Pod Node Namespace Deployment StatefulSet DaemonSet ReplicaSet ReplicationController Job CronJob
  PersistentVolumeClaim HorizontalPodAutoscaler PodDisruptionBudget ResourceQuota`.split(/\s+/)

/** These are computed, also while an object does not have them. Clients wait for them. */
const computedConditions =
  `Ready ContainersReady Initialized PodScheduled Available Progressing Complete Failed
  Suspended AbleToScale ScalingActive ScalingLimited DisruptionAllowed`.split(/\s+/)

interface HeldWithStatus extends Held {
  /** What the status would be if no client had written any. */
  readonly computedStatus: Fields
}

/** Returns the resource as it is if its kind has no status. */
export function withWrittenStatus(of: Resource): Resource {
  if (!Object.hasOwn(ownedFields, of.kind) && !otherKinds.includes(of.kind)) return of
  const documentFor = (object: KubeObject) => documentOf(statusPluralOf(of.plural), namedBy(object))
  return {
    ...of,
    status: 'subresource',
    objectsAt: (state, stem) =>
      of
        .objectsAt(state, stem)
        .map((held) => merged(held, state.documents.get(documentFor(held.object)))),
    write: (state, object, held) => of.write!(state, withoutStatus(object), held),
    writeStatus: (state, object, held) =>
      writeStatus(state, documentFor(object), object, held as HeldWithStatus),
    remove(state, held, how) {
      const plan = of.remove!(state, held, how)
      const own = state.put(documentFor(held.object), null).map((each) => without(each, 'ifStamp'))
      return own.length === 0 ? plan : { ...plan, documents: [...(plan.documents ?? []), ...own] }
    },
  }
}

function isOfStatus({ subresource }: Fields): boolean {
  return subresource === 'status'
}

function withoutStatus(object: KubeObject): KubeObject {
  const managedFields = ((object.metadata.managedFields ?? []) as Fields[]).filter(
    (each) => !isOfStatus(each),
  )
  const metadata = {
    ...without(object.metadata, 'managedFields'),
    ...(managedFields.length > 0 && { managedFields }),
  }
  return { ...without(object, 'status'), metadata }
}

function merged(held: Held, stored: Stored | undefined): HeldWithStatus {
  const { object } = held
  const computedStatus = object.status ?? (object.kind === 'Ingress' ? { loadBalancer: {} } : {})
  const own = stored?.content().object
  if (own === undefined || own.metadata.uid !== object.metadata.uid)
    return {
      ...held,
      computedStatus,
      object: object.status ? object : { ...object, status: computedStatus },
    }
  const written = writtenPart(object.kind, own.status ?? {}, computedStatus)
  const conditions = [...(computedStatus.conditions ?? []), ...(written.conditions ?? [])]
  const status = { ...computedStatus, ...written, ...(conditions.length > 0 && { conditions }) }
  const owners = [...(object.metadata.managedFields ?? []), ...(own.metadata.managedFields ?? [])]
  return {
    ...held,
    computedStatus,
    written: Math.max(held.written, stored!.stamp),
    object: withMetadata({ ...object, status }, owners.length > 0 ? { managedFields: owners } : {}),
  }
}

function writtenPart(kind: string, status: Fields, computed: Fields): Fields {
  const isComputed = ({ type }: Fields): boolean =>
    (kind !== 'Service' && computedConditions.includes(type)) ||
    computed.conditions?.some((each: Fields) => each.type === type)
  const conditions = ((status.conditions ?? []) as Fields[]).filter((each) => !isComputed(each))
  const fields = (ownedFields[kind] ?? []).filter(
    (name) =>
      status[name] !== undefined &&
      !isEqual(status[name], computed[name]) &&
      !isEqual(status[name], {}),
  )
  return {
    ...Object.fromEntries(fields.map((name) => [name, status[name]])),
    ...(conditions.length > 0 && { conditions }),
  }
}

function writeStatus(
  state: State,
  document: string,
  object: KubeObject,
  held: HeldWithStatus,
): Plan {
  const [status, before] = [object, held.object].map((each) =>
    writtenPart(object.kind, each.status ?? {}, held.computedStatus),
  ) as [Fields, Fields]
  const warning =
    'this part of the status is computed, so the change is ignored: write conditions of your own type'
  const isIgnored = isEqual(status, before) && !isEqual(object.status, held.object.status)
  const managedFields = ((object.metadata.managedFields ?? []) as Fields[]).filter(isOfStatus)
  const metadata = { ...namedBy(object), uid: object.metadata.uid, managedFields }
  const content = { object: { apiVersion: 'v1', kind: 'Status', metadata, status } }
  // An empty status stays as a document, so that the `resourceVersion` does not go back.
  const isNothing = isEqual(status, before) && Object.keys(status).length === 0
  return {
    documents: isNothing ? [] : state.put(document, content),
    warnings: isIgnored ? [warning] : [],
  }
}
