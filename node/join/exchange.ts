/**
 * A newcomer is a machine without the cluster's key. In this exchange it gets that key for a join token. It takes place
 * on the port for other agents, because that is the only one that has to be open.
 *
 * 1. The newcomer sends `newcomerByte`, and skips the greeting with which an agent begins each connection.
 * 2. Both speak TLS 1.3. The newcomer asks for the token's pin as the server's name. The agent shows a certificate for
 *    `certifiedName`, and the authority that has signed it. Unless that authority has the pin, the newcomer hangs up.
 * 3. The newcomer sends a `JoinRequest`, and the agent a `JoinAnswer`. Each is one line of JSON.
 */
import type { TLSSocket } from 'node:tls'
import { limits } from '../../protocol/base/limits.ts'
import {
  boolean,
  check,
  type Infer,
  integer,
  literal,
  object,
  type Schema,
  text,
  union,
} from '../../protocol/base/schema.ts'

/** A later release may add fields. */
const open = { keepUnknown: true }

export const requestSchema = object(
  {
    id: text({ max: 8 }),
    secret: text({ max: 32 }),
    member: text({ max: limits.memberIdLength }),
    /** The member signs `bindingOf`, because otherwise anybody could claim its earlier use. It is in hexadecimal. */
    signature: text({ max: 128 }),
    name: text({ max: 256, pattern: /^[!-~]+$/ }),
    /** Other agents will reach the newcomer there. */
    host: text({ max: 256, pattern: /^[\w.:-]+$/ }),
    port: integer(1, 65_535),
  },
  open,
)

export type JoinRequest = Infer<typeof requestSchema>

const sentence = text({ max: 1024 })

export const answerSchema = union('type', {
  /** `keyring` is the text of the key file. */
  admitted: object({ type: literal('admitted'), keyring: text({ max: 4096 }) }, open),
  /** A final refusal is one that neither waiting nor another agent would change. */
  refused: object(
    { type: literal('refused'), reason: sentence, advice: sentence, isFinal: boolean() },
    open,
  ),
})

export type JoinAnswer = Infer<typeof answerSchema>

/** No certificate of an API has this name. */
export function certifiedName(cluster: string): string {
  return `${cluster}.join.starling`
}

/** Returns bytes that only the two ends of this connection know, so a signature of them is of no use on another. */
export function bindingOf(socket: TLSSocket): Uint8Array {
  const label = 'EXPORTER-starling-join'
  return Buffer.concat([Buffer.from(label), socket.exportKeyingMaterial(32, label, Buffer.of())])
}

/** The longest line is an answer with twelve keys, which has about 1 KiB. */
const lineLength = 8192

/** Resolves with undefined if the line does not fit the schema. Rejects if no whole line comes. */
export async function readLine<T>(socket: TLSSocket, schema: Schema<T>): Promise<T | undefined> {
  let line = ''
  for await (const piece of socket.setEncoding('utf8').iterator({ destroyOnReturn: false })) {
    line += piece
    if (line.length > lineLength) break
    if (!line.endsWith('\n')) continue
    const checked = check(schema, JSON.parse(line))
    return checked.ok ? checked.value : undefined
  }
  throw new Error('no whole line has come')
}

export function writeLine(socket: TLSSocket, message: JoinRequest | JoinAnswer): void {
  socket.write(`${JSON.stringify(message)}\n`)
}
