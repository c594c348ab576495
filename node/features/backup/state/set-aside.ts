/** The owners of volumes that a restore sets aside. No job can be submitted with such an id. */
import { stagingOwner } from '../../../../protocol/records/volume.ts'

export { stagingOwner }

export function isStaged(owner: string): boolean {
  return owner.endsWith(stagingOwner(''))
}

/** Owns the data that the job had before the restore. */
export function previousOwner(job: string, at: Date): string {
  return `${job}@before${at.toISOString().replace(/\D/g, '').slice(0, 14)}`
}

export function isSetAside(owner: string): boolean {
  return isStaged(owner) || /@before\d{14}$/.test(owner)
}
