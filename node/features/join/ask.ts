/** Asks one agent for the key (exchange.ts). The newcomer makes sure of the cluster before it shows its token. */
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import { connect as connectTls, type TLSSocket } from 'node:tls'
import type { MemberId } from '../../../protocol/base/id.ts'
import { within } from '../../base/within.ts'
import type { Identity } from '../../cluster/identity/identity.ts'
import { JoinFailure } from '../../cluster/network/join/problem.ts'
import type { HostPort } from '../../cluster/network/wire/address.ts'
import { nonceBytes } from '../../cluster/network/wire/life.ts'
import { newcomerByte, Refusal, strangerOf } from '../../cluster/network/wire/refusal.ts'
import { timing } from '../../cluster/network/wire/timing.ts'
import {
  agentProofOf,
  answerSchema,
  bindingOf,
  certifiedName,
  type JoinAnswer,
  type JoinRequest,
  type MemberRequest,
  memberName,
  parseLine,
  readLine,
  writeLine,
} from './exchange.ts'
import { type JoinToken, pinOf } from './token.ts'

export interface Newcomer {
  readonly token: JoinToken
  readonly identity: Pick<Identity, 'self' | 'seal'>
  readonly name: string
  /** Other agents will reach this one there. */
  readonly address: HostPort
}

/** A lost SYN is sent again after a second. A longer wait would hold up the next address. */
const connectMs = 2500

/** Rejects with an error that `joinProblem` explains. */
export function askForKey(
  agent: HostPort,
  { token, identity, name, address }: Newcomer,
): Promise<JoinAnswer> {
  return talkTo(agent, token.pin, (socket) => {
    verify(socket, token)
    const { id, secret } = token
    return exchange(socket, {
      id,
      secret,
      ...proofOf(identity, socket),
      name,
      ...address,
      hasRoster: true,
      dialsRelays: true,
    })
  })
}

/**
 * `agent` is an address, or a stream from `openKeyStream`. `from` is the agent that has answered, if it has proved
 * that. The caller decides whether to trust it.
 */
export function askAsMember(
  agent: HostPort | Duplex,
  { identity, cluster }: Pick<Newcomer, 'identity'> & { readonly cluster: string },
): Promise<{ answer: JoinAnswer; from: MemberId | undefined }> {
  return talkTo(agent, memberName, async (socket) => {
    if (!socket.getPeerX509Certificate()?.checkHost(certifiedName(cluster)))
      throw new Refusal('another-key')
    const proof = agentProofOf(bindingOf(socket))
    const answer = await exchange(socket, proofOf(identity, socket))
    const { member = '', signature = '' } = answer
    const isSigned = identity.seal.verify(member, proof, Buffer.from(signature, 'hex'))
    return { answer, from: isSigned ? member : undefined }
  })
}

async function talkTo<T>(
  agent: HostPort | Duplex,
  servername: string,
  talk: (socket: TLSSocket) => Promise<T>,
) {
  const isPort = 'port' in agent
  const socket: Duplex = isPort ? connect(agent) : agent
  socket.on('error', () => socket.destroy())
  try {
    if (isPort)
      await within(once(socket, 'connect'), connectMs, () => {
        throw new DOMException('no answer', 'TimeoutError')
      })
    const greeted = isPort ? greet(socket) : Promise.resolve()
    const answered = greeted.then(() => secure(socket, servername)).then(talk)
    return await within(answered, timing.proofMs, () => {
      throw new Refusal('silent')
    })
  } finally {
    socket.destroy()
  }
}

async function secure(plain: Duplex, servername: string): Promise<TLSSocket> {
  // The usual check would ask the authorities of the web. The callers make sure of the agent instead.
  const options = { servername, rejectUnauthorized: false }
  const socket = connectTls({ socket: plain, minVersion: 'TLSv1.3', ...options })
  socket.on('error', () => socket.destroy())
  await once(socket, 'secureConnect').catch(() => {
    throw new JoinFailure(
      'connection closed: the agent is overloaded, or too old for join tokens',
      'check its log',
    )
  })
  return socket
}

function proofOf({ self, seal }: Newcomer['identity'], socket: TLSSocket): MemberRequest {
  return { member: self, signature: Buffer.from(seal.sign(bindingOf(socket))).toString('hex') }
}

async function exchange(socket: TLSSocket, request: JoinRequest | MemberRequest) {
  writeLine(socket, request)
  const answer = parseLine(await readLine(socket), answerSchema)
  if (answer === undefined) throw new Refusal('another-version')
  return answer
}

/** An agent greets with the version of its handshake, which is a small number, and a nonce. */
async function greet(socket: Duplex): Promise<void> {
  socket.write(Uint8Array.of(newcomerByte))
  let greeting = Buffer.of()
  for await (const piece of socket.iterator({ destroyOnReturn: false })) {
    greeting = Buffer.concat([greeting, piece])
    const stranger = strangerOf(greeting)
    if (stranger !== 'another-version') throw new Refusal(stranger)
    if (greeting.length > nonceBytes) return
  }
  throw Object.assign(new Error('connection closed'), { code: 'ECONNRESET' })
}

/** TLS has proved that the other side holds the key of its certificate. This checks who has signed that. */
function verify(socket: TLSSocket, { cluster, pin }: JoinToken): void {
  const shown = socket.getPeerX509Certificate()
  const authority = shown?.issuerCertificate
  if (!shown?.checkHost(certifiedName(cluster)))
    throw new JoinFailure(
      `the agent belongs to another cluster, and the join token is for ${cluster}`,
      'correct the address, or get a command for that cluster from `starling join-command`',
    )
  if (authority === undefined || pinOf(authority) !== pin || !shown.verify(authority.publicKey))
    throw new JoinFailure(
      `the agent cannot prove that it belongs to cluster ${cluster}, so the join token was not sent`,
      'copy the whole command again, and check in `starling nodes` whether that agent lacks a key',
    )
}
