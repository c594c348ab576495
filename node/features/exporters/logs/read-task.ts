/** Reads the lines of one task from a cursor on, in pieces of a bounded size. */
import type { LogLine } from '../../../tasks/runtime/runtime.ts'
import { outletLimits } from '../send/limits.ts'
import { nanoseconds } from '../send/otlp.ts'
import { advance, type Cursor, isNew } from './cursor.ts'

export interface Entry {
  /** Unix time in nanoseconds. */
  readonly at: bigint
  readonly stream: LogLine['stream']
  readonly text: string
}

export interface Piece {
  readonly entries: readonly Entry[]
  readonly bytes: number
  /** This is where reading would go on after these entries. */
  readonly cursor: Cursor
}

const pieceBytes = 32 * 1024

/** `batches` may begin before the cursor. `clockAheadMs` says by how much the times of the lines are wrong. */
export async function* piecesOf(
  batches: AsyncIterable<readonly LogLine[]>,
  from: Cursor,
  clockAheadMs: () => number,
): AsyncGenerator<Piece, void, void> {
  const placeOf = placesWithinMs()
  let [cursor, bytes] = [from, 0]
  const [lines, entries]: [LogLine[], Entry[]] = [[], []]
  const take = (): Piece => {
    cursor = advance(cursor, lines.splice(0))
    const piece = { entries: entries.splice(0), bytes, cursor }
    bytes = 0
    return piece
  }
  for await (const batch of batches) {
    const aheadMs = clockAheadMs()
    for (const line of batch) {
      const place = placeOf(line)
      if (!isNew(line, from)) continue
      const text = cut(line.text)
      lines.push(line)
      entries.push({ at: nanoseconds(line.time - aheadMs) + place, stream: line.stream, text })
      bytes += Buffer.byteLength(text) + outletLimits.lineOverheadBytes
      if (bytes >= pieceBytes) yield take()
    }
    if (entries.length > 0) yield take()
  }
}

/**
 * Counts the lines of one millisecond, which become its nanoseconds. Receivers sort by time, and Loki keeps only one of
 * equal lines with equal times. A line that is read again gets the same number, so Loki drops that repetition.
 */
function placesWithinMs(): (line: LogLine) => bigint {
  let [ms, count] = [0, 0n]
  return ({ time }) => {
    if (Math.floor(time) > ms || Math.floor(time) < ms - 1000) [ms, count] = [Math.floor(time), 0n]
    return count++
  }
}

function cut(text: string): string {
  const { lineBytes } = outletLimits
  if (text.length <= lineBytes / 3 || Buffer.byteLength(text) <= lineBytes) return text
  return `${Buffer.from(text).toString('utf8', 0, lineBytes - 16)} [cut]`
}
