/**
 * Regions behind NAT (node/cluster/network/relay/). Their machines reach each other and all public machines directly.
 * Between two such regions, a public machine whose agent runs must relay. Messages then take both ways, and nothing
 * gets through while there is no such machine.
 *
 * Not modelled: the limits of a relay, its bandwidth and CPU, and the circuit by which a public machine first reaches
 * one behind NAT. Any public machine may relay, because an agent replaces a lost relay within seconds.
 */
import { mix32 } from '../../protocol/base/hash.ts'
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'
import type { Topology } from './topology.ts'

/** Agents give up a relay that has become silent after about this time (node/cluster/network/relay/repair.ts). */
const stalledUs = 3_000_000

export class Nat {
  readonly #simulator: Simulator
  readonly #topology: Topology
  readonly #public: Machine[] = []
  /** So many machines have been sorted into `#public` or not. */
  #seen = 0
  /** Relays that have lost power, while circuits still lead through them. */
  readonly #silent = new Set<Machine>()

  constructor(simulator: Simulator, topology: Topology) {
    this.#simulator = simulator
    this.#topology = topology
  }

  /** Whether the second machine is behind a NAT that the first is not behind. */
  isHidden(from: number, to: number): boolean {
    const region = this.#topology.regionOf(to)
    return this.#topology.regions[region]!.nat === true && region !== this.#topology.regionOf(from)
  }

  needsRelay(a: number, b: number): boolean {
    return this.isHidden(a, b) && this.isHidden(b, a)
  }

  /** True if some circuits may carry nothing, even without a barrier. */
  get isDisturbed(): boolean {
    return this.#silent.size > 0 || !this.#relays().some(isWorking)
  }

  /** The relay of the pair's circuit, which is the same in both directions. */
  relayOf(a: number, b: number): Machine | undefined {
    return this.#choose(a, b, (relay) => isWorking(relay) || this.#silent.has(relay))
  }

  carries(a: number, b: number): boolean {
    return this.relayOf(a, b)?.isUp ?? false
  }

  /** What the knock at a hidden machine finds: whether a relay that answers has a connection to it. */
  isHeldByRelay(from: Machine, to: Machine): boolean {
    const { network, links } = this.#simulator
    return this.#relays().some((relay) => {
      if (!relay.isUp || !network.connects(from.index, relay.index)) return false
      return (to.isUp && network.connects(relay.index, to.index)) || links.isOpen(relay, to)
    })
  }

  /** The agent has ended. Circuits through it are reset, or stay silent for a while if its machine has no power. */
  onEnded(relay: Machine): void {
    if (!this.#relays().includes(relay)) return
    if (!relay.isOff) return this.#closeCircuits(relay)
    this.#silent.add(relay)
    relay.after(stalledUs, () => {
      if (!relay.isUp) this.#closeCircuits(relay)
      this.#silent.delete(relay)
    })
  }

  #closeCircuits(relay: Machine): void {
    const { machines, links } = this.#simulator
    const mayRelay = (each: Machine): boolean => each === relay || isWorking(each)
    for (const machine of machines) {
      if (!machine.isUp || !this.isHidden(relay.index, machine.index)) continue
      const { index } = machine
      links.resetSome(
        machine,
        (other) => this.needsRelay(index, other) && this.#choose(index, other, mayRelay) === relay,
      )
    }
  }

  #choose(a: number, b: number, mayRelay: (relay: Machine) => boolean): Machine | undefined {
    const { network } = this.#simulator
    const relays = this.#relays()
    const first = mix32(Math.imul(a + 1, b + 1) ^ (a + b)) >>> 0
    for (let i = 0; i < relays.length; i++) {
      const relay = relays[(first + i) % relays.length]!
      if (!mayRelay(relay)) continue
      if (network.connects(a, relay.index) && network.connects(relay.index, b)) return relay
    }
    return undefined
  }

  #relays(): readonly Machine[] {
    const { machines } = this.#simulator
    const { regions } = this.#topology
    for (; this.#seen < machines.length; this.#seen++)
      if (!regions[this.#topology.regionOf(this.#seen)]!.nat)
        this.#public.push(machines[this.#seen]!)
    return this.#public
  }
}

function isWorking(relay: Machine): boolean {
  return relay.isUp && !relay.isFrozen
}
