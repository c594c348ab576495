/**
 * Volumes with `sharedAs`. Such a volume belongs to slot 0 of the job that it names, and any instance on its node may
 * use it. Its record names one of the users, and passes to another when that one ends. So nothing deletes, moves or
 * gives away a volume that is in use. Only slot 0 of the owner creates it, so that two nodes never both do.
 */
import type { JobSpec } from '../../records/job/job.ts'
import { jobOfRun } from '../../records/job/job-id.ts'
import type { SharedVolume } from '../../records/job/volume.ts'

export function mayCreate({ sharedAs }: SharedVolume, { id }: JobSpec, slot: number): boolean {
  return slot === 0 && jobOfRun(id) === sharedAs
}
