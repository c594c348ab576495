/**
 * Which volumes belong to which claim. A volume belongs to a job, so a claim notes the jobs that have named it. The
 * volumes of a StatefulSet are known by their names.
 */
import type { JobId } from '../../../../protocol/base/id.ts'
import type { DocumentChange } from '../../../../protocol/contract/request.ts'
import type { VolumeView } from '../../../../protocol/contract/volume-view.ts'
import { type Named, namedBy } from '../objects/object.ts'
import { jobIdOf } from '../translate/names.ts'
import { documentOf, type Stored } from './documents.ts'
import { lastPartOf, namespaceOf, type State } from './state.ts'

export const claimPlural = 'persistentvolumeclaims'

/** A volume that is deleted counts for as long as a pod still uses it. */
export function volumesOfJob(state: State, job: JobId): VolumeView[] {
  const counts = ({ state: use, allocation, isNodeHere }: VolumeView) =>
    use === 'deleted' ? allocation !== null && isNodeHere : use !== 'left-behind'
  return state.once(`volumes ${job}`, () => state.view.volumes(job).filter(counts))
}

/** Returns the volumes of those StatefulSets from which a claim with this name may come, and of `others`. */
export function volumesNear(
  state: State,
  { namespace, name }: Named,
  others: readonly JobId[] = [],
): VolumeView[] {
  const [, rest = ''] = /^(.{1,253})-\d+$/.exec(name) ?? []
  const sets = [...rest.matchAll(/-/g)].map(({ index }) =>
    jobIdOf('StatefulSet', namespace, rest.slice(index + 1)),
  )
  return [...new Set([...sets, ...others])]
    .filter((job) => namespaceOf(job) === namespace)
    .sort()
    .flatMap((job) => volumesOfJob(state, job))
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
  const { name } = object.metadata
  return volumesNear(state, namedBy(object), jobs).filter(
    (volume) =>
      doomed?.includes(volume.id) ??
      (nameInSet(volume) === name || (jobs.includes(volume.job) && volume.name === name)),
  )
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

/** Workloads that first used a claim on two sides of a network partition have each created a volume for it. */
export function whySplit(volumes: readonly VolumeView[]): string | undefined {
  const kept = volumes.filter(({ state }) => state !== 'deleted')
  if (new Set(kept.map(({ job }) => job)).size < 2) return undefined
  const all = kept.map(({ id, job }) => `${id} of ${job}`).join(' and ')
  return (
    `the claim has the volumes ${all}, and each workload keeps the one that it has. ` +
    'To give one up, save it with `starling volume archive`, scale its workloads to 0 with kubectl, ' +
    'run `starling volume delete`, and scale them up again'
  )
}
