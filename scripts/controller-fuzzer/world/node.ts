/** One life of an agent in the controller fuzzer. After its end, none of its timers or requests ever completes. */
import { Notifications } from '../../../node/agent/notifications.ts'
import type { Backend } from '../../../node/api/backend.ts'
import { ControllerSet } from '../../../node/base/controller/controller-set.ts'
import { sleep } from '../../../node/base/controller/sleep.ts'
import type { Timers } from '../../../node/base/controller/timers.ts'
import type { Logger } from '../../../node/base/logger.ts'
import type { Keyring } from '../../../node/cluster/identity/keyring.ts'
import { LiveKeyring } from '../../../node/cluster/identity/live-keyring.ts'
import { Interests } from '../../../node/cluster/interests.ts'
import { DeletionGate } from '../../../node/features/deletions/gate.ts'
import { versionsOf } from '../../../node/features/deletions/versions.ts'
import { Sealer } from '../../../node/tasks/secrets/sealer.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Effect } from '../../../protocol/contract/effect.ts'
import type { Event } from '../../../protocol/contract/event.ts'
import type { Command, Reply } from '../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { NodeBody } from '../../../protocol/records/node.ts'
import type { World } from './world.ts'

/** What outlives an agent. */
export interface Machine {
  readonly id: MemberId
  keyFile: Keyring
  description: Partial<NodeBody>
  /** Counts its power failures. */
  boots: number
  clockAheadMs: number
  isDiskFull: boolean
}

const answerMs = 5000

export class Node {
  readonly id: MemberId
  readonly machine: Machine
  /** It has no tasks, streams or HTTP. */
  readonly backend: Backend
  readonly controllers: ControllerSet
  readonly logger: Logger
  readonly gate: DeletionGate
  readonly keyring: LiveKeyring
  readonly #world: World
  readonly #notifications: Notifications
  readonly #requests = new Map<number, (reply: Reply) => void>()
  /** What is due while the agent is frozen. */
  #held: (() => void)[] | undefined
  #revision = -1

  readonly timers: Timers = {
    now: () => this.#world.now,
    after: (delayMs, run) => {
      let isCancelled = false
      const fire = (): void => {
        if (isCancelled) return
        if (this.#held !== undefined) return void this.#held.push(fire)
        run()
        this.#world.network.interrupt()
      }
      this.#world.network.afterInLife(this.id, Math.max(1, Math.ceil(delayMs)), fire)
      return () => {
        isCancelled = true
      }
    },
  }

  constructor(world: World, machine: Machine) {
    this.#world = world
    this.machine = machine
    this.id = machine.id
    this.#notifications = new Notifications(() => world.now)
    const log = (...parts: unknown[]): void => this.#log(parts)
    this.logger = { debug() {}, info: log, warn: log, error: log } as unknown as Logger
    this.keyring = new LiveKeyring(machine.keyFile, { directory: this.id, file: '' })
    this.keyring.save = async () => {
      await this.writeDisk()
      const { cluster, keys, former } = this.keyring
      machine.keyFile = { cluster, keys, former }
    }
    const backend: Partial<Backend> = {
      self: this.id,
      config: world.agents.config,
      sealer: new Sealer(this.keyring),
      view: this.view,
      interests: new Interests({
        view: this.view,
        timers: this.timers,
        tell: (event) => void this.timers.after(0, () => world.agents.tell(this.id, event)),
      }),
      request: this.request,
      ready: () => true,
      conditions: () => [],
      subscribe: (listener) => this.#notifications.subscribe(listener),
    }
    this.backend = backend as Backend
    this.controllers = new ControllerSet(this.logger, this.timers)
    this.gate = new DeletionGate({
      backend: this.backend,
      timers: this.timers,
      logger: this.logger,
      versionsAt: (member, hashes) => this.call(member, (peer) => versionsOf(peer.view(), hashes)),
    })
  }

  get isFrozen(): boolean {
    return this.#held !== undefined
  }

  readonly view = (): ClusterView => this.#world.agents.core(this.id).view()

  readonly tell = (event: Event): void => this.#world.agents.tell(this.id, event)

  readonly request = (command: Command): Promise<Reply> =>
    new Promise((resolve) => {
      const request = this.#world.nextNumber()
      this.#requests.set(request, resolve)
      this.tell({ type: 'request-received', request, command })
    })

  wallClock(): number {
    return this.#world.now + this.machine.clockAheadMs
  }

  sleep(ms: number): Promise<void> {
    return sleep(this.timers, ms)
  }

  /** Asks another agent. Resolves with undefined if the question or the answer is lost. */
  async call<T>(member: MemberId, answer: (peer: Node) => T | Promise<T>): Promise<T | undefined> {
    const world = this.#world
    await this.sleep(world.network.latencyMs)
    const peer = world.reach(this.id, member)
    const result = peer && (await answer(peer))
    const isAnswered = peer !== undefined && !world.drawLoss()
    await this.sleep(isAnswered ? world.network.latencyMs : answerMs)
    return isAnswered ? result : undefined
  }

  /** A request to a bucket, CA or cloud. While those are faulty, it may fail before or after it has taken effect. */
  async callOutside<T>(effect: () => T, error: () => Error): Promise<T> {
    const world = this.#world
    const fails = (): boolean => world.areModelsFailing && world.random.chance(1, 6)
    await this.sleep(world.random.below(200))
    if (fails()) throw error()
    const result = effect()
    await this.sleep(world.random.below(world.areModelsFailing ? 5000 : 200))
    if (fails()) throw error()
    return result
  }

  async writeDisk(): Promise<void> {
    await this.sleep(5)
    if (this.machine.isDiskFull) throw new Error('no space left')
  }

  /** Changes the node's record. */
  describe(changes: Partial<NodeBody>): void {
    Object.assign(this.machine.description, changes)
    this.#world.agents.describeAgain(this.id)
  }

  /** Returns the function that ends the freeze. */
  freeze(): () => void {
    const resume = this.#world.agents.pause(this.id)
    const held: (() => void)[] = []
    this.#held = held
    return () => {
      if (this.#world.node(this.id) !== this) return
      this.#held = undefined
      for (const run of held) this.timers.after(0, run)
      resume()
    }
  }

  onEffect(effect: Effect): void {
    if (effect.type === 'notify')
      this.timers.after(0, () => this.#notifications.publish(effect.notification))
    if (effect.type !== 'reply') return
    const resolve = this.#requests.get(effect.request)
    this.#requests.delete(effect.request)
    this.timers.after(0, () => resolve?.(effect.reply))
  }

  onStep(): void {
    const revision = this.view().revision()
    if (revision === this.#revision) return
    this.#revision = revision
    this.timers.after(0, () => this.controllers.onRecordsChanged())
  }

  #log(parts: unknown[]): void {
    const text = JSON.stringify(parts, (_, value: unknown) => {
      // No fault explains these.
      if (value instanceof TypeError || value instanceof RangeError)
        this.#world.fail('bug', value.stack!)
      return value instanceof Error ? value.message : value
    })
    this.#world.note(`${this.id} logs ${text}`)
  }
}
