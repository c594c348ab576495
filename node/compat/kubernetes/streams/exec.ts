/** `exec`, which `kubectl cp` uses too, and `attach`. */
import { type Duplex, PassThrough, Readable } from 'node:stream'
import type { FastifyReply } from 'fastify'
import { serve, type Talk, talkOver } from '../../../api/exec/talk.ts'
import { channelProtocol, readSize, writeOutcome } from '../../../http/channels.ts'
import { type Client, Terminal } from '../../../tasks/runtime/session.ts'
import { badRequest } from '../schema/status-error.ts'
import { type ContainerCall, isSet, taskOf, upgrade } from './call.ts'
import { SpdyServer } from './spdy.ts'

/** It differs from version 5 only in that a client cannot end its input. */
const version4 = 'v4.channel.k8s.io'
/** So long Kubernetes waits for a client to open its streams. */
const streamsMs = 30_000

export function exec(call: ContainerCall): Promise<FastifyReply> {
  const command = call.query.getAll('command')
  if (command.length === 0) throw badRequest('you must specify at least one command')
  return talk(call, (client) => call.backend.converse(call.ref, { ...client, command }))
}

export function attach(call: ContainerCall): Promise<FastifyReply> {
  const { engine } = call.backend
  if (engine === undefined || taskOf(call)?.containerId === null)
    throw badRequest(
      `${call.title} is not a running container: use \`kubectl logs -f\` or \`exec\``,
    )
  // kubectl takes any other outcome for a failure to attach, and would print the output a second time.
  return talk(call, (client) => engine.attach(call.ref, client).then(() => 0))
}

function talk(
  call: ContainerCall,
  run: (client: Client) => Promise<number>,
): Promise<FastifyReply> {
  if (taskOf(call)?.state !== 'running') throw badRequest(`${call.title} is not running`)
  const tty = isSet(call.query, 'tty')
  const asked = ['stdin', 'stdout', ...(tty ? [] : ['stderr'])].filter((name) =>
    isSet(call.query, name),
  )
  if (asked.length === 0) throw badRequest('you must specify at least 1 of stdin, stdout, stderr')
  const begin = (talk: Talk) => void serve(restricted(talk, asked), run)
  return upgrade(call, {
    webSocket: [channelProtocol, version4],
    spdy: version4,
    onWebSocket: (socket) => begin(talkOver(socket, tty)),
    onSpdy: (connection) => awaitStreams(connection, [...asked, ...(tty ? ['resize'] : [])], begin),
  })
}

/** A program finds its input empty if the client has none, and output that nobody has asked for is dropped. */
function restricted(talk: Talk, asked: readonly string[]): Talk {
  const hasInput = asked.includes('stdin')
  if (!hasInput) talk.stdin.resume()
  return {
    ...talk,
    stdin: hasInput ? talk.stdin : Readable.from([]).resume(),
    async write(stream, bytes) {
      if (asked.includes(stream)) await talk.write(stream, bytes)
    },
  }
}

/** Over SPDY the client opens a stream for each channel, and one for the outcome. */
function awaitStreams(connection: Duplex, names: readonly string[], begin: (talk: Talk) => void) {
  const missing = new Set(['error', ...names])
  const streams = new Map<string, Duplex>()
  const timer = setTimeout(() => connection.destroy(), streamsMs)
  connection.once('close', () => clearTimeout(timer))
  new SpdyServer(connection, (stream, headers) => {
    const name = headers.get('streamtype') ?? ''
    if (!missing.delete(name)) return void stream.destroy()
    streams.set(name, stream)
    if (missing.size > 0) return
    clearTimeout(timer)
    begin(talkOverSpdy(connection, streams))
  })
}

function talkOverSpdy(connection: Duplex, streams: ReadonlyMap<string, Duplex>): Talk {
  const gone = new AbortController()
  connection.once('close', () => gone.abort())
  const stdin = new PassThrough()
  streams.get('stdin')?.pipe(stdin)
  const sizes = streams.get('resize')
  return {
    stdin,
    terminal: sizes && terminalOf(sizes),
    signal: gone.signal,
    write: (name, bytes) =>
      new Promise((resolve, reject) => {
        streams.get(name)!.write(bytes, (error) => (error ? reject(error) : resolve()))
      }),
    // The client closes the connection when it has read all.
    async end(outcome) {
      streams.get('error')!.write(writeOutcome(outcome))
      for (const stream of streams.values()) stream.end()
      stdin.resume()
    },
  }
}

/** Each size is a line of JSON, which the client sends in one piece. */
function terminalOf(sizes: Duplex): Terminal {
  const terminal = new Terminal()
  sizes.on('data', (lines: Buffer) => {
    const size = readSize(lines.subarray(lines.lastIndexOf('{')))
    if (size !== undefined) terminal.resize(size)
  })
  return terminal
}
