/** A client that talks with a program of this node, over a WebSocket with the channels of Kubernetes. */
import { once } from 'node:events'
import { type Duplex, PassThrough } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import type { WebSocket } from 'ws'
import { httpLimits } from '../../base/limits.ts'
import { channels, type Outcome, readSize, send, writeOutcome } from '../../http/channels.ts'
import { RequestProblem } from '../../http/problem.ts'
import { type Client, Terminal } from '../../tasks/runtime/session.ts'

export interface Talk extends Client {
  /** Tells the client how the program has ended. Never rejects. */
  end(outcome: Outcome): Promise<void>
}

/** Those of this agent that are open. */
let sessions = 0

/** How a shell ends if it cannot run a command. Scripts ask for these codes. */
const shellCodes: { readonly [failure: string]: number } = {
  'command-missing': 127,
  'not-executable': 126,
}

/** Clients with a terminal send its size at once. A program that starts before that draws its first page too small. */
const firstSizeMs = 500
/** How soon the agent notices that a client has gone which it reads nothing from, because the command does not. */
export const pingMs = 5000

/** Counts a connection as a session until it closes. Throws if there are too many. */
export function admitSession(connection: Duplex): void {
  if (sessions >= httpLimits.execSessions) {
    const detail = `${sessions} exec sessions are already open on this node; close one, or try again later`
    throw new RequestProblem('overloaded', detail)
  }
  if (connection.destroyed) return
  sessions++
  connection.once('close', () => sessions--)
}

/** Runs the program, which resolves with its exit code, and tells the client how it has ended. */
export async function serve(talk: Talk, run: (client: Client) => Promise<number>): Promise<void> {
  if (talk.terminal) await Promise.race([once(talk.terminal, 'resize'), delay(firstSizeMs)])
  const outcome: Outcome = await run(talk).then(
    (exitCode) => ({ exitCode }),
    async (error: Error & { code?: string }) => {
      const exitCode = shellCodes[error.code ?? '']
      if (exitCode === undefined) return { failure: error.message }
      const said = Buffer.from(`error: ${error.message}\n`)
      await talk.write('stderr', said).catch(() => undefined)
      return { exitCode }
    },
  )
  await talk.end(outcome)
}

/** The signal aborts when the client has gone. */
export function watchClient(socket: WebSocket): AbortSignal {
  const gone = new AbortController()
  const pings = setInterval(() => socket.isPaused && socket.ping(), pingMs)
  socket.once('close', () => {
    clearInterval(pings)
    gone.abort()
  })
  // What follows an error is a close.
  socket.on('error', () => undefined)
  return gone.signal
}

export function talkOver(socket: WebSocket, tty: boolean): Talk {
  const terminal = tty ? new Terminal() : undefined
  const stdin = readInput(socket, terminal)
  return {
    terminal,
    stdin,
    signal: watchClient(socket),
    write: (stream, bytes) => send(socket, stream, bytes),
    async end(outcome) {
      await send(socket, 'status', writeOutcome(outcome)).catch(() => undefined)
      socket.close(1000)
      // The answer of the client comes after all that it has sent.
      stdin.resume()
    },
  }
}

/** Returns what the client sends for the command. The client waits when the command does not read. */
function readInput(socket: WebSocket, terminal: Terminal | undefined): PassThrough {
  const stdin = new PassThrough()
  stdin.on('drain', () => socket.resume())
  socket.on('message', (message: Buffer) => {
    const payload = message.subarray(1)
    if (message[0] === channels.stdin) {
      if (!stdin.writableEnded && !stdin.write(payload)) socket.pause()
    } else if (message[0] === channels.close && payload[0] === channels.stdin) stdin.end()
    else if (message[0] === channels.resize) {
      const size = readSize(payload)
      if (size === undefined) socket.close(1008, 'this is not a valid terminal size')
      else terminal?.resize(size)
    } else socket.close(1008, `nothing can be sent through channel ${message[0]}`)
  })
  return stdin
}
