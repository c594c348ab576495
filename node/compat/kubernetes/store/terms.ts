/** The terms by which documents are indexed, so that no request has to look at all objects of a kind. */
import { attempt } from '../../../base/attempt.ts'
import { listedAddresses, serviceListedBy } from '../objects/endpoints.ts'
import { type Fields, type KubeObject, type Labels, templateIn } from '../objects/object.ts'
import { scaledBy } from '../translate/autoscaler.ts'
import { workloadKinds } from '../translate/names.ts'
import type { Content } from './documents.ts'
import { termsOfOwners } from './owners.ts'

type Pair = readonly [key: string, value: string]

export const terms = {
  /** A workload whose pods have or had this label, or a note that gives it to one pod. */
  label: (namespace: string, [key, value]: Pair): string => `label ${namespace} ${key}=${value}`,
  /** A workload that names this claim. */
  claim: (namespace: string, name: string): string => `claim ${namespace} ${name}`,
  /** A Service or a budget whose selector asks for exactly these labels. */
  selector: (namespace: string, pairs: readonly Pair[]): string =>
    `selector ${namespace} ${JSON.stringify(pairs)}`,
  /** This is followed by the JSON of a selector's keys. A namespace has few different sets of them. */
  selectorKeys: (namespace: string): string => `keys ${namespace} `,
  /** Endpoints or a slice that list addresses for this Service. */
  listedFor: (namespace: string, service: string): string => `listed ${namespace} ${service}`,
  nodePort: (port: number): string => `port ${port}`,
  autoscalerOf: (job: string): string => `scales ${job}`,
  /** A claim that has this PersistentVolume. */
  boundTo: (volume: string): string => `bound ${volume}`,
  deletedClaim: 'deleted claim',
}

/** Pods get these labels besides those of their template, so they are in no index. */
const addedLabels = [
  'pod-template-hash',
  'controller-revision-hash',
  'statefulset.kubernetes.io/pod-name',
  'apps.kubernetes.io/pod-index',
  'job-name',
  'controller-uid',
  'batch.kubernetes.io/job-name',
  'batch.kubernetes.io/controller-uid',
  'batch.kubernetes.io/job-completion-index',
]

/** Returns the labels that are indexed, sorted by key. */
export function indexedPairs(labels: Labels | undefined): Pair[] {
  return Object.entries(labels ?? {})
    .filter(([key]) => !addedLabels.includes(key))
    .sort(([a], [b]) => (a < b ? -1 : 1))
}

/** Returns the labels that a Service or a budget asks for at least. Undefined if it selects nothing. */
export function labelsAskedBy({ kind, spec }: KubeObject): Labels | undefined {
  if (!spec?.selector) return undefined
  if (kind === 'Service') return spec.selector
  return kind === 'PodDisruptionBudget' ? (spec.selector.matchLabels ?? {}) : undefined
}

export function claimsNamedBy(workload: KubeObject): string[] {
  const volumes: Fields[] = templateIn(workload).spec?.volumes ?? []
  return volumes.flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? [])
}

/** Returns the labels of each template that the workload has had. */
export function templateLabels({ object, revisions = [] }: Content): Labels[] {
  const templates = [templateIn(object), ...revisions.map(({ template }) => template)]
  return templates.map(({ metadata }) => metadata?.labels ?? {})
}

/** Another member may have stored fields of any type. Such a document has no terms. */
export function termsOfContent(content: Content, namespace: string): string[] {
  return (
    attempt(() => [
      ...new Set([...termsOf(content, namespace), ...termsOfOwners(content, namespace)]),
    ]) ?? []
  )
}

function termsOf(content: Content, namespace: string): string[] {
  const { object } = content
  const { kind, metadata, spec } = object
  if (workloadKinds.includes(kind))
    return [
      ...templateLabels(content)
        .flatMap(indexedPairs)
        .map((pair) => terms.label(namespace, pair)),
      ...claimsNamedBy(object).map((name) => terms.claim(namespace, name)),
    ]
  if (kind === 'Endpoints' || kind === 'EndpointSlice') {
    const service = listedAddresses(object).length > 0 ? serviceListedBy(object) : undefined
    return service === undefined ? [] : [terms.listedFor(namespace, service)]
  }
  if (kind === 'HorizontalPodAutoscaler') return [terms.autoscalerOf(scaledBy(object) ?? '')]
  if (kind === 'PersistentVolumeClaim')
    return [
      ...(metadata.deletionTimestamp ? [terms.deletedClaim] : []),
      ...(spec.volumeName ? [terms.boundTo(spec.volumeName)] : []),
    ]
  const ports: Fields[] = kind === 'Service' ? (spec.ports ?? []) : []
  return [
    ...ports.flatMap(({ nodePort }) => (nodePort ? terms.nodePort(nodePort) : [])),
    ...selectorTerms(object, namespace),
  ]
}

function selectorTerms(object: KubeObject, namespace: string): string[] {
  const asked = labelsAskedBy(object)
  if (asked === undefined) return []
  const pairs = indexedPairs(asked)
  const keys = JSON.stringify(pairs.map(([key]) => key))
  return [terms.selector(namespace, pairs), terms.selectorKeys(namespace) + keys]
}
