/** Counts the changes of an object in `metadata.generation`, for the kinds that have one in Kubernetes. */
import { isEqual, type Json } from '../../shared/json.ts'
import type { KindName } from '../schema/types.ts'
import { isCustom } from './groups.ts'
import { type KubeObject, withMetadata, without } from './object.ts'

export const revisionAnnotation = 'deployment.kubernetes.io/revision'
/** A DaemonSet counts the changes of its template in this annotation. */
export const templateGeneration = 'deprecated.daemonset.template.generation'

const uncounted = /^(Node|Namespace|Service|PersistentVolume.*|APIService)$/
/** Earlier releases gave these a generation. An object that has one goes on counting. */
const formerlyCounted = /^(HorizontalPodAutoscaler|Lease|LimitRange|ResourceQuota)$/
/** Other kinds count their `spec`. */
const countedWhole = /^(EndpointSlice|PodTemplate|PriorityClass)$/

/** Returns the part of the object whose changes count, if it has a generation. */
function countedPartOf(kind: KindName, object: KubeObject): Json | undefined {
  const { metadata, spec, webhooks } = object
  if (isCustom(kind))
    return without(object, 'metadata', ...(kind.status === 'inline' ? [] : ['status']))
  if (uncounted.test(kind.kind)) return undefined
  if (formerlyCounted.test(kind.kind) && metadata.generation === undefined) return undefined
  if (countedWhole.test(kind.kind)) return without(object, 'metadata')
  if (kind.kind !== 'Deployment') return spec ?? webhooks
  return [spec, without(metadata.annotations ?? {}, revisionAnnotation)]
}

export function withGeneration(kind: KindName, object: KubeObject, live?: KubeObject): KubeObject {
  const isDaemonSet = kind.kind === 'DaemonSet' && !isCustom(kind)
  const next = isDaemonSet ? withTemplateGeneration(object, live) : object
  const counted = countedPartOf(kind, next)
  if (counted === undefined || isEqual(counted, live && countedPartOf(kind, live))) return next
  return withMetadata(next, { generation: (live?.metadata.generation ?? 0) + 1 })
}

function withTemplateGeneration(set: KubeObject, live: KubeObject | undefined): KubeObject {
  const before = live ? Number(live.metadata.annotations?.[templateGeneration]) || 1 : 0
  const count = isEqual(set.spec.template, live?.spec.template) ? before : before + 1
  const annotations = { ...set.metadata.annotations, [templateGeneration]: String(count) }
  return withMetadata(set, { annotations })
}
