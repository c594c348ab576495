/** PersistentVolumeClaims. A claim is bound when a job that names it has its volume, and its deletion deletes that. */
import type { JobId } from '../../../../protocol/base/id.ts'
import type { DocumentChange, Step } from '../../../../protocol/contract/request.ts'
import type { VolumeView } from '../../../../protocol/contract/volume-view.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { uidOf } from '../../shared/uid.ts'
import { withDefaults } from '../objects/defaults.ts'
import {
  type Fields,
  type KubeObject,
  type Named,
  namedBy,
  timeAt,
  timeOf,
  withMetadata,
  without,
} from '../objects/object.ts'
import { forbidden, invalid } from '../objects/refusals.ts'
import {
  nameInSet,
  noteUsers,
  claimPlural as plural,
  storedClaim,
  volumesNear,
  volumesOf,
  volumesOfJob,
  whySplit,
} from '../store/claims.ts'
import { documentOf, type Stored } from '../store/documents.ts'
import { jobsNaming } from '../store/relations.ts'
import { namespaceOf, type State } from '../store/state.ts'
import { sortedStems } from '../store/stems.ts'
import { type Plan, sentenceOf } from '../store/submit.ts'
import { claimsNamedBy } from '../store/terms.ts'
import { workloadById } from '../store/workloads.ts'
import { readClaim } from '../translate/claims.ts'
import { noRemarks, Fields as ReadFields } from '../translate/fields.ts'
import { claimsOfJob } from '../translate/native.ts'
import { age } from './columns.ts'
import { type Held, heldIn, type Resource, storedKind } from './resource.ts'
import { isBound } from './stored-only.ts'

interface HeldClaim extends Held {
  readonly stored?: Stored
  readonly volumes: readonly VolumeView[]
}

const plain = storedKind('v1', 'PersistentVolumeClaim', plural)
const modes: Fields = {
  ReadWriteOnce: 'RWO',
  ReadOnlyMany: 'ROX',
  ReadWriteMany: 'RWX',
  ReadWriteOncePod: 'RWOP',
}

export const claims: Resource = {
  ...{ apiVersion: 'v1', kind: plain.kind, plural, shortNames: ['pvc'] },
  columns: [
    [
      'Status',
      ({ metadata, status }) =>
        metadata.deletionTimestamp ? 'Terminating' : (status.conditions?.[0].type ?? status.phase),
    ],
    ['Volume', ({ spec }) => spec.volumeName ?? ''],
    ['Capacity', ({ status }) => status.capacity?.storage ?? ''],
    [
      'Access Modes',
      ({ status }) => status.accessModes?.map((mode: string) => modes[mode]).join(',') ?? '',
    ],
    ['StorageClass', ({ spec }) => spec.storageClassName ?? ''],
    age,
  ],
  stems: (state, scope) => [
    ...plain.stems(state, scope),
    sortedStems(state.view.volumes().flatMap(claimOfSet), scope),
  ],
  objectsAt: (state, stem) => unboundAt(state, stem).map((held) => withVolume(state, held)),
  write: (state, object, held) => write(state, object, held as HeldClaim | undefined),
  remove: (state, held, { isForced }) => remove(state, held as HeldClaim, isForced),
}

function write(state: State, object: KubeObject, held: HeldClaim | undefined): Plan {
  const { stored, volumes: [volume] = [] } = held ?? {}
  const spec =
    object.spec.volumeName === volume?.id ? without(object.spec, 'volumeName') : object.spec
  const bound =
    spec.volumeName ??
    (held ? held.stored?.content().object.spec.volumeName : freeVolumeFor(state, spec))
  const remarks = noRemarks()
  readClaim(
    new ReadFields(bound ? without(spec, 'volumeName', 'storageClassName') : spec, remarks, 'spec'),
  )
  if (remarks.refusals.length > 0) throw invalid(claims, object.metadata.name, remarks.refusals)
  const jobs = stored?.content().jobs ?? usersOf(state, object)
  const content = {
    ...stored?.content(),
    jobs,
    object: { ...object, spec: { ...spec, ...(bound && { volumeName: bound }) } },
  }
  return {
    documents: state.put(documentOf(plural, namedBy(object)), content),
    warnings: remarks.warnings.map(sentenceOf),
    boundVolume: bound || undefined,
    contested: bound && held === undefined ? [`volume ${bound}`] : [],
  }
}

/** Returns the name of a PersistentVolume of the claim's class that no other claim has. */
function freeVolumeFor(state: State, { storageClassName }: Fields): string | undefined {
  if (!storageClassName) return undefined
  return state
    .objects('persistentvolumes')
    .find(
      ({ metadata, spec }) =>
        spec.storageClassName === storageClassName && !isBound(state, metadata.name),
    )?.metadata.name
}

/** The jobs that name the claim now. */
function usersOf(state: State, { metadata: { name, namespace } }: KubeObject): string[] {
  return jobsNaming(state, namespace!, name).filter((id) => {
    const workload = workloadById(state, id)
    return workload !== undefined && claimsNamedBy(workload.object).includes(name)
  })
}

/** Returns the claim that a volume of a StatefulSet has, and nothing for other volumes. */
function claimOfSet(volume: VolumeView): Named[] {
  const name = nameInSet(volume)
  return name === undefined ? [] : [{ namespace: namespaceOf(volume.job), name }]
}

/** Returns the claims with this name, without what their volumes add to them. */
function unboundAt(state: State, named: Named): HeldClaim[] {
  const { namespace, name } = named
  const own = storedClaim(state, namespace, name)
  const isClaimed = (volume: VolumeView): boolean =>
    [own, storedClaim(state, namespace, volume.name)].some(
      (claim) => claim && volumesOf(state, claim).some(({ id }) => id === volume.id),
    )
  const others = volumesNear(state, named).filter(
    (volume) => nameInSet(volume) === name && volume.state !== 'deleted' && !isClaimed(volume),
  )
  return [
    ...(own ? [{ ...heldIn(own), stored: own, volumes: volumesOf(state, own) }] : []),
    ...others.flatMap((volume) => ofStatefulSet(state, volume)),
  ]
}

/** The claim is computed until its controller has stored it. Its StatefulSet may be gone by then. */
function ofStatefulSet(state: State, volume: VolumeView): HeldClaim[] {
  const [name, namespace] = [nameInSet(volume), namespaceOf(volume.job)]
  const set = state.documents.get(volume.job)?.content().object.spec
  const template = set?.volumeClaimTemplates?.find(
    ({ metadata }: Fields) => metadata.name === volume.name,
  )
  if (name === undefined || (set !== undefined && template === undefined)) return []
  const written = stampOfVolume(state, volume)
  const metadata = {
    ...template?.metadata,
    name,
    namespace,
    uid: uidOf(volume.id),
    creationTimestamp: timeOf(written),
    labels: { ...template?.metadata.labels, ...set?.selector.matchLabels },
  }
  const spec = template?.spec ?? {
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: `${Math.max(volume.size, volume.used, 1)}Mi` } },
  }
  const object = withDefaults({ apiVersion: 'v1', kind: plain.kind, metadata, spec })
  return [{ written, volumes: [volume], object }]
}

function stampOfVolume(state: State, { member, id }: VolumeView): number {
  return state.stampOf(kinds.volume.key(member, id))
}

function withVolume(state: State, held: HeldClaim): HeldClaim {
  const {
    object,
    volumes: [volume],
  } = held
  if (volume === undefined && object.spec.volumeName === undefined)
    return { ...held, object: { ...object, status: { phase: 'Pending' } } }
  const { accessModes, resources } = object.spec
  const split = whySplit(held.volumes)
  const status = {
    phase: 'Bound',
    accessModes,
    capacity: { storage: resources?.requests?.storage },
    ...(split !== undefined && { conditions: [{ type: 'Split', status: 'True', message: split }] }),
  }
  if (volume === undefined) return { ...held, object: { ...object, status } }
  const spec = { volumeName: volume.id, ...object.spec }
  return { ...held, changed: stampOfVolume(state, volume), object: { ...object, spec, status } }
}

/** A claim that is in use stays `Terminating` until its pod is gone, and no other pod gets its data. */
function remove(state: State, { stored, volumes, object }: HeldClaim, isForced: boolean): Plan {
  const wanted = volumes.filter((each) => each.state !== 'deleted')
  const inDoubt = wanted.find(
    ({ allocation, isNodeHere, job }) => allocation !== null && !isNodeHere && state.view.job(job),
  )
  if (inDoubt !== undefined && !isForced)
    throw forbidden(
      claims,
      object.metadata.name,
      'its node is gone, and its pod may still run there. With --force another one starts with an empty volume',
    )
  const deletion = {
    type: 'delete-volume',
    isForced: true,
    isDeferred: true,
    copies: null,
  } as const
  const steps = wanted.map(({ member, id: volume }): Step => ({ ...deletion, member, volume }))
  const document = documentOf(plural, namedBy(object))
  const isInUse = volumes.some(({ allocation, isNodeHere }) => allocation !== null && isNodeHere)
  if (!isInUse) return { documents: state.put(document, null), steps }
  if (stored?.content().volumes !== undefined && !object.metadata.finalizers) return { steps }
  const isOwnVolume = volumes.some(({ id }) => id === object.spec.volumeName)
  const spec = isOwnVolume ? without(object.spec, 'volumeName') : object.spec
  const marked = withMetadata(
    { ...without(object, 'status'), metadata: without(object.metadata, 'finalizers'), spec },
    { deletionTimestamp: timeAt(state.now) },
  )
  const content = { ...stored?.content(), object: marked, volumes: volumes.map(({ id }) => id) }
  return { documents: state.put(document, content), steps }
}

/** Returns the claims that may need a correction after a change of the job or its volumes. */
export function claimsAround(state: State, job: JobId): Named[] {
  const spec = state.view.specs(job)?.spec
  const object = state.documents.get(job)?.content().object
  const names = [...(spec ? claimsOfJob(spec) : []), ...(object ? claimsNamedBy(object) : [])]
  return [
    ...names.map((name) => ({ namespace: namespaceOf(job), name })),
    ...volumesOfJob(state, job).flatMap(claimOfSet),
  ]
}

/** Finishes a deletion, and stores what has to outlive the jobs: who has used the claim, or the claim of a set. */
export function claimCorrection(state: State, claim: Named): Plan | undefined {
  const plans = unboundAt(state, claim).map((held): Plan => {
    const { deletionTimestamp, finalizers } = held.object.metadata
    if (!deletionTimestamp || finalizers)
      return { documents: notesOn(state, held), isRewording: true }
    const plan = remove(state, held, true)
    // Without volumes only the mark is left. Its removal loses to a new claim of the same name.
    return { ...plan, isRewording: !plan.steps?.length }
  })
  return plans.find(({ documents, steps }) => documents?.length || steps?.length)
}

function notesOn(state: State, { stored, object, volumes }: HeldClaim): DocumentChange[] {
  if (stored !== undefined) return noteUsers(state, stored, usersOf(state, object))
  const document = documentOf(plural, namedBy(object))
  // The claim before it has the same name, and is not gone yet.
  if (state.documents.has(document) || !state.documents.has(volumes[0]!.job)) return []
  return state.put(document, { object })
}
