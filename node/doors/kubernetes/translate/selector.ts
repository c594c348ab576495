/** Whether a selector of labels picks the pods of a workload. */
import { selects as matches } from '../objects/selectors.ts'
import type { Fields, Labels } from './fields.ts'

/** It is read field by field, because that of a file may have any form. */
export function selects(selector: Fields, labels: Labels): boolean {
  const matchExpressions = selector.list('matchExpressions').map((each) => ({
    ...{ key: each.required('key'), values: each.texts('values') },
    operator: each.oneOf('operator', 'In', 'NotIn', 'Exists', 'DoesNotExist'),
  }))
  return (
    selector.isThere &&
    matches({ matchLabels: selector.labels('matchLabels'), matchExpressions }, labels)
  )
}
