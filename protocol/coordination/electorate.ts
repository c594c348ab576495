/** The voters of quorum writes. They are those of singletons. */

import { fingerprint } from '../base/hash.ts'
import type { MemberId, Millis } from '../base/id.ts'
import { majorityOf } from '../base/majority.ts'
import { isPresent, type MemberState } from '../base/member-state.ts'
import type { Problem } from '../contract/request.ts'
import type { Placement } from '../placement/placement.ts'
import { type Joining, joiningAdvice } from '../placement/state/joining.ts'
import { sayRecoveryWaits } from '../placement/strict/recovery.ts'
import { nameOfAbsent, quorumUseKey, type VoterList } from '../placement/strict/voters.ts'
import { isByQuorum } from '../records/by-quorum.ts'
import { kindOf } from '../records/kinds.ts'
import type { Replica } from '../replication/replica.ts'
import { dotName, type ReplicaRecord } from '../replication/store/record.ts'

const namedMax = 5

export interface ElectorateInit {
  readonly replica: Replica
  readonly placement: Placement
  readonly joining: Pick<Joining, 'isActive'>
  readonly stateOf: (member: MemberId) => MemberState | undefined
  readonly present: () => readonly MemberId[]
  readonly now: () => Millis
}

export class Electorate {
  readonly #init: ElectorateInit

  constructor(init: ElectorateInit) {
    this.#init = init
  }

  get isInUse(): boolean {
    return this.#init.replica.get(quorumUseKey) !== undefined
  }

  /** Undefined until a vote has chosen a list. */
  list(): VoterList | undefined {
    const list = this.#init.placement.strictSlots.voters.current()
    const isUsable = list !== undefined && list.generation > 0 && list.members.length > 0
    return isUsable && this.isInUse ? list : undefined
  }

  /** Returns true if that is news. */
  noteUse(now: Millis): boolean {
    if (this.isInUse) return false
    this.#init.replica.writeOwn(quorumUseKey, {}, now)
    return true
  }

  preamble(list: VoterList): ReplicaRecord[] {
    return [list.record as ReplicaRecord, this.#init.replica.get(quorumUseKey)!]
  }

  /** Returns the nodes of an earlier release that vote or would vote. They cannot take part. */
  olderNodes(): MemberId[] {
    const { placement, present } = this.#init
    const members = placement.strictSlots.voters.recorded() ?? present()
    return members.filter((member) => {
      const node = placement.inventory.node(member)
      return node !== undefined && !node.coordinates
    })
  }

  /** Returns the problem if it is known that no quorum can answer. */
  knownProblem(): Problem | undefined {
    const older = this.olderNodes()
    if (older.length > 0)
      return noQuorum(`some agents do not support quorum writes: upgrade ${this.#named(older)}`)
    const members = this.list()?.members
    if (members === undefined) return undefined
    const absent = members.filter((member) => !isPresent(this.#init.stateOf(member)))
    const needed = majorityOf(members.length)
    if (members.length - absent.length >= needed) return undefined
    const awaited = this.#init.placement.strictSlots.keeper.awaitedByRecovery()
    // The recovery is under way.
    if (awaited?.length === 0) return undefined
    const why = awaited
      ? sayRecoveryWaits(this.#named(awaited))
      : `a quorum needs ${needed} of ${members.length} voters, and this node does not reach ${this.#named(absent)}`
    return withForgetHint(why)
  }

  timeoutProblem(rolledBack: MemberId | undefined): Problem {
    if (this.list() === undefined && this.#init.joining.isActive) return noQuorum(joiningAdvice)
    const awaited = this.#init.placement.strictSlots.keeper.awaitedByRecovery()
    if (awaited?.length) return withForgetHint(sayRecoveryWaits(this.#named(awaited)))
    if (rolledBack !== undefined)
      return noQuorum(
        `${this.#named([rolledBack])} has started from an old disk, so its vote counts only if all voters answer. ` +
          'If a voter is permanently lost, run `starling nodes forget NODE`',
      )
    return noQuorum(
      this.list() === undefined
        ? 'the voters have not been chosen yet, which needs a quorum of the known nodes. ' +
            'If a node is permanently lost, run `starling nodes forget NODE`'
        : 'a quorum of the voters did not agree in time',
    )
  }

  /**
   * Returns a hash of all records that a quorum may have decided. A tombstone cannot say that, so all of them count. It
   * looks at every record, and is needed only when the voters change.
   */
  digest(): string {
    const dots: string[] = []
    let previous = ''
    for (const record of this.#init.replica.records()) {
      const isNewest = record.key !== previous
      previous = record.key
      if (!isNewest || (record.body !== null && !isByQuorum(record.body))) continue
      if (kindOf(record.key)?.writer === 'people') dots.push(dotName(record))
    }
    return fingerprint(dots.join())
  }

  #named(members: readonly MemberId[]): string {
    const { inventory } = this.#init.placement
    const names = members
      .slice(0, namedMax)
      .map((member) =>
        isPresent(this.#init.stateOf(member))
          ? (inventory.node(member)?.name ?? member)
          : nameOfAbsent(member, inventory),
      )
    return names.join(', ') + (members.length > namedMax ? ' and others' : '')
  }
}

function withForgetHint(why: string): Problem {
  return noQuorum(`${why}. If they are permanently lost, run \`starling nodes forget NODE\``)
}

function noQuorum(why: string): Problem {
  return { code: 'no-quorum', detail: `nothing was changed, because there is no quorum: ${why}` }
}
