/**
 * Replaces a voter list whose quorum was lost and forgotten.
 *
 * The lost voters may have chosen further lists behind a network partition, and granted leases there. Any absent node
 * can be the only voter of such a list, also one that was drained or revoked. So no quorum is enough: every node that
 * was not forgotten has to agree. A node with a later list refuses, and sends that list. The same holds for the first
 * list, which a forgotten node may have elected already.
 */
import { fingerprint } from '../../base/hash.ts'
import { compareText, type MemberId, type Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { majorityOf } from '../../base/majority.ts'
import { isPresent } from '../../base/member-state.ts'
import type { PlacementContext } from '../state/context.ts'
import { hasLeft, isGoneForGood } from '../state/forgotten.ts'
import type { Inventory } from '../state/inventory.ts'
import type { RecoveryTerms } from './message.ts'
import type { Change } from './proposer.ts'
import type { VoterList } from './voters.ts'

export interface RecoveryInit {
  readonly context: Pick<PlacementContext, 'read' | 'stateOf' | 'known'>
  readonly inventory: Pick<Inventory, 'node' | 'nodeIds'>
  /** Whether each lease of this node has expired, or also rests on a quorum of these voters. */
  readonly canMoveLeasesTo: (voters: readonly MemberId[], now: Millis) => boolean
}

export class Recovery {
  readonly #init: RecoveryInit

  constructor(init: RecoveryInit) {
    this.#init = init
  }

  /**
   * Whether a node was forgotten, and the others may be no quorum without it. The votes of the `unfit` do not count.
   * A recovery can lose quorum writes, so it must not replace a quorum that can still vote.
   */
  isNeeded(list: VoterList | undefined, unfit: readonly MemberId[]): boolean {
    const { context, inventory } = this.#init
    const members = list?.members ?? []
    if (members.length === 0)
      return inventory
        .nodeIds()
        .some((member) => isGoneForGood(context, member) && !hasLeft(context, member))
    const absent = this.#absent(members)
    const voting = members.filter(
      (member) => !absent.includes(member) && !unfit.includes(member) && this.#canVote(member),
    )
    if (voting.length >= majorityOf(members.length)) return false
    return absent.some((member) => isGoneForGood(context, member))
  }

  /** The nodes that have to return or be forgotten. */
  absent(list: VoterList | undefined): MemberId[] {
    return this.#absent(this.#nodes(list))
  }

  /** Returns undefined while a node is absent. */
  change(base: VoterList | undefined): Change | undefined {
    const { context } = this.#init
    const nodes = this.#nodes(base)
    if (this.#absent(nodes).length > 0) return undefined
    const survivors = (base?.members ?? []).filter((member) => !isGoneForGood(context, member))
    const members = survivors.length > 0 ? survivors : nodes.slice(0, limits.voters)
    const electorate = nodes.filter((member) => this.#canVote(member))
    const recovery = { members, nodes: fingerprint(nodes.join()) }
    return { base, electorate, present: electorate, members, recovery }
  }

  /** The quorums of the new list need not overlap those of the old one, so each host checks its own leases. */
  agreesTo(terms: RecoveryTerms, list: VoterList | undefined, now: Millis): boolean {
    return (
      terms.nodes === fingerprint(this.#nodes(list).join()) &&
      this.#init.canMoveLeasesTo(terms.members, now)
    )
  }

  #nodes(list: VoterList | undefined): MemberId[] {
    const { context, inventory } = this.#init
    const members = list?.members ?? []
    const all = new Set([...members, ...inventory.nodeIds(), ...context.known()])
    return [...all].filter((member) => !isGoneForGood(context, member)).sort(compareText)
  }

  /** Releases before 0.2.0 do not vote. */
  #canVote(member: MemberId): boolean {
    const node = this.#init.inventory.node(member)
    return node === undefined || node.coordinates === true
  }

  #absent(members: readonly MemberId[]): MemberId[] {
    return members.filter((member) => !isPresent(this.#init.context.stateOf(member)))
  }
}

export function sayRecoveryWaits(names: string): string {
  return `replacing the forgotten voters needs the vote of ${names}`
}
