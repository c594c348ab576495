/**
 * Finds the objects around a workload, and the workloads that an object concerns. Both ways use indexes. An answer may
 * have more than it has to, because only the translation decides what a selector selects.
 */
import type { JobId } from '../../../../protocol/base/id.ts'
import { autoscalerLabel } from '../../../../protocol/contract/autoscale.ts'
import { newestVersionOf } from '../../../../protocol/placement/job/deployment.ts'
import { byTerms } from '../../../../protocol/placement/state/job-index.ts'
import { belongsToJob } from '../../../../protocol/records/document.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { jobOfRun } from '../../../../protocol/records/job/job-id.ts'
import { type KubeObject, keyOf, type Labels, templateIn } from '../objects/object.ts'
import { scaledBy } from '../translate/autoscaler.ts'
import { claimsOfJob, jobLabel, labelLengthMax, labelsOfJob } from '../translate/native.ts'
import { autoscalerPlural } from './autoscalers.ts'
import { claimPlural } from './claims.ts'
import { documentOf, parseDocumentName } from './documents.ts'
import { markNames, selectedTag } from './marks.ts'
import { namespaceOf, type State } from './state.ts'
import { jobIdsAt, jobIdsIn, possibleStems } from './stems.ts'
import { claimsNamedBy, indexedPairs, labelsAskedBy, templateLabels, terms } from './terms.ts'

/** Finds jobs by the labels and the claims of their pods. Their documents may have more. `jobLabel` is left out. */
export const byPodTerm = byTerms((job) => {
  if (jobOfRun(job.id) !== job.id) return []
  const specs = [newestVersionOf(job).spec, job.spec, job.proven?.spec ?? job.spec]
  return [...new Set(specs.filter((spec, i) => spec !== specs[i - 1]).flatMap(podTermsOf))]
})

function podTermsOf(spec: JobSpec): string[] {
  const labels = Object.entries(spec.labels).filter(([key]) => !markNames.includes(key))
  return [
    ...labels.map((pair) => terms.label(namespaceOf(spec.id), pair)),
    ...claimsOfJob(spec).map((name) => terms.claim(namespaceOf(spec.id), name)),
  ]
}

/** Finds jobs by the keys of the Services that they offer by themselves. */
export const byOwnService = byTerms((job) => {
  if (jobOfRun(job.id) !== job.id) return []
  const own = newestVersionOf(job).spec.services.filter(({ tags }) => !tags.includes(selectedTag))
  return own.map(({ name }) => keyOf({ namespace: namespaceOf(job.id), name }))
})

/** Returns the ids of jobs and the names of documents that have the term. */
function namesWith({ view, documents }: State, term: string): string[] {
  const all = [...view.index(byPodTerm).idsWith(term), ...documents.index.idsWith(term)]
  return [...new Set(all)].sort()
}

/** Returns the jobs whose pods may have all of these labels, and the notes that may give them to a pod. */
export function bearersOf(state: State, namespace: string, labels: Labels): string[] {
  const name = labels[jobLabel]
  // That label has the name of a job, unless it was cut.
  if (name !== undefined && name.length < labelLengthMax)
    return [
      ...possibleStems({ namespace, name }).flatMap((stem) => jobIdsAt(state, stem)),
      ...namesWith(state, terms.label(namespace, [jobLabel, name])),
    ]
  const countOf = (term: string): number =>
    state.view.index(byPodTerm).countWith(term) + state.documents.index.countWith(term)
  const [rarest] = indexedPairs(labels)
    .filter(([key]) => key !== jobLabel)
    .map((pair) => terms.label(namespace, pair))
    .sort((a, b) => countOf(a) - countOf(b))
  return rarest === undefined ? jobIdsIn(state, namespace) : namesWith(state, rarest)
}

/** Returns the jobs that may name the claim. */
export function jobsNaming(state: State, namespace: string, claim: string): JobId[] {
  return namesWith(state, terms.claim(namespace, claim)).filter(belongsToJob)
}

/** Returns the names of the Services and budgets that may select pods with one of these sets of labels. */
export function selectorsOf(state: State, namespace: string, sets: readonly Labels[]): string[] {
  const { index } = state.documents
  const prefix = terms.selectorKeys(namespace)
  const found = index.terms(prefix).flatMap((term) => {
    const keys: string[] = JSON.parse(term.slice(prefix.length))
    const pairsIn = (labels: Labels) => keys.map((key) => [key, labels[key]!] as const)
    return sets
      .filter((labels) => keys.every((key) => Object.hasOwn(labels, key)))
      .flatMap((labels) => index.idsWith(terms.selector(namespace, pairsIn(labels))))
  })
  return [...new Set(found)].sort()
}

/** Returns the names of the claims, of their PersistentVolumes, and of the workloads that name them. */
function aroundClaims(state: State, namespace: string, claims: readonly string[]): string[] {
  return claims.flatMap((name) => {
    const claim = documentOf(claimPlural, { namespace, name })
    const volume: string | undefined = state.documents.get(claim)?.content().object.spec?.volumeName
    return [
      claim,
      ...(volume ? [documentOf('persistentvolumes', { namespace: '', name: volume })] : []),
      ...jobsNaming(state, namespace, name),
    ]
  })
}

/** What the translation of a workload depends on. `earlier` are the labels of its earlier templates. */
export function surroundingsOf(
  state: State,
  workload: KubeObject,
  earlier: readonly Labels[],
): KubeObject[] {
  const namespace = workload.metadata.namespace!
  const { metadata, spec } = templateIn(workload)
  const account = spec?.serviceAccountName || spec?.serviceAccount || 'default'
  const names = new Set([
    ...selectorsOf(state, namespace, [metadata?.labels ?? {}, ...earlier]),
    ...aroundClaims(state, namespace, claimsNamedBy(workload)),
    documentOf('serviceaccounts', { namespace, name: account }),
  ])
  const all = [
    ...[...names].flatMap((name) => state.documents.get(name) ?? []),
    ...state.stored('priorityclasses', undefined),
  ]
  return all.map((stored) => stored.content().object)
}

/**
 * Returns the names of the documents whose change may call for a change of the job, besides its own and the
 * PriorityClasses. Some of them may not exist.
 */
export function dependenciesOf(state: State, id: JobId): string[] {
  const spec = state.view.specs(id)?.spec
  if (spec === undefined) return []
  const namespace = namespaceOf(id)
  const content = state.documents.get(id)?.content()
  const labels = [
    { ...spec.labels, ...labelsOfJob(spec) },
    ...(content ? templateLabels(content) : []),
  ]
  const offered = spec.services.filter(({ tags }) => tags.includes(selectedTag))
  const autoscaler = spec.labels[autoscalerLabel]
  const all = new Set([
    ...selectorsOf(state, namespace, labels),
    ...offered.map(({ name }) => documentOf('services', { namespace, name })),
    ...aroundClaims(state, namespace, content ? claimsNamedBy(content.object) : []),
    ...state.documents.index.idsWith(terms.autoscalerOf(id)),
    ...(autoscaler ? [documentOf(autoscalerPlural, { namespace, name: autoscaler })] : []),
  ])
  return [...all].filter((name) => name !== id)
}

/** Returns the jobs that may depend on the document as it is now. */
export function jobsConcernedBy(state: State, document: string): JobId[] {
  const objectOf = (): KubeObject | undefined => state.documents.get(document)?.content().object
  if (belongsToJob(document)) {
    const claims = [objectOf() ?? []].flat().flatMap(claimsNamedBy)
    return [document, ...claims.flatMap((name) => jobsNaming(state, namespaceOf(document), name))]
  }
  const { plural, namespace = '', name = '' } = parseDocumentName(document) ?? {}
  if (plural === 'priorityclasses') return state.documents.names().filter(belongsToJob)
  if (plural === claimPlural) return jobsNaming(state, namespace, name)
  const object = surroundingPlurals.includes(plural ?? '') ? objectOf() : undefined
  if (object === undefined) return []
  if (plural === autoscalerPlural) return [scaledBy(object) ?? []].flat()
  const labels = labelsAskedBy(object)
  return labels === undefined ? [] : bearersOf(state, namespace, labels).filter(belongsToJob)
}

/** A write of one of these is answered only when the jobs have followed. */
export const surroundingPlurals = [
  'services',
  claimPlural,
  'poddisruptionbudgets',
  autoscalerPlural,
]
