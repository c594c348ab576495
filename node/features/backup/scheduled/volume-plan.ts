/** Decides which volumes a backup needs, and whether their data is current. */
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import type { VolumeView } from '../../../../protocol/contract/volume-view.ts'
import type { VolumeSpec } from '../../../../protocol/records/job/volume.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { jobOfOwner } from '../../../../protocol/records/restore.ts'
import { nameOfVolume } from '../bucket/index-file.ts'
import { isNamedBy } from '../state/items.ts'

export interface VolumePlan {
  /** Each of these is saved. */
  readonly single: VolumeView[]
  /** The volumes of a group replicate the same data, so one of them is saved. */
  readonly replicated: VolumeView[][]
  /** Their instances are between two volumes, as during a recovery. */
  readonly unavailable: VolumeView[]
  /** These jobs have an unfinished restore, so their volumes may be a mix. */
  readonly restoring: string[]
  /** These jobs have an unfinished scale-down, so data may be moving between their volumes. */
  readonly shrinking: string[]
  /** For each job that moves data when it is scaled: a text that changes then. */
  readonly sizes: ReadonlyMap<string, string>
}

export function planVolumes(view: ClusterView, exclude: readonly string[]): VolumePlan {
  const all = view
    .volumes()
    .filter(({ job }) => jobOfOwner(job) === job && !exclude.some((given) => isNamedBy(given, job)))
  const current = all.filter(isCurrent)
  const groups = Map.groupBy(current, groupOf)
  const isReplicated = (volume: VolumeView): boolean =>
    specOf(volume, view)?.replicated === true &&
    (groups.get(groupOf(volume))?.some(isInUse) ?? false)
  const names = new Set(current.map(nameOfVolume))
  const isAwaited = (volume: VolumeView): boolean =>
    (volume.state === 'left-behind' && isWanted(volume, view)) || awaitsRecovery(volume, view)
  const unavailable = all
    .filter((each) => !each.isOfNode && !names.has(nameOfVolume(each)))
    .filter((each) => isAwaited(each) && !isReplicated(each))
  const isBeingRemoved = ({ awaitsHandoff, job, slot }: VolumeView): boolean =>
    awaitsHandoff === true && slot >= (view.specs(job)?.count || Number.POSITIVE_INFINITY)
  const single = current.filter((each) => !isReplicated(each))
  const moving = single.filter(({ awaitsHandoff }) => awaitsHandoff)
  return {
    restoring: view.restores().map(({ job }) => job),
    shrinking: [...new Set(current.filter(isBeingRemoved).map(({ job }) => job))],
    sizes: new Map(moving.map(({ job }) => [job, sizeOf(job, view)])),
    single,
    replicated: [...groups.values()].filter(([first]) => isReplicated(first!)),
    unavailable: [...new Map(unavailable.map((each) => [nameOfVolume(each), each])).values()],
  }
}

/** Data of these jobs may have moved from a volume that was not saved yet to one that was. */
export function scaledSince({ sizes }: VolumePlan, view: ClusterView): string[] {
  return [...sizes].flatMap(([job, size]) => (size === sizeOf(job, view) ? [] : job))
}

/** The stamp also shows a count that was changed and changed back. */
function sizeOf(job: string, view: ClusterView): string {
  return `${view.specs(job)?.count} ${view.record(kinds.count.key(job))?.stamp}`
}

/** Whether its snapshot command cannot run while other instances do. They may have newer data, and rely on this one. */
export function missesSnapshot({ id, job }: VolumeView, view: ClusterView): boolean {
  const volumes = view.volumes(job)
  const volume = volumes.find((each) => each.id === id)
  if (volume === undefined || volume.isOfNode || isInUse(volume)) return false
  if (specOf(volume, view)?.snapshot === undefined || !isWanted(volume, view)) return false
  return volumes.some((each) => each.name === volume.name && isInUse(each))
}

/** Whether it is copied while in use, without a snapshot command. */
export function isLive(volume: VolumeView, view: ClusterView): boolean {
  return isInUse(volume) && specOf(volume, view)?.snapshot === undefined
}

export function isInUse({ state }: VolumeView): boolean {
  return state === 'in-use'
}

export function isCurrent({ state }: VolumeView): boolean {
  return state !== 'left-behind' && state !== 'deleted'
}

/** Its data is in a snapshot, from which no volume has been made yet. The job may be stopped. */
function awaitsRecovery({ member, id }: VolumeView, view: ClusterView): boolean {
  const deletion = view.record(kinds.volumeDeletion.key(member, id))?.body ?? null
  if (kinds.volumeDeletion.read(deletion)?.goesOn !== true) return false
  return !view.volumes().some(({ follows }) => follows?.volume === id)
}

function isWanted(volume: VolumeView, view: ClusterView): boolean {
  return specOf(volume, view) !== undefined && volume.slot < view.specs(volume.job)!.count
}

function groupOf({ job, name }: VolumeView): string {
  return `${job}:${name}`
}

function specOf({ job, name }: VolumeView, view: ClusterView): VolumeSpec | undefined {
  return view.specs(job)?.activeSpec.volumes?.find((each) => each.name === name)
}
