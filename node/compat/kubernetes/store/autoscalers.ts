/**
 * Gives a job the `autoscale` of the HorizontalPodAutoscaler that names it. A label of the job says which one that is,
 * so that the field goes with it, and one that somebody has written natively stays.
 */

import { isPresent } from '../../../../protocol/base/member-state.ts'
import { autoscalerLabel } from '../../../../protocol/contract/autoscale.ts'
import { type JobSpec, slotResources } from '../../../../protocol/records/job/job.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { type KubeObject, without } from '../objects/object.ts'
import { readAutoscaler } from '../translate/autoscaler.ts'
import { documentOf } from './documents.ts'
import { namespaceOf, type State } from './state.ts'
import { terms } from './terms.ts'

export const autoscalerPlural = 'horizontalpodautoscalers'

/** If several name the job, the first by name counts. */
function autoscalerOf(state: State, id: string): KubeObject | undefined {
  return state.storedWith(terms.autoscalerOf(id))[0]?.content().object
}

/** `previous` is the version that the job has now. */
export function withAutoscaler(state: State, job: JobSpec, previous: JobSpec | undefined): JobSpec {
  const bare = {
    ...without(job, 'autoscale'),
    labels: without(job.labels, autoscalerLabel),
  } as JobSpec
  const scaled = (autoscale: JobSpec['autoscale'], name: string | undefined): JobSpec => {
    const labels = { ...bare.labels, ...(name !== undefined && { [autoscalerLabel]: name }) }
    return autoscale === undefined ? bare : { ...bare, autoscale, labels }
  }
  const object = autoscalerOf(state, job.id)
  if (object !== undefined && (previous?.autoscale !== undefined || !hasOtherReleases(state))) {
    const { policy, refusals } = readAutoscaler(object, slotResources(job))
    if (refusals.length === 0) return scaled(policy, object.metadata.name)
  }
  const name = previous?.labels[autoscalerLabel]
  const key =
    name &&
    kinds.document.key(documentOf(autoscalerPlural, { namespace: namespaceOf(job.id), name }))
  // This agent may not have heard of the object yet.
  const hasEnded = key !== undefined && state.stampOf(key) !== 0
  return hasEnded ? bare : scaled(previous?.autoscale, name)
}

/**
 * Earlier releases have only stored these objects, and cannot read a job with `autoscale`. An upgrade must not bring
 * it.
 */
export function hasOtherReleases(state: State): boolean {
  return state.once('other releases', () => {
    const versions = state.view
      .nodeBriefs()
      .flatMap(({ state, body }) => (isPresent(state) && body?.version) || [])
    return new Set(versions).size > 1
  })
}
