/** The note by which two versions of the agent and the watchdog tell each other how an attempt goes. */
import { join } from 'node:path'
import { type Infer, natural, optional, text } from '../../../protocol/base/schema.ts'
import { attemptSchema } from '../../../protocol/records/upgrade.ts'
import { readNote, writeNote } from '../../base/json/note-file.ts'
import { having } from '../../base/json/shapes.ts'

const path = text({ max: 4096 })

export const noteSchema = having({
  attempt: attemptSchema,
  /** This is there while a version is tried. `from` and `to` are the directories of the two versions. */
  trial: optional(having({ watchdog: natural, from: path, to: path })),
})

export type Note = Infer<typeof noteSchema>

const reasonLengthMax = 1000

export function failed(id: string, reason: string): Note {
  return { attempt: { id, state: 'failed', reason: reason.slice(0, reasonLengthMax) } }
}

export function readUpgradeNote(data: string): Note | undefined {
  return readNote(join(data, 'upgrade.json'), noteSchema)
}

export function writeUpgradeNote(data: string, note: Note): void {
  writeNote(join(data, 'upgrade.json'), note)
}
