/**
 * Decides which live member gets a vote, and which dead voter loses its own. Time only makes such a change due. A
 * quorum still has to choose it (voter-keeper.ts).
 */
import type { Config } from '../../base/config.ts'
import type { MemberId, Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { isPresent } from '../../base/member-state.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Voters } from './voters.ts'

/** A member that is needed votes after this time. Until then, one crash more can cost the quorum. */
const soonMs = 1000
/** The shortest list that tolerates a failure. Its dead voters stay until other members have been added. */
export const fewVoters = 3
/** A dead voter whose removal is not urgent keeps its vote for so many leases. */
const patientLeases = 4

export interface SeatsInit {
  readonly config: Pick<Config, 'leaseMs'>
  readonly context: Pick<PlacementContext, 'present' | 'presentCount' | 'stateOf' | 'incarnationOf'>
  readonly voters: Pick<Voters, 'hasVoted'>
}

export interface Due {
  readonly member: MemberId
  readonly dueAt: Millis
}

/** Since when a member has been in its state. A new incarnation begins anew. */
type Stays = SparseMap<MemberId, { since: Millis; readonly incarnation: number | undefined }>

export class Seats {
  readonly #init: SeatsInit
  readonly #newcomers: Stays = new SparseMap()
  readonly #dead: Stays = new SparseMap()

  constructor(init: SeatsInit) {
    this.#init = init
  }

  /** Time without a quorum does not count, because after an outage the voters come back one by one. */
  onNoQuorum(): void {
    this.#dead.clear()
  }

  /** Lets other newcomers come first. */
  postpone(member: MemberId, until: Millis): void {
    const stay = this.#newcomers.get(member)
    if (stay !== undefined) stay.since = until
  }

  /** A member votes once it has stayed for a while. With `atOnce` it takes the place of a voter that shuts down. */
  nextToAdd(list: readonly MemberId[], atOnce: boolean, now: Millis): Due | undefined {
    const { config, context, voters } = this.#init
    if (list.length >= limits.voters) return undefined
    const others = context
      .present()
      .slice(0, 2 * limits.voters)
      .filter((member) => !list.includes(member))
    // One more voter does not raise the quorum of an even list.
    const isNeeded = list.length % 2 === 0 || this.#deadOf(list).length > 0
    return this.#firstDue(this.#newcomers, others, now, (member) => {
      if (atOnce) return 0
      return isNeeded || voters.hasVoted(member) ? soonMs : config.leaseMs
    })
  }

  /** A removal is urgent if it lowers the quorum, or makes room for a live member. */
  nextToRemove(list: readonly MemberId[], now: Millis): Due | undefined {
    const { config, context } = this.#init
    const dead = this.#deadOf(list)
    const hasSpare = context.presentCount() > list.length - dead.length
    const leases = list.length % 2 === 0 || hasSpare ? 1 : patientLeases
    const first = this.#firstDue(this.#dead, dead, now, () => leases * config.leaseMs)
    return list.length > fewVoters ? first : undefined
  }

  #deadOf(list: readonly MemberId[]): MemberId[] {
    return list.filter((member) => !isPresent(this.#init.context.stateOf(member)))
  }

  #firstDue(
    stays: Stays,
    members: readonly MemberId[],
    now: Millis,
    waitMs: (member: MemberId) => Millis,
  ): Due | undefined {
    for (const member of stays.keys()) if (!members.includes(member)) stays.delete(member)
    const all = members.map((member) => {
      const incarnation = this.#init.context.incarnationOf(member)
      const stay = stays.get(member)
      if (stay === undefined || (incarnation ?? 0) > (stay.incarnation ?? 0))
        stays.set(member, { since: now, incarnation })
      return { member, dueAt: stays.get(member)!.since + waitMs(member) }
    })
    return all.sort((a, b) => a.dueAt - b.dueAt)[0]
  }
}
