/**
 * Who votes on the first list of voters. There is no earlier list, so it is a quorum of the known members, including
 * those that are down. A newcomer is never told of those, so the answers name them.
 *
 * A member abstains if it has not seen one of them since its own start, and then counts for neither side. It may have
 * joined during a network partition, or have come back after a clean shutdown. In both cases the other side does not
 * count it, and could have a quorum of its own.
 *
 * A joining member (placement/state/joining.ts) proposes no list, because its cluster may have one already.
 */
import type { Config } from '../../base/config.ts'
import { compareText, type MemberId } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import type { MemberState } from '../../base/member-state.ts'
import { SparseSet } from '../../base/sparse.ts'
import type { PlacementContext } from '../state/context.ts'
import { isGoneForGood } from '../state/forgotten.ts'
import type { Inventory } from '../state/inventory.ts'

export interface FoundersInit {
  readonly config: Pick<Config, 'fullMeshMax'>
  readonly context: Pick<PlacementContext, 'self' | 'read' | 'stateOf' | 'known'>
  readonly inventory: Pick<Inventory, 'node'>
}

export class Founders {
  readonly #init: FoundersInit
  /** Members that this one knows only from its journal. */
  readonly #unseen = new SparseSet<MemberId>()

  constructor(init: FoundersInit) {
    this.#init = init
  }

  /** To be called when the membership has read the journal, and nothing else yet. */
  restore(): void {
    const { context } = this.#init
    for (const member of this.candidates()) if (member !== context.self) this.#unseen.add(member)
  }

  onHeard(member: MemberId): void {
    if (this.#unseen.size > 0) this.#unseen.delete(member)
  }

  /** The members of the journal come as changes without a previous state, and a suspicion shows no life either. */
  onStateChanged(member: MemberId, state: MemberState, previous: MemberState | null): void {
    if (state === 'alive' && previous !== null && previous !== 'suspect') this.onHeard(member)
  }

  /** False while a candidate that is alive runs a release that does not vote. */
  get canAllVote(): boolean {
    const { context, inventory } = this.#init
    return this.candidates().every(
      (member) => context.stateOf(member) !== 'alive' || inventory.node(member)?.coordinates,
    )
  }

  /** Sorted. The first `limits.voters` that do not abstain vote, so there are some to spare. */
  candidates(): readonly MemberId[] {
    const { context, inventory } = this.#init
    const known = [...context.known()]
    const nameOf = (member: MemberId): string | undefined => inventory.node(member)?.name
    const isListed = (member: MemberId): boolean => context.stateOf(member) !== undefined
    // Earlier releases have kept the records of replaced machines, and have dropped those from the member table.
    const names = new Set(known.every(isListed) ? [] : known.filter(isListed).map(nameOf))
    const counts = (member: MemberId): boolean =>
      context.stateOf(member) !== 'left' &&
      !isGoneForGood(context, member) &&
      (isListed(member) || !names.has(nameOf(member)))
    return known
      .filter(counts)
      .sort(compareText)
      .slice(0, 2 * limits.voters)
  }

  /** The candidates that this member has met, and that are down. */
  absent(): MemberId[] {
    return this.candidates().filter((member) => this.#init.context.stateOf(member) === 'down')
  }

  /** `absent` are the members that the proposer knows to be down. */
  abstains(absent: readonly MemberId[]): boolean {
    const { config, context } = this.#init
    if (absent.some((member) => context.stateOf(member) === undefined)) return true
    const candidates = this.candidates()
    // In a large cluster a member hears only its neighbours, and has to believe them that the others are alive.
    const hearsAll = candidates.length <= config.fullMeshMax
    return candidates
      .slice(0, limits.voters)
      .some((each) => this.#unseen.has(each) && (hearsAll || context.stateOf(each) !== 'alive'))
  }
}
