/**
 * A member that lacks the cluster's newest key fetches it from another, and shows its identity for it. It asks when a
 * rotation names a key that it lacks, and when an agent has turned it away. In the second case the answer also tells it
 * why, if it is no member.
 */

import type { MemberId } from '../../../protocol/base/id.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { type Condition, type ConditionKind, raise } from '../../../protocol/records/condition.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import type { Timers } from '../../base/controller/timers.ts'
import type { Logger } from '../../base/logger.ts'
import { printable } from '../../base/printable.ts'
import { type Handover, parseHandover } from '../../cluster/identity/handover.ts'
import { joinProblem } from '../../cluster/network/join/problem.ts'
import type { Network } from '../../cluster/network/network.ts'
import { type HostPort, listenedOn } from '../../cluster/network/wire/address.ts'
import { backOffMs } from '../../cluster/network/wire/timing.ts'
import type { DataDirectory } from '../../data/data-directory.ts'
import type { Newcomer } from '../join/ask.ts'
import type { JoinAnswer } from '../join/exchange.ts'
import { findKey } from './key-steps.ts'

export interface RenewalInit {
  readonly directory: Pick<DataDirectory, 'identity' | 'keyring' | 'roster'>
  readonly network: Pick<Network, 'takeRejections' | 'counters' | 'openKeyStream'>
  readonly logger: Pick<Logger, 'warn'>
  readonly timers: Timers
  /** The default asks over the network. */
  readonly joinClient?: Pick<typeof import('../join/ask.ts'), 'askAsMember' | 'askForKey'>
  view(): ClusterView
  /** Returns undefined if the agent was started without a join token. */
  newcomer(): Newcomer | undefined
  onHandover(handover: Handover): Promise<void>
  onRevoked(): void
}

/** An agent to ask. One that uses relays has a `member`, and is asked over its link. */
type Source = HostPort & { readonly member?: MemberId }

const pauses = { minMs: 500, maxMs: 15_000 }
/** After so long without a question the pauses begin anew. */
const calmMs = 60_000

export class Renewal {
  readonly #init: RenewalInit
  #questions = 0
  #notBefore = 0
  #refusal: { readonly why: string; readonly condition: Condition } | undefined

  constructor(init: RenewalInit) {
    this.#init = init
  }

  conditions(): Condition[] {
    const isAlone = this.#init.network.counters().links === 0
    return this.#refusal !== undefined && (isAlone || this.#lacksKey())
      ? [this.#refusal.condition]
      : []
  }

  /** Lets the next question be asked at once. */
  hurry(): void {
    this.#questions = 0
    this.#notBefore = 0
  }

  /** Asks one agent if there is a reason to. */
  async reconcile(): Promise<void> {
    const now = this.#init.timers.now()
    if (now < this.#notBefore) return
    const holders = this.#holders()
    const sources: Source[] = [...holders, ...listenedOn(this.#init.network.takeRejections())]
    if (sources.length === 0) return
    if (now - this.#notBefore > calmMs) this.hurry()
    const source = sources[Math.floor(Math.random() * sources.length)]!
    await this.#ask(source).catch((error) => {
      // The join loop reports the other agents that give no answer.
      if (!holders.includes(source)) return
      const { reason, advice } = joinProblem(error)
      this.#report(source, `${reason}; ${advice}`, nodeConditions.cannotJoin)
    })
    this.#notBefore = this.#init.timers.now() + backOffMs(this.#questions++, pauses)
  }

  #lacksKey(): boolean {
    const { keyring, roster } = this.#init.directory
    return roster.rotation !== undefined && findKey(keyring, roster.rotation.key) === undefined
  }

  /** Everybody who has the key passes it on, so the number of holders doubles with each round. */
  #holders(): Source[] {
    const { roster } = this.#init.directory
    if (!this.#lacksKey()) return []
    return holdersOf(roster.rotation!.key, this.#init.view())
      .filter(({ id }) => !roster.isRevoked(id))
      .flatMap(({ id, body }) =>
        listenedOn(body!.addresses)
          .slice(0, 1)
          .map((place) => (body!.relays ? { ...place, member: id } : place)),
      )
  }

  async #ask(agent: Source): Promise<void> {
    const { identity, keyring, roster } = this.#init.directory
    const { askAsMember, askForKey } = this.#init.joinClient ?? (await import('../join/ask.ts'))
    const way =
      agent.member === undefined ? agent : await this.#init.network.openKeyStream(agent.member)
    const { answer, from } = await askAsMember(way, { identity, cluster: keyring.cluster })
    const isTrusted = from !== undefined && roster.trusts(from, this.#init.view())
    if (answer.type === 'admitted' && isTrusted) return await this.#take(answer)
    if (answer.type === 'refused' && answer.isRevoked && isTrusted) return this.#init.onRevoked()
    const newcomer = agent.member === undefined ? this.#asNewcomer() : undefined
    const last = newcomer === undefined ? answer : await askForKey(agent, newcomer)
    if (last.type === 'refused') {
      const kind = last.lacksCertificate ? nodeConditions.noCertificate : nodeConditions.cannotJoin
      this.#report(agent, `${last.reason}; ${last.advice}`, kind)
    } else if (newcomer !== undefined) await this.#take(last)
    else if (!this.#canLink(from, last))
      this.#report(agent, unknownAgent, nodeConditions.noCertificate)
  }

  /** Whether neither a key nor a certificate is missing, so that the connection has only broken. */
  #canLink(from: MemberId | undefined, answer: JoinAnswer & { type: 'admitted' }): boolean {
    const { keyring, roster } = this.#init.directory
    const theirKey = parseHandover(answer)?.keyring.keys[0]
    if (from === undefined || theirKey === undefined || this.#lacksKey()) return false
    const sharesKey = Buffer.compare(theirKey, keyring.keys[0]) === 0
    return sharesKey && roster.standingOfKeyHolder(from, this.#init.view()) === 'member'
  }

  /**
   * A join token makes this agent believe whoever has the key for which it was made, and that may be a revoked node. So
   * the token that an installed agent keeps in its settings must not be used again.
   */
  #asNewcomer(): Newcomer | undefined {
    const newcomer = this.#init.newcomer()
    return newcomer?.token.id === this.#init.directory.roster.spentToken ? undefined : newcomer
  }

  async #take(answer: JoinAnswer & { type: 'admitted' }): Promise<void> {
    const handover = parseHandover(answer)
    if (handover?.keyring.cluster !== this.#init.directory.keyring.cluster) return
    this.#refusal = undefined
    await this.#init.onHandover(handover)
  }

  #report({ host, port }: HostPort, why: string, kind: ConditionKind): void {
    const isNew = this.#refusal?.why !== why
    const detail = `${host}:${port}: ${printable(why)}`
    const condition = this.#lacksKey()
      ? raise(nodeConditions.keyMissing, `cannot get the cluster's new key from ${detail}`)
      : raise(kind, `cannot join ${detail}`)
    this.#refusal = { why, condition }
    if (isNew) this.#init.logger.warn(`${condition.message}. This agent keeps trying`)
  }
}

const unknownAgent =
  'this agent knows no certificate of that one; name an older node with --join, ' +
  'or start this agent with the command from `starling join-command`'

export function holdersOf(key: string, view: Pick<ClusterView, 'nodes'>) {
  return view.nodes().filter(({ state, body }) => isPresent(state) && body?.keys?.includes(key))
}
