/**
 * A newcomer is a machine without the cluster's key. In this exchange it gets that key for a join token. It takes place
 * on the port for other agents, because that is the only one that has to be open.
 *
 * 1. The newcomer sends `newcomerByte`, and skips the greeting with which an agent begins each connection.
 * 2. Both speak TLS 1.3. The newcomer asks for the token's pin as the server's name. The agent shows a certificate for
 *    `certifiedName`, and the authority that has signed it. Unless that authority has the pin, the newcomer hangs up.
 * 3. The newcomer sends a `JoinRequest`, and the agent a `JoinAnswer`. Each is one line of JSON.
 *
 * A member that lacks the newest key asks for `memberName` instead of a pin, and sends a `MemberRequest`. The two may
 * have no key in common, so each signs the connection with its identity, and looks the other up in its roster.
 */
import type { TLSSocket } from 'node:tls'
import { limits } from '../../../protocol/base/limits.ts'
import {
  boolean,
  check,
  type Infer,
  integer,
  literal,
  optional,
  type Schema,
  text,
  union,
} from '../../../protocol/base/schema.ts'
import { having } from '../../base/json/shapes.ts'
import { rosterSchema } from '../../cluster/identity/roster.ts'

const member = text({ max: limits.memberIdLength })
/** It is in hexadecimal. */
const signature = text({ max: 128 })

/** A later release may add fields, here and to the answers. */
export const requestSchema = having({
  id: text({ max: 8 }),
  secret: text({ max: 32 }),
  member,
  /** The member signs `bindingOf`, because otherwise anybody could claim its earlier use. */
  signature,
  /** By default it is the host name, which can be any text. */
  name: text({ max: 256, pattern: /^[^\p{Cc}\p{Cs}\p{Bidi_Control}]*$/u }),
  /** Other agents will reach the newcomer there. */
  host: text({ max: 256, pattern: /^[\w.:-]+$/ }),
  port: integer(1, 65_535),
  /** It checks certificates. Earlier releases leave this out. */
  hasRoster: optional(boolean()),
  /** It can be reached through relays. Earlier releases leave this out. */
  dialsRelays: optional(boolean()),
})

export type JoinRequest = Infer<typeof requestSchema>

export const memberName = 'member'

export const memberRequestSchema = having({ member, signature })

export type MemberRequest = Infer<typeof memberRequestSchema>

const sentence = text({ max: 1024 })
/** The agent signs `agentProofOf` when it answers a member. */
const signed = { member: optional(member), signature: optional(signature) }

export const answerSchema = union('type', {
  /** `keyring` is the text of the key file. */
  admitted: having({
    type: literal('admitted'),
    keyring: text({ max: 4096 }),
    roster: optional(rosterSchema),
    /** The agent could not dial the newcomer. */
    needsRelay: optional(boolean()),
    ...signed,
  }),
  /** A final refusal is one that neither waiting nor another agent would change. */
  refused: having({
    type: literal('refused'),
    reason: sentence,
    advice: sentence,
    isFinal: boolean(),
    isRevoked: optional(boolean()),
    lacksCertificate: optional(boolean()),
    ...signed,
  }),
})

export type JoinAnswer = Infer<typeof answerSchema>

export function refused(reason: string, advice: string) {
  return { type: 'refused', reason, advice, isFinal: false } as const
}

export const starting = refused('the agent is still starting', 'wait a moment')

export const refusals = {
  revoked: {
    reason: 'the node was revoked',
    advice: 'to add its machine again, empty its data directory and use `starling join-command`',
  },
  uncertified: {
    reason: "the node has no certificate, and the cluster's key alone does not admit it",
    advice:
      'start it with the command that `starling join-command` prints on a node of the cluster',
  },
} as const

/** No certificate of an API has this name. */
export function certifiedName(cluster: string): string {
  return `${cluster}.join.starling`
}

/** Returns bytes that only the two ends of this connection know, so a signature of them is of no use on another. */
export function bindingOf(socket: TLSSocket): Uint8Array {
  const label = 'EXPORTER-starling-join'
  return Buffer.concat([Buffer.from(label), socket.exportKeyingMaterial(32, label, Buffer.of())])
}

/** The agent signs other bytes than the member, so that neither can send the other's signature back. */
export function agentProofOf(binding: Uint8Array): Uint8Array {
  return Buffer.concat([binding, Buffer.from('agent')])
}

/** The longest line is an answer whose roster names 256 revoked nodes twice: 512 × 300 B. */
const lineLength = 256 * 1024

/** Rejects if no whole line comes. */
export async function readLine(socket: TLSSocket): Promise<string> {
  let line = ''
  for await (const piece of socket.setEncoding('utf8').iterator({ destroyOnReturn: false })) {
    line += piece
    if (line.length > lineLength) break
    if (line.endsWith('\n')) return line
  }
  throw new Error('the message is incomplete')
}

/** Returns undefined if the line does not fit the schema. Throws if it is no JSON. */
export function parseLine<T>(line: string, schema: Schema<T>): T | undefined {
  const checked = check(schema, JSON.parse(line))
  return checked.ok ? checked.value : undefined
}

export function writeLine(
  socket: TLSSocket,
  message: JoinRequest | MemberRequest | JoinAnswer,
): void {
  socket.write(`${JSON.stringify(message)}\n`)
}
