/** Members in memory that talk over `Network`, and the log of what they say and come to believe. */

import { type Config, defaultConfig } from '../../../protocol/base/config.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { MemberState } from '../../../protocol/base/member-state.ts'
import { Random } from '../../../protocol/base/random.ts'
import type { Effect } from '../../../protocol/contract/effect.ts'
import { Membership } from '../../../protocol/membership/membership.ts'
import type { MembershipMessage } from '../../../protocol/membership/message.ts'
import { Network } from '../../../scripts/testbed/worlds/network.ts'

/** Said all the time, or with every new link: not worth a line. */
const routine = new Set(['probe', 'ack', 'join', 'member-table'])
const emptyExchange = { root: '', clock: 0, availability: [] }

type Act = (agent: Agent, now: number, out: Effect[]) => void

interface Agent {
  membership: Membership
  kept: readonly MemberId[]
  /** What its blocked event loop has not come to; undefined while it runs. */
  waiting?: Act[] | undefined
}

export class Members {
  readonly config: Config
  readonly #seed: number
  readonly #agents = new Map<MemberId, Agent>()
  readonly network: Network
  /** Members whose node record has reached nobody, so their addresses are unknown. */
  readonly unrecorded = new Set<MemberId>()
  /** The labels `site`. */
  readonly sites = new Map<MemberId, string>()
  /** How long knocks wait before they are sent, as they do behind a slow write. */
  knockDelayMs = 0
  sent = 0

  constructor({ seed = 1, config = defaultConfig } = {}) {
    this.#seed = seed
    this.config = config
    this.network = new Network({
      deadline: (at) => {
        const { membership, waiting } = this.#agent(at)
        return waiting === undefined ? membership.deadline() : undefined
      },
      wake: (at) => this.#step(at, ({ membership }, now, out) => membership.onDeadlines(now, out)),
      linkOpened: (at, other) =>
        this.#step(at, ({ membership }, now, out) =>
          membership.onLinkOpened(other, false, now, out),
        ),
      linkClosed: (at, other) =>
        this.#step(at, ({ membership }, now, out) => membership.onLinkClosed(other, now, out)),
      wants: (at, other) => this.#agent(at).kept.includes(other),
    })
  }

  get members(): MemberId[] {
    return [...this.#agents.keys()].sort()
  }

  /** A new life; it finds the others at `join`, as long as it has no link. */
  start(member: MemberId, { join = [] as MemberId[], incarnation = 1 } = {}): void {
    const seed = this.#seed * 1000 + member.charCodeAt(member.length - 1)
    const membership = new Membership({
      config: this.config,
      self: member,
      incarnation,
      random: new Random(seed),
      hooks: { exchangeFor: () => emptyExchange, onExchange: () => {}, onAck: () => {} },
      recorded: {
        has: (other) => this.#agents.has(other) && !this.unrecorded.has(other),
        count: () => this.#agents.size,
        isMissing: () => false,
        needsClaim: () => false,
        siteOf: (other) => this.sites.get(other),
      },
    })
    this.#agents.set(member, { membership, kept: [] })
    this.network.start(member)
    this.#step(member, (agent, now, out) => agent.membership.start(now, out))
    this.network.join(member, () => join)
  }

  leave(member: MemberId): void {
    this.#step(member, ({ membership }, _now, out) => membership.leave(out))
  }

  delayLoop(member: MemberId, delayMs: number): void {
    this.#agent(member).membership.watch.onLoopDelayed(delayMs, this.network.now)
  }

  /** Its event loop does nothing for so long, and then all that has come meanwhile. */
  block(member: MemberId, ms: number): void {
    const agent = this.#agent(member)
    agent.waiting = []
    this.network.after(ms, () => {
      const { waiting = [], membership } = agent
      agent.waiting = undefined
      const lateMs = this.network.now - (membership.deadline() ?? this.network.now)
      if (lateMs > 0) membership.watch.onLoopDelayed(lateMs, this.network.now)
      for (const act of waiting) this.#step(member, act)
    })
  }

  /** Tells the member that its link has closed. The other end must be blocked, or it would be heard again. */
  closeLink(member: MemberId, other: MemberId): void {
    this.#step(member, ({ membership }, now, out) => membership.onLinkClosed(other, now, out))
  }

  stateAt(member: MemberId, about: MemberId): MemberState | undefined {
    return this.#agent(member).membership.stateOf(about)
  }

  view(member: MemberId): string {
    const { membership } = this.#agent(member)
    return membership.census
      .known()
      .map((id) => `${id} ${membership.stateOf(id)}/${membership.incarnationOf(id)}`)
      .join(', ')
  }

  membership(member: MemberId): Membership {
    return this.#agent(member).membership
  }

  #agent(member: MemberId): Agent {
    const agent = this.#agents.get(member)
    if (agent === undefined) throw new Error(`there is no ${member}`)
    return agent
  }

  #step(member: MemberId, act: Act): void {
    if (!this.network.isRunning(member)) return
    const agent = this.#agent(member)
    if (agent.waiting !== undefined) {
      agent.waiting.push(act)
      return
    }
    const out: Effect[] = []
    act(agent, this.network.now, out)
    this.#logChanges(member, agent)
    for (const effect of out) this.#perform(member, agent, effect)
    this.#gossip(member, agent)
  }

  #perform(from: MemberId, agent: Agent, effect: Effect): void {
    if (effect.type === 'keep-links') {
      agent.kept = effect.members
      for (const other of effect.members) this.network.dial(from, other)
    } else if (effect.type === 'knock') {
      const to = effect.member
      this.network.after(2 * this.network.latencyMs + this.knockDelayMs, () => {
        if (this.network.takesConnection(from, to))
          this.#step(from, ({ membership }, now) => membership.watch.onKnockAnswered(to, now))
        else this.#step(from, ({ membership }) => membership.watch.onKnockFailed(to))
      })
    } else if (effect.type === 'send') {
      // Both ends hold the same message. Nobody may change one, which `sim/encoding.test.ts` checks.
      const { to } = effect
      const message = effect.message as MembershipMessage
      this.sent += 1
      if (!routine.has(message.type)) this.network.print(`${from} → ${to}: ${describe(message)}`)
      this.network.send(from, to, () =>
        this.#step(to, ({ membership }, now, out) => membership.onMessage(from, message, now, out)),
      )
    }
  }

  #gossip(from: MemberId, { membership }: Agent): void {
    const updates = membership.takeUrgent()
    if (updates.length === 0) return
    this.network.print(`${from} → all: ${updates.map(describeUpdate).join(', ')}`)
    for (const to of this.network.reachableFrom(from))
      this.network.after(2 * this.network.latencyMs, () =>
        this.#step(to, (agent, now, out) => agent.membership.applyUpdates(updates, now, out)),
      )
  }

  #logChanges(member: MemberId, { membership }: Agent): void {
    for (const { update, previous } of membership.census.takeChanges())
      this.network.print(
        `${member} sees ${describeUpdate(update)}${previous ? `, was ${previous}` : ''}`,
      )
  }
}

function describe(message: MembershipMessage): string {
  switch (message.type) {
    case 'probe-report':
      return `${message.reached ? 'reached' : 'did not reach'} ${message.subject}`
    case 'probe-request':
      return `probe ${message.subject}`
    case 'suspect':
      return `suspects ${message.subject}/${message.incarnation}`
    case 'claim':
      return `claims ${message.updates.map(describeUpdate).join(', ')}`
    default:
      return message.type
  }
}

function describeUpdate(update: { member: string; state: string; incarnation: number }): string {
  return `${update.member} ${update.state}/${update.incarnation}`
}
