/**
 * Tells the receiver of a file that it was cut while it was packed. Its size has been sent by then, so NULs take the
 * place of what is missing, and a mark is at the end. A receiver that finds the mark there gives the file no name.
 *
 * The mark follows from a random number in the header, so a file that once came with such an end can be copied like
 * others. The number is where devices have theirs, and no program looks for that of a file.
 */
import { createHash, randomInt } from 'node:crypto'
import type { Readable } from 'node:stream'
import type { Headers } from './tar.ts'

type Numbers = Pick<Headers, 'devmajor' | 'devminor'>

/** The greatest have six octal digits. */
const numbers = 8 ** 6

export function newNumbers(): Numbers {
  return { devmajor: randomInt(1, numbers), devminor: randomInt(numbers) }
}

export function markOf({ devmajor, devminor }: Numbers): Buffer {
  return createHash('sha256').update(`was cut ${devmajor} ${devminor}`).digest()
}

/** Has to be called before the content flows. The answer holds when all of it has come. */
export function watchForCut(header: Headers, content: Readable): () => boolean {
  if (!header.devmajor) return () => false
  const mark = markOf(header)
  let end = Buffer.alloc(0)
  content.on('data', (part: Buffer) => {
    end = Buffer.concat([end, part.subarray(-mark.length)]).subarray(-mark.length)
  })
  return () => end.equals(mark)
}
