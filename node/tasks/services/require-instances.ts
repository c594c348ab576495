/** With shards, subscribes to the jobs whose instances go into the values of a task: peers, endpoints and services. */
import type { JobId } from '../../../protocol/base/id.ts'
import type { ServiceView } from '../../../protocol/contract/service.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { jobKey } from '../../../protocol/discovery/holders.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import { shardsKey } from '../../../protocol/shards/setting.ts'
import { shardedJobsOf } from '../../../protocol/views/sharded-service.ts'
import { RuntimeFailure } from '../runtime/runtime.ts'
import { askedOffers, asksForPeers } from './peers.ts'
import type { Resolver } from './resolver/resolver.ts'
import { atAddress, servicesNamed, servicesNear } from './service-variables.ts'

export interface InstanceReader {
  readonly job: JobId
  readonly task: TaskSpec
  /** It is about to start, so it also gets the variables of the services that it does not name. */
  readonly isStarting: boolean
}

/** A failover must not depend on services that the task may never call. */
const unnamedMs = 5000

/** Throws while one of the jobs is unknown. `hasAddresses` says whether this machine serves virtual IPs. */
export function requireInstances(
  view: ClusterView,
  resolver: Resolver,
  { job, task, isStarting }: InstanceReader,
  hasAddresses: boolean,
): void {
  if (view.record(shardsKey) === undefined) return
  const jobsBehind = (service: ServiceView): JobId[] =>
    hasAddresses && atAddress(service) ? [] : shardedJobsOf(view, service.name)
  const named = [
    ...(asksForPeers(task) ? [job] : []),
    ...askedOffers(view, job, task).map(({ id }) => id),
    ...servicesNamed(view, job, task).flatMap(jobsBehind),
  ]
  // If each host followed its own job, a large job would reach all of its hosts.
  const readsOwn = JSON.stringify(task).includes('_SERVICE_')
  const unnamed = isStarting
    ? servicesNear(view, job)
        .flatMap(jobsBehind)
        .filter((id) => id !== job || readsOwn)
    : []
  const [unknown] = [
    ...named.filter((id) => !resolver.knowsJob(id)),
    ...unnamed.filter(
      (id) => !resolver.knowsJob(id) && resolver.followedMs(jobKey(id)) < unnamedMs,
    ),
  ]
  if (unknown === undefined) return
  throw new RuntimeFailure(
    'service-unknown',
    `the node is still looking up the instances of ${unknown}`,
    true,
  )
}
