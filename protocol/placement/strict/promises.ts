/**
 * What a voter promises to the host of a strict slot: that it lets nobody else begin there before that host has surely
 * stopped. The promise is the record of the host's allocation, which the voter has on its disk before it answers. So it
 * outlives a restart of the voter, and ends when the record says that the allocation has ended.
 */
import type { Config } from '../../base/config.ts'
import type { MemberId, Millis } from '../../base/id.ts'
import { isPresent } from '../../base/member-state.ts'
import { SparseMap } from '../../base/sparse.ts'
import { type AllocationBody, isEnded } from '../../records/allocation.ts'
import { kinds } from '../../records/kinds.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Placed } from '../state/placed.ts'
import { ofSlot } from '../state/placed-list.ts'
import type { Acceptor } from './acceptor.ts'
import {
  absentMember,
  type ConversionFacts,
  forgetHint,
  hostsPlainInstance,
  outlivedVersion,
  owesConversion,
  waitsForMember,
} from './conversion.ts'
import type { OldDisk } from './old-disk.ts'

export interface PromisesInit {
  readonly config: Pick<Config, 'leaseMs'>
  readonly context: ConversionFacts['context'] & Pick<PlacementContext, 'canPersist'>
  readonly inventory: ConversionFacts['inventory']
  readonly oldDisk: Pick<OldDisk, 'doubt'>
  readonly acceptor: Pick<Acceptor, 'supports'>
}

export class Promises {
  /** No earlier life of this member has promised anything. */
  isFirstLife = false
  readonly #init: PromisesInit
  readonly #heardAt = new SparseMap<MemberId, Millis>()
  /** Whom an earlier life of this member has heard is not known. */
  #startedAt: Millis = 0

  constructor(init: PromisesInit) {
    this.#init = init
  }

  start(now: Millis): void {
    this.#startedAt = now
  }

  /** Something has come from the member itself. */
  onHeard(member: MemberId, now: Millis): void {
    this.#heardAt.set(member, now)
  }

  /**
   * Returns an allocation of the slot that may still run, so that this one may not begin. One that has begun keeps its
   * lease beside a later one that needs none: that runs in any case, and may never become healthy.
   */
  rivalOf(
    { job, slot, id }: Pick<AllocationBody, 'job' | 'slot' | 'id'>,
    now: Millis,
  ): Placed | undefined {
    const all = ofSlot(this.#init.inventory.allocationsOf(job), slot)
    const own = all.find(({ body }) => body.id === id)?.body
    const mayShare = ({ isStrict, createdStamp }: AllocationBody): boolean =>
      own?.state === 'running' &&
      !isStrict &&
      createdStamp > own.createdStamp &&
      !owesConversion(own, this.#init)
    return all.find(
      (rival) =>
        rival.body.id !== id &&
        !isEnded(rival.body.state) &&
        !mayShare(rival.body) &&
        this.mayRun(rival, now),
    )
  }

  /**
   * Whether this member may give a promise to the allocation's host. It may not if the record cannot be stored, if it
   * may have lost earlier promises, or if it believes that the host is gone.
   */
  canKeep({ member, body }: Placed): boolean {
    const { context, acceptor, oldDisk } = this.#init
    if (oldDisk.doubt !== undefined) return false
    if (!context.canPersist() || !isPresent(context.stateOf(member))) return false
    return body.voters === undefined || acceptor.supports(body.voters.generation)
  }

  /** Returns the reason if this member has lost its vote (old-disk.ts). */
  whyNoVote(): string | undefined {
    const { context, inventory, oldDisk } = this.#init
    if (oldDisk.doubt !== 'rolled-back') return undefined
    const name = inventory.node(context.self)?.name ?? context.self
    return `${name} has started from an old disk, and needs the other voters to vote again; ${forgetHint}`
  }

  /** The same, or the reason if it misses another member whose promise the slot needs too (conversion.ts). */
  whyNotYet(slot: Pick<AllocationBody, 'job' | 'slot'>): string | undefined {
    const absent = absentMember(slot, this.#init)
    return absent === undefined ? this.whyNoVote() : waitsForMember(absent, this.#init)
  }

  /** Whether it began before the last plain version. Then its lease does not depend on the conversion. */
  hasOutlivedPlain(body: AllocationBody): boolean {
    return body.runningSince !== null && outlivedVersion(body, this.#init) !== undefined
  }

  /** Returns the reason if this member has an instance of the version that the allocation rules out. */
  whyNotRuledOut(body: AllocationBody): string | undefined {
    if (body.rulesOut === undefined || !hostsPlainInstance(body, this.#init)) return undefined
    return waitsForMember(this.#init.context.self, this.#init)
  }

  /** Whether this member still stands by the allocation, if that has not ended. */
  mayRun(placed: Placed, now: Millis): boolean {
    return now < this.#mayRunUntil(placed, now)
  }

  /**
   * The host stops its tasks two leases after it last heard of a quorum. The third lease is for
   * clocks that run slowly. The news that a member has left ends no promise, since it may be about an earlier life. If
   * somebody has said that a member is gone for good, the wait for it does not begin anew with each start of this one.
   */
  #mayRunUntil({ member, stamp, body }: Placed, now: Millis): Millis {
    const { config, context } = this.#init
    const heardAt = member === context.self ? now : this.#heardAt.get(member)
    const forgottenAt = context.read(kinds.forgotten.key(member))?.stamp ?? 0
    if (heardAt === undefined && forgottenAt > stamp) return 0
    // A new machine owes nothing to the host that it replaces. The voters that knew that host fence its lease.
    const isStranger =
      this.isFirstLife && heardAt === undefined && !isPresent(context.stateOf(member))
    if (isStranger && (body.voters?.oldest ?? 0) > 0) return 0
    return (heardAt ?? this.#startedAt) + 3 * config.leaseMs
  }
}
