/**
 * Replaces a voter list whose quorum was lost and forgotten.
 *
 * The lost voters may have chosen further lists behind a network partition, and granted leases there. Any absent node
 * can be the only voter of such a list. So no quorum is enough: every node that was not forgotten has to agree. A node
 * with a later list refuses, and sends that list.
 */
import { fingerprint } from '../../base/hash.ts'
import { compareText, type MemberId, type Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { isPresent } from '../../base/member-state.ts'
import type { PlacementContext } from '../state/context.ts'
import { isGoneForGood, possibleHosts } from '../state/forgotten.ts'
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

  /** Whether forgotten nodes still count towards the quorum of the list. */
  appliesTo({ members }: VoterList): boolean {
    return members.some((member) => isGoneForGood(this.#init.context, member))
  }

  /** The nodes that have to return or be forgotten before the list has a quorum again. */
  awaited(list: VoterList): MemberId[] {
    return this.#absent(this.appliesTo(list) ? this.#nodes(list) : list.members)
  }

  /** Returns undefined while a node is absent. */
  change(base: VoterList): Change | undefined {
    const { context, inventory } = this.#init
    const nodes = this.#nodes(base)
    if (this.#absent(nodes).length > 0) return undefined
    const survivors = base.members.filter((member) => !isGoneForGood(context, member))
    const members = survivors.length > 0 ? survivors : nodes.slice(0, limits.voters)
    // Releases before 0.2.0 do not vote.
    const electorate = nodes.filter((member) => {
      const node = inventory.node(member)
      return node === undefined || node.coordinates
    })
    const recovery = { members, nodes: fingerprint(nodes.join()) }
    return { base, electorate, present: electorate, members, recovery }
  }

  /** The quorums of the new list need not overlap those of the old one, so each host checks its own leases. */
  agreesTo(terms: RecoveryTerms, list: VoterList, now: Millis): boolean {
    return (
      terms.nodes === fingerprint(this.#nodes(list).join()) &&
      this.#init.canMoveLeasesTo(terms.members, now)
    )
  }

  #nodes({ members }: VoterList): MemberId[] {
    const { context, inventory } = this.#init
    const survivors = members.filter((member) => !isGoneForGood(context, member))
    const hosts = possibleHosts(context, inventory.nodeIds(), [])
    return [...new Set([...survivors, ...hosts])].sort(compareText)
  }

  #absent(members: readonly MemberId[]): MemberId[] {
    return members.filter((member) => !isPresent(this.#init.context.stateOf(member)))
  }
}
