/**
 * What TCP makes of the messages on an open connection. They arrive once and in order. When nothing gets through, they
 * wait and are sent again after 200 ms, 400 ms and so on. If the network recovers in time, they arrive late. If not,
 * the sender gives the connection up after some fourteen seconds (node/cluster/network/direct.ts), and the messages are
 * lost.
 *
 * When only the opposite direction is cut, messages still arrive but nothing is acknowledged. The sender then goes on
 * until its window is full.
 */
import { networkLimits as limits } from '../base/limits.ts'
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { ChannelTable } from './channel-table.ts'
import type { Channel, Connection, Payload } from './connection.ts'
import type { OpenConnections } from './open-connections.ts'

/** Linux: the time until the first retransmission, and what a sender sends without any acknowledgement. */
const rtoUs = 200_000
const windowMessages = 10

export class Tcp {
  readonly channels = new ChannelTable()
  /**
   * `stalled`: how often a channel came to a standstill. `held`: messages that had to wait on one. `lost`: messages
   * that were lost with their connection.
   */
  readonly counts = { stalled: 0, held: 0, lost: 0 }
  readonly #simulator: Simulator
  readonly #connections: OpenConnections

  constructor(simulator: Simulator, connections: OpenConnections) {
    this.#simulator = simulator
    this.#connections = connections
  }

  /** True if the channel exists and nothing disturbs it. Then `carry` is all that a small message needs. */
  isFree(channel: number): boolean {
    return channel >= 0 && this.channels.isHealthy(channel) && !this.#simulator.network.hasBarriers
  }

  /**
   * Sends a small message on a free channel and returns the microseconds until it arrives. Infinity means that so many
   * packets would be lost that the connection ends first: call `doom` then.
   */
  carry(channel: number, from: number, to: number): number {
    const { network, nowUs } = this.#simulator
    this.channels.noteUse(channel, nowUs)
    const transitUs = network.transitUs(from, to, 0, nowUs)
    if (transitUs === undefined || transitUs === Number.POSITIVE_INFINITY)
      return Number.POSITIVE_INFINITY
    return this.channels.noteArrival(channel, nowUs + transitUs) - nowUs
  }

  /** Keeps a message that `carry` could not send, and lets its connection end. */
  doom(from: Machine, to: Machine, payload: Payload): void {
    this.#doom(this.#connections.of(from).get(to.index)!, from, payload)
  }

  /**
   * Sends a gossip message on a channel that was looked up earlier. Returns false if the two machines are no longer
   * connected. The sender must have a core.
   */
  sendGossip(channel: number, from: number, to: number, message: number, bytes: number): boolean {
    if (this.isFree(channel) && this.#transmit(channel, from, to, message, bytes)) return true
    const machine = this.#simulator.machines[from]!
    const connection = this.#connections.of(machine).get(to)
    if (connection === undefined) return false
    if (this.isFree(channel)) this.#doom(connection, machine, message)
    else this.#send(connection, machine, message, bytes)
    return true
  }

  /** Sends a message of a core. */
  send(connection: Connection, from: Machine, payload: Payload, bytes: number): void {
    this.channels.noteUse(2 * connection.number, this.#simulator.nowUs)
    this.#send(connection, from, payload, bytes)
  }

  /** The machine no longer has the connection. What it still wanted to send on it is lost. */
  forget(connection: Connection, machine: Machine): void {
    connection.forgottenBy ??= machine
    this.#noteHealth(connection)
    const channel = connection.channelFrom(machine)
    for (const payload of channel.held ?? []) this.lose(payload)
    channel.held = undefined
  }

  lose(payload: Payload): void {
    this.counts.lost++
    if (typeof payload === 'number') this.#simulator.gossip.onLost(payload)
  }

  /**
   * The time after which the machine gives up a connection on which nothing gets through. The agent looks once a
   * second; each machine does so at another fraction of the second.
   */
  giveUpAfterUs(machine: Machine): number {
    return limits.silentCloseUs + ((machine.index * 7919) % 1000) * 1000
  }

  /** Sends on a free channel. Returns false if the connection ends before the message could arrive. */
  #transmit(channel: number, from: number, to: number, payload: Payload, bytes: number): boolean {
    const { network, nowUs } = this.#simulator
    const transitUs = network.transitUs(from, to, bytes, nowUs)
    if (transitUs === Number.POSITIVE_INFINITY) return false
    if (transitUs === undefined) this.lose(payload)
    else {
      const arrivalUs = this.channels.noteArrival(channel, nowUs + transitUs)
      this.#simulator.scheduleArrival(arrivalUs - nowUs, from, to, payload)
    }
    return true
  }

  #send(connection: Connection, from: Machine, payload: Payload, bytes: number): void {
    const channel = connection.channelFrom(from)
    const to = connection.other(from)
    if (channel.held !== undefined) return this.#hold(channel, payload)
    if (connection.forgottenBy === to && !to.isOff && this.#isConnected(from, to)) {
      this.#simulator.links.resetLater(connection, from)
      return this.lose(payload)
    }
    if (!this.#isThrough(connection, channel, from, to))
      return this.#stall(connection, from, payload)
    this.#noteHealth(connection)
    if (!this.#transmit(channel.number, from.index, to.index, payload, bytes))
      this.#doom(connection, from, payload)
  }

  #doom(connection: Connection, from: Machine, payload: Payload): void {
    connection.channelFrom(from).isDoomed = true
    this.#stall(connection, from, payload)
  }

  #noteHealth(connection: Connection): void {
    this.channels.setHealthy(connection.number, connection.isHealthy)
  }

  #isConnected(from: Machine, to: Machine): boolean {
    return this.#simulator.network.connects(from.index, to.index)
  }

  /** True if what is sent now arrives. When only the opposite direction is cut, one window of messages does. */
  #isThrough(connection: Connection, channel: Channel, from: Machine, to: Machine): boolean {
    const { network, nowUs } = this.#simulator
    if (connection.forgottenBy === to) return false
    if (network.connects(from.index, to.index)) {
      channel.unackedSinceUs = -1
      return true
    }
    if (!network.reaches(from.index, to.index)) {
      network.countBlocked(from.index, to.index)
      return false
    }
    if (channel.unackedSinceUs < 0) {
      channel.unackedSinceUs = nowUs
      channel.unacked = 0
    }
    channel.unacked++
    if (channel.unacked <= windowMessages && nowUs - channel.unackedSinceUs < rtoUs) return true
    network.countBlocked(to.index, from.index)
    return false
  }

  #hold(channel: Channel, payload: Payload): void {
    this.counts.held++
    if (channel.held!.length < limits.heldMessages) channel.held!.push(payload)
    else this.lose(payload)
  }

  #stall(connection: Connection, from: Machine, payload: Payload): void {
    const channel = connection.channelFrom(from)
    channel.held = []
    channel.stalledUs = this.#simulator.nowUs
    channel.retries = 0
    this.#noteHealth(connection)
    this.counts.stalled++
    this.#hold(channel, payload)
    this.#retryLater(connection, from)
  }

  #retryLater(connection: Connection, from: Machine): void {
    const channel = connection.channelFrom(from)
    const { nowUs } = this.#simulator
    const waitUs = rtoUs * 2 ** Math.min(channel.retries++, 9)
    const leftUs = channel.stalledUs + this.giveUpAfterUs(from) - nowUs
    const place = { destination: connection.other(from).index, source: from.index }
    this.#simulator.schedule(Math.max(1, Math.min(waitUs, leftUs)), 'link', place, () =>
      this.#retry(connection, from),
    )
  }

  #retry(connection: Connection, from: Machine): void {
    const channel = connection.channelFrom(from)
    const to = connection.other(from)
    if (channel.held === undefined || !this.#connections.has(connection, from)) return
    const isReachable = this.#isConnected(from, to) && !to.isOff
    const isReset = isReachable && connection.forgottenBy === to
    if (isReset || this.#simulator.nowUs - channel.stalledUs >= this.giveUpAfterUs(from))
      this.#simulator.links.giveUp(connection, from)
    else if (isReachable && !channel.isDoomed) this.#flow(connection, from)
    else this.#retryLater(connection, from)
  }

  /** Sends what has waited, in order. */
  #flow(connection: Connection, from: Machine): void {
    const channel = connection.channelFrom(from)
    const held = channel.held ?? []
    channel.held = undefined
    for (const payload of held) this.#send(connection, from, payload, 0)
  }
}
