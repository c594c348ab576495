/**
 * A program that runs in the network of the services, makes the sockets that its parent asks for, and hands them over.
 * A socket stays in the network in which it was made, whoever uses it. So the parent can stay in the machine's own
 * network, from which it reaches the instances.
 */
import type { SendHandle } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { attempt } from '../../base/attempt.ts'
import { backlog } from './backlog.ts'

/** `udp` needs an address, since Node.js does not tell to which one a packet was sent. */
export interface WantedSocket {
  readonly type: 'tcp' | 'udp'
  readonly port: number
  readonly address: string
  /** It is for TCP, and in the network of the machine. So this program is not asked for it. */
  readonly isOutside?: boolean
}

/** Answers each wish with its number, and the socket or an error. */
export interface MadeSocket {
  readonly index: number
  readonly error?: string
}

const lookMs = 500

function answer(made: MadeSocket, socket?: SendHandle): void {
  process.send!(made, socket)
}

function make({ type, port, address }: WantedSocket, index: number): void {
  const fail = (error: Error) => answer({ index, error: error.message })
  if (type === 'udp') {
    const socket = createSocket('udp4').once('error', fail)
    socket.bind(port, address, () => answer({ index }, socket))
  } else {
    const server = createServer().once('error', fail)
    server.listen({ port, host: address }, () => answer({ index }, server))
  }
}

// The setting belongs to this network namespace alone.
// In a container /proc/sys may be read-only.
attempt(() => writeFileSync('/proc/sys/net/core/somaxconn', String(backlog)))
process.once('message', (wanted: readonly WantedSocket[]) => wanted.forEach(make))
// While this program had them open, too, the system would give it every second connection.
process.once('disconnect', () => process.exit())
// There is no such event if the parent ends while this program starts. Its sockets would then keep the whole network.
setInterval(() => {
  if (!process.connected) process.exit()
}, lookMs)
