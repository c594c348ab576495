/** Talks with a shell through the agent, as `starling exec` does: the first byte of each message names a channel. */

import type { Terminal } from '@xterm/xterm'
import { pathOf } from '../../client/requests.ts'
import { channelProtocol, channels, readOutcome, writeSize } from '../../http/channels.ts'
import { token } from '../data/client.ts'

/** What somebody pastes is sent in pieces of this size, as the agent refuses messages of more than a megabyte. */
const pieceBytes = 64 * 1024

/** Resolves when the shell has ended, or could not begin, with a sentence about that. */
export function converse(terminal: Terminal, allocation: string, task: string): Promise<string> {
  const url = new URL(pathOf('allocations', allocation, 'exec'), location.href)
  url.protocol = url.protocol.replace('http', 'ws')
  url.searchParams.set('tty', 'true')
  if (task !== '') url.searchParams.set('task', task)
  const socket = new WebSocket(url, protocols())
  socket.binaryType = 'arraybuffer'
  const send = (channel: keyof typeof channels, payload: Uint8Array) => {
    const message = new Uint8Array(payload.length + 1)
    message[0] = channels[channel]
    message.set(payload, 1)
    if (socket.readyState === WebSocket.OPEN) socket.send(message)
  }
  const encoder = new TextEncoder()
  const sendSize = () => {
    const { cols: columns, rows } = terminal
    send('resize', encoder.encode(writeSize({ columns, rows })))
  }
  const type = (typed: Uint8Array) => {
    for (let at = 0; at < typed.length; at += pieceBytes)
      send('stdin', typed.subarray(at, at + pieceBytes))
  }
  const listeners = [
    terminal.onData((text) => type(encoder.encode(text))),
    terminal.onBinary((text) => type(Uint8Array.from(text, (letter) => letter.charCodeAt(0)))),
    terminal.onResize(sendSize),
  ]
  socket.onopen = sendSize
  return new Promise((resolve) => {
    let end: string | undefined
    let hasBegun = false
    socket.onmessage = ({ data }: MessageEvent<ArrayBuffer>) => {
      const message = new Uint8Array(data)
      const payload = message.subarray(1)
      if (message[0] === channels.status) end = inWords(readOutcome(payload), hasBegun)
      else terminal.write(payload)
      hasBegun = true
    }
    // What follows an error is a close.
    socket.onclose = () => {
      for (const listener of listeners) listener.dispose()
      resolve(end ?? 'Connection closed.')
    }
  })
}

/** A page cannot give headers to a WebSocket. The agent also takes the token as one of the protocols. */
function protocols(): string[] {
  const known = token()
  if (known === undefined) return [channelProtocol]
  const bytes = new TextEncoder().encode(known)
  const encoded = btoa(String.fromCharCode(...bytes))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '')
  return [channelProtocol, `base64url.bearer.authorization.k8s.io.${encoded}`]
}

function inWords(outcome: ReturnType<typeof readOutcome>, hasBegun: boolean): string {
  if ('failure' in outcome)
    return `${hasBegun ? 'Shell disconnected' : 'Cannot open a shell'}: ${outcome.failure}.`
  return `Shell exited with code ${outcome.exitCode}.`
}
