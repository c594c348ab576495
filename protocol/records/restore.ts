/** The record of a restore, and the owners of the volumes that it sets aside. No job can have such an ID. */
import type { JobId } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { boolean, type Infer, list, object, optional, text } from '../base/schema.ts'
import { volumeIdLength } from './volume.ts'

export const restoredVolumesMax = 512
export const volumeIds = list(text({ min: 1, max: volumeIdLength }), restoredVolumesMax)

export const restoreFields = {
  /** The ID of the backup. It is only displayed. */
  backup: text({ min: 1, max: 128 }),
  /** The staged volumes, which replace all volumes of the job. */
  volumes: volumeIds,
  /** The new owner of the replaced volumes. */
  previous: text({ min: 1, max: limits.jobIdLength }),
}

export const restoreSchema = object(
  {
    ...restoreFields,
    /** It took the place of an unfinished restore, which may have swapped some volumes. */
    isReplacement: optional(boolean()),
  },
  { keepUnknown: true },
)

export type RestoreBody = Infer<typeof restoreSchema>

/** Owns the data of a backup until the job gets it. */
export function stagingOwner(job: JobId): string {
  return `${job}@restoring`
}

export function isStaged(owner: string): boolean {
  return owner.endsWith(stagingOwner(''))
}

/** Owns the data that the job had before the restore. */
export function previousOwner(job: JobId, isoTime: string): string {
  return `${job}@before${isoTime.replace(/\D/g, '').slice(0, 14)}`
}

/** Returns the job for which the owner holds volumes. That is the owner itself, unless it belongs to a restore. */
export function jobOfOwner(owner: string): JobId {
  return owner.replace(/@(restoring|before\d{14})$/, '')
}
