/** How far the lines of a task have come, and which lines are new after reading has begun again from there. */
import { type Infer, natural, object, optional, text } from '../../../../protocol/base/schema.ts'
import type { LogLine } from '../../../tasks/runtime/runtime.ts'

const position = text({ max: 64 })

export const cursorSchema = object({
  /** This is the time of the newest line, in whole milliseconds of the machine's clock. */
  time: natural,
  stdout: position,
  stderr: position,
  /** The task was read to its end after the start at this time. */
  readOut: optional(natural),
})

export type Cursor = Infer<typeof cursorSchema>

export const beginning: Cursor = { time: 0, stdout: '', stderr: '' }

/** The two streams of a container are not exactly in the order of their times. */
const overlapMs = 2000

/** Returns the time from which lines have to be read again, or undefined for all. */
export function sinceOf({ time }: Cursor): number | undefined {
  return time === 0 ? undefined : time - overlapMs
}

/** Positions begin anew in a file that was emptied, so a line that is younger than the cursor is always new. */
export function isNew(line: LogLine, cursor: Cursor): boolean {
  if (line.stream === 'notice' || Math.floor(line.time) > cursor.time) return true
  return line.position > cursor[line.stream]
}

export function advance(cursor: Cursor, lines: readonly LogLine[]): Cursor {
  const next = { time: cursor.time, stdout: cursor.stdout, stderr: cursor.stderr }
  for (const { stream, position, time } of lines) {
    if (stream === 'notice') continue
    next[stream] = position
    next.time = Math.max(next.time, Math.floor(time))
  }
  return next
}
