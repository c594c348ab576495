/** Whole cores with the part of an agent that sets up the mesh: each serves the block that it holds. */
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Notification } from '../../../protocol/contract/effect.ts'
import type { Command, Reply } from '../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { NodeMesh } from '../../../protocol/records/mesh.ts'
import { Agents, type AgentsInit } from '../../../scripts/testbed/worlds/agents.ts'

export const second = 1000
const stepMs = 100
const able: NodeMesh = { hasAddresses: true, enforcesPolicy: true }

export class MeshCluster {
  readonly agents: Agents
  readonly told: { at: MemberId; notification: Notification }[] = []
  /** What a member reports in place of the usual. With undefined it is an older agent. */
  readonly reports = new Map<MemberId, NodeMesh | undefined>()
  /** These do not get their tunnels up. */
  readonly stuck = new Set<MemberId>()

  constructor(members: readonly MemberId[], init: AgentsInit = {}) {
    this.agents = new Agents({
      ...init,
      news: 'all',
      onEffect: (at, effect) => {
        if (effect.type === 'notify') this.told.push({ at, notification: effect.notification })
      },
    })
    for (const member of members) this.agents.start(member, { disk: 100 })
    this.advance(5 * second)
  }

  view(member: MemberId = 'a'): ClusterView {
    return this.agents.core(member).view()
  }

  /** `look` is called after each step. */
  advance(ms: number, look?: () => void): void {
    for (let passed = 0; passed < ms; passed += stepMs) {
      for (const member of this.agents.network.running()) this.#report(member)
      this.agents.advance(stepMs)
      look?.()
    }
  }

  ask(command: Command, at: MemberId = 'a'): Reply {
    const { replies } = this.agents
    const before = replies.length
    this.agents.ask(at, command)
    for (let i = 0; i < 200 && replies.length === before; i++) this.agents.advance(stepMs / 2)
    return replies.at(-1)!.reply
  }

  set(values: Partial<Extract<Command, { type: 'set-mesh' }>> = {}, at: MemberId = 'a'): Reply {
    return this.ask({ type: 'set-mesh', isOn: true, copies: 1, ...values }, at)
  }

  /** Keeps the allocations of each job on two nodes. */
  shard(): void {
    for (const member of this.agents.network.running()) {
      const node = { ...this.view(member).nodeBody(member)!, holdsShards: true }
      this.agents.tell(member, { type: 'node-changed', node })
    }
    this.advance(second)
    this.ask({ type: 'set-shard-holders', holders: 2, copies: 1 })
  }

  submit(spec: object, at: MemberId = 'a'): void {
    const reply = this.ask(
      { type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: 1 },
      at,
    )
    if (!reply.ok) throw new Error(JSON.stringify(reply.problem))
  }

  running(job: string, at: MemberId = 'a') {
    return this.view(at)
      .allocations({ job })
      .filter(({ state }) => state === 'running')
  }

  /** The codes with which the nodes refuse the first slot of the job, by node. */
  refusals(job: string): { [member: MemberId]: string | undefined } {
    const { candidates } = this.view().why(job)!.slots[0]!
    return Object.fromEntries(candidates.map(({ member, cause }) => [member, cause?.code]))
  }

  #report(member: MemberId): void {
    const view = this.view(member)
    const body = view.nodeBody(member)
    if (body === undefined) return
    const report = this.reports.has(member) ? this.reports.get(member) : able
    const isNeeded = view.meshSetting()?.isOn || view.meshUse().meshed > 0
    const canServe = isNeeded && !report?.lacks && !this.stuck.has(member)
    const serves = canServe ? view.blockOf(member) : undefined
    const mesh = report && { ...report, ...(serves && { serves }) }
    if (JSON.stringify(mesh) === JSON.stringify(body.mesh)) return
    const { mesh: _, ...rest } = body
    this.agents.tell(member, { type: 'node-changed', node: { ...rest, ...(mesh && { mesh }) } })
  }
}

/** A service with a port, whose instances ask for addresses of their own. */
export function service(id: string, fields: object = {}, task: object = {}): object {
  const process = { command: ['sleep', '1000'], ownAddress: true }
  const resources = { cpu: 10, memory: 16 }
  return {
    id,
    count: 3,
    services: [{ name: id.split('/').at(-1), port: 'http' }],
    tasks: [{ name: 'main', process, resources, ports: [{ name: 'http' }], ...task }],
    update: { minHealthyTime: '1s' },
    ...fields,
  }
}
