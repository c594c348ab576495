/** An agent that ends by itself notes why in its data directory, so that the doctor can tell when none answers. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { type Infer, integer, text } from '../../../protocol/base/schema.ts'
import { readNote, writeNote } from '../../base/json/note-file.ts'
import { having } from '../../base/json/shapes.ts'

const messageMax = 4096

export const endSchema = having({
  /** `code` is that of an AgentError, or `bug`. */
  at: integer(0, 8.64e15),
  code: text({ max: 64 }),
  message: text({ max: messageMax }),
})

export type LastEnd = Infer<typeof endSchema>

const fileIn = (data: string) => join(data, 'last-end.json')

/** Without a reason the note is removed. It never throws, because the disk may be the reason. */
export function noteEnd(data: string, reason: Omit<LastEnd, 'at'> | undefined): void {
  // The directory belongs to another agent then, or to a later release.
  if (reason?.code === 'data-locked' || reason?.code === 'format-unknown') return
  try {
    if (reason === undefined) return rmSync(fileIn(data), { force: true })
    const { code, message } = reason
    writeNote(fileIn(data), { at: Date.now(), code, message: message.slice(0, messageMax) })
  } catch {
    // The log has the reason, too.
  }
}

export function readLastEnd(data: string): LastEnd | undefined {
  return readNote(fileIn(data), endSchema)
}
