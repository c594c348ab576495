/**
 * A program that calls a service, to be run on a host of a test:
 *
 * - `get URL` prints the answer, or why there is none.
 * - `poll URL` does the same again and again, with a new connection each time. `poll URL 10` ends after ten answers.
 * - `send URL` does the same with a UDP packet.
 * - `hold URL` prints a line when the answer has begun, and another one when its connection has ended.
 * - `upgrade PROGRAM CLUSTER` asks the names process to give way to this one, as a newer agent of its cluster does.
 * - `listen PORT` prints whether a program of the user could listen there.
 */
import { createSocket } from 'node:dgram'
import { connect, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { footprintOf } from '../../../node/features/discovery/footprint.ts'
import { toLine } from '../../../node/features/discovery/messages.ts'
import { usualRange } from '../../../protocol/discovery/address-range.ts'

const [verb, argument = '', more = ''] = process.argv.slice(2)
const print = (line: string) => process.stdout.write(`${line}\n`)

async function get(): Promise<void> {
  try {
    print(await (await fetch(argument, { signal: AbortSignal.timeout(5000) })).text())
  } catch (error) {
    const { message, cause } = error as Error & { cause?: { code?: string } }
    print(cause?.code ?? message)
  }
}

async function poll(): Promise<void> {
  const { hostname, port } = new URL(argument)
  for (let left = Number(more || Infinity); left > 0; left--) {
    const socket = connect(Number(port || 80), hostname)
    socket.setTimeout(5000, () => socket.destroy(new Error('no answer')))
    socket.write('GET / HTTP/1.0\r\n\r\n')
    const answer = await text(socket).catch((error: Error) => error.message)
    print(answer.trim().split('\n').at(-1) || 'nothing')
    await pause(20)
  }
}

function send(): void {
  const { hostname, port } = new URL(argument)
  const socket = createSocket('udp4')
  const end = (line: string) => {
    print(line)
    socket.close()
    clearTimeout(timer)
  }
  const timer = setTimeout(end, 5000, 'no answer')
  socket.once('message', (packet) => end(String(packet)))
  socket.send('?', Number(port), hostname)
}

function hold(): void {
  const { hostname, port, pathname } = new URL(argument)
  const held = connect(Number(port || 80), hostname)
  held.write(`GET ${pathname} HTTP/1.0\r\n\r\n`)
  held.on('error', () => undefined)
  held.once('data', () => print('open'))
  held.once('close', () => print('ended'))
}

function upgrade(): void {
  const command = [process.execPath, '--no-warnings', argument]
  const names = connect(footprintOf(usualRange).socket)
  names.write(toLine({ type: 'hello', cluster: more, version: 'newer', command }))
  names.resume().once('close', () => print('ok'))
}

function listen(): void {
  const server = createServer().on('error', (error) => print(error.message))
  server.listen(Number(argument), '0.0.0.0', () => {
    print('ok')
    server.close()
  })
}

const verbs = { get, poll, send, hold, upgrade, listen }
await verbs[verb as keyof typeof verbs]()
