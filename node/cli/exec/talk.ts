/** Connects the terminal or the pipes of this process with a command on the other side of a WebSocket. */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { PassThrough, type Readable } from 'node:stream'
import { createWebSocketStream, type WebSocket } from 'ws'
import { CommandFailure } from '../../client/failure.ts'
import { channels, type Outcome, readOutcome, send, writeSize } from '../../http/channels.ts'

export interface Talk {
  readonly stdin: boolean
  readonly tty: boolean
}

export async function talk(socket: WebSocket, { stdin, tty }: Talk): Promise<Outcome> {
  const messages = createWebSocketStream(socket, { readableObjectMode: true })
  if (tty) followTerminal(socket)
  const input = stdin ? process.stdin : new PassThrough().end()
  // An error here means that the command has ended, which the other side tells in its own time.
  copyInput(input, socket).catch(() => undefined)
  try {
    return await readOutput(messages)
  } finally {
    if (tty) process.stdin.setRawMode(false)
    // Otherwise this process would wait for what is still typed.
    input.destroy()
    socket.terminate()
  }
}

/** From now on Ctrl-C and all other keys reach the command, and it learns how large the terminal is. */
function followTerminal(socket: WebSocket): void {
  const tell = () => {
    const { columns, rows } = process.stdout
    send(socket, 'resize', writeSize({ columns, rows })).catch(() => undefined)
  }
  process.stdin.setRawMode(true)
  // Node.js still turns each newline into two characters, which moves the pages of some programs out of place.
  spawnSync('stty', ['-opost'], { stdio: ['inherit', 'ignore', 'ignore'] })
  process.stdout.on('resize', tell)
  tell()
}

async function copyInput(input: Readable, socket: WebSocket): Promise<void> {
  for await (const bytes of input) await send(socket, 'stdin', bytes as Uint8Array)
  await send(socket, 'close', Uint8Array.of(channels.stdin))
}

async function readOutput(messages: Readable): Promise<Outcome> {
  const outputs: { readonly [channel: number]: NodeJS.WriteStream } = {
    [channels.stdout]: process.stdout,
    [channels.stderr]: process.stderr,
  }
  try {
    for await (const message of messages as AsyncIterable<Buffer>) {
      const [channel, payload] = [message[0]!, message.subarray(1)]
      if (channel === channels.status) return readOutcome(payload)
      const output = outputs[channel]
      if (output && !output.write(payload)) await once(output, 'drain')
    }
  } catch {
    // It is said below.
  }
  throw new CommandFailure(
    'the command was terminated: the connection to the agent was lost, or the token expired',
  )
}
