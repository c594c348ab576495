/** RecordIO frames the events of a stream: each is its length in bytes, a newline, and the bytes. */

export function recordOf(bytes: Uint8Array): Buffer {
  return Buffer.concat([Buffer.from(`${bytes.length}\n`), bytes])
}

/** Yields the records of a stream, however it is cut into chunks. A record that is cut off at the end is dropped. */
export async function* recordsIn(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  let rest = Buffer.alloc(0)
  for await (const chunk of chunks) {
    rest = Buffer.concat([rest, chunk])
    for (let newline = rest.indexOf('\n'); newline >= 0; newline = rest.indexOf('\n')) {
      const length = rest.toString('latin1', 0, newline)
      if (!/^\d{1,9}$/.test(length)) throw new Error('A record does not begin with its length.')
      const end = newline + 1 + Number(length)
      if (rest.length < end) break
      yield rest.subarray(newline + 1, end)
      rest = rest.subarray(end)
    }
  }
}
