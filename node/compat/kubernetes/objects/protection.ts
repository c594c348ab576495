/**
 * A claim or a PersistentVolume outlives its deletion while it is in use. Kubernetes shows that as a finalizer on each
 * of them. Here it is added to the answers, and is stored only while a deleted PersistentVolume waits.
 */
import { type KubeObject, withMetadata, without } from './object.ts'

export const volumeProtection = 'kubernetes.io/pv-protection'

const finalizerOfKind = new Map([
  ['PersistentVolume', volumeProtection],
  ['PersistentVolumeClaim', 'kubernetes.io/pvc-protection'],
])

function finalizerOf({ apiVersion, kind }: KubeObject): string | undefined {
  return apiVersion === 'v1' ? finalizerOfKind.get(kind) : undefined
}

export function withProtection(object: KubeObject): KubeObject {
  const finalizer = finalizerOf(object)
  const { finalizers = [] } = object.metadata
  if (finalizer === undefined || finalizers.includes(finalizer)) return object
  return withMetadata(object, { finalizers: [...finalizers, finalizer] })
}

/** Takes it out of what a client sends back, unless `live` has it stored. */
export function withoutProtection(object: KubeObject, live: KubeObject | undefined): KubeObject {
  const finalizer = finalizerOf(object)
  if (finalizer === undefined || live?.metadata.finalizers?.includes(finalizer)) return object
  const finalizers = (object.metadata.finalizers ?? []).filter((each: string) => each !== finalizer)
  const metadata = without(object.metadata, 'finalizers')
  return { ...object, metadata: finalizers.length > 0 ? { ...metadata, finalizers } : metadata }
}
