/** Splits a stream of bytes into records. Bytes after the last terminator are dropped. */
export async function* splitAt(
  terminator: '\n' | '\0',
  content: AsyncIterable<Buffer>,
): AsyncGenerator<Buffer> {
  let rest: Buffer = Buffer.alloc(0)
  for await (const chunk of content) {
    rest = Buffer.concat([rest, chunk])
    for (let end = rest.indexOf(terminator); end >= 0; end = rest.indexOf(terminator)) {
      yield rest.subarray(0, end)
      rest = rest.subarray(end + 1)
    }
  }
}
