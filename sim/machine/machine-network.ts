/** What an agent does on the network: its links and its messages. */
import type { MemberId } from '../../protocol/base/id.ts'
import type { Broadcast, Message } from '../../protocol/contract/message.ts'
import type { GossipMesh } from '../../protocol/membership/gossip-mesh.ts'
import { knock } from '../network/knock.ts'
import { bytesOf, carry } from '../network/wire.ts'
import type { Simulator } from '../simulator/simulator.ts'
import type { Machine } from './machine.ts'
import type { AgentNetwork } from './perform.ts'

export class MachineNetwork implements AgentNetwork {
  readonly #simulator: Simulator
  readonly #machine: Machine
  /** The members to which the agent keeps links. */
  #wanted: ReadonlySet<MemberId> = nobody

  constructor(simulator: Simulator, machine: Machine) {
    this.#simulator = simulator
    this.#machine = machine
  }

  /** A new life of the agent begins. */
  reset(): void {
    this.#wanted = nobody
  }

  /** The agent has had links to these members for a while. */
  restore(members: readonly MemberId[], mesh: GossipMesh): void {
    const { gossip, links } = this.#simulator
    this.#wanted = new Set(members)
    gossip.onStarted(this.#machine)
    gossip.setMesh(this.#machine, mesh)
    links.restore(this.#machine, this.#simulator.machinesOf(members))
  }

  wants(other: Machine): boolean {
    this.#machine.ensureCore()
    return this.#machine.isUp && (this.#wanted.has(other.id) || this.#wanted.size === 0)
  }

  keepLinks(members: readonly MemberId[], mesh: GossipMesh): void {
    this.#wanted = new Set(members)
    this.#simulator.gossip.setMesh(this.#machine, mesh)
    this.#simulator.links.keep(this.#machine, this.#simulator.machinesOf(members))
  }

  send(member: MemberId, sent: Message): void {
    const { byId, links, metrics, network, options, traffic } = this.#simulator
    const from = this.#machine
    const to = byId.get(member)
    if (to === undefined) return
    const message = carry(sent, options.encode ?? false)
    const bytes = network.looksAtBytes ? bytesOf(sent) : 0
    if (!network.looksAtBytes && metrics.isToWeigh()) metrics.weigh(bytesOf(sent))
    links.send(from, to, { type: 'message-received', from: from.id, message }, bytes)
    traffic.noteRoute(from, to, sent)
  }

  /** Sends a message to the neighbour with that number in the row of the agent's member. */
  sendTo(neighbour: number, message: Message): void {
    this.#machine.ensureCore()
    this.send(this.#simulator.quietRows.memberAt(this.#machine.index, neighbour), message)
  }

  knock(member: MemberId): void {
    knock(this.#machine, this.#simulator, member)
  }

  publish(broadcast: Broadcast): void {
    this.#simulator.traffic.countBroadcast(this.#machine.index)
    this.#simulator.gossip.publish(this.#machine, broadcast)
  }
}

const nobody: ReadonlySet<MemberId> = new Set()
