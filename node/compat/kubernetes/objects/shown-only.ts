/**
 * What Kubernetes stores in an object, and Starling only adds to its answers.
 *
 * - A claim or a PersistentVolume outlives its deletion while it is in use. Kubernetes shows that as a finalizer on
 *   each of them. Here it is stored only while a deleted PersistentVolume waits.
 * - The claim templates of a StatefulSet cannot change. With defaults in them, agents of earlier releases would reject
 *   the manifest that has created them.
 * - A Pod has the default account and two tolerations, which change nothing about its job.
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

const defaultTolerations = ['not-ready', 'unreachable'].map((name) => ({
  key: `node.kubernetes.io/${name}`,
  operator: 'Exists',
  effect: 'NoExecute',
  tolerationSeconds: 300,
}))

function isPod({ apiVersion, kind }: KubeObject): boolean {
  return apiVersion === 'v1' && kind === 'Pod'
}

function addedTolerations({ tolerations = [] }: Fields): Fields[] {
  return defaultTolerations.filter(({ key, effect }) =>
    tolerations.every(
      (own: Fields) => (own.key || key) !== key || (own.effect || effect) !== effect,
    ),
  )
}

function shownPodSpec(spec: Fields): Fields {
  const account = spec.serviceAccountName || spec.serviceAccount || 'default'
  const tolerations = [...(spec.tolerations ?? []), ...addedTolerations(spec)]
  return { serviceAccountName: account, serviceAccount: account, ...spec, tolerations }
}

function storedPodSpec(spec: Fields, live: Fields): Fields {
  const [shown, added] = [shownPodSpec(live), addedTolerations(live)]
  const tolerations = ((spec.tolerations ?? []) as Fields[]).filter(
    (own) => !added.some((each) => isEqual(each, own)),
  )
  const unset = ['serviceAccountName', 'serviceAccount'].filter(
    (field) => live[field] === undefined && spec[field] === shown[field],
  )
  const isListed = tolerations.length > 0 || live.tolerations !== undefined
  return { ...without(spec, 'tolerations', ...unset), ...(isListed && { tolerations }) }
}

export function asShown(object: KubeObject): KubeObject {
  if (isPod(object)) return { ...object, spec: shownPodSpec(object.spec) }
  const volumeClaimTemplates = claimTemplatesOf(object)
  if (volumeClaimTemplates) return { ...object, spec: { ...object.spec, volumeClaimTemplates } }
  const finalizer = finalizerOf(object)
  const { finalizers = [] } = object.metadata
  if (finalizer === undefined || finalizers.includes(finalizer)) return object
  return withMetadata(object, { finalizers: [...finalizers, finalizer] })
}

/** Takes those additions out of what a client sends back. `live` is what the object replaces. */
export function asStored(object: KubeObject, live: KubeObject | undefined): KubeObject {
  if (live && isPod(object)) return { ...object, spec: storedPodSpec(object.spec ?? {}, live.spec) }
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
