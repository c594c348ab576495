/** The volumes as this member knows them. */

import { compareText, type JobId, type MemberId } from '../base/id.ts'
import { isPresent, type MemberState } from '../base/member-state.ts'
import type { RestoreView, VolumeView } from '../contract/volume-view.ts'
import type { PlacedVolume, Volumes } from '../placement/state/volumes.ts'
import { ownedBy, progressOf } from '../placement/volumes/restore.ts'
import { stagingOwner } from '../records/restore.ts'
import { awaitsHandoff, isHandedOver, type VolumeBody } from '../records/volume.ts'

export function viewVolumes(
  volumes: Volumes,
  stateOf: (member: MemberId) => MemberState | undefined,
  only?: JobId,
): VolumeView[] {
  const view = (placed: PlacedVolume): VolumeView => {
    const { id, member, body } = placed
    const {
      job,
      slot,
      name,
      size,
      allocation,
      isOfNode = false,
      used = 0,
      moveFailure = null,
    } = body
    const { copy, copyFailure = null } = body
    const follows = followedBy(body)
    const copied = { copiedAt: copy?.at ?? null, archives: copy?.archives ?? [], copyFailure }
    const wish = volumes.wishFor(member, job, slot)
    const movesTo = wish ?? body.move?.to ?? null
    const isNodeHere = isPresent(stateOf(member))
    const state = stateIn(volumes, placed)
    const of = { job, slot, isOfNode, name, size, used }
    return {
      id,
      ...of,
      ...copied,
      follows,
      member,
      isNodeHere,
      state,
      allocation,
      movesTo,
      ...(awaitsHandoff(body) && { awaitsHandoff: true }),
      ...(body.isShared && { isShared: true }),
      ...(body.isRolledBack && (state === 'free' || state === 'in-use') && { isRolledBack: true }),
      ports: body.ports ?? {},
      // A failure in the record is older than the wish, as that ends with the move.
      moveFailure: wish === undefined ? moveFailure : null,
    }
  }
  return [...volumes.all(only)].map(view).sort(compare)
}

export function viewRestores(volumes: Volumes): RestoreView[] {
  return volumes.restoredJobs().flatMap((job): RestoreView[] => {
    const restore = volumes.restoreOf(job)
    if (restore === undefined) {
      const isStaging = ownedBy(volumes, stagingOwner(job)).length > 0
      return isStaging ? [{ job, backup: null, step: 'staging', members: [] }] : []
    }
    const { step, awaited } = progressOf(volumes, job, restore)
    const members = [...new Set(awaited.map(({ member }) => member))].sort(compareText)
    return [{ job, backup: restore.backup, step: step === 'done' ? 'swapping' : step, members }]
  })
}

function stateIn(volumes: Volumes, placed: PlacedVolume): VolumeView['state'] {
  const { id, member, body } = placed
  if (volumes.isDeleted(member, id)) return volumes.isKept(member, id) ? 'left-behind' : 'deleted'
  // What had used it has surely ended, also if nobody could write that down.
  if (volumes.isOutdated(body)) return 'left-behind'
  if (body.allocation !== null) return 'in-use'
  if (volumes.isOnItsWay(placed)) return 'moving'
  if (body.move !== undefined) return isHandedOver(body) ? 'left-behind' : 'moving'
  if (body.isOfNode || body.isOfSystemJob) return 'free'
  if (volumes.holderOf(body.job, body.slot) === member) return 'free'
  // The volumes of a slot can be on several nodes, if some versions of its job lack some of them.
  return volumes.lastOf(body.job, body.slot, body.name) === placed ? 'free' : 'left-behind'
}

function followedBy({ follows }: VolumeBody): VolumeView['follows'] {
  if (follows === undefined) return null
  const { generation: _, ...shown } = follows
  return shown
}

function compare(a: VolumeView, b: VolumeView): number {
  return (
    compareText(a.job, b.job) ||
    a.slot - b.slot ||
    compareText(a.name, b.name) ||
    compareText(a.id, b.id)
  )
}
