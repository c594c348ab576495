/** The subjects of the controller fuzzer. */
import { Backups } from './subjects/backups.ts'
import type { SubjectClass } from './world/subject.ts'

export const subjects: { readonly [name: string]: SubjectClass } = {
  backups: Backups,
}
