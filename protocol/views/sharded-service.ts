/** The jobs of a service whose allocations only some nodes hold. */
import type { JobId } from '../base/id.ts'
import type { Knowledge } from '../contract/shards.ts'
import type { ClusterView } from '../contract/view.ts'
import { byService } from './service.ts'

/** The holders of the first one answer for the service, and subscribe to the others. */
export function shardedJobsOf(view: ClusterView, service: string): JobId[] {
  return view
    .index(byService)
    .idsWith(service)
    .flatMap((job) => view.shardedJobs({ job }))
}

/** That of the job which is known least. */
export function knowledgeOfAll(view: ClusterView, jobs: readonly JobId[]): Knowledge {
  const all = jobs.map((job) => view.knowledgeOf(job))
  if (all.includes('unknown')) return 'unknown'
  return all.includes('stale') ? 'stale' : 'complete'
}
