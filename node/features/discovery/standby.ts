/**
 * Socket activation, on the agent's side. Until the service discovery process is needed, the agent holds the network
 * and the listening sockets. The process inherits them at its spawn, so from then on nothing depends on the agent, and
 * clients wait in the kernel's queues.
 */
import type { ChildProcess } from 'node:child_process'
import { createSocket, type Socket as UdpSocket } from 'node:dgram'
import { once } from 'node:events'
import { closeSync, openSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server, type Socket } from 'node:net'
import { succeeds } from '../../base/attempt.ts'
import { spawnDetached } from '../../tasks/runtime/clean-start.ts'
import { defaultPath } from '../../tasks/runtime/command.ts'
import { Network } from '../host-state/network.ts'
import { listenForAgents } from './control-socket.ts'
import type { Footprint } from './footprint.ts'
import { keyOf, wantedFor } from './listeners.ts'
import { activationFlag, type Datagram, type Inheritance } from './messages.ts'
import { openServiceNetwork, routesTo } from './service-network.ts'
import { socketsIn } from './sockets.ts'
import type { NameTable } from './table.ts'

/** The process opens the sockets of further folders. */
const resolversMax = 16
/** So many connections, and so many datagrams, are kept while the process cannot be spawned yet. */
const waitingMax = 256

export class Standby {
  /** Is called when a client needs the process. */
  onClient: () => void = () => undefined
  /** The resolvers that have a socket and a route. */
  readonly resolvers = new Set<string>()
  readonly #footprint: Footprint
  readonly #network: number
  readonly #control = createServer((socket) => this.#acceptAgent(socket))
  readonly #listeners = new Map<string, Server | UdpSocket>()
  /** Other agents of this machine, with what they have sent. */
  readonly #agents = new Map<Socket, Buffer>()
  readonly #connections: Socket[] = []
  readonly #datagrams: Datagram[] = []
  #isBinding = false
  #isClosed = false

  /** Rejects with `AlreadyServed` if another process has the network. */
  static async open(footprint: Footprint): Promise<Standby> {
    const standby = new Standby(footprint, await openServiceNetwork(footprint))
    try {
      await listenForAgents(standby.#control, footprint.socket)
      standby.#control.on('error', () => undefined)
      return standby
    } catch (error) {
      standby.#release()
      throw error
    }
  }

  private constructor(footprint: Footprint, network: number) {
    this.#footprint = footprint
    this.#network = network
  }

  /** The process must not be spawned meanwhile, because it would find the ports taken. */
  get isBinding(): boolean {
    return this.#isBinding
  }

  /** Opens the sockets of the resolvers and the API. Routes come last, so that no client is refused. */
  async bind({ api, resolvers: all }: NameTable): Promise<void> {
    const added = Object.entries(all)
      .filter(([, address]) => !this.resolvers.has(address))
      .slice(0, resolversMax - this.resolvers.size)
    if (added.length === 0) return
    const resolvers = Object.fromEntries(added)
    const addresses = [...this.resolvers, ...Object.values(resolvers)]
    const sockets = [...wantedFor({ services: api ? [api] : [], resolvers }).values()]
    const missing = sockets.filter((each) => !this.#listeners.has(keyOf(each)))
    this.#isBinding = true
    try {
      await socketsIn(this.#network)(missing, (each, socket) => {
        if (this.#isClosed) socket.close()
        else if (each.type === 'udp') this.#holdUdp(keyOf(each), socket as UdpSocket)
        else this.#holdTcp(keyOf(each), socket as Server)
      })
      if (this.#isClosed) return
      await new Network().reconcile({
        before: undefined,
        wanted: routesTo(this.#footprint, [this.#footprint.range.api, ...addresses]),
        topics: new Set(),
        repaired: () => undefined,
      })
      for (const address of addresses) this.resolvers.add(address)
    } finally {
      this.#isBinding = false
    }
  }

  /** Whether the routes are still there. Connecting a UDP socket looks a route up, and sends nothing. */
  async isRouted(): Promise<boolean> {
    if (this.resolvers.size === 0) return true
    const { range, linkAddress } = this.#footprint
    for (const address of [range.resolver, range.api]) {
      const socket = createSocket('udp4')
      socket.connect(53, address)
      const isOurs =
        (await succeeds(once(socket, 'connect'))) && socket.address().address === linkAddress
      socket.close()
      if (!isOurs) return false
    }
    return true
  }

  /** Spawns the process, and gives up everything. The child's `agentFile` is this agent's connection to it. */
  activate(
    command: readonly string[],
    given: Pick<Inheritance, 'cluster' | 'table'>,
  ): ChildProcess {
    const stdio: ('ignore' | 'pipe' | number)[] = [
      'ignore',
      'ignore',
      'pipe',
      'pipe',
      this.#network,
    ]
    const pass = (socket: Server | Socket | UdpSocket): number =>
      stdio.push(descriptorOf(socket)) - 1
    const path = `${this.#footprint.socket}.${process.pid}.json`
    try {
      const inheritance: Inheritance = {
        ...given,
        control: pass(this.#control),
        listeners: [...this.#listeners].map(([key, socket]) => [key, pass(socket)]),
        agents: [...this.#agents]
          .filter(([socket]) => !socket.destroyed)
          .map(([socket, sent]) => ({ file: pass(socket), sent: sent.toString('base64') })),
        connections: this.#connections.map(pass),
        datagrams: this.#datagrams,
      }
      // A pipe could be cut short by the agent's death.
      writeFileSync(path, JSON.stringify(inheritance))
      stdio[0] = openSync(path, 'r')
      return spawnDetached([...command, activationFlag], { env: environment(), stdio })
    } finally {
      this.#release()
      if (typeof stdio[0] === 'number') closeSync(stdio[0])
      rmSync(path, { force: true })
    }
  }

  /** The link and the routes end with the network. */
  close(): void {
    rmSync(this.#footprint.socket, { force: true })
    this.#release()
  }

  #release(): void {
    this.#isClosed = true
    for (const socket of [this.#control, ...this.#listeners.values()]) socket.close()
    for (const socket of [...this.#agents.keys(), ...this.#connections]) socket.destroy()
    closeSync(this.#network)
  }

  #holdUdp(key: string, socket: UdpSocket): void {
    this.#listeners.set(key, socket)
    socket.on('error', () => undefined)
    socket.on('message', (bytes, sender) => {
      if (this.#datagrams.length < waitingMax)
        this.#datagrams.push({ key, bytes: bytes.toString('base64'), sender })
      this.onClient()
    })
  }

  #holdTcp(key: string, given: Server): void {
    const server = createServer({ pauseOnConnect: true }, (socket) => {
      this.#connections.push(socket)
      this.onClient()
    })
    server.maxConnections = waitingMax
    this.#listeners.set(key, server.on('error', () => undefined).listen(given))
  }

  /** A connection without data only tests whether the socket is alive. */
  #acceptAgent(socket: Socket): void {
    this.#agents.set(socket, Buffer.alloc(0))
    socket.on('error', () => socket.destroy()).once('close', () => this.#agents.delete(socket))
    socket.on('data', (bytes: Buffer) => {
      this.#agents.set(socket, Buffer.concat([this.#agents.get(socket)!, bytes]))
      this.onClient()
    })
  }
}

function environment(): NodeJS.ProcessEnv {
  const { PATH = defaultPath, NODE_COMPILE_CACHE, MALLOC_ARENA_MAX } = process.env
  return { PATH, NODE_COMPILE_CACHE, MALLOC_ARENA_MAX }
}

/** Node.js has no public way to this. A UDP socket keeps its handle under a symbol. */
function descriptorOf(socket: Server | Socket | UdpSocket): number {
  const state = Object.getOwnPropertySymbols(socket).find((it) => it.description === 'state symbol')
  return (state ? Reflect.get(socket, state).handle : Reflect.get(socket, '_handle')).fd
}
