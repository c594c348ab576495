/**
 * Removes the records of nodes that are gone, so that the state does not grow as machines are replaced. Those records
 * only describe a node. If it returns after all, it brings them back.
 *
 * Only a voter that reaches a quorum does this. So in a network partition, the minority keeps seeking the majority.
 */

import type { Config } from './base/config.ts'
import { compareText, type MemberId, type Millis } from './base/id.ts'
import { limits } from './base/limits.ts'
import { majorityOf } from './base/majority.ts'
import { isPresent } from './base/member-state.ts'
import type { Parts } from './parts.ts'
import type { PlacementContext } from './placement/state/context.ts'
import { isGoneForGood, mayReturn } from './placement/state/forgotten.ts'
import { durationMs } from './records/job/duration.ts'
import { kinds } from './records/kinds.ts'

const sweepsPerRetention = 24
/** The mesh block of a node is free after this many retention times (mesh/releases.ts). */
const retentionsWithBlock = 3

type RetirerParts = Pick<Parts, 'replica' | 'membership' | 'placement' | 'timekeeper'>

interface Absent {
  readonly member: MemberId
  /** The least time for which it has been absent. */
  readonly absentMs: Millis
}

export class Retirer {
  readonly #parts: RetirerParts
  readonly #config: Config
  #sweepAt: Millis = 0
  /** When a sweep first missed each member, by the steady clock. */
  #missed: Map<MemberId, Millis> | undefined

  constructor(parts: RetirerParts, config: Config) {
    this.#parts = parts
    this.#config = config
  }

  onMembersChanged(members: readonly MemberId[]): void {
    for (const member of members)
      if (isPresent(this.#parts.membership.stateOf(member))) this.#missed?.delete(member)
  }

  /** Must be called in each step that has news. The replica's periodic note causes such a step. */
  settle(now: Millis): void {
    if (now < this.#sweepAt) return
    this.#sweepAt = now + Math.ceil(this.#config.memberRetentionMs / sweepsPerRetention)
    const voters = this.#votersIfResponsible()
    if (voters === undefined) return
    const removable = this.#absent(now).filter(
      (absent) => !voters.includes(absent.member) && !this.#isNeeded(absent),
    )
    for (const { member } of this.#gone(removable).slice(0, limits.retiredPerSweep))
      this.#retire(member, now)
    const { replica } = this.#parts
    const hosts = removable.filter(
      ({ member, absentMs }) =>
        absentMs >= this.#config.memberRetentionMs && this.#hasAllocations(member),
    )
    for (const { member } of hosts.slice(0, limits.retiredPerSweep))
      replica.retire(member, 'allocations', now)
  }

  #hasAllocations(member: MemberId): boolean {
    const { replica, placement } = this.#parts
    const list = kinds.kept.read(replica.value(kinds.kept.key(member)) ?? null)
    return placement.inventory.allocationsOn(member).length > 0 || list?.sharded !== undefined
  }

  /** Returns the voters, if this node may remove records now. */
  #votersIfResponsible(): readonly MemberId[] | undefined {
    const { replica, membership, placement, timekeeper } = this.#parts
    const list = placement.strictSlots.voters.current()
    if (!list?.members.includes(replica.self)) return undefined
    const alive = list.members.filter((member) => membership.stateOf(member) === 'alive')
    if (alive.length < majorityOf(list.members.length)) return undefined
    const present = membership.census.present()
    const isInformed = present.length === 1 || replica.disk === 'current'
    if (!isInformed || replica.storageFailed || timekeeper.isDoubted) return undefined
    // An earlier release would keep the records, and never agree with the others.
    if (!present.every((member) => placement.inventory.node(member)?.hasCausalContext))
      return undefined
    return list.members
  }

  /** The members that have records and are not present. The longest absence comes first. */
  #absent(now: Millis): Absent[] {
    const { replica, membership, placement, timekeeper } = this.#parts
    const named = [kinds.node, kinds.kept, kinds.forgotten].flatMap((kind) =>
      replica.keys(kind.prefix).map((key) => kind.idsOf(key)[0]),
    )
    const members = [...named, ...placement.inventory.hostIds()].filter(
      (member) => !isPresent(membership.stateOf(member)),
    )
    const steady = timekeeper.steadyTime(now)
    this.#missed = new Map(members.map((member) => [member, this.#missed?.get(member) ?? steady]))
    return [...this.#missed]
      .map(([member, since]) => ({ member, absentMs: steady - since }))
      .sort((a, b) => b.absentMs - a.absentMs || compareText(a.member, b.member))
  }

  /** Its records say where data is, what work is done, or what may still run. */
  #isNeeded({ member, absentMs }: Absent): boolean {
    const { replica, placement } = this.#parts
    const { leaseMs, awayMs, lostGraceMs } = this.#config
    if (absentMs <= 3 * leaseMs + awayMs) return true
    for (const kind of [kinds.volume, kinds.volumeStandIn])
      if (replica.keys(kind.key(member, '')).length > 0) return true
    return placement.inventory.allocationsOn(member).some(({ body }) => {
      const spec = placement.inventory.job(body.job)?.spec
      if (spec === undefined) return false
      return spec.type === 'batch' || absentMs <= durationMs(spec.lostAfter) + lostGraceMs
    })
  }

  /**
   * A node is gone some time after it was decommissioned, forgotten or replaced under its name. Beyond a limit, so is
   * any node that the member table has dropped.
   */
  #gone(absent: readonly Absent[]): Absent[] {
    const { membership, placement } = this.#parts
    const { inventory } = placement
    const present = membership.census.present()
    const names = new Set(present.map((member) => inventory.node(member)?.name))
    const isOver = ({ member, absentMs }: Absent): boolean => {
      const node = inventory.node(member)
      if (mayReturn(this.#facts(), member) && !names.has(node?.name)) return false
      return absentMs >= this.#config.memberRetentionMs * (node?.block ? retentionsWithBlock : 1)
    }
    const unlisted = absent.filter(
      (each) => !isOver(each) && membership.stateOf(each.member) === undefined,
    )
    const excess = unlisted.slice(0, -Math.max(limits.absentNodes, present.length))
    return [...absent.filter(isOver), ...excess]
  }

  #retire(member: MemberId, now: Millis): void {
    const { replica } = this.#parts
    // Only an operator's word ends what operators have set.
    const settings = isGoneForGood(this.#facts(), member) ? [kinds.drain, kinds.labels] : []
    replica.retire(member, 'allocations', now)
    replica.retire(member, 'node', now)
    for (const kind of [kinds.forgotten, kinds.blockRelease, kinds.removedVolumes, ...settings]) {
      const key = kind.key(member)
      replica.expire([key], replica.get(key)?.stamp ?? 0, now)
    }
  }

  #facts(): Pick<PlacementContext, 'read' | 'stateOf'> {
    const { replica, membership } = this.#parts
    return { read: (key) => replica.get(key), stateOf: (member) => membership.stateOf(member) }
  }
}
