/** Reads streamed answers: JSON lines and server-sent events. */
import type { PublicEvent } from '../api/cluster/event-feed.ts'

type Chunks = AsyncIterable<Uint8Array>

/** The longest piece is the prediction for a large cluster. */
export const pieceLengthMax = 64 * 2 ** 20

/** Safari cannot iterate over the body of a `fetch`. */
export async function* chunksOf(body: ReadableStream<Uint8Array>): AsyncGenerator<Uint8Array> {
  const reader = body.getReader()
  for (;;) {
    const { done, value } = await reader.read()
    if (done) return
    yield value
  }
}

/** Yields the complete pieces that arrived together. An unfinished piece at the end is dropped. */
export async function* piecesOf(chunks: Chunks, end: '\n' | '\n\n'): AsyncGenerator<string[]> {
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of chunks) {
    const text = decoder.decode(chunk, { stream: true })
    rest += text
    if (text.includes('\n')) {
      const pieces = rest.split(end)
      rest = pieces.pop()!
      yield pieces.filter((piece) => piece !== '')
    }
    if (rest.length > pieceLengthMax) throw new RangeError('a line of the answer is too long')
  }
}

/** Only the data of each frame is used, because it repeats the id and the type. */
export async function* readEvents(
  chunks: Chunks,
  parse: (json: string) => PublicEvent = JSON.parse,
): AsyncGenerator<PublicEvent> {
  for await (const frames of piecesOf(chunks, '\n\n'))
    for (const frame of frames) {
      const data = frame.split('\n').find((line) => line.startsWith('data: '))
      if (data !== undefined) yield parse(data.slice('data: '.length))
    }
}
