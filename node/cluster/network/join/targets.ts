/**
 * Finds out which members are behind the join addresses. A joining node needs all of them to tell a new cluster from
 * one whose nodes are down (placement/state/joining.ts). The search runs only while the node is joining.
 */
import type { MemberId } from '../../../../protocol/base/id.ts'
import { joinTargetsMax } from '../../../../protocol/records/node.ts'
import { Controller, type Result } from '../../../base/controller/controller.ts'
import { isOurselves } from '../wire/refusal.ts'
import { addressesMax, shuffled } from '../wire/resolve.ts'
import { backOffMs, timing } from '../wire/timing.ts'

export interface JoinTargetsInit {
  readonly links: {
    readonly count: number
    dialAddress(address: string): Promise<MemberId>
  }
  /** The entries of `--join`. */
  readonly given: readonly string[]
  /** Turns an entry into multiaddrs. */
  readonly find: (entry: string) => Promise<string[]>
  /** The multiaddrs of this agent. */
  readonly own: () => readonly string[]
  readonly isJoining: () => boolean
  readonly onFound: () => void
}

/** Debian resolves the machine's own name to this address, whichever address the agent listens on. */
const ownHostname = '/ip4/127.0.1.1/tcp/'

export class JoinTargets {
  readonly controller = new Controller({
    name: 'join-targets',
    // The first links can open before the core has written the node record.
    isNeeded: () => this.#init.isJoining(),
    startDelayMs: timing.joinMinMs,
    reconcile: () => this.#round(),
  })
  /** The members behind all entries. Undefined until every entry has answered. */
  members: readonly MemberId[] | undefined
  readonly #init: JoinTargetsInit
  /** By entry, who has answered at each multiaddr. null stands for this agent, and undefined for no answer. */
  readonly #answers = new Map<string, Map<string, MemberId | null | undefined>>()
  #rounds = 0

  constructor(init: JoinTargetsInit) {
    this.#init = init
  }

  /** Most nodes complete their first comparison within this delay, and then need no search. */
  onLinkOpened(): void {
    if (this.members !== undefined || !this.#init.isJoining()) return
    this.#rounds = 0
    this.controller.enqueue('', timing.joinMinMs)
  }

  async #round(): Promise<Result> {
    const { links, given, isJoining, onFound } = this.#init
    if (this.members !== undefined || links.count === 0 || !isJoining()) return
    let isComplete = true
    // `lan` names no machine that could be missing.
    for (const entry of given.filter((each) => each !== 'lan'))
      if (!(await this.#ask(entry))) isComplete = false
    const bounds = { minMs: timing.joinMinMs, maxMs: timing.joinMaxMs }
    if (!isComplete) return { requeueAfterMs: backOffMs(this.#rounds++, bounds) }
    const answers = [...this.#answers.values()].flatMap((each) => [...each.values()])
    this.members = [...new Set(answers.flatMap((member) => member ?? []))].slice(0, joinTargetsMax)
    onFound()
  }

  /** Resolves with true if all IPv4 addresses of the entry have answered, or all its others. */
  async #ask(entry: string): Promise<boolean> {
    const found = await this.#init.find(entry).catch(() => undefined)
    if (found === undefined) return false
    const earlier = this.#answers.get(entry) ?? new Map<string, undefined>()
    // A silent address stays in the sample while the entry lists it, or retries would find a sample without it.
    const kept = found.filter((target) => earlier.has(target))
    const sample = [...new Set([...kept, ...shuffled(found)])].slice(0, addressesMax)
    const answers = new Map(sample.map((target) => [target, earlier.get(target)]))
    const isSilent = (target: string): boolean => answers.get(target) === undefined
    await Promise.all(
      sample.filter(isSilent).map(async (target) => answers.set(target, await this.#dial(target))),
    )
    this.#answers.set(entry, answers)
    const families = Map.groupBy(sample, (target) => target.startsWith('/ip4/'))
    return [...families.values()].some((targets) => !targets.some(isSilent))
  }

  async #dial(target: string): Promise<MemberId | null | undefined> {
    try {
      return await this.#init.links.dialAddress(target)
    } catch (error) {
      const isOwn = (own: string): boolean =>
        target === own || target === ownHostname + own.split('/')[4]
      return isOurselves(error) || this.#init.own().some(isOwn) ? null : undefined
    }
  }
}
