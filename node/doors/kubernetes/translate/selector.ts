/** Whether a selector of labels picks the pods of a workload. */
import type { Fields, Labels } from './fields.ts'

export function selects(selector: Fields, labels: Labels): boolean {
  const areEqual = Object.entries(selector.labels('matchLabels')).every(
    ([key, value]) => labels[key] === value,
  )
  const results = selector.list('matchExpressions').map((expression) => {
    const [key, values] = [expression.required('key'), expression.texts('values')]
    const isThere = Object.hasOwn(labels, key)
    const isIn = isThere && values.includes(labels[key]!)
    const outcomes = { In: isIn, NotIn: !isIn, Exists: isThere, DoesNotExist: !isThere }
    return outcomes[expression.oneOf('operator', 'In', 'NotIn', 'Exists', 'DoesNotExist')]
  })
  return selector.isThere && areEqual && results.every(Boolean)
}
