/** The Kubernetes API. */

import { existsSync } from 'node:fs'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import type { Caller } from '../../api/auth/caller.ts'
import type { Context, Feature } from '../../api/feature.ts'
import { Controller } from '../../base/controller/controller.ts'
import type { FindLostObjects } from '../../features/conflicts/restoration.ts'
import type { DeletionGate } from '../../features/deletions/gate.ts'
import type { Restore } from '../../features/deletions/routes.ts'
import type { LoadRouteSource } from '../../features/ingress/table/read.ts'
import type { FolderLabels } from '../../features/network-policy/workloads.ts'
import { podLogsIn } from '../../tasks/runtime/docker/log-mounts.ts'
import type { PodLogs } from './logs/pod-logs.ts'
import { kubernetesDoor } from './mount.ts'
import { mustRunControllers } from './store/acting.ts'

export interface KubernetesFeature extends Feature {
  /** Rejects unless the caller may use the service accounts and the node ports of the job. */
  admitJob(caller: Caller, job: JobSpec): Promise<void>
  /** Whether a ClusterRoleBinding lets the caller read the metrics of agents. */
  mayReadMetrics(caller: Caller): Promise<boolean>
  /** Finds the ConfigMaps and Secrets that have lost a merge. */
  readonly lostObjects: FindLostObjects
  /** Restores an object that the garbage collector has deleted. */
  readonly restore: Restore
  /** Reads the routes of Ingress objects. */
  readonly loadRouteSource: LoadRouteSource
  /** Reads the labels of namespaces. */
  loadFolderLabels(): Promise<FolderLabels>
}

export function kubernetesFeature(context: Context, gate: DeletionGate): KubernetesFeature {
  const { backend, onError, controllers, view } = context
  const { serve, admitJob, mayReadMetrics, lostObjects, load } = kubernetesDoor(
    backend,
    onError,
    controllers,
    gate,
  )
  const loader = new Controller({
    name: 'kubernetes-loader',
    isNeeded: () => view().keys(kinds.document.prefix).length > 0,
    afterChangeMs: 5000,
    // The owner can change without a record.
    resyncMs: 30_000,
    async reconcile() {
      if (!mustRunControllers(view())) return
      await load()
      loader.stop()
    },
  })
  let logs: PodLogs | undefined
  const logWriter = new Controller({
    name: 'kubernetes-pod-logs',
    afterChangeMs: 500,
    async reconcile() {
      // The runtime makes the directory for the first container that mounts it.
      const root = podLogsIn(context.dataDir)
      if (logs === undefined && !existsSync(root)) return undefined
      logs ??= new (await import('./logs/pod-logs.ts')).PodLogs(backend, root, onError)
      const isWanted = !backend.ready() || (await logs.reconcile())
      return isWanted ? { requeueAfterMs: 1000 } : undefined
    },
  })
  return {
    plugins: [serve],
    admitJob,
    mayReadMetrics,
    lostObjects,
    controllers: [loader, logWriter],
    async stop() {
      logWriter.stop()
      await logWriter.idle()
      await logs?.stop()
    },
    async restore(entry) {
      const { store } = await load()
      const { restoreCopy } = await import('./controllers/copies.ts')
      await restoreCopy(store, gate.log, entry)
    },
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
