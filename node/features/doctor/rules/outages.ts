/** This rule names the services that have no healthy instance. */
import { type Facts, type Finding, findingsMax } from './facts.ts'
import { warning } from './rule.ts'

/** It is a warning, because a fault in one job must not fail the check of the whole cluster. */
export function jobsDown({ jobs = [] }: Facts): Finding[] {
  return jobs
    .filter(({ spec, healthy, waiting }) => spec.type === 'service' && healthy === 0 && waiting > 0)
    .filter(({ comingUp, quarantine }) => comingUp === 0 && quarantine === undefined)
    .slice(0, findingsMax)
    .map(({ id, count, waiting }) =>
      warning(
        'job-down',
        `The job ${id} is down: 0 of ${count} healthy, ${waiting} waiting.`,
        `\`starling status ${id}\` shows why.`,
      ),
    )
}
