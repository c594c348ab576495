/**
 * A node without a machine. What it takes, declines, restarts and stops is decided by the host of the protocol, as in
 * an agent. Its tasks are those of the simulator. It has no membership and no replica of its own: the cluster answers
 * for it, and all hollow nodes read the same records.
 */

import type { MemberId } from '../../protocol/base/id.ts'
import { Random } from '../../protocol/base/random.ts'
import type { Effect } from '../../protocol/contract/effect.ts'
import type { Event } from '../../protocol/contract/event.ts'
import { isMeantFor } from '../../protocol/placement/host/admission.ts'
import { Host } from '../../protocol/placement/host/host.ts'
import { Quarantines } from '../../protocol/placement/quarantine/quarantines.ts'
import type { InventoryChange } from '../../protocol/placement/state/inventory.ts'
import { Isolation } from '../../protocol/placement/state/isolation.ts'
import type { PlaceRequest, StopRequest } from '../../protocol/placement/state/message.ts'
import { StrictSlots } from '../../protocol/placement/strict/strict-slots.ts'
import type { NodeBody } from '../../protocol/records/node.ts'
import { Disk } from '../../sim/machine/disk.ts'
import { type AgentMachine, Performer } from '../../sim/machine/perform.ts'
import type { HollowCluster } from './hollow-cluster.ts'
import { Tasks } from './tasks.ts'

/** A real agent measures every five seconds. */
const measureUs = 60_000_000

export class HollowNode implements AgentMachine {
  readonly id: MemberId
  readonly life = 1
  isUp = true
  readonly disk = new Disk(new Random(0))
  readonly runtime: Tasks
  readonly network = {
    send: () => {},
    publish: () => {},
    keepLinks: () => {},
    knock: () => {},
    provide: () => {},
    withdraw: () => {},
  }
  readonly #cluster: HollowCluster
  readonly #host: Host
  readonly #performer = new Performer(this)
  #timerAtMs = Number.POSITIVE_INFINITY

  constructor(cluster: HollowCluster, id: MemberId, node: NodeBody) {
    this.id = id
    this.#cluster = cluster
    const random = new Random(cluster.random.uint32())
    this.runtime = new Tasks(this, random)
    const { config, inventory } = cluster
    const recordOf = (key: string) => cluster.read(key)
    const shared = { config, inventory, recordOf, context: cluster.contextOf(id) }
    this.#host = new Host({
      ...shared,
      random,
      node,
      leases: new StrictSlots(shared).leases,
      isolation: new Isolation({ ...shared, linked: () => [] }),
      quarantines: new Quarantines({ ...shared, isMeantFor }),
      permit: (_, allocation) => allocation,
      witnessOf: () => undefined,
      judge: () => ({ mayBegin: true }),
    })
  }

  get nowUs(): number {
    return this.#cluster.agenda.nowUs
  }

  get clockMs(): number {
    return this.#cluster.agenda.nowMs
  }

  start(): void {
    this.#step((now) => this.#host.start(now))
    this.#measure()
    this.#step((now, out) => {
      const tasks = this.runtime.observe()
      this.#host.onTasksObserved({ type: 'tasks-observed', tasks }, now, out)
    })
  }

  /** Tasks use about half of what they ask for. */
  #measure(): void {
    const { committed } = this.availability()
    const share = 0.35 + (this.#cluster.random.below(100) / 100) * 0.3
    const used = Object.entries(committed).map(([name, amount]) => [
      name,
      Math.round(amount * share),
    ])
    this.#host.setUsed({ ...committed, ...Object.fromEntries(used) })
    this.#cluster.report(this)
    this.after(measureUs, () => this.#measure())
  }

  place(request: PlaceRequest) {
    return this.#step((now, out) => this.#host.onPlaceRequest(request, now, out))
  }

  stop(request: StopRequest): void {
    this.#step((now, out) => this.#host.onStopRequest(request, now, out))
  }

  onInventoryChanged(change: InventoryChange): void {
    this.#step((now, out) => this.#host.onInventoryChanged(change, now, out))
  }

  availability() {
    return this.#host.availability(this.#cluster.agenda.nowMs)
  }

  after(delayUs: number, run: () => void): void {
    this.#cluster.agenda.after(delayUs, run)
  }

  tell(_life: number, event: Event): boolean {
    if (!this.isUp) return false
    this.#step((now, out) => this.#host.onEvent(event, now, out))
    return true
  }

  reply(): void {}

  notify(): void {}

  stopAgent(): void {}

  #step<T>(act: (now: number, out: Effect[]) => T): T {
    const out: Effect[] = []
    const result = act(this.#cluster.agenda.nowMs, out)
    this.#cluster.settle(this)
    this.#performer.performAll(out)
    this.#setTimer()
    return result
  }

  #setTimer(): void {
    const deadline = this.#host.deadline()
    if (deadline === undefined || deadline >= this.#timerAtMs) return
    this.#timerAtMs = deadline
    this.#cluster.agenda.at(deadline, () => this.#onTimer(deadline))
  }

  #onTimer(at: number): void {
    if (at !== this.#timerAtMs) return
    this.#timerAtMs = Number.POSITIVE_INFINITY
    if (!this.isUp) return
    const { nowMs } = this.#cluster.agenda
    if ((this.#host.deadline() ?? Number.POSITIVE_INFINITY) > nowMs) this.#setTimer()
    else this.#step((now, out) => this.#host.onDeadlines(now, out))
  }
}
