/**
 * Lets an HTTP server speak TLS on the same port. The first byte of a connection tells which of the two it is. So there
 * is one address to configure and to open, and clients of plain HTTP notice nothing.
 */
import type { Server } from 'node:http'
import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { SecureContext } from 'node:tls'
import type { GivenCertificate } from './given-certificate.ts'

/** A key and its chain of certificates, in PEM. */
export interface Credentials {
  readonly key: string
  readonly cert: string
}

interface TlsOptions {
  readonly firstByteMs: number
  /** It is shown to clients that ask for a name or an address which it has. All others get `credentials`. */
  readonly given?: Pick<GivenCertificate, 'contextFor' | 'contextAt'> | undefined
  /** When this returns something else than before, the credentials are made anew. */
  readonly version?: (() => unknown) | undefined
  onError(error: unknown): void
}

/** No method of HTTP begins with this byte. */
const handshakeRecord = 0x16

/**
 * Returns a function that ends the connections which have not sent their first byte, since the server does not know of
 * them. `credentials` is called at the first handshake, so an agent that nobody asks with TLS does not load it.
 * If it fails, `onError` is told once, and only plain HTTP works.
 */
export function acceptTls(
  server: Server,
  credentials: () => Promise<Credentials>,
  { firstByteMs, onError, given, version }: TlsOptions,
): () => void {
  const [listener] = server.listeners('connection') as ((socket: Duplex) => void)[]
  const serve = (socket: Duplex) => listener!.call(server, socket)
  const silent = new Set<Socket>()
  let context: Promise<SecureContext | undefined> | undefined
  let madeFor: unknown
  const secure = async (socket: Socket) => {
    const { createSecureContext, TLSSocket } = process.getBuiltinModule('node:tls')
    if (version?.() !== madeFor) [context, madeFor] = [undefined, version?.()]
    context ??= credentials()
      .then(createSecureContext)
      .catch((error) => void onError(error))
    const own = await context
    if (!own || socket.destroyed) return void socket.destroy()
    const secured = new TLSSocket(socket, {
      ...{ isServer: true, ALPNProtocols: ['http/1.1'] },
      secureContext: given?.contextAt(socket.localAddress ?? '') ?? own,
      ...(given && { SNICallback: (name, done) => done(null, given.contextFor(name) ?? own) }),
    })
    serve(secured)
  }
  server.off('connection', listener!)
  server.on('connection', async (socket: Duplex) => {
    // A stream of another agent is encrypted already.
    if (!(socket instanceof Socket)) return serve(socket)
    silent.add(socket)
    const first = await peek(socket, firstByteMs)
    silent.delete(socket)
    if (first === undefined) socket.destroy()
    else if (first[0] === handshakeRecord) await secure(socket)
    else serve(socket.resume())
  })
  return () => {
    for (const socket of silent) socket.destroy()
  }
}

/** Resolves with the first bytes and leaves them to be read, or with undefined if none come in time. */
export function peek(socket: Socket, withinMs: number): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    const finish = (bytes?: Buffer) => {
      clearTimeout(timer)
      socket.pause().off('data', finish).off('end', giveUp).off('close', giveUp)
      if (bytes !== undefined) socket.unshift(bytes)
      resolve(bytes)
    }
    const giveUp = () => finish()
    const timer = setTimeout(giveUp, withinMs)
    socket.on('data', finish).on('end', giveUp).on('close', giveUp)
    socket.on('error', () => socket.destroy())
  })
}
