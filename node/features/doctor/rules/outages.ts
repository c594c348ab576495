/** This rule names the services that have no healthy instance. */
import { lacksInstances } from '../../../base/outage.ts'
import type { Facts, Finding } from './facts.ts'
import { warning } from './rule.ts'

/** It is a warning, because a fault in one job must not fail the check of the whole cluster. */
export function jobsDown({ jobs = [] }: Facts): Finding[] {
  return jobs
    .filter((job) => job.spec.type !== 'batch' && job.healthy === 0 && lacksInstances(job))
    .filter(({ quarantine }) => quarantine === undefined)
    .map(({ id, count, waiting }) => {
      const say = `The job ${id} is down: 0 of ${count} healthy, ${waiting} waiting.`
      return { ...warning('job-down', say, `\`starling status ${id}\` shows why.`), job: id }
    })
}
