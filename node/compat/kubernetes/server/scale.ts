/** The subresource `scale` of workloads and custom resources. */
import { isObject, type Json, own } from '../../shared/json.ts'
import type { Resource, ScalePaths } from '../kinds/resource.ts'
import { type Fields, type KubeObject, withMetadata } from '../objects/object.ts'
import { selectorText } from '../objects/selectors.ts'
import { patchObject } from '../patch/patch.ts'
import { checkFields } from '../schema/check.ts'
import { patchTypes } from '../schema/openapi.ts'
import { bodyOf, type Call, isApply, typeOf } from './call.ts'
import { findOrRefuse, shown } from './read.ts'
import type { Projection } from './review.ts'
import { change } from './write.ts'

export const scaleKind = { apiVersion: 'autoscaling/v1', kind: 'Scale' }

const ofWorkloads: ScalePaths = {
  specReplicasPath: '.spec.replicas',
  statusReplicasPath: '.status.replicas',
}

export const scaleHandlers = {
  GET: (call: Call) => scaleOf(call.resource, shown(findOrRefuse(call.store.state(), call))),
  PUT: (call: Call) => rescale(call, () => bodyOf(call)),
  PATCH: (call: Call) => {
    const type = isApply(call) ? patchTypes.merge : typeOf(call)
    return rescale(call, (live) => patchObject(scaleKind, live, bodyOf(call), type))
  },
}

function keysOf(path: string): string[] {
  return path.split('.').slice(1)
}

function valueAt(object: Json, path: string): Json | undefined {
  return keysOf(path).reduce<Json | undefined>(own, object)
}

function withValue(parent: Json | undefined, [key, ...rest]: readonly string[], value: Json): Json {
  if (key === undefined) return value
  return { ...(isObject(parent) && parent), [key]: withValue(own(parent, key), rest, value) }
}

function selectorOf({ scale }: Resource, object: KubeObject): Json | undefined {
  if (scale !== undefined)
    return scale.labelSelectorPath && valueAt(object, scale.labelSelectorPath)
  const { selector } = object.spec
  return selectorText(
    object.kind === 'ReplicationController' ? { matchLabels: selector } : selector,
  )
}

function scaleOf(resource: Resource, object: KubeObject): KubeObject {
  const { specReplicasPath, statusReplicasPath } = resource.scale ?? ofWorkloads
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata
  const selector = selectorOf(resource, object)
  return {
    ...scaleKind,
    metadata: { name, ...(namespace && { namespace }), uid, resourceVersion, creationTimestamp },
    spec: { replicas: valueAt(object, specReplicasPath) ?? 0 },
    status: { replicas: valueAt(object, statusReplicasPath) ?? 0, ...(selector && { selector }) },
  }
}

function withScale(resource: Resource, object: KubeObject, scale: Json): KubeObject {
  const { metadata, spec }: Fields = checkFields(scaleKind, scale, 'Ignore').object
  const { resourceVersion } = metadata
  const keys = keysOf((resource.scale ?? ofWorkloads).specReplicasPath)
  const scaled = withValue(object, keys, spec.replicas ?? 0) as KubeObject
  return resourceVersion ? withMetadata(scaled, { resourceVersion }) : scaled
}

async function rescale(call: Call, wanted: (live: KubeObject) => Json): Promise<KubeObject> {
  const { resource } = call
  const projection: Projection = {
    of: (object) => scaleOf(resource, object),
    onto: (object, scale) => withScale(resource, object, scale),
  }
  const rescaled = (live: KubeObject) => projection.onto(live, wanted(projection.of(live)))
  return projection.of(await change(call, rescaled, projection))
}
