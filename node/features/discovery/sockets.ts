/** Gets sockets in the network of the services. */

import type { Socket as UdpSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, type Server } from 'node:net'
import { fileURLToPath } from 'node:url'
import { succeeds } from '../../base/attempt.ts'
import { spawn } from '../../base/spawn.ts'
import { within } from './service-network.ts'
import type { MadeSocket, WantedSocket } from './socket-maker.ts'

const program = fileURLToPath(new URL('./socket-maker.ts', import.meta.url))
/** A slow machine that is booting may need more than 10 s to start Node.js. */
const timeoutMs = 30_000

/**
 * Calls `take` with each socket at once, since clients may connect already. Rejects if one of them cannot be made.
 */
export type MakeSockets = (
  wanted: readonly WantedSocket[],
  take: (wanted: WantedSocket, socket: Server | UdpSocket) => void,
) => Promise<void>

export function socketsIn(network: number): MakeSockets {
  const makeInside = maker(network)
  return async (wanted, take) => {
    await makeInside(
      wanted.filter(({ isOutside }) => !isOutside),
      take,
    )
    // A port of the machine may be taken, which must not keep the others closed.
    const outside = wanted.filter(({ isOutside }) => isOutside)
    const made = await Promise.allSettled(
      outside.map(async (each) => take(each, await listen(each))),
    )
    const failed = made.find((each) => each.status === 'rejected')
    if (failed) throw new Error(`the nodePort of a service is not open: ${failed.reason.message}`)
  }
}

async function listen({ port, address }: WantedSocket): Promise<Server> {
  const server = createServer().listen({ port, host: address })
  await once(server, 'listening')
  return server
}

function maker(network: number): MakeSockets {
  return async (wanted, take) => {
    if (wanted.length === 0) return
    const command = within([process.execPath, '--no-warnings', program])
    const child = spawn(command[0]!, command.slice(1), {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc', network],
      env: { PATH: process.env.PATH },
    })
    const ended = succeeds(once(child, 'exit'))
    const timer = setTimeout(() => child.kill('SIGKILL'), timeoutMs)
    let missing = wanted.length
    try {
      await new Promise<void>((resolve, reject) => {
        child.once('error', reject)
        child.once('exit', () => reject(new Error('the program that creates sockets has exited')))
        child.on('message', ({ index, error }: MadeSocket, socket) => {
          if (error !== undefined) return reject(new Error(error))
          take(wanted[index]!, socket as Server | UdpSocket)
          missing--
          if (missing === 0) resolve()
        })
        child.send(wanted)
      })
    } finally {
      if (child.connected) child.disconnect()
      // Until it has ended, it may receive what clients send.
      await ended
      clearTimeout(timer)
    }
  }
}
