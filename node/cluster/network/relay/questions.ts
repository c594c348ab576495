/** What one agent asks another about connections. Each question has a stream, and each side sends one JSON value. */
import { addAbortSignal, type Duplex } from 'node:stream'
import type { Connection, Stream } from '@libp2p/interface'
import { limits } from '../../../../protocol/base/limits.ts'
import {
  boolean,
  check,
  type Infer,
  literal,
  optional,
  type Schema,
  text,
  union,
} from '../../../../protocol/base/schema.ts'
import { having } from '../../../base/json/shapes.ts'
import { toDuplex } from '../wire/stream.ts'
import { timing } from '../wire/timing.ts'

const bytesMax = 1024

const questionSchema = union('type', {
  /** Does a connection to the addresses in my record reach me? */
  'dial-back': having({
    type: literal('dial-back'),
    /** The fingerprint of those addresses. An agent with another version of the record cannot tell. */
    addresses: optional(text({ max: 16 })),
  }),
  /** Do you have a direct connection to this member? */
  'is-connected': having({
    type: literal('is-connected'),
    member: text({ max: limits.memberIdLength }),
  }),
})

const answerSchema = having({
  /** Left out if the agent cannot tell. */
  isSo: optional(boolean()),
  /** The IP address from which the question came. */
  seenAt: optional(text({ max: 64, pattern: /^[\da-f.:]*$/ })),
  /** The asker does answer at that address, so a NAT forwards its port. */
  isForwarded: optional(boolean()),
})

export type Question = Infer<typeof questionSchema>
export type Answer = Infer<typeof answerSchema>

export async function ask(
  connection: Connection,
  protocol: string,
  question: Question,
  signal: AbortSignal,
): Promise<Answer> {
  const duplex = opened(await connection.newStream(protocol, { signal }), signal)
  try {
    duplex.end(JSON.stringify(question))
    return await read(duplex, answerSchema)
  } finally {
    duplex.destroy()
  }
}

export async function answer(
  stream: Stream,
  decide: (question: Question) => Promise<Answer>,
): Promise<void> {
  const duplex = opened(stream, AbortSignal.timeout(timing.proofMs))
  duplex.end(JSON.stringify(await decide(await read(duplex, questionSchema))))
}

function opened(stream: Stream, signal: AbortSignal): Duplex {
  return addAbortSignal(signal, toDuplex(stream)).on('error', () => undefined)
}

async function read<T>(duplex: Duplex, schema: Schema<T>): Promise<T> {
  let bytes = Buffer.of()
  for await (const piece of duplex.iterator({ destroyOnReturn: false })) {
    bytes = Buffer.concat([bytes, piece])
    if (bytes.length > bytesMax) throw new Error('the message is too long')
  }
  const checked = check(schema, JSON.parse(bytes.toString()))
  if (!checked.ok) throw new Error('the message is malformed')
  return checked.value
}
