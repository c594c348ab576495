/**
 * Makes sure that no other running agent has this agent's identity, because the two would declare each other's
 * tasks lost. Before the agent touches any task, it takes a lock on this machine, and asks all agents that it can
 * reach. If two agents with one identity meet later, the one that has run longer goes on, and the other one ends.
 */
import { readdir, readlink, realpath } from 'node:fs/promises'
import { join } from 'node:path'
import { AgentError } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import { within } from '../../base/within.ts'

import type { DuplicateAgent, Network } from '../network/network.ts'
import type { Identity } from './identity.ts'
import { type Holder, type IdentityLock, lockIdentity } from './identity-lock.ts'

/** Longer than a handshake on a busy machine takes. A start takes this long only if somebody drops our packets. */
const askTimeoutMs = 3000
const warnAgainMs = 600_000

export interface ClaimInit {
  readonly identity: Identity
  /** The data directory. */
  readonly data: string
  readonly logger: Logger
  /** HOST:PORT of this agent. */
  readonly joinedAt: () => string
  /** Called when another agent keeps the identity, so that this one must end. */
  readonly onLost: () => void
}

export class IdentityClaim {
  readonly #init: ClaimInit
  #lock: IdentityLock | undefined
  #failure: AgentError | undefined
  #warnedAt = Number.NEGATIVE_INFINITY

  constructor(init: ClaimInit) {
    this.#init = init
  }

  /** Why this agent had to end. */
  get failure(): AgentError | undefined {
    return this.#failure
  }

  /** Whether no other agent in this network namespace can have the identity. */
  get isAloneHere(): boolean {
    return this.#lock?.isExclusive === true
  }

  async lock(): Promise<void> {
    const { identity, joinedAt } = this.#init
    const onAsked = () => this.#warn('on this machine')
    const lock = await lockIdentity({ identity, joinedAt, onAsked })
    if ('holder' in lock) throw await this.#heldBy(lock.holder)
    this.#lock = lock
  }

  /** The journal's own lock keeps a second agent from the same directory, unless somebody has deleted its file. */
  async #heldBy({ at, pid }: Holder): Promise<AgentError> {
    const { data } = this.#init
    if (!(await hasJournalOpen(pid, data))) return this.#inUse(at, ` (pid ${pid})`)
    return new AgentError(
      'data-locked',
      `another agent (pid ${pid}) uses the data directory ${data}`,
    )
  }

  /** Waits until every agent that can be reached has had the time to object. If one did, there is a `failure`. */
  async ask(network: Pick<Network, 'joinAttempted'>): Promise<void> {
    await within(network.joinAttempted(), askTimeoutMs, () => undefined)
  }

  onDuplicate({ address, isSenior }: DuplicateAgent): void {
    if (!isSenior) return this.#warn(`at ${address}`)
    if (this.#failure !== undefined) return
    this.#failure = this.#inUse(address)
    this.#init.onLost()
  }

  release(): void {
    this.#lock?.release()
  }

  #warn(where: string): void {
    if (performance.now() - this.#warnedAt < warnAgainMs) return
    this.#warnedAt = performance.now()
    const text = `another agent ${where} has the identity of this one: its data directory is a copy of this one's`
    this.#init.logger.warn(`${text}. It started later, so it exits, and its log says what to do`)
  }

  #inUse(address: string, process = ''): AgentError {
    const { data, identity } = this.#init
    const parts = ['identity.key', 'journal', 'allocations'].map((name) => join(data, name))
    return new AgentError(
      'identity-in-use',
      `another agent at ${address} has this identity, ${identity.self}, and has run longer, so this one exits. ` +
        `One of the two data directories is a copy. To make this a node of its own, remove ${parts.join(', ')} and ` +
        `start it again. To replace the other agent with this one, stop that one${process} first`,
    )
  }
}

async function hasJournalOpen(pid: number, data: string): Promise<boolean> {
  const journal = join(await realpath(data), 'journal/')
  const numbers = await readdir(`/proc/${pid}/fd`).catch(() => [])
  const files = numbers.map((fd) => readlink(`/proc/${pid}/fd/${fd}`).catch(() => ''))
  return (await Promise.all(files)).some((file) => file.startsWith(journal))
}
