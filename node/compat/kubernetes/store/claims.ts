/**
 * Which volumes belong to which claim. A volume belongs to a job, so a claim notes the jobs that have named it. The
 * volumes of a StatefulSet are known by their names.
 */
import type { JobId } from '../../../../protocol/base/id.ts'
import type { DocumentChange } from '../../../../protocol/contract/request.ts'
import type { VolumeView } from '../../../../protocol/contract/volume-view.ts'
import { type Fields, type KubeObject, templateIn } from '../objects/object.ts'
import { jobIdOf } from '../translate/names.ts'
import { documentOf, type Stored } from './documents.ts'
import { isIn, lastPartOf, namespaceOf, type Scope, type State } from './state.ts'

export const claimPlural = 'persistentvolumeclaims'

/** A volume that is deleted counts for as long as a pod still uses it. */
export function volumesIn(state: State, scope: Scope): VolumeView[] {
  const counts = ({ state: use, allocation, isNodeHere }: VolumeView) =>
    use === 'deleted' ? allocation !== null && isNodeHere : use !== 'left-behind'
  const all = state.once('volumes', () => state.view.volumes())
  return state.once(`volumes ${scope}`, () =>
    all.filter((volume) => isIn(scope, volume.job) && counts(volume)),
  )
}

/** Returns a name such as `data-db-0`, or undefined if the job of the volume is no StatefulSet. */
export function nameInSet({ job, name, slot }: VolumeView): string | undefined {
  const set = lastPartOf(job).replace(/\.[^.]*$/, '')
  return jobIdOf('StatefulSet', namespaceOf(job), set) === job
    ? `${name}-${set}-${slot}`
    : undefined
}

/** A claim that is being deleted has only the volumes that it had by then. */
export function volumesOf(state: State, claim: Stored): VolumeView[] {
  const { object, jobs = [], volumes: doomed } = claim.content()
  const { name, namespace } = object.metadata
  return volumesIn(state, namespace).filter(
    (volume) =>
      doomed?.includes(volume.id) ??
      (nameInSet(volume) === name || (jobs.includes(volume.job) && volume.name === name)),
  )
}

export function claimsNamedBy(workload: KubeObject): string[] {
  const volumes: Fields[] = templateIn(workload).spec.volumes ?? []
  return volumes.flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? [])
}

export function storedClaim(state: State, namespace: string, name: string): Stored | undefined {
  return state.documents.get(documentOf(claimPlural, { namespace, name }))
}

/** Returns the change that notes these jobs in the claim. Jobs that are gone and have no volume are forgotten. */
export function noteUsers(state: State, claim: Stored, users: readonly JobId[]): DocumentChange[] {
  const { jobs = [] } = claim.content()
  if (users.every((job) => jobs.includes(job))) return []
  const holders = volumesOf(state, claim).map(({ job }) => job)
  const kept = jobs.filter((job) => holders.includes(job) || state.documents.has(job))
  return state.put(claim.name, { ...claim.content(), jobs: [...new Set([...kept, ...users])] })
}
