/** Writes large JSON answers in slices. The long lists of these APIs may be at any depth, as in Marathon's groups. */
import type { FastifyReply } from 'fastify'
import { forEachInSlices } from '../../base/slices.ts'

/** So many objects and arrays are written in about a millisecond. */
const pieceSize = 1000
const chunkLength = 65_536

/** Returns what a handler of Fastify has to return for this body. Anything but large JSON stays as it is. */
export async function inSlices(reply: FastifyReply, answer: unknown): Promise<unknown> {
  const body = await answer
  if (!isLarge(body)) return body
  const bytes = await jsonInSlices(body)
  reply.type('application/json; charset=utf-8')
  return bytes
}

/** Resolves with the same text as `JSON.stringify` returns. */
export async function jsonInSlices(value: object): Promise<Buffer> {
  const chunks: Buffer[] = []
  let text = ''
  await forEachInSlices(piecesOf(value), (piece) => {
    text += piece
    if (text.length < chunkLength) return
    chunks.push(Buffer.from(text))
    text = ''
  })
  return Buffer.concat([...chunks, Buffer.from(text)])
}

function* piecesOf(value: object): Generator<string> {
  const isList = Array.isArray(value)
  let separator = ''
  yield isList ? '[' : '{'
  for (const [key, each] of isList ? value.entries() : Object.entries(value)) {
    const isSplit = isLarge(each)
    const text: string | undefined = isSplit ? '' : JSON.stringify(each)
    if (text === undefined && !isList) continue
    yield separator + (isList ? '' : `${JSON.stringify(key)}:`) + (text ?? 'null')
    if (isSplit) yield* piecesOf(each)
    separator = ','
  }
  yield isList ? ']' : '}'
}

function isLarge(value: unknown): value is object {
  return roomAfter(value, pieceSize) < 0
}

/** Subtracts the objects and arrays in the value, and stops below 0. */
function roomAfter(value: unknown, room: number): number {
  if (!isPlain(value)) return room
  let left = room - 1
  for (const each of Array.isArray(value) ? value : Object.values(value)) {
    if (left < 0) break
    left = roomAfter(each, left)
  }
  return left
}

function isPlain(value: unknown): value is object {
  if (typeof value !== 'object' || value === null) return false
  return Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype
}
