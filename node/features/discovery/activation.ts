/** Socket activation, on the side of the process: it takes what the agent has held for it (standby.ts). */
import { createSocket } from 'node:dgram'
import { closeSync, readFileSync } from 'node:fs'
import { createServer, Socket } from 'node:net'
import { version } from '../../base/version.ts'
import type { Feeders } from './feeders.ts'
import { keyOf } from './listeners.ts'
import { activationFlag, agentFile, type FromAgent, type Inheritance } from './messages.ts'
import { networkFile } from './service-network.ts'
import type { WantedSocket } from './socket-maker.ts'
import type { MakeSockets } from './sockets.ts'

export class Activation {
  readonly network = networkFile
  /** Undefined once the sockets are taken. */
  #given: Inheritance | undefined = JSON.parse(readFileSync(0, 'utf8'))

  static find(): Activation | undefined {
    return process.argv.includes(activationFlag) ? new Activation() : undefined
  }

  /** The agent that has spawned this process counts as the first one, even if it has died since. */
  connectAgents(feeders: Feeders): void {
    const { cluster, table, control, agents } = this.#given!
    const messages: FromAgent[] = [{ type: 'hello', cluster, version }]
    if (table !== undefined) messages.push({ type: 'table', table })
    feeders.welcome(new Socket({ fd: agentFile }), messages)
    for (const { file, sent } of agents) {
      const socket = new Socket({ fd: file })
      socket.unshift(Buffer.from(sent, 'base64'))
      feeders.welcome(socket)
    }
    feeders.listenOn(control)
  }

  /** The inherited sockets are served last, so that a waiting query gets no address whose port is still closed. */
  before(make: MakeSockets, accept: (client: Socket) => void): MakeSockets {
    return async (wanted, take) => {
      const given = this.#given
      this.#given = undefined
      const files = new Map(given?.listeners)
      const missing = wanted.filter((each) => !files.has(keyOf(each)))
      await make(missing, take).finally(() => given && serve(given, wanted, take, accept))
    }
  }
}

function serve(
  { listeners, datagrams, connections }: Inheritance,
  wanted: readonly WantedSocket[],
  take: Parameters<MakeSockets>[1],
  accept: (client: Socket) => void,
): void {
  for (const [key, fd] of listeners) {
    const use = wanted.find((each) => keyOf(each) === key)
    if (use === undefined) {
      closeSync(fd)
      continue
    }
    const socket =
      use.type === 'udp' ? createSocket('udp4').bind({ fd }) : createServer().listen({ fd })
    take(use, socket)
    for (const { bytes, sender } of datagrams.filter((each) => each.key === key))
      socket.emit('message', Buffer.from(bytes, 'base64'), sender)
  }
  // These are the options that a server with `pauseOnConnect` uses.
  const options = { allowHalfOpen: true, pauseOnCreate: true }
  for (const fd of connections) accept(new Socket({ fd, ...options }))
}
