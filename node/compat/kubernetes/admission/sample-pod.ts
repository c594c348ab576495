/** The pod that Kubernetes would show to a webhook, and the way back from what the webhook has made of it. */
import { type Fields, type KubeObject, ownedBy, templateIn, without } from '../objects/object.ts'

const tokenVolume = 'kube-api-access-starling'
const tokenPath = '/var/run/secrets/kubernetes.io/serviceaccount'
const containerLists = ['initContainers', 'containers']

/** Returns the fields with this list, or without it if it is empty. */
function withList(fields: Fields, name: string, list: readonly Fields[]): Fields {
  return list.length > 0 ? { ...fields, [name]: list } : without(fields, name)
}

function withContainers(spec: Fields, change: (container: Fields) => Fields): Fields {
  const lists = containerLists.filter((name) => spec[name] !== undefined)
  return { ...spec, ...Object.fromEntries(lists.map((name) => [name, spec[name].map(change)])) }
}

/** Injectors copy the mount of the service account's token into their sidecars, and fail if there is none. */
export function withAccount(pod: KubeObject): KubeObject {
  const spec = { serviceAccountName: pod.spec.serviceAccount ?? 'default', ...pod.spec }
  if (spec.automountServiceAccountToken === false) return { ...pod, spec }
  const mount = { name: tokenVolume, mountPath: tokenPath, readOnly: true }
  const mounted = withContainers(spec, (container) => {
    const mounts: Fields[] = container.volumeMounts ?? []
    const isTaken = mounts.some(({ mountPath }) => mountPath === tokenPath)
    return isTaken ? container : { ...container, volumeMounts: [...mounts, mount] }
  })
  const sources = [{ serviceAccountToken: { expirationSeconds: 3607, path: 'token' } }]
  const volume = { name: tokenVolume, projected: { defaultMode: 0o644, sources } }
  return { ...pod, spec: { ...mounted, volumes: [...(spec.volumes ?? []), volume] } }
}

/** Starling gives each container the token by itself. `written` is the pod that `withAccount` got. */
export function withoutAccount(pod: KubeObject, written: KubeObject): KubeObject {
  const others = (list: Fields[] = []) => list.filter(({ name }) => name !== tokenVolume)
  const unmounted = withContainers(pod.spec, (each) =>
    withList(each, 'volumeMounts', others(each.volumeMounts)),
  )
  const spec = withList(unmounted, 'volumes', others(pod.spec.volumes))
  const isAdded =
    !written.spec.serviceAccountName &&
    spec.serviceAccountName === withAccount(written).spec.serviceAccountName
  return { ...pod, spec: isAdded ? without(spec, 'serviceAccountName') : spec }
}

function claimVolumes({ metadata, spec }: KubeObject): Fields[] {
  return (spec.volumeClaimTemplates ?? []).map(({ metadata: { name } }: Fields) => ({
    name,
    persistentVolumeClaim: { claimName: `${name}-${metadata.name}-0` },
  }))
}

/** Returns a pod that stands for all pods of the workload. Only that of a StatefulSet has a name. */
export function samplePod(workload: KubeObject): KubeObject {
  const { metadata, spec } = templateIn(workload)
  const { name, namespace } = workload.metadata
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      ...metadata,
      ...(workload.kind === 'StatefulSet' && { name: `${name}-0` }),
      generateName: `${name}-`,
      namespace,
      ownerReferences: ownedBy(workload),
    },
    spec: withList(spec, 'volumes', [...(spec.volumes ?? []), ...claimVolumes(workload)]),
  }
}

export function templateOfSample(workload: KubeObject, pod: KubeObject): Fields {
  const { labels, annotations } = pod.metadata
  const added = claimVolumes(workload)
  const isOwn = ({ name, persistentVolumeClaim }: Fields): boolean =>
    !added.some(
      (each) =>
        each.name === name &&
        each.persistentVolumeClaim.claimName === persistentVolumeClaim?.claimName,
    )
  return {
    metadata: {
      ...without(templateIn(workload).metadata, 'labels', 'annotations'),
      ...(labels && { labels }),
      ...(annotations && { annotations }),
    },
    spec: withList(pod.spec, 'volumes', (pod.spec.volumes ?? []).filter(isOwn)),
  }
}
