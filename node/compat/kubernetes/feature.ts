/** The Kubernetes API. */
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import type { Caller } from '../../api/auth/caller.ts'
import type { Context, Feature } from '../../api/feature.ts'
import type { FindLostObjects } from '../../features/conflicts/restoration.ts'
import type { LoadRouteSource } from '../../features/ingress/table/read.ts'
import type { FolderLabels } from '../../features/network-policy/workloads.ts'
import { PodLogsWatcher } from './logs/watcher.ts'
import { kubernetesDoor } from './mount.ts'

export interface KubernetesFeature extends Feature {
  /** Rejects unless the caller may use the service accounts and the node ports of the job. */
  admitJob(caller: Caller, job: JobSpec): Promise<void>
  /** Whether a ClusterRoleBinding lets the caller read the metrics of agents. */
  mayReadMetrics(caller: Caller): Promise<boolean>
  /** Finds the ConfigMaps and Secrets that have lost a merge. */
  readonly lostObjects: FindLostObjects
  /** Reads the routes of Ingress objects. */
  readonly loadRouteSource: LoadRouteSource
  /** Reads the labels of namespaces. */
  loadFolderLabels(): Promise<FolderLabels>
}

export function kubernetesFeature(context: Context): KubernetesFeature {
  const { backend, onError } = context
  const logs = new PodLogsWatcher(context)
  const { serve, admitJob, mayReadMetrics, lostObjects } = kubernetesDoor(backend, onError)
  return {
    plugins: [serve],
    admitJob,
    mayReadMetrics,
    lostObjects,
    start: () => logs.follow(),
    onEvent: () => logs.follow(),
    onRecordsChanged: () => logs.follow(),
    stop: () => logs.stop(),
    async loadRouteSource(source) {
      const { loadIngressObjects } = await import('./store/ingresses.ts')
      return loadIngressObjects(source)
    },
    async loadFolderLabels() {
      const { loadFolderLabels } = await import('./store/folder-labels.ts')
      return loadFolderLabels(backend)
    },
  }
}
