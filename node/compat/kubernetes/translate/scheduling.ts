/** Reads on which nodes the pods of a workload may run, which they prefer, and how urgent they are. */

import type { Constraint } from '../../../../protocol/records/job/constraint.ts'
import type { Requirement as LabelRequirement } from '../objects/selectors.ts'
import { type JobDraft, unlessEmpty } from './draft.ts'
import type { Fields } from './fields.ts'
import { nameOf, objectsOf, type Pod } from './pod.ts'
import { readPodAffinity } from './pod-affinity.ts'
import { attributeOf, preferred, required } from './topology.ts'

export function readScheduling(pod: Pod): JobDraft {
  const { spec } = pod
  const [affinity, node] = [spec.child('affinity'), spec.text('nodeName')]
  const { unique, spread, neighbours } = readPodAffinity(pod)
  const constraints = [
    ...(node === undefined
      ? []
      : [{ attribute: 'node.name', operator: '=', value: node } as const]),
    ...Object.entries(spec.labels('nodeSelector')).flatMap(([key, value]) =>
      constraintsOf({ key, operator: 'In', values: [value] }, (why) =>
        spec.refuse('nodeSelector', why),
      ),
    ),
    ...readTerms(affinity.child('nodeAffinity').child(required)),
    ...unique.map((attribute) => ({ attribute, operator: 'unique' }) as const),
  ]
  const affinities = affinity.child('nodeAffinity').list(preferred).flatMap(readPreference)
  return {
    constraints: unlessEmpty(constraints),
    spread: unlessEmpty(spread.map((attribute) => ({ attribute }))),
    neighbours: unlessEmpty(neighbours),
    affinities: unlessEmpty(affinities),
  }
}

type Requirement = Required<LabelRequirement>

function requirementsOf(term: Fields): Requirement[] {
  return [...term.list('matchExpressions'), ...term.list('matchFields')].map((each) => ({
    ...{ key: each.required('key'), operator: each.required('operator') },
    values: each.texts('values'),
  }))
}

const architectures = ['amd64', 'arm64', 'arm', 'ppc64le', 's390x', 'riscv64']

function constraintsOf(
  { key, operator, values }: Requirement,
  refuse: (why: string) => void,
): Constraint[] {
  const attribute = attributeOf(key)
  if (/^(beta\.)?kubernetes\.io\/os$/.test(key)) {
    const isMet = { In: values.includes('linux'), NotIn: !values.includes('linux'), Exists: true }[
      operator
    ]
    if (!isMet) refuse('is not possible: all nodes run Linux')
    return []
  }
  // A node has this label only if its operator has given it one. Those without it have to do.
  if (/^(beta\.)?kubernetes\.io\/arch$/.test(key) && operator === 'In') {
    const others = architectures.filter((each) => !values.includes(each)).join('|')
    return [{ attribute: 'label.kubernetes.io/arch', operator: 'unlike', value: others }]
  }
  const [value, isOne] = [values.join('|'), values.length === 1]
  if (operator === 'In') return [{ attribute, operator: isOne ? '=' : 'like', value }]
  if (operator === 'NotIn') return [{ attribute, operator: isOne ? '!=' : 'unlike', value }]
  if (operator === 'Exists') return [{ attribute, operator: 'like', value: '*' }]
  if (operator === 'DoesNotExist') return [{ attribute, operator: 'unlike', value: '*' }]
  refuse(`is not possible with the operator ${operator}: list the values with In`)
  return []
}

/** A node has to meet one of the terms, and all constraints of a job. So several terms have to become one. */
function readTerms(selector: Fields): Constraint[] {
  const refuse = (why: string) => selector.refuse('nodeSelectorTerms', why)
  const terms = selector.list('nodeSelectorTerms').map(requirementsOf)
  if (terms.length <= 1) return terms.flat().flatMap((each) => constraintsOf(each, refuse))
  const [first, ...others] = terms.flat()
  const isLike = ({ key, operator }: Requirement) => key === first!.key && operator === 'In'
  if (terms.every((term) => term.length === 1 && isLike(term[0]!)))
    return constraintsOf(
      { ...first!, values: [first!, ...others].flatMap(({ values }) => values) },
      refuse,
    )
  return (
    refuse('is not possible with several terms: give the nodes one label, and ask for that') ?? []
  )
}

function readPreference(preference: Fields): NonNullable<JobDraft['affinities']> {
  const weight = preference.integer('weight') ?? 1
  const [first, ...others] = requirementsOf(preference.child('preference'))
  const sign = first?.operator === 'In' ? 1 : first?.operator === 'NotIn' ? -1 : 0
  if (first === undefined || sign === 0 || others.length > 0)
    return (
      preference.warn('', 'is ignored: a preference has to be one expression with In or NotIn') ??
      []
    )
  return first.values.map((value) => ({
    attribute: attributeOf(first.key),
    value,
    weight: sign * weight,
  }))
}

const builtInClasses = new Map([
  ['system-cluster-critical', 99],
  ['system-node-critical', 100],
])

/** The value 0 is the usual priority of 50. Each factor of ten is five steps from there, up to 95 for a billion. */
export function priorityOfValue(value: number): number {
  const steps = Math.max(1, Math.round(5 * Math.log10(Math.abs(value))))
  return 50 + Math.sign(value) * steps
}

export function readPriority(pod: Pod): Pick<JobDraft, 'priority' | 'preempt'> {
  const { spec } = pod
  const name = spec.text('priorityClassName') || undefined
  const found = objectsOf(pod, 'PriorityClass').find((each) =>
    name === undefined ? each.flag('globalDefault') : nameOf(each) === name,
  )
  const ofClass =
    builtInClasses.get(name ?? '') ??
    (found && priorityOfValue(Number(found.numberOrText('value')) || 0))
  if (name !== undefined && ofClass === undefined)
    spec.warn(
      'priorityClassName',
      `names no PriorityClass: the pods have the default priority until ${name} exists`,
    )
  if (name === undefined) spec.ignore('priority', 'only a PriorityClass gives a priority', 0)
  else spec.accept('priority')
  const policies = [spec, found].map((each) => each?.text('preemptionPolicy'))
  return { priority: ofClass, preempt: policies.includes('Never') ? false : undefined }
}
