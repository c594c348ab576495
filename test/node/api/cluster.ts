/**
 * Real cores for tests of the API, on virtual time. Their disks, network and tasks are models. Time passes only while a
 * command is answered, while the cluster settles after it, and when a test advances it.
 */
import type { Duplex } from 'node:stream'
import { Notifications } from '../../../node/agent/notifications.ts'
import { newAccessToken } from '../../../node/api/auth/access-tokens.ts'
import type { TaskRef } from '../../../node/tasks/runtime/runtime.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Effect } from '../../../protocol/contract/effect.ts'
import type { Command, Reply } from '../../../protocol/contract/request.ts'
import type { AllocationView, ClusterView } from '../../../protocol/contract/view.ts'
import { isProven } from '../../../protocol/records/allocation.ts'
import type { NodeBody } from '../../../protocol/records/node.ts'
import { Agents, type AgentsInit } from '../../../scripts/testbed/worlds/agents.ts'
import { TaskOutput } from './task-output.ts'

/** 2023-11-14T22:13:20Z. */
export const startMs = 1_700_000_000_000
const quietMs = 2000
const withinMs = 300_000

/** Ids that look like the real ones: a long common beginning. */
export function memberNamed(name: string): MemberId {
  return `12D3KooWTestTestTestTestTestTestTestTestTestTest${name}`
}

export function nameOf(member: MemberId): string {
  return member.slice(memberNamed('').length)
}

export class TestCluster {
  readonly agents: Agents
  readonly output = new TaskOutput(() => this.agents.now)
  /** Opens a stream to a member's API. */
  readonly dialers = new Map<MemberId, () => Promise<Duplex>>()
  readonly #first: string
  readonly #nodes = new Map<MemberId, NodeBody>()
  readonly #notifications = new Map<MemberId, Notifications>()
  readonly #replies = new Map<number, Reply>()

  /** Starts the nodes, and waits until they have formed a cluster. */
  constructor(names: readonly string[], init: Pick<AgentsInit, 'config' | 'shareWeight'> = {}) {
    this.#first = names[0]!
    this.agents = new Agents({
      ...init,
      startMs,
      news: 'all',
      nodeOf: (member) => this.#nodes.get(member)!,
      onEffect: (member, effect) => this.#observe(member, effect),
    })
    for (const name of names) this.start(name)
    this.until(() => this.view().counts().members.alive === names.length, 'all nodes have joined')
    this.settle()
  }

  /** The view of the named node, or of the first one. */
  view(name = this.#first): ClusterView {
    return this.agents.core(memberNamed(name)).view()
  }

  notificationsOf(name: string): Notifications {
    return this.#notifications.get(memberNamed(name))!
  }

  /** The running instances of a job, in the order of their slots. */
  running(job: string): AllocationView[] {
    return this.view()
      .allocations({ job })
      .filter(({ state }) => state === 'running')
  }

  /** The first task of the instance that runs in a slot. */
  taskOf(job: string, slot: number): TaskRef {
    const { body } = this.running(job).find((each) => each.body.slot === slot)!
    return { allocation: body.id, task: body.tasks[0]!.name }
  }

  /** Gives a node a command, and lets time pass until it answers. */
  request(command: Command, name = this.#first): Reply {
    const request = this.agents.ask(memberNamed(name), command)
    this.until(() => this.#replies.has(request), `${name} answers ${command.type}`)
    const reply = this.#replies.get(request)!
    this.#replies.delete(request)
    return reply
  }

  /** Gives the first node a command that must succeed, and lets the cluster settle. */
  apply(command: Command): void {
    const reply = this.request(command)
    if (!reply.ok) throw new Error(`${command.type} is refused: ${JSON.stringify(reply.problem)}`)
    this.settle()
  }

  submit(spec: object): void {
    this.apply({ type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: null })
  }

  /** Returns a new token that may read this folder. */
  readerOf(folder: string): string {
    const { id, token, digest } = newAccessToken()
    const grant = { name: folder, role: 'read', folders: [folder], hostAccess: false } as const
    const ttlMs = 86_400_000
    this.apply({
      type: 'create-access-token',
      id,
      digest,
      grant,
      parent: null,
      ttlMs,
      copies: null,
    })
    return token
  }

  cordon(...names: string[]): void {
    for (const name of names)
      this.apply({ type: 'cordon-node', member: memberNamed(name), cordoned: true, copies: null })
  }

  /** Runs a job with the volume `data`, and deletes it, so that its volumes are free. */
  leaveVolumes(job: string, count = 1): void {
    const tasks = [{ name: 'main', process: { command: ['serve'] } }]
    this.submit({ id: job, count, tasks, volumes: [{ name: 'data', size: 100 }] })
    this.apply({ type: 'delete-job', job, ifMatch: null, copies: null })
  }

  /** Starts a new node, or restarts one with what its disk has kept. */
  start(name: string): void {
    const member = memberNamed(name)
    if (!this.#nodes.has(member)) {
      this.#nodes.set(member, nodeNamed(name))
      this.#notifications.set(member, new Notifications(() => this.agents.now))
    }
    this.agents.start(member)
  }

  /** Cuts the power of a node, and waits until all others consider it down. */
  powerOff(name: string): void {
    const member = memberNamed(name)
    this.agents.powerOff(member)
    this.dialers.delete(member)
    const hasNoticed = (other: MemberId) => this.view(nameOf(other)).memberState(member) === 'down'
    this.until(() => this.agents.network.running().every(hasNoticed), `${name} is down`)
  }

  /** The agent reports a change of its machine. */
  changeNode(name: string, changes: Partial<NodeBody>): void {
    const member = memberNamed(name)
    const node = { ...this.#nodes.get(member)!, ...changes }
    this.#nodes.set(member, node)
    this.agents.tell(member, { type: 'node-changed', node })
    this.settle()
  }

  /** Lets time pass until the instances of services are stable, and no record has changed for a while. */
  settle(): void {
    let before: string | undefined
    const isQuiet = () => {
      const views = this.agents.network.running().map((member) => this.view(nameOf(member)))
      const digests = views.map((view) => view.digest()).join()
      const isUnchanged = digests === before
      before = digests
      return isUnchanged && !views.some(hasUnstableInstance)
    }
    this.until(isQuiet, 'the cluster settles', quietMs)
  }

  /** Advances virtual time until the condition holds. */
  until(condition: () => boolean, what: string, everyMs = 10): void {
    if (!this.agents.network.until(condition, withinMs, everyMs))
      throw new Error(`not within ${withinMs} ms of virtual time: ${what}`)
  }

  #observe(member: MemberId, effect: Effect): void {
    if (effect.type === 'reply') this.#replies.set(effect.request, effect.reply)
    if (effect.type === 'notify') this.#notifications.get(member)!.publish(effect.notification)
  }
}

/** Health checks are not modelled, so an instance that has one stays unhealthy unless a test reports a result. */
function hasUnstableInstance(view: ClusterView): boolean {
  return view
    .allocations()
    .filter(({ state, body }) => state === 'running' && body.healthy && !isProven(body))
    .some(({ body }) => view.job(body.job)?.spec.type === 'service')
}

function nodeNamed(name: string): NodeBody {
  return {
    name,
    addresses: ['/ip4/127.0.0.1/tcp/4601'],
    labels: { zone: 'a' },
    capacity: { cpu: 4000, memory: 8192, disk: 100_000, gpu: 0 },
    runtimes: ['process'],
    host: '127.0.0.1',
    version: '0.1.0',
    awayUntil: null,
    canRebalance: true,
    hasInstanceControls: true,
    hasQuotas: true,
    hasFrameworks: true,
    hasReasonCodes: true,
    coordinates: true,
    trims: true,
    holdsShards: true,
    hasNeighbours: true,
    hasCausalContext: true,
  }
}
