/** Strict slots as a whole, and the voters that grant their leases. */
import type { Config } from '../../base/config.ts'
import type { AllocationId, JobId, MemberId, Millis } from '../../base/id.ts'
import { isPresent } from '../../base/member-state.ts'
import { SparseSet } from '../../base/sparse.ts'
import type { EffectSink, StoreWrite } from '../../contract/effect.ts'
import { isEnded } from '../../records/allocation.ts'
import { kinds } from '../../records/kinds.ts'
import { hasStrictVersion } from '../job/strict.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory, InventoryChange } from '../state/inventory.ts'
import { Acceptor } from './acceptor.ts'
import { Answers } from './answers.ts'
import { Founders } from './founders.ts'
import { Leases } from './leases.ts'
import type { VoterMessage } from './message.ts'
import { OldDisk } from './old-disk.ts'
import { Promises } from './promises.ts'
import { Recovery } from './recovery.ts'
import { VoterKeeper } from './voter-keeper.ts'
import { nameOfAbsent, quorumUseKey, Voters, votersKey } from './voters.ts'

const namedMax = 100

export interface StrictSlotsInit {
  readonly config: Config
  readonly context: PlacementContext
  readonly inventory: Inventory
  /** Returns the replica's record of a key, to send to another member. */
  readonly recordOf: (key: string) => unknown
}

export class StrictSlots {
  readonly promises: Promises
  readonly leases: Leases
  readonly voters: Voters
  readonly founders: Founders
  readonly acceptor: Acceptor
  readonly oldDisk: OldDisk
  readonly recovery: Recovery
  readonly keeper: VoterKeeper
  readonly #init: StrictSlotsInit
  readonly #answers: Answers
  readonly #jobs = new SparseSet<JobId>()
  /** They need their leases until they have ended, also if their job is deleted or is no longer strict. */
  readonly #allocations = new SparseSet<AllocationId>()

  constructor(init: StrictSlotsInit) {
    const voters = new Voters(init.context)
    const founders = new Founders(init)
    const hasLeaseBefore = (generation: number, now: Millis): boolean =>
      this.#hasLeaseBefore(generation, now)
    const oldDisk = new OldDisk(init)
    const canMoveLeasesTo = (members: readonly MemberId[], now: Millis): boolean =>
      this.#canMoveLeasesTo(members, now)
    const recovery = new Recovery({ ...init, canMoveLeasesTo })
    const acceptor = new Acceptor({ voters, oldDisk, founders, recovery, hasLeaseBefore })
    this.#init = init
    this.voters = voters
    this.founders = founders
    this.acceptor = acceptor
    this.oldDisk = oldDisk
    this.recovery = recovery
    this.#answers = new Answers(init.config)
    this.promises = new Promises({ ...init, acceptor, oldDisk })
    this.leases = new Leases({
      ...init,
      voters,
      oldDisk,
      answers: this.#answers,
      promises: this.promises,
    })
    const isNeeded = (): boolean => this.#needsList
    this.keeper = new VoterKeeper({
      ...init,
      voters,
      founders,
      acceptor,
      oldDisk,
      recovery,
      isNeeded,
      hasLeaseBefore,
    })
  }

  /** Whether any job or allocation is strict. */
  get areThere(): boolean {
    return this.#jobs.size > 0 || this.#allocations.size > 0
  }

  get #needsList(): boolean {
    return (
      this.areThere || this.voters.isRecorded || this.#init.context.read(quorumUseKey) !== undefined
    )
  }

  /** See `VoterKeeper.awaitedByRecovery`. */
  namesAwaitedByRecovery(): string[] | undefined {
    const { context, inventory } = this.#init
    const nameOf = (member: MemberId): string =>
      isPresent(context.stateOf(member))
        ? (inventory.node(member)?.name ?? member)
        : nameOfAbsent(member, inventory)
    return this.keeper.awaitedByRecovery()?.slice(0, namedMax).map(nameOf)
  }

  adopt(other: StrictSlots): void {
    for (const job of other.#jobs) this.#jobs.add(job)
    for (const id of other.#allocations) this.#allocations.add(id)
  }

  restore(journal: Iterable<StoreWrite>, isFirstLife: boolean): void {
    this.promises.isFirstLife = isFirstLife
    this.acceptor.restore(journal)
    this.oldDisk.restore(journal)
    this.founders.restore()
  }

  start(now: Millis): void {
    this.promises.start(this.#init.context.steadyTime(now))
    this.keeper.onMembersChanged([this.#init.context.self], now)
  }

  settle(now: Millis): void {
    if (this.oldDisk.notice(now)) this.keeper.onListChanged(now)
  }

  onInventoryChanged({ jobs, allocations }: InventoryChange, now: Millis): void {
    const { inventory } = this.#init
    const wereThere = this.areThere
    for (const id of jobs) {
      if (hasStrictVersion(inventory.job(id))) this.#jobs.add(id)
      else this.#jobs.delete(id)
    }
    for (const id of allocations) {
      const body = inventory.allocation(id)?.body
      if (body?.isStrict && !isEnded(body.state)) this.#allocations.add(id)
      else this.#allocations.delete(id)
    }
    if (this.areThere && !wereThere && !this.voters.isRecorded) this.keeper.onListChanged(now)
  }

  /** Returns the allocations of this member whose leases have to be reviewed, because the voters have changed. */
  onRecordsChanged(keys: readonly string[], now: Millis): readonly AllocationId[] {
    const isAboutList = keys.includes(votersKey) || keys.includes(quorumUseKey)
    const forgotten = keys
      .filter((key) => kinds.forgotten.isKindOf(key))
      .map((key) => kinds.forgotten.idsOf(key)[0])
    if (!isAboutList && forgotten.length === 0) return []
    // Forgetting a node that has no vote must not cancel an attempt, or a repeated command would starve it.
    if (isAboutList || forgotten.some((member) => this.voters.dependsOn(member)))
      this.keeper.onListChanged(now)
    else this.keeper.onMembersChanged(forgotten, now)
    return this.leases.allocations()
  }

  onMembersChanged(members: readonly MemberId[], now: Millis): void {
    this.keeper.onMembersChanged(members, now)
  }

  onMessage(from: MemberId, message: VoterMessage, now: Millis, out: EffectSink): void {
    if (message.type === 'voters-response') return this.keeper.onResponse(from, message, now, out)
    const answer = this.acceptor.answer(from, message, this.#init.context.steadyTime(now))
    out.push({ type: 'send', to: from, message: answer })
  }

  /** Something has come from the member itself. */
  onHeard(member: MemberId, now: Millis): void {
    this.founders.onHeard(member)
    if (this.areThere) this.promises.onHeard(member, this.#init.context.steadyTime(now))
  }

  /** The member has answered what it was asked then. */
  onAnswered(member: MemberId, askedAt: Millis, now: Millis): void {
    const { steadyTime } = this.#init.context
    if (this.areThere) this.#answers.note(member, steadyTime(askedAt), steadyTime(now))
  }

  get deadline(): Millis | undefined {
    return this.keeper.deadline
  }

  onDeadlines(now: Millis, out: EffectSink): void {
    this.keeper.onDeadline(now, out)
  }

  #canMoveLeasesTo(voters: readonly MemberId[], now: Millis): boolean {
    const { context, inventory } = this.#init
    return [...this.#allocations].every((id) => {
      const { member, body } = inventory.allocation(id)!
      return member !== context.self || this.leases.restsOnlyOn(voters, body, now)
    })
  }

  #hasLeaseBefore(generation: number, now: Millis): boolean {
    return [...this.#allocations].some((id) => {
      const placed = this.#init.inventory.allocation(id)!
      const { oldest = generation } = placed.body.voters ?? {}
      return oldest < generation && this.promises.mayRun(placed, now)
    })
  }
}
