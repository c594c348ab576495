/** Reads pod affinity, pod anti-affinity and topology spread as `neighbours` rules. */
import { clamp } from '../../../../protocol/base/integer.ts'
import { limits } from '../../../../protocol/base/limits.ts'
import { jobNameLabel } from '../../../../protocol/records/job/label-match.ts'
import { excludes, type NeighbourRule } from '../../../../protocol/records/job/neighbours.ts'
import type { Requirement } from '../../../../protocol/records/job/network.ts'
import type { Draft } from './draft.ts'
import type { Fields } from './fields.ts'
import { jobIdOf } from './names.ts'
import { type Pod, selects } from './pod.ts'
import { readSelector, unknownLabel } from './selector.ts'
import { attributeOf, preferred, required } from './topology.ts'

interface PodAffinity {
  readonly neighbours: Draft<NeighbourRule>[]
  /** Node attributes for the pods of the workload itself. Older agents and the rebalancer know only these. */
  readonly unique: string[]
  readonly spread: string[]
}

interface Term {
  readonly fields: Fields
  readonly rule: NeighbourRule
  readonly selectsOwn: boolean
}

type Demand = Pick<NeighbourRule, 'keep' | 'weight' | 'maxSkew'>

export function readPodAffinity(pod: Pod): PodAffinity {
  const affinity = pod.spec.child('affinity')
  const terms = [
    ...readTerms(affinity.child('podAntiAffinity'), 'apart', pod),
    ...readTerms(affinity.child('podAffinity'), 'together', pod),
    ...pod.spec.list('topologySpreadConstraints').map((each) => readSpread(each, pod)),
  ]
  const own = terms
    .filter(({ rule, selectsOwn }) => selectsOwn && rule.keep !== 'together')
    .map(({ rule }) => rule)
  return {
    neighbours: terms
      .filter((term) => isUsable(term, pod))
      .map(({ rule }) => rule as Draft<NeighbourRule>),
    unique: own.filter(excludes).map(({ attribute }) => attribute),
    spread: [...new Set(own.filter((rule) => !excludes(rule)).map(({ attribute }) => attribute))],
  }
}

function readTerms(affinity: Fields, keep: Demand['keep'], pod: Pod): Term[] {
  const preferences = affinity.list(preferred).map((each) => {
    const weight = clamp(each.integer('weight') ?? 1, 1, 100)
    return readTerm(each.child('podAffinityTerm'), { keep, weight }, pod)
  })
  return [...affinity.list(required).map((each) => readTerm(each, { keep }, pod)), ...preferences]
}

function readSpread(fields: Fields, pod: Pod): Term {
  fields.ignore('nodeAffinityPolicy', 'only nodes that the pod may use count', 'Honor')
  fields.ignore('nodeTaintsPolicy', 'taints do not affect scheduling', 'Ignore')
  fields.ignore('minDomains', 'pods are spread across the domains that exist', 1)
  const maxSkew = clamp(fields.integer('maxSkew') ?? 1, 1, limits.slotsPerJob)
  const isRequired = fields.text('whenUnsatisfiable') === 'DoNotSchedule'
  return readTerm(fields, { keep: 'spread', ...(isRequired ? { maxSkew } : { weight: 100 }) }, pod)
}

function readTerm(fields: Fields, demand: Demand, pod: Pod): Term {
  const selector = fields.child('labelSelector')
  const different = ownLabels(fields.texts('mismatchLabelKeys'), 'not-in', pod)
  const match = [
    ...readSelector(selector),
    ...ownLabels(fields.texts('matchLabelKeys'), 'in', pod),
    ...different,
  ]
  const rule = { ...demand, match, attribute: attributeOf(fields.required('topologyKey')) }
  return { fields, rule, selectsOwn: selects(selector, pod.labels) && different.length === 0 }
}

/** All revisions of a workload are one job, so its template hash stands for that job. */
function ownLabels(keys: readonly string[], operator: 'in' | 'not-in', pod: Pod): Requirement[] {
  const { kind, namespace, name, labels } = pod
  const job = jobIdOf(kind, namespace, name).split('/').at(-1)!
  return keys
    .filter((key) => Object.hasOwn(labels, key))
    .map((key) =>
      key === 'pod-template-hash'
        ? { key: jobNameLabel, operator, values: [job] }
        : { key, operator, values: [labels[key]!] },
    )
}

/** Warns of a term that holds only in part, and refuses a required affinity that cannot hold. */
function isUsable(term: Term, pod: Pod): boolean {
  const { fields, rule, selectsOwn } = term
  const obstacle = obstacleOf(term, pod)
  if (obstacle === undefined) {
    if (fields.child('namespaceSelector').isThere || fields.texts('namespaces').length > 1)
      fields.warn('', 'applies only to the pods of its own namespace')
    return true
  }
  if (rule.keep === 'together' && rule.weight === undefined)
    fields.refuse('', `is not possible: ${obstacle}`)
  else if (selectsOwn && rule.keep !== 'together')
    fields.warn('', `applies only among the pods of this workload: ${obstacle}`)
  else fields.warn('', `is ignored: ${obstacle}`)
  return false
}

function obstacleOf({ fields, rule }: Term, pod: Pod): string | undefined {
  const namespaces = fields.texts('namespaces')
  if (!fields.child('labelSelector').isThere) return 'it has no labelSelector'
  if (namespaces.length > 0 && !namespaces.includes(pod.namespace))
    return 'pods of other namespaces cannot be selected'
  const unknown = rule.match?.find(({ key }) => unknownLabel.test(key))
  if (unknown !== undefined)
    return `the pods of other workloads cannot be selected by ${unknown.key}`
  if (pod.type === 'system') return 'each node starts the pod of a DaemonSet by itself'
  const { previous, olderNode } = pod.around
  if (previous?.neighbours !== undefined) return undefined
  // Its volumes may be where the rule would never let it start again.
  if (previous?.tasks.some(({ revision }) => revision === pod.hash))
    return 'an earlier release has placed the pods, and the template has not changed since'
  const older = olderNode?.('hasNeighbours')
  return older && `the node ${older} has an older agent`
}
