/** What a slot keeps from one instance to the next: its volumes, the shared volumes, and its stable ports. */
import { type JobSpec, stablePortNames } from '../../records/job/job.ts'
import { hasVolumesOf, sharedVolumes } from '../../records/job/volume.ts'
import type { Job } from '../job/job.ts'
import type { Inventory } from './inventory.ts'

export function keepsState(spec: JobSpec): boolean {
  return (
    hasVolumesOf('slot', spec) || sharedVolumes(spec).length > 0 || stablePortNames(spec).length > 0
  )
}

/** Whether this member has a record of each kind of state that the slot keeps. */
export function knowsStateOf({ id, spec }: Job, slot: number, inventory: Inventory): boolean {
  const { volumes } = inventory
  if (sharedVolumes(spec).some((each) => volumes.sharedHolderOf(each) === undefined)) return false
  // The record of a volume also has the stable ports.
  if (hasVolumesOf('slot', spec))
    return [...volumes.ofJob(id)].some(({ body }) => body.slot === slot && !body.isOfNode)
  if (stablePortNames(spec).length === 0) return true
  return inventory.allocationsOf(id).some(({ body }) => body.slot === slot)
}
