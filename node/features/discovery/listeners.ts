/**
 * The sockets in the network of the services: a listener for each TCP port that a service has, and a socket for each
 * UDP port of each service and for the resolver of each folder.
 */
import type { Socket as UdpSocket } from 'node:dgram'
import { createServer, isIP, type Server, type Socket } from 'node:net'
import { backlog } from './backlog.ts'
import type { DatagramProxy } from './datagram-proxy.ts'
import type { DnsServer } from './dns/server.ts'
import type { ServiceProxy } from './proxy.ts'
import type { WantedSocket } from './socket-maker.ts'
import type { MakeSockets } from './sockets.ts'
import type { NamedService, NameTable } from './table.ts'

const dnsPort = 53
/** With a connection to each of them, too, they are a tenth of the files that a process may have. */
const socketsMax = 6000

export interface Servers {
  readonly connections: ServiceProxy
  readonly datagrams: DatagramProxy
  readonly dns: DnsServer
}

export interface Served extends Pick<NameTable, 'services' | 'resolvers'> {
  /** Those whose sockets are in the network of the machine. */
  readonly outside?: readonly NamedService[]
}

export class Listeners {
  readonly #make: MakeSockets
  readonly #servers: Servers
  /** By what was wanted, such as `tcp 0.0.0.0:80`. */
  readonly #sockets = new Map<string, Server | UdpSocket>()

  constructor(make: MakeSockets, servers: Servers) {
    this.#make = make
    this.#servers = servers
  }

  find(wanted: WantedSocket): Server | UdpSocket | undefined {
    return this.#sockets.get(keyOf(wanted))
  }

  close(): void {
    for (const socket of this.#sockets.values()) socket.close()
    this.#sockets.clear()
  }

  /** Rejects if a port cannot be listened on. The next call tries it again. Calls must not overlap. */
  async update(table: Served): Promise<void> {
    const wanted = wantedFor(table)
    for (const [key, socket] of this.#sockets) {
      if (wanted.has(key)) continue
      socket.close()
      this.#sockets.delete(key)
    }
    const missing = [...wanted.values()].filter((each) => !this.#sockets.has(keyOf(each)))
    await this.#make(missing, (each, socket) => {
      if (each.type === 'udp') this.#serveUdp(socket as UdpSocket, each)
      this.#sockets.set(
        keyOf(each),
        each.type === 'udp' ? socket : this.#serveTcp(socket as Server),
      )
    })
  }

  accept(client: Socket): void {
    const { dns, connections } = this.#servers
    const isForResolver = client.localPort === dnsPort && dns.isResolver(client.localAddress)
    if (isForResolver) dns.serveTcp(client.resume())
    else void connections.accept(client)
  }

  #serveUdp(socket: UdpSocket, { address, port }: WantedSocket): void {
    const { dns, datagrams } = this.#servers
    if (dns.isResolver(address)) dns.serveUdp(socket, address)
    else datagrams.serve(socket, address, port)
  }

  /** Node.js listens with a backlog of 511 on a socket that another process has sent, so this listens on it again. */
  #serveTcp(given: Server): Server {
    // A client may end its side first, and still wait for the answer.
    const server = createServer({ allowHalfOpen: true, pauseOnConnect: true }).listen(
      given,
      backlog,
    )
    // A process without a free file refuses a connection, and goes on.
    server.on('error', () => undefined)
    return server.on('connection', (client: Socket) => this.accept(client))
  }
}

/**
 * The ports that this node has for services, as services at the node's own address. Those of its agent and its ingress
 * are left out, because this process would take them during a restart, and then get their clients.
 */
export function nodePortServices({
  self = '',
  nodes,
  services,
  api,
  ingressPorts = [],
}: NameTable): NamedService[] {
  const own = [nodes[self]?.agent?.port, api?.ports[80]?.[0]?.port]
  const isOwn = (port: number) =>
    own.includes(port) || ingressPorts.some(([first, last]) => first <= port && port <= last)
  const address = nodes[self]?.host ?? ''
  if (!isIP(address)) return []
  return services.flatMap(({ name, ports, isSticky = false, nodePorts, metered }) => {
    if (nodePorts === undefined) return []
    const free = Object.entries(nodePorts).filter(([nodePort]) => !isOwn(Number(nodePort)))
    const open = free.map(([nodePort, port]) => [nodePort, ports[port] ?? []])
    return [
      { name, address, isSticky, ports: Object.fromEntries(open), ...(metered && { metered }) },
    ]
  })
}

export function wantedFor({
  services,
  resolvers,
  outside = [],
}: Served): Map<string, WantedSocket> {
  const ports = new Set([
    dnsPort,
    ...services.flatMap((each) => Object.keys(each.ports).map(Number)),
  ])
  const wanted: WantedSocket[] = [
    ...[...ports].map((port) => ({ type: 'tcp', port, address: '0.0.0.0' }) as const),
    ...outside.flatMap(({ address, ports }) =>
      Object.keys(ports).map(
        (port) => ({ type: 'tcp', port: Number(port), address, isOutside: true }) as const,
      ),
    ),
    ...Object.values(resolvers).map(
      (address) => ({ type: 'udp', port: dnsPort, address }) as const,
    ),
    ...services.flatMap(({ address, udpPorts = {} }) =>
      Object.keys(udpPorts).map((port) => ({ type: 'udp', port: Number(port), address }) as const),
    ),
  ]
  return new Map(wanted.slice(0, socketsMax).map((each) => [keyOf(each), each]))
}

export function keyOf({ type, address, port }: WantedSocket): string {
  return `${type} ${address}:${port}`
}
