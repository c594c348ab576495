/** The kinds that are only stored. A write is told if Kubernetes would do more with the object. */
import { volumeProtection } from '../objects/shown-only.ts'
import type { State } from '../store/state.ts'
import { terms } from '../store/terms.ts'
import { age } from './columns.ts'
import { type Resource, storedKind } from './resource.ts'

const noVolumes = 'it does nothing: a claim gets a directory on the node of its first pod'
const onlyPaths = 'only a hostPath of it can be mounted, and each node has its own'
const networking = 'networking.k8s.io/v1'

function kept(
  apiVersion: string,
  kind: string,
  warning: string | undefined,
  more: Partial<Resource> = {},
): Resource {
  const plural = kind.toLowerCase().replace(/s$/, 'se').replace(/y$/, 'ie')
  return {
    ...storedKind(apiVersion, kind, `${plural}s`, warning),
    source: 'documents',
    columns: [age],
    ...more,
  }
}

/** Whether a claim has the PersistentVolume with this name. */
export function isBound(state: State, volume: string): boolean {
  return state.documents.index.countWith(terms.boundTo(volume)) > 0
}

export const storedOnly: readonly Resource[] = [
  kept(networking, 'IngressClass', undefined, { isGlobal: true }),
  kept('v1', 'PersistentVolume', onlyPaths, {
    isGlobal: true,
    shortNames: ['pv'],
    finalizerOf: (state, { object }) =>
      isBound(state, object.metadata.name) ? volumeProtection : undefined,
  }),
  kept('storage.k8s.io/v1', 'StorageClass', noVolumes, { isGlobal: true, shortNames: ['sc'] }),
  kept('v1', 'LimitRange', 'it gives neither defaults nor limits', { shortNames: ['limits'] }),
  kept('v1', 'PodTemplate', undefined),
  kept('coordination.k8s.io/v1', 'Lease', undefined),
]
