/**
 * The agents that tell this process what to serve. The one that came first counts, and when it is gone the next one of
 * its cluster does. If all of them have gone without a goodbye, they have crashed or left their tasks running. Those
 * tasks still use the addresses, so the last table stays, also if there are agents of another cluster.
 */

import { createServer, type Socket } from 'node:net'
import { isDeepStrictEqual } from 'node:util'
import { version } from '../../base/version.ts'
import type { Traffic } from '../autoscale/traffic/meters.ts'
import { serveHost } from '../host-state/serve.ts'
import type { FromTunnel, ToTunnel } from '../mesh/tunnel/plan.ts'
import { listenForAgents } from './control-socket.ts'
import { abilities, type FromAgent, readMessages, type ToAgent, toLine } from './messages.ts'
import type { NameTable } from './table.ts'
import { withChanges } from './table-changes.ts'

type State = Omit<ToAgent, 'isServing' | keyof typeof abilities>

interface Feeder {
  readonly socket: Socket
  cluster: string
  table?: NameTable
}

export interface FeederHooks {
  onTable(table: NameTable): void
  onTunnel(message: ToTunnel, answer: (message: FromTunnel) => void): void
  onResolved(service: string): void
  onTakeover(suffix: string): Promise<void>
  /** Whether tasks or other nodes may still depend on this process. */
  isInUse(): boolean
  /** No agent is there to tell what changes. */
  onSilence(): void
  /** The last agent has said goodbye. */
  onEnd(): void
  /** The agent has another version than this process, and this command starts one that fits. */
  onUpgrade(command: readonly string[]): void
}

/** Both clusters have the same range of addresses, and a program means only one of them. */
const taken = 'on this machine the services of another cluster have these addresses'
const remedy = 'start all agents of this one with another `--service-cidr`'
const abandoned = `though its agent is gone. If that does not come back, kill the process ${process.pid}`
/** A process that nothing uses waits so long for the next agent. */
const orphanedMs = 24 * 3_600_000

export class Feeders {
  readonly #feeders = new Set<Feeder>()
  /** The cluster whose services have the addresses. */
  #owner: string | undefined
  readonly #hooks: FeederHooks
  readonly #server = createServer((socket) => this.welcome(socket))
  #orphaned: NodeJS.Timeout | undefined
  #state: State = {}

  constructor(hooks: FeederHooks) {
    this.#hooks = hooks
  }

  async listen(path: string): Promise<void> {
    await listenForAgents(this.#server, path)
    this.#awaitOwner()
  }

  /** Listens on an inherited socket. */
  listenOn(fd: number): void {
    this.#server.listen({ fd })
  }

  close(): void {
    clearTimeout(this.#orphaned)
    this.#server.close()
    for (const { socket } of this.#feeders) socket.destroy()
  }

  /** Tells the agents what works, and what does not. */
  tell(state: State): void {
    if (isDeepStrictEqual(state, this.#state)) return
    this.#state = state
    this.#answerAll()
  }

  /** An agent that does not read gets no more of it. */
  tellTraffic(traffic: Traffic): void {
    const socket = this.#first()?.socket
    if (socket?.writableNeedDrain === false)
      socket.write(toLine({ isServing: true, ...abilities, ...this.#state, traffic }))
  }

  /** Returns false if no agent can be asked. */
  lookUp(service: string): boolean {
    const { socket, table } = this.#first() ?? {}
    if (!(table?.isPartial || table?.demands) || socket?.writableNeedDrain !== false) return false
    socket.write(toLine({ lookUp: service }))
    return true
  }

  /** `earlier` is what the agent has said by another way. */
  welcome(socket: Socket, earlier: readonly FromAgent[] = []): void {
    const feeder: Feeder = { socket, cluster: '' }
    socket.on('error', () => socket.destroy())
    socket.once('close', () => this.#part(feeder))
    for (const message of earlier) this.#take(feeder, message)
    readMessages<FromAgent>(socket, (message) => this.#take(feeder, message))
  }

  #take(feeder: Feeder, message: FromAgent): void {
    if (message.type === 'hello') {
      const { command, cluster } = message
      this.#owner ??= cluster
      const isUpgrade = message.version !== version && this.#feeders.size === 0
      // The successor serves who comes first, and that must not be another cluster.
      if (isUpgrade && command !== undefined && cluster === this.#owner)
        this.#hooks.onUpgrade(command)
      feeder.cluster = cluster
      this.#feeders.add(feeder)
      if (cluster === this.#owner) clearTimeout(this.#orphaned)
      this.#answerAll()
    } else if (message.type === 'table') this.#note(feeder, message.table)
    else if (message.type === 'changes')
      this.#note(feeder, withChanges(feeder.table!, message.changes))
    else if (message.type === 'resolved') this.#hooks.onResolved(message.service)
    else if (message.type === 'tunnel')
      this.#hooks.onTunnel(message.message, (tunnel) => feeder.socket.write(toLine({ tunnel })))
    else if (message.type === 'host')
      serveHost(message.message, feeder.socket, (host) => feeder.socket.write(toLine({ host })))
    else if (message.type === 'takeover')
      void this.#hooks.onTakeover(message.suffix).then(() => feeder.socket.end())
    else {
      this.#part(feeder)
      feeder.socket.end()
      if (feeder.cluster === this.#owner && this.#first() === undefined) this.#endOwner()
    }
  }

  #note(feeder: Feeder, table: NameTable): void {
    feeder.table = table
    if (feeder === this.#first()) this.#hooks.onTable(table)
  }

  #part(feeder: Feeder): void {
    const wasFirst = feeder === this.#first()
    if (!this.#feeders.delete(feeder) || !wasFirst) return
    if (this.#first() === undefined) {
      this.#awaitOwner()
      this.#hooks.onSilence()
    }
    this.#serveFirst()
  }

  #awaitOwner(): void {
    clearTimeout(this.#orphaned)
    this.#orphaned = setTimeout(
      () => (this.#hooks.isInUse() ? this.#awaitOwner() : this.#endOwner()),
      orphanedMs,
    )
  }

  /** Nothing of the cluster runs here any more, so the addresses are free for another one. */
  #endOwner(): void {
    clearTimeout(this.#orphaned)
    const [next] = this.#feeders
    if (next === undefined) return this.#hooks.onEnd()
    this.#owner = next.cluster
    this.#serveFirst()
  }

  #serveFirst(): void {
    const table = this.#first()?.table
    if (table !== undefined) this.#hooks.onTable(table)
    this.#answerAll()
  }

  #first(): Feeder | undefined {
    return [...this.#feeders].find(({ cluster }) => cluster === this.#owner)
  }

  #answerAll(): void {
    const trouble =
      this.#first() === undefined ? `${taken}, ${abandoned}, or ${remedy}` : `${taken}; ${remedy}`
    for (const { socket, cluster } of this.#feeders) {
      const isServing = cluster === this.#owner
      const state = isServing ? this.#state : { trouble }
      socket.write(toLine({ isServing, ...abilities, ...state }))
    }
  }
}
