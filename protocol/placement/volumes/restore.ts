/**
 * The steps of a restore, which follow from the records alone. While a job has a restore record, its instances stop and
 * none starts. Once all have stopped, each node swaps its own volumes in one step. The record is removed when all swaps
 * are durable. So a restore needs no client after its one write, and it never changes the job.
 *
 * The node of the first volume decides between the swap and a cancellation, in the record of that volume. The other
 * nodes follow once that record is durable.
 */
import type { JobId } from '../../base/id.ts'
import type { ReasonWith } from '../../records/reasons.ts'
import { type RestoreBody, stagingOwner } from '../../records/restore.ts'
import type { PlacedVolume, Volumes } from '../state/volumes.ts'

export type KnownVolumes = Pick<Volumes, 'ofJob' | 'isDeleted' | 'isDurable' | 'restoreOf'>

export interface RestoreProgress {
  /** `incomplete`: a staged volume was deleted, or its record has not arrived. */
  readonly step: 'incomplete' | 'stopping' | 'swapping' | 'cancelling' | 'done'
  /** The volumes that the step waits for. */
  readonly awaited: readonly PlacedVolume[]
  /** The volumes that have their new owner. */
  readonly swapped: readonly PlacedVolume[]
}

export const restoringReason: ReasonWith<'volume-restoring'> = {
  code: 'volume-restoring',
  message: 'a backup is being restored: `starling backups` shows the progress',
}

/** Returns why no instance may use the volumes of this owner. */
export function restoreHold(known: KnownVolumes, owner: JobId): typeof restoringReason | undefined {
  return known.restoreOf(owner) && restoringReason
}

/** Omits deleted volumes. */
export function ownedBy(known: KnownVolumes, owner: string): PlacedVolume[] {
  return [...known.ofJob(owner)].filter(({ member, id }) => !known.isDeleted(member, id))
}

export function progressOf(known: KnownVolumes, job: JobId, restore: RestoreBody): RestoreProgress {
  const ids = new Set(restore.volumes)
  const staged = ownedBy(known, stagingOwner(job)).filter(({ id }) => ids.has(id))
  const held = ownedBy(known, job)
  const restored = held.filter(({ id }) => ids.has(id))
  const swapped = [...restored, ...ownedBy(known, restore.previous)]
  if (staged.some(({ id, body }) => id === restore.volumes[0] && body.isCancelled))
    return { step: 'cancelling', awaited: staged, swapped }
  if (staged.length + restored.length < ids.size)
    return { step: 'incomplete', awaited: [], swapped }
  const old = held.filter(({ id }) => !ids.has(id))
  const busy = old.filter(isBusy)
  if (busy.length > 0) return { step: 'stopping', awaited: busy, swapped }
  const awaited = [...staged, ...old, ...swapped.filter((each) => !known.isDurable(each))]
  return { step: awaited.length > 0 ? 'swapping' : 'done', awaited, swapped }
}

/** Returns the volume whose node decides, unless it is deleted or unknown. */
export function firstVolumeOf(
  known: KnownVolumes,
  job: JobId,
  { volumes }: RestoreBody,
): PlacedVolume | undefined {
  return [stagingOwner(job), job]
    .flatMap((owner) => ownedBy(known, owner))
    .find(({ id }) => id === volumes[0])
}

export function isBusy({ body: { allocation, move } }: Pick<PlacedVolume, 'body'>): boolean {
  return allocation !== null || move?.stage === 'copying' || move?.stage === 'handed-over'
}
