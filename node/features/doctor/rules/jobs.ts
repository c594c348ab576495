/** These rules find versions of jobs that the cluster has stopped, or whose instances differ. */
import { isStuck } from '../../../../protocol/records/job/handoff.ts'
import type { Facts, Finding } from './facts.ts'
import { problem, type Rule, warning } from './rule.ts'

export const jobRules: readonly Rule[] = [
  quarantines,
  failedVersions,
  mixedImages,
  stuckHandoffs,
  serviceAlerts,
]

function quarantines({ jobs = [] }: Facts): Finding[] {
  // A run that was dispatched has the quarantine of its job.
  return jobs.flatMap(({ id, version, spec, quarantine }) =>
    quarantine === undefined || spec.run !== undefined
      ? []
      : {
          job: id,
          ...problem(
            'quarantined',
            `Version ${version} of the job ${id} is quarantined: ${quarantine.reason}.`,
            'Read the logs of those machines. `starling run FILE` releases the quarantine, even without a change.',
          ),
        },
  )
}

function stuckHandoffs({ jobs = [] }: Facts): Finding[] {
  return jobs.flatMap(({ id, handoff }) => {
    if (handoff === undefined || !isStuck(handoff)) return []
    const finding = warning(
      'handoff-stuck',
      `The scale-down of the job ${id} cannot finish: ${handoff.text}.`,
      `It continues when the cause is fixed. \`starling scale ${id} ${handoff.slot + 1}\` cancels it.`,
    )
    return { ...finding, job: id }
  })
}

function serviceAlerts({ jobs = [] }: Facts): Finding[] {
  return jobs.flatMap(({ id, alert }) => {
    if (alert === undefined) return []
    const remedy = `\`starling status ${id}\` shows its instances.`
    return { ...warning('service-degraded', `The job ${id} reports: ${alert}.`, remedy), job: id }
  })
}

function mixedImages({ jobs = [] }: Facts): Finding[] {
  return jobs.flatMap(({ id, mixedImages }) => {
    if (mixedImages === undefined) return []
    const finding = warning(
      'mixed-images',
      `In the job ${id}, ${mixedImages}.`,
      'Submit the job again while its registry answers, or send a local image with `starling push --image`.',
    )
    return { ...finding, job: id }
  })
}

export function failedVersions({ jobs = [] }: Pick<Facts, 'jobs'>): Finding[] {
  return jobs.flatMap(({ id, deployment }) => {
    if (deployment?.state !== 'reverted' && deployment?.state !== 'failed') return []
    const { version, state, reason = 'unknown reason' } = deployment
    const what = state === 'reverted' ? 'was rolled back' : 'failed'
    const finding = warning(
      'version-failed',
      `Version ${version} of the job ${id} ${what}: ${reason.split('\n')[0]}.`,
      `Run \`starling status ${id}\` for details. Fix the job and submit it again.`,
    )
    return { ...finding, job: id }
  })
}
