/** Reads a call in the form that its request names, and finds the form that the client wants for the answer. */
import type { FastifyRequest } from 'fastify'
import { Refusal } from '../../shared/refusal.ts'
import { type Codec, jsonType, type MediaType, protobufType } from './codec.ts'

type Asked = Pick<FastifyRequest, 'headers' | 'body'>

/** Throws a refusal: 400 or 415. */
export function readCall<Call>({ headers, body }: Asked, codec: Codec<Call>): Call {
  const type = headers['content-type']?.replace(/;.*/, '').trim().toLowerCase()
  if (type === undefined) throw new Refusal(400, "Expecting 'Content-Type' to be present")
  if (type !== jsonType && type !== protobufType)
    throw new Refusal(415, `Expecting 'Content-Type' of ${jsonType} or ${protobufType}`)
  return codec.decode((body as Buffer | undefined) ?? Buffer.alloc(0), type)
}

/** Mesos prefers JSON wherever the client allows it. Throws a refusal with 406 if it allows neither. */
export function acceptedBy({ headers }: Pick<Asked, 'headers'>): MediaType {
  const { accept = '*/*' } = headers
  const found = ([jsonType, protobufType] as const).find((type) => allows(accept, type))
  if (found !== undefined) return found
  throw new Refusal(406, `Expecting 'Accept' to allow '${protobufType}' or '${jsonType}'`)
}

/** The most exact range that has the type decides. */
function allows(accept: string, type: MediaType): boolean {
  const ranges = accept
    .toLowerCase()
    .replaceAll(' ', '')
    .split(',')
    .map((range) => range.split(';'))
  for (const name of [type, 'application/*', '*/*']) {
    const range = ranges.find(([each]) => each === name)
    if (range !== undefined) return !range.some((part) => /^q=0(\.0*)?$/.test(part))
  }
  return false
}
