/**
 * Finds out whether others can dial this node, by asking some of them to try. Machines in one network agree, so one
 * member of each network is asked. If one network cannot dial it, the node needs relays.
 */
import { isIPv4 } from 'node:net'
import { isPrivateIp } from '@libp2p/utils'
import type { MemberId } from '../../../../protocol/base/id.ts'
import type { KnownNode } from '../network.ts'
import { backOffMs, timing } from '../wire/timing.ts'
import type { Answer } from './questions.ts'

/** Members of so many networks are asked. */
const networksMax = 4

export interface DialabilityInit {
  readonly self: MemberId
  /** What holds until somebody has answered. */
  readonly needsRelay: boolean
  nodes(): readonly KnownNode[]
  isLinked(member: MemberId): boolean
  /** Whether this machine has the IP address. */
  isOwn(host: string): boolean
  askToDialBack(member: MemberId): Promise<Answer>
  onChanged(): void
}

export interface Verdict {
  readonly isDialable: boolean
  /** The member has seen this node at an address that is not on its machine. */
  readonly isBehindNat: boolean
  /** It can be dialled at this address, which is not in its record. */
  readonly forwardedAt: string | undefined
  /** Monotonic time at which the network is asked again. */
  readonly until: number
}

export class Dialability {
  readonly #init: DialabilityInit
  readonly #verdicts = new Map<string, Verdict>()
  #needsRelay: boolean
  #lookedAt = Number.NEGATIVE_INFINITY
  #lookAt = 0
  #isAsking = false
  /** Questions in a row that had no answer. */
  #unanswered = 0

  constructor(init: DialabilityInit) {
    this.#init = init
    this.#needsRelay = init.needsRelay
  }

  get needsRelay(): boolean {
    return this.#needsRelay
  }

  /** What those have found who cannot dial this node. */
  get failures(): Verdict[] {
    return [...this.#verdicts.values()].filter(({ isDialable }) => !isDialable)
  }

  /** There may be somebody new to ask. */
  onMembersChanged(): void {
    const pauseMs = this.#verdicts.size === 0 ? 0 : timing.stableMs
    this.#lookAt = Math.min(this.#lookAt, this.#lookedAt + pauseMs)
  }

  onOwnAddressChanged(): void {
    this.#verdicts.clear()
    this.#lookAt = 0
  }

  look(now: number): void {
    if (this.#isAsking || now < this.#lookAt) return
    this.#lookedAt = now
    this.#lookAt = now + timing.undialableMs
    const due = [...this.#judges()].filter(
      ([network]) => now >= (this.#verdicts.get(network)?.until ?? 0),
    )
    if (due.length === 0) return this.#decide()
    this.#isAsking = true
    void Promise.all(due.map(([network, member]) => this.#ask(network, member))).then(() => {
      this.#isAsking = false
      this.#decide()
    })
  }

  /** Chooses a member for each network, and forgets the verdicts of networks that have no node any more. */
  #judges(): Map<string, MemberId> {
    const { self, nodes, isLinked } = this.#init
    const all = nodes()
    const others = all.filter(({ id, body }) => id !== self && body.dialsRelays)
    const dialable = others.filter(({ body }) => body.relays === undefined)
    // A node behind the same NAT would succeed, and prove nothing. It is asked only if the cluster has no other.
    const able = dialable.length > 0 ? dialable : others
    const networks = new Set(able.map(({ body }) => networkOf(body.host)))
    for (const network of this.#verdicts.keys())
      if (!networks.has(network)) this.#verdicts.delete(network)
    // In a large cluster, a node in a private network may have no link to the few public ones.
    const isInside = isPrivate(all.find(({ id }) => id === self)?.body.host ?? '')
    const isOutside = ({ body }: KnownNode): boolean => isInside && !isPrivate(body.host)
    const rank = (node: KnownNode): number =>
      4 * Number(this.#verdicts.get(networkOf(node.body.host))?.isDialable === false) +
      2 * Number(isOutside(node)) +
      Number(isLinked(node.id))
    const judges = new Map<string, MemberId>()
    const ranked = able.filter((each) => each.isAlive && rank(each) > 0)
    for (const { id, body } of ranked.sort((a, b) => rank(b) - rank(a))) {
      const network = networkOf(body.host)
      if (judges.size < networksMax && !judges.has(network)) judges.set(network, id)
    }
    return judges
  }

  async #ask(network: string, member: MemberId): Promise<void> {
    let verdict = await this.#verdictOf(member)
    // Without a NAT, the cause may be a lost packet.
    if (verdict?.isDialable === false && !verdict.isBehindNat && !this.#needsRelay)
      verdict = await this.#verdictOf(member)
    this.#unanswered = verdict === undefined ? this.#unanswered + 1 : 0
    if (verdict !== undefined) return void this.#verdicts.set(network, verdict)
    const pauseMs = backOffMs(this.#unanswered, {
      minMs: timing.redialMinMs,
      maxMs: timing.undialableMs,
    })
    this.#lookAt = Math.min(this.#lookAt, performance.now() + pauseMs)
  }

  async #verdictOf(member: MemberId): Promise<Verdict | undefined> {
    const { isSo, seenAt, isForwarded } = await this.#init
      .askToDialBack(member)
      .catch((): Answer => ({}))
    if (isSo === undefined) return undefined
    return {
      isDialable: isSo,
      isBehindNat: seenAt !== undefined && !this.#init.isOwn(seenAt),
      forwardedAt: isForwarded ? seenAt : undefined,
      until: this.#lookedAt + (isSo ? timing.dialableMs : timing.undialableMs),
    }
  }

  #decide(): void {
    if (this.#verdicts.size === 0) return
    this.#needsRelay = this.failures.length > 0
    this.#init.onChanged()
  }
}

function isPrivate(host: string): boolean {
  return isPrivateIp(host) ?? false
}

/** The /24 of an IPv4 address, roughly the /64 of an IPv6 address, or the name. */
function networkOf(host: string): string {
  return isIPv4(host) ? host.replace(/\.\d+$/, '') : host.split(':').slice(0, 4).join(':')
}
