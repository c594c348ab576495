/** The ports at which the ingress passes TCP and UDP on. It uses the same proxies as the addresses of services. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, isIPv6 } from 'node:net'
import { Meters } from '../../autoscale/traffic/meters.ts'
import { Balancer } from '../../discovery/balancer.ts'
import { DatagramProxy } from '../../discovery/datagram-proxy.ts'
import { ServiceProxy } from '../../discovery/proxy.ts'
import { SilenceWatch } from '../../discovery/silence.ts'
import { type RoutingTable, type Stream, weighted } from '../table/table.ts'
import { listen, reusePort } from './front.ts'

export class Streams {
  readonly #host: string
  readonly #balancer = new Balancer()
  readonly #connections: ServiceProxy
  readonly #datagrams: DatagramProxy
  readonly #silence = new SilenceWatch({
    connected: async () => [...this.#datagrams.instances(), ...this.#connections.instances()],
    onLost: (isLost) => {
      this.#connections.endTo(isLost)
      this.#datagrams.endTo(isLost)
    },
    onChanged: () => this.#follow(),
  })
  /** By names such as `tcp 5432`. */
  readonly #sockets = new Map<string, { close(): unknown }>()
  #table: RoutingTable | undefined

  constructor(host: string, meters = new Meters()) {
    this.#host = host
    this.#connections = new ServiceProxy(this.#balancer, meters)
    this.#datagrams = new DatagramProxy(this.#balancer, meters)
  }

  get open(): number {
    return this.#connections.open + this.#datagrams.instances().length
  }

  /** Resolves with what is wrong with the ports that it could not open. The next call tries them again. */
  async update(table: RoutingTable): Promise<string[]> {
    this.#table = table
    this.#silence.update(table)
    this.#follow()
    const wanted = new Map(
      table.streams.map((stream) => [`${stream.protocol} ${stream.port}`, stream]),
    )
    for (const name of this.#sockets.keys()) if (!wanted.has(name)) this.#close(name)
    const troubles: string[] = []
    for (const [name, stream] of wanted)
      try {
        if (!this.#sockets.has(name)) this.#sockets.set(name, await this.#listen(stream))
      } catch (error) {
        troubles.push(`the port ${name} of a route cannot be opened: ${(error as Error).message}`)
      }
    return troubles
  }

  /** Must be called before other processes listen on the same ports, which would take the UDP sessions. */
  pin(): void {
    if (reusePort) this.#datagrams.pin()
  }

  /** Stops listening. Open connections and UDP sessions go on. */
  drain(): void {
    this.pin()
    for (const name of this.#sockets.keys()) this.#close(name)
  }

  /** Only open TCP connections go on. */
  close(): void {
    this.#datagrams.close()
    this.drain()
  }

  #close(name: string): void {
    this.#sockets.get(name)!.close()
    this.#sockets.delete(name)
  }

  #follow(): void {
    const { streams, nodes } = this.#table!
    const services = streams.map(({ protocol, port, targets, metered }) => {
      const ports = { [port]: weighted(targets) }
      const place = {
        name: '',
        address: protocol,
        isSticky: targets[0]?.isSticky ?? false,
        metered,
      }
      return protocol === 'tcp' ? { ...place, ports } : { ...place, ports: {}, udpPorts: ports }
    })
    this.#balancer.update({ nodes: this.#silence.mark(nodes), services })
    this.#datagrams.endLost()
  }

  async #listen({ protocol, port }: Stream): Promise<{ close(): unknown }> {
    const host = this.#host
    if (protocol === 'tcp') {
      const server = createServer({ allowHalfOpen: true, pauseOnConnect: true })
      server.on('connection', (client) => void this.#connections.accept(client, `tcp tcp:${port}`))
      await listen(server, { host, port })
      return server
    }
    const socket = createSocket({ type: isIPv6(host) ? 'udp6' : 'udp4', reusePort })
    await once(socket.bind(port, host), 'listening').catch((error) => {
      socket.close()
      throw error
    })
    this.#datagrams.serve(socket, 'udp', port)
    return socket
  }
}
