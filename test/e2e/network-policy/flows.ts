/**
 * The two ends of test flows. `flows.ts serve PORT…` echoes TCP and UDP. Without arguments it is a client, which keeps
 * its flows open between the requests of its parent.
 */
import { createSocket } from 'node:dgram'
import { EventEmitter } from 'node:events'
import { connect, createServer } from 'node:net'

/** `closed` includes a connection that was not established in time. */
export type Outcome = 'answered' | 'closed' | 'silent'

export interface Request {
  readonly id: number
  readonly url: string
  /** The name under which the flow stays open. */
  readonly keep?: string
  readonly renew?: boolean
  /** Only for UDP. */
  readonly localPort?: number
}

const waitMs = 500
const ignore = () => undefined

function serve(port: number) {
  const udp = createSocket('udp4').on('error', ignore)
  udp
    .bind(port, process.env.BIND ?? process.env.HOST)
    .on('message', (data, from) => udp.send(data, from.port, from.address, ignore))
  createServer((socket) => {
    // So the server often is the first to send after a fault.
    const heartbeat = setInterval(() => socket.write('.'), 300)
    socket
      .on('error', ignore)
      .on('close', () => clearInterval(heartbeat))
      .pipe(socket)
  }).listen(port, '0.0.0.0')
}

function open(url: string, localPort = 0) {
  const { protocol, hostname, port } = new URL(url)
  const events = new EventEmitter()
  const hear = (data: Buffer) => events.emit('data', String(data))
  if (protocol === 'udp:') {
    const socket = createSocket('udp4').on('error', ignore).on('message', hear).bind(localPort)
    const send = (text: string) => socket.send(text, Number(port), hostname, ignore)
    return { events, send, close: () => socket.close(), isClosed: () => false }
  }
  const socket = connect(Number(port), hostname).on('error', ignore).on('data', hear)
  setTimeout(() => socket.connecting && socket.destroy(), waitMs)
  const send = (text: string) => socket.write(text)
  return { events, send, close: () => socket.destroy(), isClosed: () => socket.destroyed }
}

const kept = new Map<string, ReturnType<typeof open>>()

async function ask({ id, url, keep, renew, localPort }: Request): Promise<Outcome> {
  const key = `${keep} ${url}`
  if (renew) kept.get(key)?.close()
  const flow = (!renew && kept.get(key)) || open(url, localPort)
  if (keep) kept.set(key, flow)
  const outcome = await new Promise<Outcome>((resolve) => {
    flow.events.on('data', (text) => text.includes(`<${id}>`) && resolve('answered'))
    flow.send(`<${id}>`)
    setTimeout(() => resolve(flow.isClosed() ? 'closed' : 'silent'), waitMs)
  })
  flow.events.removeAllListeners()
  if (!keep) flow.close()
  return outcome
}

if (process.argv[2] === 'serve') for (const port of process.argv.slice(3)) serve(Number(port))
process.on('message', async (request: Request) => process.send!([request.id, await ask(request)]))
process.on('disconnect', () => process.exit())
