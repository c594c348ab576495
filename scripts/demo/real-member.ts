/** The member behind the API: a whole core, with the disk and the tasks of a simulated machine. */
import type { MemberId, Millis, RequestId } from '../../protocol/base/id.ts'
import { Random } from '../../protocol/base/random.ts'
import type { Effect, Notification } from '../../protocol/contract/effect.ts'
import type { Event } from '../../protocol/contract/event.ts'
import type { Command, Reply } from '../../protocol/contract/request.ts'
import { type CoreInit, MemberCore } from '../../protocol/core.ts'
import { keyPrefixes } from '../../protocol/records/kinds.ts'
import { Disk } from '../../sim/machine/disk.ts'
import { type AgentMachine, type AgentNetwork, Performer } from '../../sim/machine/perform.ts'
import type { HollowCluster } from './hollow-cluster.ts'
import { Tasks } from './tasks.ts'

export class RealMember implements AgentMachine {
  readonly core: MemberCore
  readonly id: MemberId
  readonly life = 1
  readonly isUp = true
  readonly disk: Disk
  readonly runtime: Tasks
  readonly network: AgentNetwork
  onNotification: (notification: Notification) => void = () => {}
  readonly #cluster: HollowCluster
  readonly #performer = new Performer(this)
  readonly #replies = new Map<RequestId, (reply: Reply) => void>()
  #lastRequest = 0
  #timerAtMs = Number.POSITIVE_INFINITY

  constructor(cluster: HollowCluster, init: CoreInit) {
    this.id = init.self
    this.#cluster = cluster
    const random = new Random(init.seed)
    this.disk = new Disk(random)
    this.runtime = new Tasks(this, random)
    this.core = new MemberCore(init)
    // No other member could look after a job.
    this.core.parts.placement.steward.stewardship.stewardOf = () => init.self
    this.network = {
      send: (to, message) => cluster.receive(to, message),
      publish: (broadcast) => cluster.hear(broadcast),
      keepLinks: (members) => {
        for (const member of members)
          this.after(0, () => this.receive({ type: 'link-opened', member }))
      },
      knock: (member) => this.after(0, () => this.receive({ type: 'knock-failed', member })),
    }
  }

  get nowUs(): number {
    return this.#cluster.agenda.nowUs
  }

  get clockMs(): number {
    return this.#cluster.agenda.nowMs
  }

  start(): void {
    this.receive({ type: 'tick' })
    this.receive({ type: 'tasks-observed', tasks: this.runtime.observe() })
  }

  keys(): string[] {
    return keyPrefixes.flatMap((prefix) => [...this.core.parts.replica.keys(prefix)])
  }

  request(command: Command): Promise<Reply> {
    const request = ++this.#lastRequest
    return new Promise((resolve) => {
      this.#replies.set(request, resolve)
      this.receive({ type: 'request-received', request, command })
    })
  }

  receive(event: Event): void {
    const effects: Effect[] = this.core.step(event, this.#cluster.agenda.nowMs)
    this.#performer.performAll(effects)
    this.#setTimer()
  }

  after(delayUs: number, run: () => void): void {
    this.#cluster.agenda.after(delayUs, run)
  }

  tell(_life: number, event: Event): boolean {
    this.receive(event)
    return true
  }

  reply(request: RequestId, reply: Reply): void {
    this.#replies.get(request)?.(reply)
    this.#replies.delete(request)
  }

  notify(notification: Notification): void {
    this.onNotification(notification)
  }

  stopAgent(_afterMs: Millis): void {}

  #setTimer(): void {
    const deadline = this.core.deadline()
    if (deadline === undefined || deadline >= this.#timerAtMs) return
    this.#timerAtMs = deadline
    this.#cluster.agenda.at(deadline, () => this.#onTimer(deadline))
  }

  #onTimer(at: Millis): void {
    if (at !== this.#timerAtMs) return
    this.#timerAtMs = Number.POSITIVE_INFINITY
    if ((this.core.deadline() ?? Number.POSITIVE_INFINITY) > this.#cluster.agenda.nowMs)
      this.#setTimer()
    else this.receive({ type: 'tick' })
  }
}
