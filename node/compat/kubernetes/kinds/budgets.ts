/** PodDisruptionBudgets. They become `update.minHealthy` of the jobs that they select, and they hold back evictions. */

import type { Fields, KubeObject } from '../objects/object.ts'
import { selects } from '../objects/selectors.ts'
import { StatusError } from '../schema/status-error.ts'
import { parseDocumentName } from '../store/documents.ts'
import { bearersOf, selectorsOf } from '../store/relations.ts'
import type { State } from '../store/state.ts'
import { parseKey, possibleStems, sortedStems, stemOfJob } from '../store/stems.ts'
import { labelsAskedBy } from '../store/terms.ts'
import { age } from './columns.ts'
import { type HeldPod, podsAt } from './pods.ts'
import { type Resource, storedKind, withStatus } from './resource.ts'

const stored = storedKind('policy/v1', 'PodDisruptionBudget', 'poddisruptionbudgets')

export const budgets: Resource = {
  ...stored,
  shortNames: ['pdb'],
  columns: [
    ['Min Available', ({ spec }) => spec.minAvailable ?? 'N/A'],
    ['Max Unavailable', ({ spec }) => spec.maxUnavailable ?? 'N/A'],
    ['Allowed Disruptions', ({ status }) => status.disruptionsAllowed],
    age,
  ],
  objectsAt: (state, stem) =>
    stored.objectsAt(state, stem).map((held) => withStatus(held, statusOf(state, held.object))),
}

function isHealthy({ metadata, status }: KubeObject): boolean {
  const isReady = status.conditions.some(
    (each: Fields) => each.type === 'Ready' && each.status === 'True',
  )
  return isReady && metadata.deletionTimestamp === undefined
}

function podsSelectedBy(state: State, budget: KubeObject): HeldPod[] {
  const labels = labelsAskedBy(budget)
  if (labels === undefined) return []
  const stems = bearersOf(state, budget.metadata.namespace!, labels).flatMap((name) => {
    const noted = parseDocumentName(name)
    return noted === undefined ? stemOfJob(name) : possibleStems(noted)
  })
  return sortedStems(stems, undefined)
    .flatMap((key) => podsAt(state, parseKey(key)))
    .filter(({ object }) => selects(budget.spec.selector, object.metadata.labels))
}

function statusOf(state: State, budget: KubeObject): Fields {
  const { metadata, spec } = budget
  const pods = podsSelectedBy(state, budget)
  const owners = new Set(pods.map(({ instance }) => instance.owner?.job))
  const expectedPods = [...owners].reduce((sum, job) => sum + (job?.count ?? 0), 0)
  const amount = (given: number | string) =>
    typeof given === 'number' ? given : Math.ceil((expectedPods * Number.parseInt(given, 10)) / 100)
  const { minAvailable = 0, maxUnavailable } = spec
  const desiredHealthy =
    maxUnavailable === undefined
      ? amount(minAvailable)
      : Math.max(0, expectedPods - amount(maxUnavailable))
  const currentHealthy = pods.filter(({ object }) => isHealthy(object)).length
  const disruptionsAllowed = Math.max(0, currentHealthy - desiredHealthy)
  return {
    observedGeneration: metadata.generation,
    expectedPods,
    desiredHealthy,
    currentHealthy,
    disruptionsAllowed,
  }
}

/** Names the budgets that an eviction uses. Throws 429 if one is spent, and `kubectl drain` then tries again. */
export function requireBudget(state: State, pod: KubeObject): string[] {
  const { namespace, labels } = pod.metadata
  const used = selectorsOf(state, namespace!, [labels ?? {}])
    .map((name) => parseDocumentName(name)!)
    .flatMap((named) => (named.plural === budgets.plural ? budgets.objectsAt(state, named) : []))
    .filter(({ object }) => selects(object.spec.selector, labels))
  const spent = used.find(({ object }) => object.status.disruptionsAllowed === 0)
  // Another agent may already count this pod as healthy, so its eviction is ordered in any case.
  if (spent === undefined || !isHealthy(pod))
    return used.map(({ object }) => `budget ${namespace}/${object.metadata.name}`)
  const { metadata, status } = spent.object
  const message =
    `The disruption budget ${metadata.name} needs ${status.desiredHealthy} healthy ` +
    `pods and has ${status.currentHealthy} currently`
  const causes = [{ reason: 'DisruptionBudget', message }]
  throw new StatusError(
    429,
    'TooManyRequests',
    "Cannot evict pod as it would violate the pod's disruption budget.",
    { causes },
  )
}
