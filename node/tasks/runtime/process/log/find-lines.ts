/** Finds where lines begin in a file, without reading more of it than needed. */
import { open } from 'node:fs/promises'

const chunkBytes = 65_536
const newline = 10

interface Range {
  readonly from: number
  readonly to: number
}

/**
 * Searches backwards for the place where the last `lines` lines begin, and says how many there are. The newline at the
 * very end only ends the last line: with `isEnd` it does not count.
 */
export async function findLines(
  path: string,
  { from, to }: Range,
  lines: number,
  isEnd: boolean,
): Promise<{ at: number; lines: number }> {
  if (lines === 0 || from >= to) return { at: Math.max(from, to), lines: 0 }
  if (lines === Infinity) return { at: from, lines: 0 }
  const file = await open(path, 'r')
  try {
    const buffer = Buffer.allocUnsafe(chunkBytes)
    let passed = 0
    for (let end = to; end > from; end -= chunkBytes) {
      const start = Math.max(from, end - chunkBytes)
      const { bytesRead } = await file.read(buffer, 0, end - start, start)
      for (let i = bytesRead - 1; i >= 0; i--) {
        if (buffer[i] !== newline || (isEnd && start + i === to - 1)) continue
        passed++
        if (passed === lines) return { at: start + i + 1, lines }
      }
    }
    return { at: from, lines: passed + 1 }
  } finally {
    await file.close()
  }
}

/** Where the first line begins that is not before `at`; `at` itself if there is none soon. */
export async function nextLine(path: string, at: number): Promise<number> {
  if (at === 0) return at
  const file = await open(path, 'r')
  try {
    const buffer = Buffer.allocUnsafe(chunkBytes)
    const { bytesRead } = await file.read(buffer, 0, chunkBytes, at - 1)
    const found = buffer.subarray(0, bytesRead).indexOf(newline)
    return found < 0 ? at : at + found
  } finally {
    await file.close()
  }
}
