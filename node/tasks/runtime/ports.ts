/**
 * The host ports that this node has given to its allocations. A port is held from `reserve` to `release`, and
 * meanwhile nobody else gets it, even if the task does not listen on it yet.
 *
 * Other programs and other agents use ports of this machine too, so a port is tested by listening on it for a
 * moment. If another program takes it before the task does, the task fails. The search begins at a random port, so
 * that two agents rarely try the same one, and goes on behind the last port given, so that a port is not reused at
 * once. The default range is below the one from which Linux takes ports for outgoing connections (32768–60999).
 */
import { createSocket } from 'node:dgram'
import { createServer } from 'node:net'
import PQueue from 'p-queue'
import type { AllocationId } from '../../../protocol/base/id.ts'
import type { Effect } from '../../../protocol/contract/effect.ts'
import { within } from '../../base/within.ts'
import { RuntimeFailure } from './runtime.ts'

/** The first and the last port for tasks, unless the operator names others. */
export const usualPorts = [20_000, 29_999] as const

export type WantedPort = Extract<Effect, { type: 'reserve-ports' }>['ports'][number]

export interface PortTableOptions {
  /** The first and the last port. @default [20000, 29999] */
  readonly range?: readonly [number, number]
  /** Returns a number in [0, 1). @default Math.random */
  readonly random?: () => number
}

type Ports = { readonly [name: string]: number }

/** An engine that does not answer must not hold up the other tasks of the node. */
const freeingMaxMs = 5000

export class PortTable {
  readonly #first: number
  readonly #count: number
  readonly #holders = new Map<number, AllocationId>()
  readonly #ports = new Map<AllocationId, Ports>()
  /** Two reservations that test one port at the same time would both find it taken. */
  readonly #reservations = new PQueue({ concurrency: 1 })
  #next: number

  constructor(options: PortTableOptions = {}) {
    const [first, last] = options.range ?? usualPorts
    this.#first = first
    this.#count = last - first + 1
    this.#next = Math.floor((options.random ?? Math.random)() * this.#count)
  }

  /** Reserves all ports or none. Called again for the same names, it resolves with the same ports. */
  reserve(allocation: AllocationId, wanted: readonly WantedPort[]): Promise<Ports> {
    return this.#reservations.add(() => this.#reserve(allocation, wanted))
  }

  async #reserve(allocation: AllocationId, wanted: readonly WantedPort[]): Promise<Ports> {
    const held = this.#ports.get(allocation) ?? {}
    const taken: { [name: string]: number } = {}
    try {
      for (const { name, host, protocol } of wanted) {
        const same = held[name] !== undefined && (host === null || host === held[name])
        taken[name] = same ? held[name]! : await this.#take(allocation, host, protocol)
      }
    } catch (error) {
      this.#holdOnly(allocation, Object.values(held))
      throw error
    }
    this.#holdOnly(allocation, Object.values(taken))
    this.#ports.set(allocation, taken)
    return taken
  }

  async #take(allocation: AllocationId, fixed: number | null, protocol?: 'udp'): Promise<number> {
    const port = fixed ?? (await this.#findFree(protocol))
    const holder = this.#holders.get(port)
    if (holder !== undefined && holder !== allocation)
      throw new RuntimeFailure('port-taken', `port ${port} is held by ${holder}`, true)
    if (holder === undefined && fixed !== null && !(await isFree(port, protocol)))
      throw new RuntimeFailure('port-taken', `port ${port} is in use on this machine`, true)
    this.#holders.set(port, allocation)
    return port
  }

  async #findFree(protocol?: 'udp'): Promise<number> {
    for (let tried = 0; tried < this.#count; tried++) {
      const port = this.#first + this.#next
      this.#next = (this.#next + 1) % this.#count
      if (!this.#holders.has(port) && (await isFree(port, protocol))) return port
    }
    const last = this.#first + this.#count - 1
    throw new RuntimeFailure('port-taken', `no port of ${this.#first}–${last} is free`, true)
  }

  /** Notes the ports of a task that an earlier agent has started. */
  adopt(allocation: AllocationId, ports: Ports): void {
    const merged = { ...this.#ports.get(allocation), ...ports }
    this.#ports.set(allocation, merged)
    for (const port of Object.values(merged)) this.#holders.set(port, allocation)
  }

  /** If something listens on the ports until `freed` settles, the next reservations wait for that. */
  release(allocation: AllocationId, freed?: Promise<void>): void {
    if (freed !== undefined) {
      const waiting = within(freed, freeingMaxMs, () => undefined).catch(() => undefined)
      void this.#reservations.add(() => waiting)
    }
    this.#ports.delete(allocation)
    this.#holdOnly(allocation, [])
  }

  #holdOnly(allocation: AllocationId, kept: readonly number[]): void {
    for (const [port, holder] of this.#holders)
      if (holder === allocation && !kept.includes(port)) this.#holders.delete(port)
  }
}

/** Resolves with true if nobody uses the port, on any address of this machine. */
export async function isFree(port: number, protocol: 'tcp' | 'udp' = 'tcp'): Promise<boolean> {
  const tryPort = protocol === 'udp' ? tryBind : tryListen
  const code = await tryPort(port, '::')
  const hasNoIpv6 = code === 'EAFNOSUPPORT' || code === 'EADDRNOTAVAIL'
  return (hasNoIpv6 ? await tryPort(port, '0.0.0.0') : code) === undefined
}

function tryBind(port: number, address: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket(address === '::' ? 'udp6' : 'udp4')
    socket.once('error', (error: NodeJS.ErrnoException) => {
      socket.close()
      resolve(error.code ?? 'unknown')
    })
    socket.bind({ port, address, exclusive: true }, () => socket.close(() => resolve(undefined)))
  })
}

function tryListen(port: number, host: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy())
    server.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? 'unknown'))
    server.listen({ port, host, exclusive: true }, () => server.close(() => resolve(undefined)))
  })
}
