/**
 * The service index in the DHT. A provider of a service writes its record to the k members nearest to the service's
 * name, and renews it after half of its validity. A record stays there until it expires, also if its provider has died,
 * so what is found is only a hint. Questions go over links. A member without a link is dialled first; one that is gone
 * costs a refusal or a time-out.
 *
 * The settings are those of the agent (node/cluster/network/dht.ts, timing.ts). The walk is in dht-walk.ts, the routing
 * tables in dht-table.ts. Not modelled: bytes, the work at the members that are asked, and the limit on concurrent
 * walks. All members know who is there, except that they notice a death only after a while. They notice a start and a
 * network partition at once.
 */
import { hashText } from '../../protocol/base/hash.ts'
import { dialRoundTrips, dialWork, gossipHop } from '../base/measured.ts'
import { Delay } from '../base/quantile.ts'
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { DhtTable } from './dht-table.ts'
import { type Walk, walk } from './dht-walk.ts'

export interface DhtKnobs {
  /** How many members hold a record. */
  readonly k: number
  readonly validityUs: number
  /** A record is renewed at the first check at which it has less than this left. */
  readonly renewUs: number
  readonly checkUs: number
  /** The time limit of a walk. */
  readonly queryUs: number
}

export const agentDht: DhtKnobs = {
  k: 8,
  validityUs: 300_000_000,
  renewUs: 150_000_000,
  checkUs: 15_000_000,
  queryUs: 10_000_000,
}

export interface Found {
  /** In the order in which they were found, with the time since the walk began. */
  readonly providers: readonly { readonly machine: number; readonly atUs: number }[]
  /** How many of them no longer run or no longer provide the service. */
  readonly stale: number
  readonly walk: Walk
}

interface Provided {
  /** The members that hold the record, when it was written there, and the life of their agent then. */
  readonly heldBy: Map<number, { readonly atUs: number; readonly life: number }>
  life: number
  isWithdrawn: boolean
  renewals: number
}

/** How long a dial to a silent machine takes. */
const dialTimeoutUs = 5_000_000
/** About as long as a large cluster takes to learn of a death. */
const noticeUs = 2_500_000
const work = new Delay(gossipHop)
const dialling = new Delay(dialWork)

export class Dht {
  readonly table = new DhtTable()
  /** `asked` and `failed` count the questions of all walks, `stale` the found providers that no longer are any. */
  readonly counts = {
    provided: 0,
    renewed: 0,
    withdrawn: 0,
    finds: 0,
    asked: 0,
    failed: 0,
    found: 0,
    stale: 0,
  }
  readonly #simulator: Simulator
  readonly #knobs: DhtKnobs
  readonly #endedAtUs = new Map<number, number>()
  /** By service, then by provider. */
  readonly #services = new Map<string, Map<number, Provided>>()

  constructor(simulator: Simulator, knobs: Partial<DhtKnobs> = {}) {
    this.#simulator = simulator
    this.#knobs = { ...agentDht, ...knobs }
  }

  /** The machine's agent has ended. */
  onEnded({ index }: Machine): void {
    this.#endedAtUs.set(index, this.#simulator.nowUs)
  }

  provide(machine: Machine, service: string): void {
    this.counts.provided++
    const provided: Provided = {
      heldBy: new Map(),
      life: machine.life,
      isWithdrawn: false,
      renewals: 0,
    }
    const before = this.#of(service).get(machine.index)
    for (const [holder, held] of before?.heldBy ?? []) provided.heldBy.set(holder, held)
    this.#of(service).set(machine.index, provided)
    this.#write(machine, service, provided)
    this.#renewLater(machine, service, provided)
  }

  /** Stops renewing the record. It stays with its holders until it expires. */
  withdraw(machine: Machine, service: string): void {
    const provided = this.#of(service).get(machine.index)
    if (provided === undefined || provided.isWithdrawn) return
    provided.isWithdrawn = true
    this.counts.withdrawn++
  }

  /** Looks the service up. The whole walk is computed at once; its times say what happened when. */
  find(machine: Machine, service: string): Found {
    this.counts.finds++
    const walked = this.#walk(machine, service)
    const records = this.#of(service)
    const providers: { machine: number; atUs: number }[] = []
    const seen = new Set<number>()
    const hear = (holder: number, atUs: number) => {
      for (const [provider, provided] of records) {
        if (seen.has(provider) || !this.#holds(holder, provided, provider)) continue
        seen.add(provider)
        providers.push({ machine: provider, atUs })
      }
    }
    hear(machine.index, 0)
    for (const { machine: holder, atUs } of walked.answers) hear(holder, atUs)
    const stale = providers.filter((each) => !this.#provides(each.machine, records)).length
    this.counts.found += providers.length
    this.counts.stale += stale
    return { providers, stale, walk: walked }
  }

  #provides(machine: number, records: ReadonlyMap<number, Provided>): boolean {
    const { isUp, life } = this.#simulator.machines[machine]!
    const provided = records.get(machine)
    return isUp && provided !== undefined && !provided.isWithdrawn && provided.life === life
  }

  /** True if the holder still has the record: its agent has not restarted, and no check has removed the record. */
  #holds(holder: number, { heldBy, isWithdrawn, life }: Provided, provider: number): boolean {
    const { machines, nowUs } = this.#simulator
    const machine = machines[holder]!
    if (holder === provider) return machine.isUp && machine.life === life && !isWithdrawn
    const held = heldBy.get(holder)
    if (held === undefined || !machine.isUp || machine.life !== held.life) return false
    const { validityUs, checkUs } = this.#knobs
    // A holder removes expired records at its next check.
    const phase = (holder * 7919 * 1000) % checkUs
    const clearedUs = Math.ceil((held.atUs + validityUs - phase) / checkUs) * checkUs + phase
    return held.atUs <= nowUs && nowUs < clearedUs
  }

  #write(machine: Machine, service: string, provided: Provided): void {
    const walked = this.#walk(machine, service)
    const place = placeOf(service)
    const distance = (each: number) => (this.table.placeOf(each) ^ place) >>> 0
    const nearest = walked.answers.map((answer) => answer.machine)
    nearest.sort((a, b) => distance(a) - distance(b))
    const { machines, nowUs } = this.#simulator
    for (const holder of nearest.slice(0, this.#knobs.k))
      provided.heldBy.set(holder, { atUs: nowUs + walked.endUs, life: machines[holder]!.life })
  }

  #renewLater(machine: Machine, service: string, provided: Provided): void {
    const { validityUs, renewUs, checkUs } = this.#knobs
    const phase = (machine.index * 7919 * 1000) % checkUs
    const dueUs = this.#simulator.nowUs + validityUs - renewUs
    const atUs = Math.ceil((dueUs - phase) / checkUs) * checkUs + phase
    const place = { destination: machine.index, source: machine.index }
    this.#simulator.schedule(atUs - this.#simulator.nowUs, 'task', place, () => {
      if (!machine.isUp || machine.life !== provided.life || provided.isWithdrawn) return
      if (this.#of(service).get(machine.index) !== provided) return
      this.counts.renewed++
      provided.renewals++
      this.#renew(machine, service, provided)
      this.#renewLater(machine, service, provided)
    })
  }

  /**
   * Writes the record again. If all its holders still run, a walk would mostly find the same ones, so only each fourth
   * renewal makes one: new members may have come nearer.
   */
  #renew(machine: Machine, service: string, provided: Provided): void {
    const { machines, nowUs } = this.#simulator
    const current = [...provided.heldBy].filter(
      ([holder, { life }]) => machines[holder]!.isUp && machines[holder]!.life === life,
    )
    if (current.length < provided.heldBy.size || provided.renewals % walkEvery === 0) {
      provided.heldBy.clear()
      return this.#write(machine, service, provided)
    }
    for (const [holder, { life }] of current) provided.heldBy.set(holder, { atUs: nowUs, life })
  }

  #walk(machine: Machine, service: string): Walk {
    const { k, queryUs } = this.#knobs
    const place = placeOf(service)
    const walked = walk({
      start: this.#closestKnown(machine.index, place),
      k,
      limitUs: queryUs,
      distance: (each) => (this.table.placeOf(each) ^ place) >>> 0,
      closer: (each) => this.#closestKnown(each, place).filter((other) => other !== machine.index),
      ask: (each) => this.#ask(machine, this.#simulator.machines[each]!),
    })
    this.counts.asked += walked.asked
    this.counts.failed += walked.failed
    return walked
  }

  #closestKnown(to: number, place: number): number[] {
    const { machines, network, nowUs } = this.#simulator
    const seemsUp = (other: number): boolean =>
      machines[other]!.isUp || nowUs < (this.#endedAtUs.get(other) ?? -noticeUs) + noticeUs
    const isKnown = (other: number): boolean =>
      other !== to && seemsUp(other) && network.connects(to, other)
    return this.table.closest(place, this.#knobs.k, isKnown)
  }

  #ask(from: Machine, to: Machine): { us: number; isThere: boolean } {
    const { network, links } = this.#simulator
    const random = network.randomOf(from.index)
    if (to.isOff || !network.connects(from.index, to.index))
      return { us: dialTimeoutUs, isThere: false }
    const roundTripUs = 2 * network.latencyUs(from.index, to.index)
    if (!to.isUp) return { us: roundTripUs, isThere: false }
    // Only where agents have a CPU cost is it worth simulating the link itself.
    if (this.#simulator.options.cpuCost && !links.isOpen(from, to)) links.dialler.dialOnce(from, to)
    const dialUs = links.isOpen(from, to)
      ? 0
      : dialRoundTrips * roundTripUs + dialling.drawUs(random)
    return { us: dialUs + roundTripUs + work.drawUs(random) + work.drawUs(random), isThere: true }
  }

  #of(service: string): Map<number, Provided> {
    let providers = this.#services.get(service)
    if (providers === undefined) {
      providers = new Map()
      this.#services.set(service, providers)
    }
    return providers
  }
}

const walkEvery = 4

function placeOf(service: string): number {
  return hashText(service, 0x2545f491)
}
