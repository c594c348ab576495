/** The cells that several kinds print in the same way. */
import type { Millis } from '../../../../protocol/base/id.ts'
import { type Fields, type KubeObject, type Labels, templateIn } from '../objects/object.ts'
import { selectorText } from '../objects/selectors.ts'
import type { Column } from './resource.ts'

const seconds = { s: 1, m: 60, h: 3600, d: 86_400, y: 365 * 86_400 } as const
type Unit = keyof typeof seconds

/** Below so many seconds a duration has these units: `HumanDuration` of `k8s.io/apimachinery`. */
const steps: readonly (readonly [number, Unit, Unit?])[] = [
  [2 * seconds.m, 's'],
  [10 * seconds.m, 'm', 's'],
  [3 * seconds.h, 'm'],
  [8 * seconds.h, 'h', 'm'],
  [2 * seconds.d, 'h'],
  [8 * seconds.d, 'd', 'h'],
  [2 * seconds.y, 'd'],
  [8 * seconds.y, 'y', 'd'],
  [Number.POSITIVE_INFINITY, 'y'],
]

export function since(time: string | undefined, now: Millis): string {
  if (time === undefined) return '<unknown>'
  const passed = Math.max(0, Math.floor((now - Date.parse(time)) / 1000))
  const [, large, small] = steps.find(([below]) => passed < below) ?? steps[0]!
  const rest = small === undefined ? 0 : Math.floor((passed % seconds[large]) / seconds[small])
  return `${Math.floor(passed / seconds[large])}${large}${rest === 0 ? '' : `${rest}${small}`}`
}

export function listed(items: readonly unknown[] | undefined): string {
  return items?.length ? items.join(',') : '<none>'
}

export function labelsText(labels: Labels | undefined): string {
  return selectorText({ matchLabels: labels ?? {} }) || '<none>'
}

export const age: Column = ['Age', ({ metadata }, now) => since(metadata.creationTimestamp, now)]

const ofContainers = (field: string) => (object: KubeObject) =>
  listed(templateIn(object).spec.containers.map((each: Fields) => each[field]))

export const containers: readonly Column[] = [
  ['Containers', ofContainers('name'), 'wide'],
  ['Images', ofContainers('image'), 'wide'],
]

export const selector: Column = [
  'Selector',
  ({ spec }) => selectorText(spec.selector) || '<none>',
  'wide',
]

export const replicaColumns: readonly Column[] = [
  ['Desired', ({ spec }) => spec.replicas],
  ['Current', ({ status }) => status.replicas],
  ['Ready', ({ status }) => status.readyReplicas],
  ...[age, ...containers],
]
