/**
 * What Kubernetes stores in an object, and Starling only adds to its answers.
 *
 * - A claim or a PersistentVolume outlives its deletion while it is in use. Kubernetes shows that as a finalizer on
 *   each of them. Here it is stored only while a deleted PersistentVolume waits.
 * - The claim templates of a StatefulSet cannot change. With defaults in them, agents of earlier releases would reject
 *   the manifest that has created them.
 */
import { isEqual } from '../../shared/json.ts'
import { type Fields, type KubeObject, withMetadata, without } from './object.ts'

export const volumeProtection = 'kubernetes.io/pv-protection'

const finalizerOfKind = new Map([
  ['PersistentVolume', volumeProtection],
  ['PersistentVolumeClaim', 'kubernetes.io/pvc-protection'],
])

function finalizerOf({ apiVersion, kind }: KubeObject): string | undefined {
  return apiVersion === 'v1' ? finalizerOfKind.get(kind) : undefined
}

/** Returns them with their defaults, or undefined if the object has none. */
function claimTemplatesOf({ apiVersion, kind, spec }: KubeObject): Fields[] | undefined {
  if (apiVersion !== 'apps/v1' || kind !== 'StatefulSet') return undefined
  return spec.volumeClaimTemplates?.map((claim: Fields) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    ...claim,
    spec: { volumeMode: 'Filesystem', ...claim.spec },
    status: { phase: 'Pending', ...claim.status },
  }))
}

export function asShown(object: KubeObject): KubeObject {
  const volumeClaimTemplates = claimTemplatesOf(object)
  if (volumeClaimTemplates) return { ...object, spec: { ...object.spec, volumeClaimTemplates } }
  const finalizer = finalizerOf(object)
  const { finalizers = [] } = object.metadata
  if (finalizer === undefined || finalizers.includes(finalizer)) return object
  return withMetadata(object, { finalizers: [...finalizers, finalizer] })
}

/** Takes those additions out of what a client sends back. `live` is what the object replaces. */
export function asStored(object: KubeObject, live: KubeObject | undefined): KubeObject {
  const templates = claimTemplatesOf(object)
  if (templates && live && isEqual(templates, claimTemplatesOf(live))) {
    const { volumeClaimTemplates } = live.spec
    return { ...object, spec: { ...object.spec, volumeClaimTemplates } }
  }
  const finalizer = finalizerOf(object)
  if (finalizer === undefined || live?.metadata.finalizers?.includes(finalizer)) return object
  const finalizers = (object.metadata.finalizers ?? []).filter((each: string) => each !== finalizer)
  const metadata = without(object.metadata, 'finalizers')
  return { ...object, metadata: finalizers.length > 0 ? { ...metadata, finalizers } : metadata }
}
