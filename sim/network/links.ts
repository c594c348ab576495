/**
 * Which agents are connected. The dialler opens a link; it closes when one end dies, gives up, or no longer needs it.
 * The kernel of a killed agent resets its connections at once. A machine without power, or one behind a cut, is silent,
 * and the other ends find out by their time-outs. What happens to messages on an open link is in tcp.ts.
 *
 * Not modelled: two connections between the same two agents, the closing of connections beyond the limit, and what is
 * under way to an agent that restarts at that moment (the new agent gets it).
 */

import { networkLimits as limits } from '../base/limits.ts'
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { Connection, type Payload } from './connection.ts'
import { Dialler, dialsFirst } from './dialler.ts'
import { IdleLinks } from './idle-links.ts'
import { OpenConnections } from './open-connections.ts'
import { Tcp } from './tcp.ts'

/** What members tell each other on a new link, to find out whether they know the same. */
const greetings: ReadonlySet<string> = new Set(['introduce', 'join', 'sync-root'])

export class Links {
  readonly dialler: Dialler
  readonly tcp: Tcp
  /** Links that opened, that closed because nobody needed them, and that ended because one end died or gave up. */
  readonly counts = { opened: 0, idled: 0, reset: 0 }
  readonly #simulator: Simulator
  readonly #connections = new OpenConnections()
  readonly #idle: IdleLinks
  /** During a warm start, the links that each machine has asked for. */
  #warm: Map<Machine, readonly Machine[]> | undefined
  #skipsGreetings = false

  constructor(simulator: Simulator) {
    this.#simulator = simulator
    this.dialler = new Dialler(simulator, (from, to, failures) => this.#opened(from, to, failures))
    this.tcp = new Tcp(simulator, this.#connections)
    this.#idle = new IdleLinks(simulator, this.#connections)
  }

  isOpen(a: Machine, b: Machine): boolean {
    return this.#connections.of(a).has(b.index)
  }

  countOf(machine: Machine): number {
    return this.#connections.of(machine).size
  }

  /** The links that are asked for within this time open at its end, without handshakes. */
  startWarm(withinUs: number): void {
    const warm = new Map<Machine, readonly Machine[]>()
    this.#warm = warm
    this.#simulator.schedule(withinUs, 'link', { destination: 0, source: 0 }, () => {
      this.#warm = undefined
      for (const [machine, wanted] of warm)
        for (const other of wanted)
          if (dialsFirst(machine.index, other.index)) this.#openWarm(machine, other)
      for (const [machine, wanted] of warm) if (machine.isUp) this.keep(machine, wanted)
    })
  }

  /** All members know the same, so each needs only one greeting to find that out. */
  #openWarm(from: Machine, to: Machine): void {
    if (!from.isUp || !to.isUp || this.isOpen(from, to)) return
    if (!this.#simulator.network.connects(from.index, to.index)) return
    this.#skipsGreetings = this.countOf(from) > 0 && this.countOf(to) > 0
    this.#opened(from, to, 0)
    this.#skipsGreetings = false
  }

  /** The indices of the machines that this one is linked to. */
  others(machine: Machine): IterableIterator<number> {
    return this.#connections.of(machine).keys()
  }

  /** The number of the channel from a machine that has a core to another, or -1. */
  channelBetween(from: number, to: number): number {
    return this.#connections.channelBetween(from, to)
  }

  dial(from: Machine, to: Machine): void {
    if (from !== to && !this.isOpen(from, to)) this.dialler.dial(from, to)
  }

  /** Opens the links that the machine wants to keep from now on. Its others close when they are idle. */
  keep(machine: Machine, wanted: readonly Machine[]): void {
    if (this.#warm !== undefined) return void this.#warm.set(machine, wanted)
    for (const other of wanted)
      if (other !== machine && !this.isOpen(machine, other)) this.dialler.keep(machine, other)
    for (const connection of this.#connections.of(machine).values())
      if (connection.opener === machine) this.#idle.watch(connection)
  }

  /** Sends a message of the machine's core, and opens a link for it if there is none. */
  send(from: Machine, to: Machine, payload: Payload, bytes: number): void {
    if (this.#skipsGreetings && isGreeting(payload)) return
    const connection = this.#connections.of(from).get(to.index)
    if (connection !== undefined) this.tcp.send(connection, from, payload, bytes)
    else if (!this.dialler.demand(from, to, payload, bytes)) this.tcp.lose(payload)
  }

  /** Makes the connections of a machine whose core is created. Before that, only their numbers existed. */
  restore(machine: Machine, others: readonly Machine[]): void {
    const { traffic, gossip } = this.#simulator
    for (const other of others) {
      const channel = traffic.channelTo(machine, other)
      const isOpener = channel % 2 === 0
      const [opener, accepter] = isOpener ? [machine, other] : [other, machine]
      if (!this.#connections.of(machine).has(other.index))
        this.#connections.add(new Connection(channel >> 1, { opener, accepter }, 0, 0))
      gossip.restorePeer(machine, other, isOpener)
    }
  }

  /** The agent was killed, and its kernel resets its connections. */
  reset(machine: Machine): void {
    const { network } = this.#simulator
    for (const connection of this.#connections.sorted(machine)) {
      const other = connection.other(machine)
      this.#forget(connection, machine)
      if (network.reaches(machine.index, other.index)) this.resetLater(connection, other)
      else this.#endIfSilent(connection, other)
    }
    network.nat?.onEnded(machine)
  }

  /** Ends the machine's links to these others at its own end. */
  resetSome(machine: Machine, isReset: (other: number) => boolean): void {
    machine.ensureCore()
    for (const connection of this.#connections.sorted(machine))
      if (isReset(connection.other(machine).index)) this.resetLater(connection, machine)
  }

  /** The machine lost its power. Nobody tells the other ends, so they have to find out. */
  silenceAll(machine: Machine): void {
    for (const connection of this.#connections.sorted(machine)) {
      this.#forget(connection, machine)
      this.#endIfSilent(connection, connection.other(machine))
    }
    this.#simulator.network.nat?.onEnded(machine)
  }

  /** Lets both ends find out about those links of the machines on which nothing gets through any more. */
  silenceBroken(machines: readonly Machine[]): void {
    const { network } = this.#simulator
    for (const machine of machines)
      for (const connection of this.#connections.sorted(machine)) {
        const other = connection.other(machine)
        if (network.connects(machine.index, other.index)) continue
        this.#endIfSilent(connection, machine)
        this.#endIfSilent(connection, other)
      }
  }

  /** One end gives the link up, because nothing gets through or the other end has closed it. */
  giveUp(connection: Connection, at: Machine): void {
    const other = connection.other(at)
    this.counts.reset++
    this.#forget(connection, at)
    this.#closed(connection, at)
    if (this.#simulator.network.reaches(at.index, other.index)) this.resetLater(connection, other)
    else this.#endIfSilent(connection, other)
  }

  /** Sends a reset to this end. It arrives behind all that was sent before it. */
  resetLater(connection: Connection, at: Machine): void {
    const other = connection.other(at)
    const { network, nowUs } = this.#simulator
    const sentUs = this.tcp.channels.lastArrivalUs(connection.channelFrom(other).number) - nowUs
    const delayUs = Math.max(network.latencyUs(other.index, at.index), sentUs + 1)
    this.#after(delayUs, other, at, () => this.#end(connection, at))
  }

  /** The opener closes a link that it does not need. */
  closeIdle(connection: Connection): void {
    const { opener, accepter } = connection
    this.counts.idled++
    this.#forget(connection, opener)
    this.#closed(connection, opener)
    this.resetLater(connection, accepter)
  }

  /** After twenty seconds without a message an end asks the other for a sign of life, and waits ten more for it. */
  #endIfSilent(connection: Connection, at: Machine): void {
    const other = connection.other(at)
    const delayUs = limits.idleCloseUs + this.tcp.giveUpAfterUs(at) - limits.silentCloseUs
    this.#after(delayUs, other, at, () => {
      const isConnected = this.#simulator.network.connects(at.index, other.index)
      if (connection.forgottenBy === undefined && isConnected) return
      this.#end(connection, at)
    })
  }

  #end(connection: Connection, at: Machine): void {
    if (!this.#connections.has(connection, at)) return
    this.counts.reset++
    this.#forget(connection, at)
    this.#closed(connection, at)
  }

  #opened(from: Machine, to: Machine, failures: number): void {
    const { nowUs, gossip } = this.#simulator
    const number = this.tcp.channels.add(nowUs)
    const connection = new Connection(number, { opener: from, accepter: to }, nowUs, failures)
    const wasLinked = { from: this.#dropOld(from, to), to: this.#dropOld(to, from) }
    this.#connections.add(connection)
    this.counts.opened++
    gossip.onLinked(from, to)
    if (!wasLinked.from) from.receive({ type: 'link-opened', member: to.id })
    if (!wasLinked.to) to.receive({ type: 'link-opened', member: from.id })
    if (!from.network.wants(to)) this.#idle.makeRoom(from)
    this.#idle.watch(connection)
  }

  /** Forgets a connection that this end still has to an earlier life of the other. Returns true if there was one. */
  #dropOld(at: Machine, other: Machine): boolean {
    const old = this.#connections.of(at).get(other.index)
    if (old === undefined) return false
    this.#forget(old, at)
    return true
  }

  #closed(connection: Connection, at: Machine): void {
    if (!connection.isOfCurrentLife(at)) return
    const other = connection.other(at)
    this.#simulator.gossip.onUnlinked(at, other)
    at.receive({ type: 'link-closed', member: other.id })
    if (at.isUp && at.network.wants(other)) this.dialler.redial(at, connection)
  }

  #forget(connection: Connection, at: Machine): void {
    this.#connections.delete(connection, at)
    this.tcp.forget(connection, at)
  }

  #after(delayUs: number, from: Machine, to: Machine, run: () => void): void {
    this.#simulator.schedule(delayUs, 'link', { destination: to.index, source: from.index }, run)
  }
}

function isGreeting(payload: Payload): boolean {
  if (typeof payload === 'number' || payload.type !== 'message-received') return false
  return greetings.has(payload.message.type)
}
