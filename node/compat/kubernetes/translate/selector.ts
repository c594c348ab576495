/** Reads a label selector as conditions on the labels of jobs. */
import { requirementsOf } from '../../../../protocol/records/job/label-match.ts'
import type { Requirement } from '../../../../protocol/records/job/network.ts'
import type { Fields } from './fields.ts'

/** Kubernetes adds these to pods, or they are reserved. The job of a workload does not have them. */
export const unknownLabel =
  /^(package|(apps|batch|statefulset)\.kubernetes\.io\/)|^(pod-template-(hash|generation)|controller-(revision-hash|uid)|job-name)$/

const operators = { In: 'in', NotIn: 'not-in', Exists: 'exists', DoesNotExist: 'absent' } as const

export function readSelector(selector: Fields): Requirement[] {
  const expressions = selector.list('matchExpressions').map((each): Requirement => {
    each.required('operator')
    const operator = operators[each.oneOf('operator', 'In', 'NotIn', 'Exists', 'DoesNotExist')]
    const values = each.texts('values')
    return { key: each.required('key'), operator, ...(values.length > 0 && { values }) }
  })
  return [...requirementsOf(selector.labels('matchLabels')), ...expressions]
}
