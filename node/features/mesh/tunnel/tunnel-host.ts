/**
 * Runs the tunnel of this machine for its agent. It lives in the service discovery process, which outlives the agent,
 * so relayed connections survive a restart. An agent without that process runs it itself.
 */
import { isDeepStrictEqual } from 'node:util'
import PQueue from 'p-queue'
import type { FromTunnel, Plan, ToTunnel } from './plan.ts'
import { keepRemoved, releaseItems, removeTunnel, Tunnel } from './tunnel.ts'

type Answer = (message: FromTunnel) => void

const taken = 'another agent on this machine runs a mesh, and a machine can have only one'

export class TunnelHost {
  #current: { readonly suffix: string; readonly tunnel: Tunnel; answer: Answer } | undefined
  /** A message waits until the tunnel that an earlier one has ended is gone. */
  readonly #queue = new PQueue({ concurrency: 1 })
  #removed: string | undefined
  #isClosed = false

  take(message: ToTunnel, answer: Answer): void {
    void this.#queue.add(async () => (this.#isClosed ? undefined : this.#take(message, answer)))
  }

  get isRunning(): boolean {
    return this.#current !== undefined
  }

  /** The interface and the rules stay for the next process. */
  close(): void {
    this.#isClosed = true
    if (this.#removed !== undefined) void releaseItems(this.#removed)
    void this.#current?.tunnel.close()
  }

  /** Leaves the tunnel of that node to another process. Resolves when none of its commands runs. */
  release(suffix: string): Promise<void> {
    return this.#queue.add(async () => {
      if (this.#current?.suffix !== suffix) return
      await this.#current.tunnel.close()
      this.#current = undefined
    })
  }

  async #take(message: ToTunnel, answer: Answer): Promise<void> {
    const { suffix } = message
    const own = this.#current?.suffix === suffix ? this.#current : undefined
    const isTaken = this.#current !== own
    if (message.type === 'paths') {
      const paths = own?.tunnel.paths(message.measures) ?? Promise.resolve([])
      void paths.then((found) => answer({ type: 'paths', id: message.id, paths: found }))
    } else if (message.type === 'remove') {
      if (!isTaken) await this.#remove(suffix)
    } else if (isTaken) answer({ type: 'state', number: message.number, trouble: taken })
    else if (own !== undefined && isDeepStrictEqual(own.tunnel.setup, message.setup)) {
      own.answer = answer
      own.tunnel.take(message)
    } else await this.#replace(suffix, message, answer)
  }

  async #remove(suffix: string): Promise<void> {
    await this.#current?.tunnel.close()
    this.#current = undefined
    removeTunnel(suffix)
    this.#removed = suffix
    if (!this.#isClosed) await keepRemoved(suffix)
  }

  /** The new tunnel takes over the interface where it can, so a new MTU or port ends no connection. */
  async #replace(suffix: string, plan: Plan, answer: Answer): Promise<void> {
    const before = this.#current?.tunnel
    const { kind, cidr } = plan.setup
    if (before && (before.setup.kind !== kind || before.setup.cidr !== cidr))
      await this.#remove(suffix)
    else await before?.close()
    if (this.#isClosed) return
    const tunnel = new Tunnel(suffix, plan, (message) => this.#current?.answer(message))
    this.#current = { suffix, tunnel, answer }
  }
}
