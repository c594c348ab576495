/**
 * The voters: the members whose quorum grants the lease of a strict slot. They are all members of the cluster, or 21 of
 * them. One record has the list. Only a quorum of the list changes it (proposer.ts). If the quorum is lost and
 * forgotten, all other nodes together do (recovery.ts).
 */

import type { MemberId } from '../../base/id.ts'
import { majorityOf } from '../../base/majority.ts'
import { kinds } from '../../records/kinds.ts'
import { votersOf } from '../../records/voters.ts'
import type { PlacementContext, Written } from '../state/context.ts'
import type { Inventory } from '../state/inventory.ts'

export const votersKey = kinds.voters.key(votersOf)

export const quorumUseKey = kinds.quorumUse.key(votersOf)

export interface VoterList {
  /** It rises with each change. 0 for a list that an agent of an earlier release has written without a vote. */
  readonly generation: number
  /** Sorted. A forgotten one counts until a vote has removed it. */
  readonly members: readonly MemberId[]
  readonly record: Written
}

type Context = Pick<PlacementContext, 'read' | 'versions'>

export class Voters {
  readonly #context: Context

  constructor(context: Context) {
    this.#context = context
  }

  get isRecorded(): boolean {
    return this.#context.read(votersKey) !== undefined
  }

  /** Undefined until the first list is chosen. */
  current(): VoterList | undefined {
    const newest = this.#context.read(votersKey)
    if (newest === undefined) return undefined
    // A slow proposer can write an earlier generation with a later stamp.
    const record = generationOf(newest) === 0 ? newest : this.#highest(newest)
    const members = kinds.voters.read(record.body)?.members
    return members && { generation: generationOf(record), members, record }
  }

  /** The members of the current list. */
  recorded(): readonly MemberId[] | undefined {
    return this.current()?.members
  }

  /** Whether forgetting the member can change who votes. Without a list, every member may be a candidate. */
  dependsOn(member: MemberId): boolean {
    const members = this.recorded() ?? []
    return members.length === 0 || members.includes(member)
  }

  /** Whether one of the last few lists has the member. */
  hasVoted(member: MemberId): boolean {
    const versions = [...(this.#context.versions?.(votersKey) ?? [])]
    return versions.some(({ body }) => kinds.voters.read(body)?.members.includes(member))
  }

  nextGeneration(): number {
    const newest = this.#context.read(votersKey)
    return newest === undefined ? 1 : generationOf(this.#highest(newest)) + 1
  }

  #highest(newest: Written): Written {
    let highest = newest
    for (const version of this.#context.versions?.(votersKey) ?? []) {
      // New machines may have chosen a first list of their own before they found their cluster.
      const isEarlierFirst =
        generationOf(version) === 1 && generationOf(highest) === 1 && version.stamp < highest.stamp
      if (isEarlierFirst || generationOf(version) > generationOf(highest)) highest = version
    }
    return highest
  }
}

function generationOf({ body }: Written): number {
  return kinds.voters.read(body)?.generation ?? 0
}

/** Whether the votes are a quorum of so many voters. Provisional ones count only if all voters agree (old-disk.ts). */
export function isQuorum(
  votes: readonly { readonly provisional?: unknown }[],
  members: number,
): boolean {
  const firm = votes.filter(({ provisional }) => !provisional).length
  return firm >= majorityOf(members) || (members > 0 && votes.length === members)
}

/** For a person. A new machine may have the name of an absent voter, so then the end of the id tells them apart. */
export function nameOfAbsent(
  member: MemberId,
  inventory: Pick<Inventory, 'node' | 'nodeIds'>,
): string {
  const name = inventory.node(member)?.name ?? member
  const isShared = inventory
    .nodeIds()
    .some((each) => each !== member && inventory.node(each)?.name === name)
  return isShared ? `the former ${name} (${member.slice(-8)})` : name
}
