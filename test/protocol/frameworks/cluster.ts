/** Three whole cores, each with its part for frameworks. The test plays the framework. */
import * as assert from 'uvu/assert'
import { fingerprint } from '../../../protocol/base/hash.ts'
import type { Command } from '../../../protocol/contract/request.ts'
import { commandOf } from '../../../protocol/frameworks/changes.ts'
import { Frameworks, type Subscription } from '../../../protocol/frameworks/frameworks.ts'
import type { Holder, StreamEvent } from '../../../protocol/frameworks/holder.ts'
import { launching, pinnedJob } from '../../../protocol/frameworks/launch.ts'
import { frameworkOf, type Task } from '../../../protocol/frameworks/records.ts'
import { noResources } from '../../../protocol/records/job/resources.ts'
import { Agents, type AgentsInit } from '../../../scripts/testbed/worlds/agents.ts'

const lookMs = 250

export class Client {
  readonly events: StreamEvent[] = []
  acknowledges = true
  readonly holder: Holder
  readonly #cluster: Cluster

  constructor(cluster: Cluster, holder: Holder) {
    this.#cluster = cluster
    this.holder = holder
  }

  get view() {
    return this.#cluster.view(this.holder.framework.stream.member)
  }

  hear(event: StreamEvent): void {
    this.events.push(event)
    if (event.type !== 'update' || !this.acknowledges || !event.status.uuid) return
    this.holder.acknowledge(this.view, event.task.id, event.status.uuid)
  }

  /** Returns the events of a type, and forgets them. */
  take<T extends StreamEvent['type']>(type: T): Extract<StreamEvent, { type: T }>[] {
    const all = this.events.splice(0)
    this.events.push(...all.filter((each) => each.type !== type))
    return all.filter((each): each is Extract<StreamEvent, { type: T }> => each.type === type)
  }

  /** Takes the updates, as in `one RUNNING`. One that is not to be acknowledged is in brackets. */
  updates(): string[] {
    return this.take('update').map(({ task, status: { state, uuid } }) =>
      uuid ? `${task.id} ${state.slice(5)}` : `(${task.id} ${state.slice(5)})`,
    )
  }

  /** Takes the offers. */
  offers() {
    return this.take('offers').flatMap(({ offers }) => offers)
  }

  launch(id: string, member: string, { cpu = 100, command = ['sleep', '1000'] } = {}): void {
    const { framework } = this.holder
    const [launchedAt, resources] = [this.view.time(), { ...noResources, cpu, memory: 64 }]
    const key = fingerprint(`${id} ${launchedAt}`)
    const task: Task = {
      ...{ framework: framework.key, key, id, member, role: '*', launchedAt, resources },
      ...{ job: `${framework.folder}/${id}-${key.slice(0, 4)}`, part: 'main', ports: [], info: {} },
      ...{ stream: this.holder.framework.stream.id, acknowledged: 0 },
    }
    const tasks = [{ name: 'main', process: { command }, resources }]
    const spec = pinnedJob(framework, { id: task.job, member }, tasks)
    this.holder.stage(task)
    this.#cluster.agents.ask(framework.stream.member, commandOf([launching(spec, [task])]))
  }

  close(): void {
    this.holder.closedAt = this.view.time()
  }
}

export class Cluster {
  readonly agents: Agents
  readonly #doors = new Map<string, { frameworks: Frameworks; isWriting: boolean }>()
  readonly #clients = new Map<Holder, Client>()

  constructor(init: AgentsInit = {}, members = ['a', 'b', 'c']) {
    this.agents = new Agents(init)
    for (const member of members) this.start(member)
    this.advance(3000)
  }

  start(member: string): void {
    this.agents.start(member)
    this.#doors.delete(member)
  }

  view(member = 'a') {
    return this.agents.core(member).view()
  }

  framework(member = 'a', id = 'f') {
    return frameworkOf(this.view(member), fingerprint(id))
  }

  must(member: string, command: Command): void {
    const count = this.agents.replies.length
    this.agents.ask(member, command)
    while (this.agents.replies.length === count) this.agents.advance(10)
    assert.ok(this.agents.replies.at(-1)!.reply.ok)
  }

  subscribe(member: string, more: Partial<Subscription> = {}): Client {
    const { id = 'f' } = more
    const { frameworks } = this.#door(member)
    const { holder, command } = frameworks.subscribing(this.view(member), {
      ...{ key: fingerprint(id), id, folder: `shop/${id}`, roles: ['*'], info: {} },
      ...{ capabilities: [], checkpoints: false, failoverMs: 3_600_000 },
      ...{ stream: `s${this.#clients.size}`, ...more },
    })
    this.must(member, command)
    frameworks.hold(holder, true)
    this.#clients.set(holder, new Client(this, holder))
    return this.#clients.get(holder)!
  }

  /** Longer steps pass minutes sooner. */
  advance(ms: number, stepMs = lookMs): void {
    for (let left = ms; left > 0; left -= stepMs) {
      this.agents.advance(stepMs)
      for (const member of this.agents.network.running()) this.#look(member)
    }
  }

  #door(member: string) {
    if (!this.#doors.has(member))
      this.#doors.set(member, { frameworks: new Frameworks(this.view(member)), isWriting: false })
    return this.#doors.get(member)!
  }

  #look(member: string): void {
    const door = this.#door(member)
    // The time of a view is that of the last step.
    this.agents.tell(member, { type: 'tick' })
    // Writes are answered within milliseconds here.
    if (door.isWriting) door.frameworks.written()
    const { events, commands } = door.frameworks.look(this.view(member))
    for (const command of commands) this.agents.ask(member, command)
    door.isWriting = commands.length > 0
    for (const [holder, event] of events) this.#clients.get(holder)!.hear(event)
  }
}
