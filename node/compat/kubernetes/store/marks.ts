/**
 * The labels by which a job says which object it was made from. They also tell whether somebody has changed it from
 * another side since, because one of them is a fingerprint of the rest of the job.
 */
import { remembered } from '../../../../protocol/base/remembered.ts'
import { autoscalerLabel } from '../../../../protocol/contract/autoscale.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { type KubeObject, type Labels, templateIn, without } from '../objects/object.ts'
import { jobIdOf, printOfValue } from '../translate/names.ts'
import { namespaceOf } from './state.ts'

const [ofObject, ofTemplate, ofJob] = ['kubernetes.object', 'kubernetes.template', 'kubernetes.job']

/** A job has up to 64 labels. */
const labelsMax = 48

export const markNames = [ofObject, ofTemplate, ofJob, autoscalerLabel]

/** The tag of those services of a job that it has because a Service selects it. */
export const selectedTag = 'kubernetes-selector'

export function withMarks(job: JobSpec, object: KubeObject, hash: string): JobSpec {
  const { kind, metadata } = object
  const marks = { [ofObject]: `${kind} ${metadata.name} ${metadata.uid}`, [ofTemplate]: hash }
  const services = job.services.map((each) => ({ ...each, tags: [selectedTag] }))
  const marked = { ...job, services, labels: { ...job.labels, ...labelsOfPods(object), ...marks } }
  return { ...marked, labels: { ...marked.labels, [ofJob]: printOf(marked) } }
}

/**
 * Pods keep their labels while they end, when the document is gone with the job. Labels that begin with `package` would
 * make the job a part of a package.
 */
function labelsOfPods(object: KubeObject): Labels {
  const all = Object.entries<string>(templateIn(object).metadata.labels ?? {})
  return Object.fromEntries(all.filter(([key]) => !key.startsWith('package')).slice(0, labelsMax))
}

/** Returns a job that counts as changed from another side, so that it is never translated as a whole again. */
export function asNative(job: JobSpec): JobSpec {
  return { ...job, labels: without(job.labels, ofJob) }
}

/** Returns undefined for a native job, also for a copy of a translated one under another id. */
export function originOf({
  id,
  labels,
}: JobSpec): { kind: string; name: string; uid: string } | undefined {
  const [kind, name, uid] = labels[ofObject]?.split(' ') ?? []
  if (!kind || !name || !uid) return undefined
  return jobIdOf(kind, namespaceOf(id), name) === id ? { kind, name, uid } : undefined
}

/** Whether the job is what the door has made of an object, apart from its count and what that follows. */
export const isTranslation = remembered((job: JobSpec) => job.labels[ofJob] === printOf(job))

/** Names the template of the job's pods: their `pod-template-hash`. A run has that of its schedule. */
export const hashOf = remembered((job: JobSpec): string => {
  const marked = isTranslation(job) || job.run !== undefined ? job.labels[ofTemplate] : undefined
  return marked ?? printOfValue(job.tasks).slice(0, 10)
})

function printOf(job: JobSpec): string {
  const labels = without(job.labels, ofJob, autoscalerLabel)
  return printOfValue({ ...job, count: 0, autoscale: undefined, labels })
}
