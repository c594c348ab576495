/** Decides whether the labels of a job or a folder meet the conditions of a selector. */
import type { JobSpec } from './job.ts'
import { jobOfRun } from './job-id.ts'
import type { Requirement } from './network.ts'

export interface Labels {
  readonly [key: string]: string
}

/** Each job has this label for policies: its name without the folder. A run has the name of its job. */
export const jobNameLabel = 'starling/job'

export function policyLabelsOf({ id, labels }: Pick<JobSpec, 'id' | 'labels'>): Labels {
  return { ...labels, [jobNameLabel]: jobOfRun(id).slice(id.lastIndexOf('/') + 1) }
}

export function meets(labels: Labels, requirements: readonly Requirement[]): boolean {
  return requirements.every(({ key, operator, values = [] }) => {
    const isSet = Object.hasOwn(labels, key)
    if (operator === 'exists' || operator === 'absent') return isSet === (operator === 'exists')
    return (isSet && values.includes(labels[key]!)) === (operator === 'in')
  })
}

export function requirementsOf(labels: Labels): Requirement[] {
  return Object.entries(labels).map(([key, value]) => ({ key, operator: 'in', values: [value] }))
}
