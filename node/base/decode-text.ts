/** Reads the files that people write, up to a size, and decodes them. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { decodeText } from '../../protocol/input/text.ts'
import { readUpTo } from './read-up-to.ts'

export { decodeText }

export class TooLarge extends Error {
  override name = 'TooLarge'

  constructor(bytesMax: number) {
    super(`it is too large: the limit is ${bytesMax} bytes`)
  }
}

/** This is enough for any file of jobs, manifests or values. */
export const textFileBytesMax = 8 * 1024 * 1024

const growthBytes = 65_536

export function readTextFile(file: string, bytesMax = textFileBytesMax): string {
  return decodeText(readFileUpTo(file, bytesMax))
}

/** Throws TooLarge without reading the rest. A pipe or a device tells no size, so the bytes are counted, too. */
export function readFileUpTo(file: string, bytesMax: number): Buffer {
  const descriptor = openSync(file, 'r')
  try {
    const found = fstatSync(descriptor)
    if (found.isDirectory()) throw new Error('it is a directory')
    if (found.size > bytesMax) throw new TooLarge(bytesMax)
    // V8 counts a large buffer as used even if it stays empty, and a few of them cause a full garbage collection.
    let buffer = Buffer.allocUnsafe(found.size + 1)
    for (let length = 0; length <= bytesMax;) {
      if (length === buffer.length)
        buffer = Buffer.concat([buffer], Math.min(2 * length + growthBytes, bytesMax + 1))
      const read = readSync(descriptor, buffer, length, buffer.length - length, null)
      if (read === 0) return buffer.subarray(0, length)
      length += read
    }
    throw new TooLarge(bytesMax)
  } finally {
    closeSync(descriptor)
  }
}

/** Like `readFileUpTo`, but `-` is standard input. */
export async function readInputUpTo(file: string, bytesMax: number): Promise<Buffer> {
  if (file !== '-') return readFileUpTo(file, bytesMax)
  return await readUpTo(process.stdin, bytesMax, () => new TooLarge(bytesMax))
}
