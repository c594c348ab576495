/**
 * Performs the effects of a core on a simulated machine, as node/agent/perform.ts does on a real one. The same tests
 * check both (test/contract.ts). The effects of a step are performed in order up to its `persist`. The rest waits for
 * the disk, while the effects of later steps go on.
 */
import type { MemberId, Millis, RequestId } from '../../protocol/base/id.ts'
import { unreachable } from '../../protocol/base/invariant.ts'
import {
  afterFailedPersist,
  type Effect,
  type Notification,
  type Persist,
  type ReservePorts,
  type SendVolumes,
} from '../../protocol/contract/effect.ts'
import type { Broadcast, Message } from '../../protocol/contract/message.ts'
import type { Reply } from '../../protocol/contract/request.ts'
import type { GossipMesh } from '../../protocol/membership/gossip-mesh.ts'
import type { Kind } from '../simulator/queue.ts'
import type { Disk } from './disk.ts'
import type { TaskMachine, TaskRuntime } from './runtime.ts'

/** The machine of an agent, as a performer needs it. */
export interface AgentMachine extends TaskMachine {
  /** True while the agent runs. */
  readonly isUp: boolean
  readonly disk: Disk
  readonly runtime: TaskRuntime
  readonly network: AgentNetwork
  after(delayUs: number, run: () => void, kind?: Kind): void
  reply(request: RequestId, reply: Reply): void
  notify(notification: Notification): void
  stopAgent(afterMs: Millis): void
}

export interface AgentNetwork {
  send(to: MemberId, message: Message): void
  publish(broadcast: Broadcast): void
  keepLinks(members: readonly MemberId[], mesh: GossipMesh): void
  /** Asks whether the member's machine still takes connections for its agent. */
  knock(member: MemberId): void
}

/** The time that it takes to reserve ports, and to copy the volumes of a slot: 1 GB at 100 MB/s. */
const portsUs = 500
const sendVolumesUs = 10_000_000
const fetchFilesUs = 10_000_000

export class Performer {
  readonly #machine: AgentMachine

  constructor(machine: AgentMachine) {
    this.#machine = machine
  }

  performAll(effects: readonly Effect[]): void {
    for (let i = 0; i < effects.length; i++) {
      const effect = effects[i]!
      if (effect.type !== 'persist') this.#perform(effect)
      else if (effect.canWait) this.#persist(effect, [])
      else return this.#persist(effect, effects.slice(i + 1))
    }
  }

  #persist(persist: Persist, rest: readonly Effect[]): void {
    const { disk, life, nowUs } = this.#machine
    this.#machine.sharedVolumes?.watcher?.onPersist(this.#machine.id!, persist.writes)
    const delayUs = disk.write(persist.writes, nowUs) - nowUs
    const settle = () => {
      // If the agent has ended meanwhile, `Disk.crash` has decided about its writes.
      if (!this.#machine.isUp || this.#machine.life !== life) return
      if (disk.settle(this.#machine.nowUs)) {
        this.performAll(rest)
        this.#machine.tell(life, { type: 'persisted', id: persist.id })
      } else this.#giveUp(life, persist, rest)
    }
    this.#machine.after(delayUs, settle, 'disk')
  }

  #giveUp(life: number, persist: Persist, rest: readonly Effect[]): void {
    for (const each of afterFailedPersist(persist, diskFull, rest))
      if (each.type === 'effect-failed') this.#machine.tell(life, each)
      else this.#perform(each)
  }

  #perform(effect: Exclude<Effect, Persist>): void {
    const machine = this.#machine
    const { runtime, network } = machine
    switch (effect.type) {
      case 'send':
        return network.send(effect.to, effect.message)
      case 'publish':
        return network.publish(effect.broadcast)
      case 'keep-links':
        return network.keepLinks(effect.members, effect.mesh)
      case 'knock':
        return network.knock(effect.member)
      case 'reserve-ports':
        return this.#reserve(effect)
      case 'release-ports':
        return runtime.ports.release(effect.allocation)
      case 'start-task':
        return runtime.start(effect)
      case 'stop-task':
        return runtime.stop(effect)
      case 'run-handoff':
        return runtime.runHandoff(effect)
      case 'extend-lease':
        return runtime.guards.extend(effect.allocation, effect.until)
      case 'watch-checks':
        return runtime.watch(effect)
      case 'unwatch-checks':
        return runtime.unwatch(effect.allocation, effect.task)
      case 'remove-allocation':
        return runtime.remove(effect.allocation)
      case 'remove-volume':
        return runtime.volumes.remove(effect.volume)
      case 'send-volumes':
        return this.#sendVolumes(effect)
      case 'fetch-files': {
        const { life } = machine
        const answer = { type: 'files-fetched', id: effect.id } as const
        return machine.after(fetchFilesUs, () => machine.tell(life, answer))
      }
      case 'reply':
        return machine.reply(effect.request, effect.reply)
      case 'notify':
        return machine.notify(effect.notification)
      case 'stop-agent':
        return machine.stopAgent(effect.afterMs)
      default:
        unreachable(effect)
    }
  }

  #sendVolumes(effect: SendVolumes): void {
    const machine = this.#machine
    const { life } = machine
    const { id } = effect
    machine.after(sendVolumesUs, () => {
      if (!machine.isUp || machine.life !== life) return
      if (machine.runtime.volumes.send(effect)) machine.tell(life, { type: 'volumes-sent', id })
      else machine.tell(life, { type: 'effect-failed', id, ...notSent })
    })
  }

  #reserve({ id, allocation, ports: wanted }: ReservePorts): void {
    const { life, runtime } = this.#machine
    const ports = runtime.ports.reserve(allocation, wanted)
    const answer =
      ports === undefined
        ? ({ type: 'effect-failed', id, ...portTaken } as const)
        : ({ type: 'ports-reserved', id, ports } as const)
    this.#machine.after(portsUs, () => this.#machine.tell(life, answer))
  }
}

const diskFull = { code: 'disk-full', detail: 'no space left on device' }
const notSent = { code: 'volume-not-copied', detail: 'the node is unreachable', definite: true }
const portTaken = { code: 'port-taken', detail: 'the port is held', definite: true }
