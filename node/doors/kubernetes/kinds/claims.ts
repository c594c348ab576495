/** PersistentVolumeClaims. A claim is bound when a job that names it has its volume, and its deletion deletes that. */
import type { Step } from '../../../../protocol/contract/request.ts'
import type { VolumeView } from '../../../../protocol/contract/volume-view.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import {
  type Fields,
  type KubeObject,
  namedBy,
  templateIn,
  timeAt,
  timeOf,
  uidOf,
  withMetadata,
  without,
} from '../objects/object.ts'
import { forbidden, invalid } from '../objects/refusals.ts'
import type { Correction } from '../store/align.ts'
import { documentOf, type Stored } from '../store/documents.ts'
import { isIn, lastPartOf, namespaceOf, type Scope, type State } from '../store/state.ts'
import { type Plan, sentenceOf } from '../store/submit.ts'
import { workloadsIn } from '../store/workloads.ts'
import { readClaim } from '../translate/claims.ts'
import { noRemarks, Fields as ReadFields } from '../translate/fields.ts'
import { jobIdOf } from '../translate/names.ts'
import { age } from './columns.ts'
import { type Held, heldIn, type Resource, storedKind } from './resource.ts'

interface HeldClaim extends Held {
  readonly stored?: Stored
  readonly volumes: readonly VolumeView[]
}

const plural = 'persistentvolumeclaims'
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
      ({ metadata, status }) => (metadata.deletionTimestamp ? 'Terminating' : status.phase),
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
  list: claimsIn,
  write(state, object, held) {
    const { stored, volumes = [] } = (held ?? {}) as Partial<HeldClaim>
    if (held !== undefined && stored === undefined)
      throw forbidden(
        claims,
        object.metadata.name,
        'it is the volume of a StatefulSet, and can only be deleted',
      )
    const spec =
      object.spec.volumeName === volumes[0]?.id ? without(object.spec, 'volumeName') : object.spec
    const remarks = noRemarks()
    readClaim(new ReadFields(spec, remarks, 'spec'))
    if (remarks.refusals.length > 0) throw invalid(claims, object.metadata.name, remarks.refusals)
    const content = { ...stored?.content(), object: { ...object, spec } }
    return {
      documents: state.put(documentOf(plural, namedBy(object)), content),
      warnings: remarks.warnings.map(sentenceOf),
    }
  },
  remove: (state, held) => remove(state, held as HeldClaim),
}

function volumesIn(state: State, scope: Scope): VolumeView[] {
  const all = state.once('volumes', () => state.view.volumes())
  return all.filter(
    ({ job, state: use }) => isIn(scope, job) && use !== 'deleted' && use !== 'left-behind',
  )
}

/** The jobs that name the claim now. */
function usersOf(state: State, { metadata: { name, namespace } }: KubeObject): string[] {
  const namesIt = (volume: Fields) => volume.persistentVolumeClaim?.claimName === name
  const users = workloadsIn(state, namespace).filter(({ object }) =>
    templateIn(object).spec.volumes?.some(namesIt),
  )
  return users.map(({ job }) => job.id)
}

function claimsIn(state: State, scope: Scope): HeldClaim[] {
  const written = state.stored(plural, scope).map((stored): HeldClaim => {
    const { object, jobs = [], volumes: doomed = [] } = stored.content()
    const users = [...jobs, ...usersOf(state, object)]
    const volumes = volumesIn(state, scope).filter(
      ({ id, job, name }) =>
        doomed.includes(id) || (users.includes(job) && name === object.metadata.name),
    )
    return { ...heldIn(stored), stored, volumes }
  })
  const claimed = new Set(written.flatMap(({ volumes }) => volumes))
  const ofSets = volumesIn(state, scope).flatMap((volume) =>
    claimed.has(volume) ? [] : ofStatefulSet(state, volume),
  )
  return [...written, ...ofSets].map((held) => withVolume(state, held))
}

function ofStatefulSet(state: State, volume: VolumeView): HeldClaim[] {
  const [namespace, set] = [namespaceOf(volume.job), lastPartOf(volume.job).replace(/\.[^.]*$/, '')]
  if (jobIdOf('StatefulSet', namespace, set) !== volume.job) return []
  const owner = workloadsIn(state, namespace).find(({ job }) => job.id === volume.job)?.object
  const written = stampOfVolume(state, volume)
  const name = `${volume.name}-${set}-${volume.slot}`
  const labels = owner?.spec.selector?.matchLabels ?? {}
  const metadata = {
    name,
    namespace,
    labels,
    uid: uidOf(volume.id),
    creationTimestamp: timeOf(written),
  }
  const spec = {
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: `${volume.size}Mi` } },
  }
  return [
    { written, volumes: [volume], object: { apiVersion: 'v1', kind: plain.kind, metadata, spec } },
  ]
}

function stampOfVolume(state: State, { member, id }: VolumeView): number {
  return state.stampOf(kinds.volume.key(member, id))
}

function withVolume(state: State, held: HeldClaim): HeldClaim {
  const {
    object,
    volumes: [volume],
  } = held
  if (volume === undefined) return { ...held, object: { ...object, status: { phase: 'Pending' } } }
  const { accessModes, resources } = object.spec
  const status = {
    phase: 'Bound',
    accessModes,
    capacity: { storage: resources?.requests?.storage },
  }
  const spec = { volumeName: volume.id, ...object.spec }
  return { ...held, changed: stampOfVolume(state, volume), object: { ...object, spec, status } }
}

/** As in Kubernetes, a claim that is in use stays `Terminating` until its pods are gone. */
function remove(state: State, { stored, volumes, object }: HeldClaim): Plan {
  const steps = volumes.map(
    ({ member, id: volume }): Step => ({
      type: 'delete-volume',
      member,
      volume,
      isForced: false,
      copies: null,
    }),
  )
  const document = documentOf(plural, namedBy(object))
  const isInUse =
    usersOf(state, object).length > 0 || volumes.some(({ allocation }) => allocation !== null)
  if (!isInUse) return { documents: state.put(document, null), steps }
  if (object.metadata.deletionTimestamp !== undefined) return {}
  const marked = withMetadata(without(object, 'status'), { deletionTimestamp: timeAt(state.now) })
  const content = { ...stored?.content(), object: marked, volumes: volumes.map(({ id }) => id) }
  return { documents: state.put(document, content) }
}

/** Finishes deletions, and notes which jobs use each claim, because their volumes outlive them. */
export function claimChores(state: State): Correction[] {
  if (state.stored(plural, undefined).length === 0) return []
  return claimsIn(state, undefined).flatMap((held): Correction[] => {
    const { stored, object } = held
    if (stored === undefined) return []
    const { deletionTimestamp, finalizers } = object.metadata
    if (deletionTimestamp && !finalizers) return [{ ...remove(state, held), isRewording: false }]
    const { jobs = [] } = stored.content()
    const unnoted = usersOf(state, object).filter((job) => !jobs.includes(job))
    const content = { ...stored.content(), jobs: [...jobs, ...unnoted] }
    return unnoted.length === 0
      ? []
      : [{ documents: state.put(stored.name, content), isRewording: true }]
  })
}
