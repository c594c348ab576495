/** Reads a whole stream into memory. It stops with the error of `tooLarge` as soon as there is more than the limit. */
export async function readUpTo(
  stream: AsyncIterable<Uint8Array>,
  bytesMax: number,
  tooLarge = (): Error => new Error('the answer is too large'),
): Promise<Buffer> {
  const chunks: Uint8Array[] = []
  let bytes = 0
  for await (const chunk of stream) {
    bytes += chunk.length
    if (bytes > bytesMax) throw tooLarge()
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}
