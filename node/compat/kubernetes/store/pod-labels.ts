/** The template and the labels that a pod of a workload has before any client changes them. */
import { type Fields, type Labels, templateIn } from '../objects/object.ts'
import type { Instance } from './instances.ts'
import { hashOf } from './marks.ts'
import type { State } from './state.ts'
import { templateOfVersion } from './workloads.ts'

export function templateOfPod(state: State, { owner, job }: Instance): Fields {
  return job.run && owner ? templateIn(owner.object) : templateOfVersion(state, owner, job)
}

export function initialLabels(state: State, instance: Instance): Labels {
  return { ...templateOfPod(state, instance).metadata.labels, ...addedLabels(instance) }
}

/** What the controllers of Kubernetes add to the labels of the template. */
function addedLabels({ owner, job, name, slot }: Instance): Labels {
  const kind = owner?.object.kind
  if (kind === 'Deployment') return { 'pod-template-hash': hashOf(job) }
  if (kind === 'DaemonSet') return { 'controller-revision-hash': hashOf(job) }
  if (kind !== 'StatefulSet') return {}
  return {
    'controller-revision-hash': `${owner!.object.metadata.name}-${hashOf(job)}`,
    'statefulset.kubernetes.io/pod-name': name,
    'apps.kubernetes.io/pod-index': String(slot),
  }
}
