/**
 * Answers newcomers (exchange.ts): it speaks TLS with them, and passes on what judge.ts decides.
 *
 * An exchange counts as a handshake of the network. So it has 5 s, one address may begin 32 in a second, and at most
 * 192 go on at once (`networkLimits`).
 */
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { addAbortSignal, Duplex } from 'node:stream'
import { createSecureContext, type SecureContext, TLSSocket } from 'node:tls'
import type { MultiaddrConnection } from '@libp2p/interface'
import { authorityCertificate, serverCredentials } from '../identity/authority.ts'
import type { Keyring } from '../identity/keyring.ts'
import { hostOf } from '../network/join/strangers.ts'
import { bindingOf, certifiedName, readLine, requestSchema, writeLine } from './exchange.ts'
import { Judge, type JudgeInit } from './judge.ts'
import { pinOf } from './token.ts'

/** A newcomer sends about 2 KiB: its part of the TLS handshake, and one request. */
const bytesMax = 16 * 1024

const otherCluster =
  'its join token is for another cluster, or for a key that this agent lacks; ' +
  '`starling join-command` prints a line for this cluster'

export class Admissions {
  readonly #judge: Judge
  /** The contexts of TLS are listed by pin, and the first is that of the key in use. */
  readonly #contexts: ReadonlyMap<string, SecureContext>

  constructor(init: JudgeInit) {
    this.#judge = new Judge(init)
    this.#contexts = contextsOf(init.keyring)
  }

  /** Resolves with the reason, for this agent's operator, if the newcomer was refused. Never rejects. */
  async answer(connection: MultiaddrConnection, signal?: AbortSignal): Promise<string | undefined> {
    let refusal: string | undefined
    const [inUse] = this.#contexts.values()
    const socket = new TLSSocket(toDuplex(connection), {
      isServer: true,
      secureContext: inUse!,
      SNICallback: (pin, use) => {
        if (!this.#contexts.has(pin)) refusal = otherCluster
        use(null, this.#contexts.get(pin) ?? inUse)
      },
    }).on('error', () => socket.destroy())
    try {
      const request = await readLine(
        signal ? addAbortSignal(signal, socket) : socket,
        requestSchema,
      )
      const from = hostOf(connection.remoteAddr) ?? ''
      const answer = await this.#judge.decide(request, { from, binding: bindingOf(socket) })
      if (answer.type === 'refused') refusal = `${answer.reason}; ${answer.advice}`
      writeLine(socket, answer)
      // The newcomer hangs up first. Otherwise the reset of the connection could overtake the answer.
      if (!socket.destroyed) await once(socket.resume(), 'close')
    } catch {
      // The newcomer has hung up, or was too slow. It tells its own operator.
    }
    socket.destroy()
    return refusal
  }
}

/** Former keys get a context too, so that a newcomer with an old token can trust the reason for its refusal. */
function contextsOf({ cluster, keys, former }: Keyring): Map<string, SecureContext> {
  return new Map(
    [...keys, ...former].map((clusterKey) => {
      const authority = authorityCertificate(clusterKey)
      const { key, cert } = serverCredentials([clusterKey], [certifiedName(cluster)])
      const context = createSecureContext({ key, cert: cert + authority, minVersion: 'TLSv1.3' })
      return [pinOf(new X509Certificate(authority)), context]
    }),
  )
}

/** The stream needs no back-pressure, because it ends the connection after `bytesMax`. */
function toDuplex(connection: MultiaddrConnection): Duplex {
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
