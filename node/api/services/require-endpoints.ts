/** For readers of many services, which take the endpoints from the replica. */
import { shardedJobsOf } from '../../../protocol/views/sharded-service.ts'
import { flatMapInSlices } from '../../base/slices.ts'
import { scopesOfJobs } from '../../cluster/checked-view.ts'
import type { Folders } from '../../cluster/interests.ts'
import type { Backend } from '../backend.ts'

/** Subscribes to their sharded jobs. Rejects with a problem of status 503 if one stays unknown. */
export async function requireEndpoints(
  backend: Backend,
  services: readonly string[],
  folders?: Folders,
): Promise<void> {
  const jobs = await flatMapInSlices(services, (name) => shardedJobsOf(backend.view(), name))
  await backend.interests.require(...scopesOfJobs(jobs, folders))
}
