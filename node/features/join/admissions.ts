/**
 * Answers those who ask for the key (exchange.ts): it speaks TLS, and passes on what judge.ts and renew.ts decide.
 *
 * An exchange counts as a handshake of the network. So it has 5 s, one address may begin 32 in a second, and at most
 * 192 go on at once (`networkLimits`).
 */
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { addAbortSignal, Duplex } from 'node:stream'
import { createSecureContext, type SecureContext, TLSSocket } from 'node:tls'
import type { MessageStream, MultiaddrConnection, Stream } from '@libp2p/interface'
import { authorityCertificate, serverCredentials } from '../../cluster/identity/authority.ts'
import { keyName } from '../../cluster/identity/cluster-key.ts'
import { hostOf } from '../../cluster/network/join/strangers.ts'
import {
  bindingOf,
  certifiedName,
  memberName,
  memberRequestSchema,
  parseLine,
  readLine,
  requestSchema,
  writeLine,
} from './exchange.ts'
import { Judge, type JudgeInit } from './judge.ts'
import { answerMember } from './renew.ts'
import { pinOf } from './token.ts'

/** A newcomer sends about 2 KiB: its part of the TLS handshake, and one request. */
const bytesMax = 16 * 1024

const otherCluster =
  'the join token is for another cluster, or for a key that this agent lacks; ' +
  '`starling join-command` prints a command for this cluster'

interface Context {
  readonly pin: string
  readonly context: SecureContext
}

export class Admissions {
  readonly #init: JudgeInit
  readonly #judge: Judge
  /** The contexts of TLS are listed by the name of their key, because each takes some milliseconds to make. */
  #contexts = new Map<string, Context>()

  constructor(init: JudgeInit) {
    this.#init = init
    this.#judge = new Judge(init)
  }

  /** Resolves with the reason, for this agent's operator, if the machine was refused. Never rejects. */
  async answer(
    connection: MultiaddrConnection | Stream,
    signal?: AbortSignal,
  ): Promise<string | undefined> {
    let refusal: string | undefined
    const contexts = this.#presentContexts()
    const inUse = contexts[0]!.context
    const socket = new TLSSocket(toDuplex(connection), {
      isServer: true,
      secureContext: inUse,
      SNICallback: (name, use) => {
        const pinned = contexts.find(({ pin }) => pin === name)
        if (pinned === undefined && name !== memberName) refusal = otherCluster
        use(null, pinned?.context ?? inUse)
      },
    }).on('error', () => socket.destroy())
    try {
      if (signal) addAbortSignal(signal, socket)
      const from = 'remoteAddr' in connection ? hostOf(connection.remoteAddr) : undefined
      const answer = await this.#decide(socket, from ?? '')
      if (answer.type === 'refused') refusal = `${answer.reason}; ${answer.advice}`
      writeLine(socket, answer)
      // The other side hangs up first. Otherwise the reset of the connection could overtake the answer.
      if (!socket.destroyed) await once(socket.resume(), 'close')
    } catch {
      // The other side has hung up, or was too slow. It tells its own operator.
    }
    socket.destroy()
    return refusal
  }

  async #decide(socket: TLSSocket, from: string) {
    const line = await readLine(socket)
    const binding = bindingOf(socket)
    return socket.servername === memberName
      ? answerMember(this.#init, parseLine(line, memberRequestSchema), binding)
      : await this.#judge.decide(parseLine(line, requestSchema), { from, binding })
  }

  /** Former keys get a context too, so that a newcomer with an old token can trust the reason for its refusal. */
  #presentContexts(): Context[] {
    const { cluster, keys, former } = this.#init.keyring
    const made = [...keys, ...former].map((key) => {
      const name = keyName(key)
      return [name, this.#contexts.get(name) ?? contextOf(key, cluster)] as const
    })
    this.#contexts = new Map(made)
    return [...this.#contexts.values()]
  }
}

function contextOf(clusterKey: Uint8Array, cluster: string): Context {
  const authority = authorityCertificate(clusterKey)
  const { key, cert } = serverCredentials([clusterKey], [certifiedName(cluster)])
  const context = createSecureContext({ key, cert: cert + authority, minVersion: 'TLSv1.3' })
  return { pin: pinOf(new X509Certificate(authority)), context }
}

/** The stream needs no back-pressure, because it ends the connection after `bytesMax`. */
function toDuplex(connection: MessageStream): Duplex {
  const duplex = new Duplex({
    read() {},
    write(chunk, _encoding, done) {
      if (connection.status === 'open') connection.send(chunk)
      done()
    },
  })
  let bytes = 0
  connection.addEventListener('message', ({ data }) => {
    bytes += data.byteLength
    if (bytes > bytesMax) duplex.destroy()
    else duplex.push(data.subarray())
  })
  connection.addEventListener('close', () => duplex.destroy())
  return duplex
}
