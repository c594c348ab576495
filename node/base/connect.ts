/** TCP connections with a time limit. */
import { once } from 'node:events'
import { connect, type NetConnectOpts, type Socket } from 'node:net'
import { after } from './timer.ts'

/** The ports of tasks are on this machine, which answers at once or never. */
const connectMs = 2000

/** Tries one way after the other. Rejects with the failure of the first. */
export async function firstConnection(ways: readonly (() => Promise<Socket>)[]): Promise<Socket> {
  const failures: unknown[] = []
  for (const way of ways)
    try {
      return await way()
    } catch (error) {
      failures.push(error)
    }
  throw failures[0] ?? new Error("this agent cannot reach the task's network")
}

/** Each side may end what it sends, and go on reading. */
export async function connectTo(host: string, port: number): Promise<Socket> {
  const socket = connect({ host, port, allowHalfOpen: true, noDelay: true })
  const giveUp = () => socket.destroy(new Error(`${host}:${port} does not answer`))
  const timer = setTimeout(giveUp, connectMs)
  await once(socket, 'connect').finally(() => clearTimeout(timer))
  return socket
}

/** The socket closes unless it connects in time. */
export function connectWithin(options: NetConnectOpts, timeoutMs: number): Socket {
  const socket = connect(options)
  const cancel = socketTimer(socket, timeoutMs, () => socket.connecting && socket.destroy())
  return socket.once('connect', cancel)
}

/** The timer ends with the socket. If this process was stalled, what has arrived meanwhile is read before `run`. */
export function socketTimer(socket: Socket, delayMs: number, run: () => void): () => void {
  const cancel = after(delayMs, () => setImmediate(run))
  socket.once('close', cancel)
  return cancel
}
