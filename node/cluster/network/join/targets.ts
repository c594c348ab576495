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
  readonly present: () => readonly MemberId[]
  readonly isJoining: () => boolean
  readonly onFound: () => void
}

/** null stands for this agent, and undefined for no answer. */
type Answer = MemberId | null | undefined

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
  /** By entry, who has answered at each multiaddr. */
  readonly #answers = new Map<string, Map<string, Answer>>()
  #rounds = 0

  constructor(init: JoinTargetsInit) {
    this.#init = init
  }

  /** Most nodes complete their first comparison within this delay, and then need no search. */
  onLinkOpened(): void {
    if (!this.#init.isJoining()) return
    this.#rounds = 0
    this.controller.enqueue('', timing.joinMinMs)
  }

  async #round(): Promise<Result> {
    const { links, given, isJoining, onFound } = this.#init
    if (links.count === 0 || !isJoining()) return
    let isComplete = true
    // `lan` names no machine that could be missing.
    for (const entry of given.filter((each) => each !== 'lan'))
      if (!(await this.#ask(entry))) isComplete = false
    if (isComplete) {
      const answers = [...this.#answers.values()].flatMap((each) => [...each.values()])
      const members = new Set(answers.flatMap((member) => member ?? []))
      this.members = [...members].sort().slice(0, joinTargetsMax)
      onFound()
    }
    const bounds = { minMs: timing.joinMinMs, maxMs: timing.joinMaxMs }
    return { requeueAfterMs: backOffMs(this.#rounds++, bounds) }
  }

  /** Resolves with true if all IPv4 addresses of the entry have answered, or all its others. */
  async #ask(entry: string): Promise<boolean> {
    const found = await this.#init.find(entry).catch(() => undefined)
    if (found === undefined) return false
    const earlier = this.#answers.get(entry) ?? new Map<string, undefined>()
    // A silent address stays in the sample while the entry lists it, or retries would find a sample without it.
    const kept = found.filter((target) => earlier.has(target))
    const sample = [...new Set([...kept, ...shuffled(found)])].slice(0, addressesMax)
    const asked = sample.map(
      async (target) => [target, await this.#whoIsAt(target, earlier.get(target))] as const,
    )
    const answers = new Map(await Promise.all(asked))
    const isSilent = (target: string): boolean => answers.get(target) === undefined
    this.#answers.set(entry, answers)
    const families = Map.groupBy(sample, (target) => target.startsWith('/ip4/'))
    return [...families.values()].some((targets) => !targets.some(isSilent))
  }

  /** If the member that answered earlier is gone, another machine may have its address now. */
  async #whoIsAt(target: string, earlier: Answer): Promise<Answer> {
    if (earlier === null || (earlier && this.#init.present().includes(earlier))) return earlier
    try {
      return await this.#init.links.dialAddress(target)
    } catch (error) {
      const isOwn = (own: string): boolean =>
        target === own || target === ownHostname + own.split('/')[4]
      return isOurselves(error) || this.#init.own().some(isOwn) ? null : earlier
    }
  }
}
