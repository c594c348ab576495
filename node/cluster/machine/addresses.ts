/**
 * The one source of this machine's addresses. Other parts read them here each time, and keep no copy.
 *
 * A node has two addresses. Tasks listen on `bind`, and this machine connects to them there. Other machines connect to
 * `advertised`. The two differ only if `--advertise` is a name, or an address that a NAT forwards to this machine.
 */

import { lookup } from 'node:dns/promises'
import { isIP, isIPv4, isIPv6 } from 'node:net'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import { Controller } from '../../base/controller/controller.ts'
import { within } from '../../base/within.ts'
import { isLoopback } from '../../http/auth.ts'
import type { HostPort } from '../network/wire/address.ts'
import {
  canonical,
  type InterfaceAddress,
  isAssigned,
  isVirtual,
  isWildcard,
  rankAddresses,
  readInterfaces,
} from './interfaces.ts'

export interface Place {
  readonly listen: HostPort
  readonly advertise: string | undefined
}

/** An interface that has lost its address often gets it back, as when a DHCP lease is renewed late. */
const otherInterfaceMs = 10_000
const resolveEveryMs = 30_000
const resolveMs = 2000
const loopback: InterfaceAddress = { name: 'lo', address: '127.0.0.1' }

export class MachineAddresses {
  readonly controller = new Controller({
    name: 'machine-addresses',
    resyncMs: 1000,
    reconcile: () => this.reconcile(),
  })
  readonly #advertise: string | undefined
  readonly #listen: string
  readonly #listeners: ((previous: string) => void)[] = []
  #all: readonly InterfaceAddress[]
  /** The address to bind where the settings name none. */
  #chosen: InterfaceAddress
  /** Since when another interface has a better address, by the monotonic clock. */
  #betterSince: number | undefined
  /** The addresses that `--advertise` stands for. */
  #resolved: readonly string[]
  #resolvedAt = Number.NEGATIVE_INFINITY
  #bind = ''
  #isGone = false

  constructor({ advertise, listen }: Place) {
    this.#advertise = advertise && canonical(advertise)
    this.#listen = canonical(listen.host)
    this.#resolved = this.#advertise !== undefined && isIP(this.#advertise) ? [this.#advertise] : []
    this.#all = readInterfaces()
    this.#chosen = this.#ranked()[0] ?? loopback
    this.refresh()
  }

  get bind(): string {
    return this.#bind
  }

  get advertised(): string {
    return this.#advertise ?? this.#bind
  }

  /** The IP addresses that `--advertise` stands for. */
  get advertisedAddresses(): readonly string[] {
    return this.#resolved
  }

  /** Where the ports of containers are published. A NAT may forward to any address of the machine. */
  get published(): string {
    return this.#advertise !== undefined && !isIPv6(this.#bind) ? '0.0.0.0' : this.#bind
  }

  /** Every address of the machine. */
  get all(): string[] {
    return this.#all.map(({ address }) => address)
  }

  has(address: string): boolean {
    return isLoopback(address) || this.all.includes(address) || isAssigned(address)
  }

  /** The listener is called after `bind` has changed. */
  follow(listener: (previous: string) => void): void {
    this.#listeners.push(listener)
  }

  conditions(): Condition[] {
    if (this.#isGone)
      return [
        raise(
          nodeConditions.addressGone,
          `the node's address ${this.#bind} is no longer on the machine`,
        ),
      ]
    const isStranded = this.#listen === '0.0.0.0' && this.#bind === loopback.address
    if (!isStranded || rankAddresses(this.#all, true).every(isVirtual)) return []
    const message = 'the agent listens only on IPv4, and the machine has only IPv6 addresses'
    return [raise(nodeConditions.addressFamily, message)]
  }

  async reconcile(): Promise<void> {
    await this.#resolve()
    this.refresh()
  }

  /** Reads the interfaces now. */
  refresh(): void {
    if (!this.#read()) return
    if (isWildcard(this.#listen)) this.#choose()
    const before = this.#bind
    this.#bind = this.#findBind()
    this.#isGone = isIP(this.#bind) !== 0 && !this.has(this.#bind)
    if (this.#bind !== before) for (const listener of this.#listeners) listener(before)
  }

  #read(): boolean {
    try {
      this.#all = readInterfaces()
      return true
    } catch {
      // The agent has no file descriptor left, so the last reading stays.
      return false
    }
  }

  #findBind(): string {
    // An advertised address that was on this machine stays the one to bind, also while its VPN is down.
    if (this.#resolved.includes(this.#bind)) return this.#bind
    const own = this.#resolved.find((address) => this.has(address))
    return own ?? (isWildcard(this.#listen) ? this.#chosen.address : this.#listen)
  }

  /** Keeps the address while the machine has it, or has no other. Each change restarts tasks. */
  #choose(): void {
    const candidates = this.#ranked().filter((each) => !isVirtual(each))
    const [best] = candidates
    const { name, address } = this.#chosen
    const isOnBest = name === best?.name && isIPv4(address) === isIPv4(best.address)
    const isCandidate = candidates.some((each) => each.address === address)
    const hasNoCarrier = (): boolean => !this.all.includes(address) && isAssigned(address)
    if (best === undefined || (isOnBest && isCandidate) || hasNoCarrier()) {
      this.#betterSince = undefined
      return
    }
    this.#betterSince ??= performance.now()
    const isDue = performance.now() - this.#betterSince >= otherInterfaceMs
    if (isOnBest || isDue || this.#chosen === loopback) this.#chosen = best
  }

  #ranked(): InterfaceAddress[] {
    return rankAddresses(this.#all, this.#listen === '::')
  }

  /** Many machines resolve their own name to a loopback address, at which no other machine reaches a task. */
  async #resolve(): Promise<void> {
    const name = this.#advertise
    if (name === undefined || isIP(name) || performance.now() - this.#resolvedAt < resolveEveryMs)
      return
    this.#resolvedAt = performance.now()
    const asked = lookup(name, { all: true, order: 'ipv4first' }).catch(() => undefined)
    const found = await within(asked, resolveMs, () => undefined)
    if (found !== undefined)
      this.#resolved = found.map(({ address }) => address).filter((each) => !isLoopback(each))
  }
}
