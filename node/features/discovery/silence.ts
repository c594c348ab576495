/**
 * Decides when the connections to a machine have to end. That an agent is gone says nothing about its tasks, so the
 * kernel of the machine is asked. It accepts a connection or refuses it, however busy its programs are.
 */
import { connect, isIP, type Socket } from 'node:net'
import { setImmediate as afterEvents, setTimeout as pause } from 'node:timers/promises'
import { LruMap } from 'toad-cache'
import { lacksDescriptors } from '../../base/errors.ts'
import type { HostPort } from '../../cluster/network/wire/address.ts'
import type { Instance, NamedNode, NameTable } from './table.ts'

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
const unlistedMax = 10_000
/**
 * Without witnesses a silence may be an outage of the network, so it must last longer. `near` and `far` apply to a node
 * that the agent has given up. The others get `listed` more than the agent would give them, as it may be down itself.
 */
const outageMs = { near: 4000, far: 15_000, listed: 15_000 }

export type IsLost = (instance: Instance) => boolean

export interface SilenceHooks {
  /** The instances to which there are connections. */
  connected(): Promise<Iterable<Instance>>
  /** The connections to these instances have to end. */
  onLost(isLost: IsLost): void
  /** A node has become silent, or has answered again. */
  onChanged(): void
}

export class SilenceWatch {
  readonly #hooks: SilenceHooks
  #self = ''
  #sitePatienceMs = 0
  #listed: NameTable['nodes'] = {}
  /** The nodes that have left the table. Their tasks may still run. */
  readonly #unlisted = new LruMap<NamedNode>(unlistedMax)
  readonly #asked = new Set<string>()
  /** When the first of the unanswered questions to a node was sent. */
  readonly #unanswered = new Map<string, number>()
  /** They are asked until they answer, or have left the table. */
  readonly #silent = new Map<string, Instance>()

  constructor(hooks: SilenceHooks) {
    this.#hooks = hooks
    void this.#watch()
  }

  update({
    self = '',
    nodes,
    sitePatienceMs = outageMs.far,
  }: Pick<NameTable, 'self' | 'nodes' | 'sitePatienceMs'>): void {
    for (const [id, now] of Object.entries(nodes)) {
      const before = this.#nodeOf(id) ?? now
      this.#unlisted.delete(id)
      // A connection to an address that its node has lost would hang.
      if (before.host !== now.host)
        this.#hooks.onLost(({ node, host }) => node === id && host === before.host)
      if (before.meshHost !== undefined && before.meshHost !== now.meshHost)
        this.#hooks.onLost((each) => each.node === id && isOnMesh(each, before))
    }
    for (const [id, node] of Object.entries(this.#listed)) {
      if (Object.hasOwn(nodes, id)) continue
      this.#unlisted.set(id, node)
      // The kernel of a frozen agent keeps its connections open, so a watch there would wait forever.
      if (node.apiPort !== undefined)
        this.#hooks.onLost(
          (each) => each.node === id && each.host === node.host && each.port === node.apiPort,
        )
    }
    for (const id of this.#silent.keys()) if (!Object.hasOwn(nodes, id)) this.#silent.delete(id)
    this.#self = self
    this.#sitePatienceMs = sitePatienceMs
    this.#listed = nodes
  }

  /** Returns the same nodes. Those that are silent may be dead. */
  mark(nodes: NameTable['nodes']): NameTable['nodes'] {
    const marked = [...this.#silent.keys()].flatMap((id) =>
      nodes[id] === undefined ? [] : [[id, { ...nodes[id], isSuspect: true }] as const],
    )
    return marked.length === 0 ? nodes : { ...nodes, ...Object.fromEntries(marked) }
  }

  #nodeOf(id: string): NamedNode | undefined {
    return this.#listed[id] ?? this.#unlisted.get(id)
  }

  async #watch(): Promise<never> {
    for (;;) {
      const before = process.cpuUsage()
      const connected = await this.#hooks.connected().catch(() => [])
      const watched = new Map(this.#silent)
      for (const instance of connected) watched.set(instance.node, instance)
      const { user, system } = process.cpuUsage(before)
      for (const id of this.#unanswered.keys()) if (!watched.has(id)) this.#unanswered.delete(id)
      for (const instance of watched.values()) void this.#check(instance)
      const forOthersMs = lookMsForEach * (Object.keys(this.#listed).length - 1)
      const restMs = Math.max(lookMs, forOthersMs, (restFactor * (user + system)) / 1000)
      await pause(restMs, undefined, { ref: false })
    }
  }

  async #check(instance: Instance): Promise<void> {
    const id = instance.node
    const node = this.#nodeOf(id)
    if (node === undefined || id === this.#self || this.#asked.has(id)) return
    const since = this.#unanswered.get(id) ?? performance.now()
    const isFar = node.isRelayed === true || node.site !== this.#nodeOf(this.#self)?.site
    this.#asked.add(id)
    const result = await this.#ask(instance, node, isFar)
    this.#asked.delete(id)
    if (result === 'heard') {
      this.#unanswered.delete(id)
      if (this.#silent.delete(id)) this.#hooks.onChanged()
      return
    }
    this.#unanswered.set(id, since)
    const isListed = Object.hasOwn(this.#listed, id)
    const limitMs = isListed
      ? this.#sitePatienceMs + outageMs.listed
      : outageMs[isFar ? 'far' : 'near']
    if (this.#silent.has(id) || (result === 'unsure' && performance.now() - since < limitMs)) return
    this.#unanswered.delete(id)
    if (isListed) {
      this.#silent.set(id, instance)
      this.#hooks.onChanged()
    }
    this.#hooks.onLost((each) => each.node === id)
  }

  async #ask(
    instance: Instance,
    node: NamedNode,
    isFar: boolean,
  ): Promise<'heard' | 'gone' | 'unsure'> {
    const isListed = Object.hasOwn(this.#listed, instance.node)
    const [first, ...others] = portsOf(instance, node, isListed)
    if (await answers(first!, isFar ? patienceMs : firstMs)) return 'heard'
    const mayBeQuick = isListed && !isFar && agentOf(node) !== undefined
    const [heard, isConnected] = await Promise.all([
      Promise.all([first!, ...others].map((each) => answers(each, patienceMs))),
      mayBeQuick && this.#reachesOthers(instance.node),
    ])
    if (heard.includes(true)) return 'heard'
    return isConnected ? 'gone' : 'unsure'
  }

  /** If the others do not answer at once, this machine has lost its network, and may have it back in a moment. */
  async #reachesOthers(suspect: string): Promise<boolean> {
    const witnesses = Object.entries(this.#listed)
      .flatMap(([id, node]) => (id === suspect || id === this.#self ? [] : (agentOf(node) ?? [])))
      .slice(0, witnessesMax)
    const heard = await Promise.all(witnesses.map((each) => answers(each, firstMs)))
    return witnesses.length === 0 || heard.includes(true)
  }
}

function agentOf({ agent, isRelayed }: NamedNode): HostPort | undefined {
  return isRelayed || agent === undefined || isIP(agent.host) === 0 ? undefined : agent
}

function isOnMesh({ host }: Instance, { meshHost }: NamedNode): boolean {
  return meshHost !== undefined && host.startsWith(meshHost.slice(0, meshHost.lastIndexOf('.') + 1))
}

/**
 * Returns where to ask. The port of a stopped agent goes silent once its backlog is full, so it is never the only one.
 * At the mesh address the firewall refuses that port. A task sees each question, so its own port comes last.
 */
function portsOf(instance: Instance, node: NamedNode, isListed: boolean): HostPort[] {
  const own = { host: instance.host, port: instance.port }
  if (node.agent === undefined) return [own]
  const agent = agentOf(node)
  if (!isOnMesh(instance, node)) return [agent ?? { host: own.host, port: node.agent.port }, own]
  const inTunnel = { host: node.meshHost!, port: node.agent.port }
  // The machine of a revoked node still answers, but its tunnel does not.
  return isListed && agent !== undefined ? [agent, inTunnel] : [inTunnel, own]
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
