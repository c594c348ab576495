/** What the Pod Security labels of a namespace mean for a write: of the namespace, of a pod or of a workload. */
import type { DocumentChange } from '../../../../protocol/contract/request.ts'
import { securityPrefix, violationsOf } from '../../../../protocol/placement/job/security-level.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { type KubeObject, type Labels, templateIn } from '../objects/object.ts'
import { levelIn, securityLabel, violationOf } from '../objects/pod-security.ts'
import { forbidden, invalid } from '../objects/refusals.ts'
import { folderOf } from '../translate/names.ts'
import { documentOf } from './documents.ts'
import { lastPartOf, type State } from './state.ts'
import { jobIdsIn } from './stems.ts'

export function labelsOfNamespace(state: State, name: string): Labels | undefined {
  const stored = state.documents.get(documentOf('namespaces', { namespace: '', name }))
  return stored?.content().object.metadata.labels
}

/** Returns the change that tells the core the level which these labels enforce, unless it knows that. */
export function enforcing(
  state: State,
  namespace: string,
  labels: Labels | undefined,
): DocumentChange[] {
  const [name, text] = [securityPrefix + folderOf(namespace), levelIn(labels, 'enforce')]
  const held = kinds.document.read(state.view.record(kinds.document.key(name))?.body ?? null)
  return held?.text === text ? [] : [{ name, body: text === undefined ? null : { text } }]
}

const jobsTold = 10

/** Returns the warnings about a namespace with new labels. Throws 422 if its level cannot be enforced. */
export function admitLevels(state: State, namespace: KubeObject): string[] {
  const { name, labels } = namespace.metadata
  const before = labelsOfNamespace(state, name)
  const isNew = (mode: 'enforce' | 'audit') =>
    levelIn(labels, mode) !== undefined && levelIn(labels, mode) !== levelIn(before, mode)
  const audit = isNew('audit') ? [`${securityLabel}audit records nothing: use warn or enforce`] : []
  if (!isNew('enforce')) return audit
  const [level, older] = [levelIn(labels, 'enforce')!, state.olderNode()]
  if (older !== undefined) {
    const message = `cannot be enforced by the older agent of the node ${older}: upgrade all nodes first`
    throw invalid(namespace, name, [{ path: `metadata.labels[${securityLabel}enforce]`, message }])
  }
  const violating = jobIdsIn(state, name).flatMap((id) => {
    const faults = violationsOf(state.view.specs(id)!.activeSpec, level)
    return faults.length === 0 ? [] : [`${lastPartOf(id)}: ${faults.slice(0, 4).join(', ')}`]
  })
  if (violating.length === 0) return audit
  return [
    `existing pods in namespace "${name}" violate the new PodSecurity enforce level "${level}:latest": ` +
      'they go on, but are not replaced',
    ...violating.slice(0, jobsTold),
    ...audit,
  ]
}

/** Returns the warnings about a new template. Throws 403 for a Pod that violates the enforced level. */
export function admitTemplate(state: State, workload: KubeObject): string[] {
  const { kind, metadata } = workload
  const labels = labelsOfNamespace(state, metadata.namespace!)
  const template = kind === 'Pod' ? workload : templateIn(workload)
  const [enforced, warned] = (['enforce', 'warn'] as const).map((mode) => {
    const level = levelIn(labels, mode)
    return level && violationOf(template, level)
  })
  if (kind === 'Pod' && enforced !== undefined)
    throw forbidden(
      { apiVersion: 'v1', kind, plural: 'pods' },
      metadata.name,
      `violates ${enforced}`,
    )
  return [...new Set([enforced, warned])].flatMap((each) => (each ? `would violate ${each}` : []))
}
