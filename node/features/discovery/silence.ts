/**
 * Notices within some two seconds that a machine is gone to which there are connections. The agents find that out,
 * too, but they are patient with each other on busy machines, and then need many seconds. Here the kernel of the other
 * machine answers, however busy its programs are: it takes a connection for its agent, or refuses it.
 *
 * Nodes in other sites are left to the agents, because an outage between sites must not end connections. So are nodes
 * behind NAT, whose kernel cannot be asked.
 */
import { connect, isIP, type Socket } from 'node:net'
import { setImmediate as afterEvents, setTimeout as pause } from 'node:timers/promises'
import { lacksDescriptors } from '../../base/errors.ts'
import type { HostPort } from '../../cluster/network/wire/address.ts'
import { isInOwnSite } from './balancer.ts'
import type { NameTable } from './table.ts'

const lookMs = 700
/**
 * A question costs the other agent up to 1.6 ms. If all nodes have connections to one, it is asked 20 times a second,
 * which takes 3 % of a core. So in clusters of more than 14 nodes each asks more rarely.
 */
const lookMsForEach = 50
/** To find out who has connections takes at most a twentieth of the time. */
const restFactor = 20
/** Machines that live answer at once, unless a packet is lost. */
const firstMs = 300
/**
 * A machine that does not answer for so much longer is gone. Another packet is sent after each `againMs`. If one in
 * ten is lost, all seven are lost once in ten million times.
 */
const patienceMs = 1000
const againMs = 200
/** So many other machines are asked whether the fault is in the network of this one. */
const witnessesMax = 3

export interface SilenceHooks {
  /** The ids of nodes to which there are connections. */
  readonly connected: () => Promise<ReadonlySet<string>>
  readonly onSilent: (node: string) => void
  /** A node that was silent has answered. */
  readonly onHeard: (node: string) => void
}

export class SilenceWatch {
  readonly #hooks: SilenceHooks
  /** Where the agents of other nodes listen, by the ids of the nodes. */
  #agents = new Map<string, HostPort>()
  /** They serve only as witnesses. */
  #inOtherSites = new Set<string>()
  readonly #asked = new Set<string>()
  /** They are asked until they answer, or have left the cluster. */
  readonly #silent = new Set<string>()

  constructor(hooks: SilenceHooks) {
    this.#hooks = hooks
    void this.#watch()
  }

  update({ self, nodes }: Pick<NameTable, 'self' | 'nodes'>): void {
    const known = Object.entries(nodes).flatMap(([id, { agent, isRelayed }]) =>
      id === self || isRelayed || agent === undefined || isIP(agent.host) === 0
        ? []
        : [[id, agent] as const],
    )
    this.#agents = new Map(known)
    const ids = [...this.#agents.keys()]
    this.#inOtherSites = new Set(ids.filter((id) => !isInOwnSite({ self, nodes }, id)))
    for (const node of this.#silent)
      if (!this.#agents.has(node) || this.#inOtherSites.has(node)) this.#silent.delete(node)
  }

  /** Returns the same nodes. Those that are silent may be dead. */
  mark(nodes: NameTable['nodes']): NameTable['nodes'] {
    const marked = [...this.#silent].flatMap((id) =>
      nodes[id] === undefined ? [] : [[id, { ...nodes[id], isSuspect: true }] as const],
    )
    return marked.length === 0 ? nodes : { ...nodes, ...Object.fromEntries(marked) }
  }

  async #watch(): Promise<never> {
    for (;;) {
      const before = process.cpuUsage()
      const connected = await this.#hooks.connected().catch(() => [])
      const { user, system } = process.cpuUsage(before)
      for (const node of new Set([...connected, ...this.#silent])) void this.#ask(node)
      const forOthersMs = lookMsForEach * this.#agents.size
      const restMs = Math.max(lookMs, forOthersMs, (restFactor * (user + system)) / 1000)
      await pause(restMs, undefined, { ref: false })
    }
  }

  async #ask(node: string): Promise<void> {
    const agent = this.#agents.get(node)
    if (agent === undefined || this.#asked.has(node) || this.#inOtherSites.has(node)) return
    this.#asked.add(node)
    const isHeard = await answers(agent, firstMs)
    const isSilent = !isHeard && (await this.#isAloneSilent(node, agent))
    this.#asked.delete(node)
    if (isHeard && this.#silent.delete(node)) this.#hooks.onHeard(node)
    if (!isSilent || this.#silent.has(node)) return
    this.#silent.add(node)
    this.#hooks.onSilent(node)
  }

  /** If the others do not answer at once, this machine has lost its network, and may have it back in a moment. */
  async #isAloneSilent(node: string, agent: HostPort): Promise<boolean> {
    const others = [...this.#agents].filter(([id]) => id !== node).slice(0, witnessesMax)
    const [isThere, ...heard] = await Promise.all([
      answers(agent, patienceMs),
      ...others.map(([, other]) => answers(other, firstMs)),
    ])
    return !isThere && (others.length === 0 || heard.includes(true))
  }
}

/** Resolves with whether the machine says anything, be it that nobody listens there. */
export async function answers(agent: HostPort, withinMs: number): Promise<boolean> {
  const sockets: Socket[] = []
  let isHeard = false
  const ended = new AbortController()
  const hear = () => {
    isHeard = true
    ended.abort()
  }
  const until = performance.now() + withinMs
  try {
    while (!isHeard && performance.now() < until) {
      const socket = connect(agent)
      sockets.push(socket)
      socket.once('connect', hear)
      socket.on('error', (error: NodeJS.ErrnoException) => {
        // A machine that could not be asked does not count as silent.
        if (error.code === 'ECONNREFUSED' || error.code === 'ECONNRESET' || lacksDescriptors(error))
          hear()
      })
      await pause(againMs, undefined, { signal: ended.signal }).catch(() => undefined)
    }
    // If this process was busy, the answer has come and is not read yet.
    await afterEvents()
    return isHeard
  } finally {
    for (const socket of sockets) socket.destroy()
  }
}
