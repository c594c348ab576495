/** Writes the JSON of long lists in slices. A page of 10,000 jobs would block the event loop for 0.1 s. */
import type { FastifyInstance } from 'fastify'
import { flatMapInSlices } from '../base/slices.ts'

const itemsPerPiece = 100

interface List {
  readonly items: readonly unknown[]
}

export function sliceLongLists(app: FastifyInstance): void {
  app.addHook('preSerialization', (_request, reply, payload, done) => {
    if (!isLong(payload)) return done(null, payload)
    jsonOfList(payload).then((bytes) => {
      // Fastify sends a buffer from a serializer as it is.
      reply.serializer(() => bytes as unknown as string)
      done(null, payload)
    }, done)
  })
}

function isLong(payload: unknown): payload is List | readonly unknown[] {
  const items = Array.isArray(payload) ? payload : (payload as Partial<List> | null)?.items
  return Array.isArray(items) && items.length > itemsPerPiece
}

/** Takes an array, or an object with the array `items`. That field comes last. */
export async function jsonOfList(list: List | readonly unknown[]): Promise<Buffer> {
  const { items, ...others } = 'items' in list ? list : { items: list }
  const [head, tail] =
    'items' in list ? [JSON.stringify({ ...others, items: [] }).slice(0, -2), ']}'] : ['[', ']']
  const starts = Array.from(
    { length: Math.ceil(items.length / itemsPerPiece) },
    (_, i) => i * itemsPerPiece,
  )
  const pieces = await flatMapInSlices(starts, (at) => {
    const text = JSON.stringify(items.slice(at, at + itemsPerPiece)).slice(1, -1)
    return [Buffer.from(at === 0 ? text : `,${text}`)]
  })
  return Buffer.concat([Buffer.from(head), ...pieces, Buffer.from(tail)])
}
