/**
 * Checks S11: data in a volume is lost only by an explicit deletion or as the job's `onLost` allows, and that is
 * reported. It follows the directories on the simulated disks (machine/volume-disk.ts).
 *
 * - An instance starts with the data that its slot had last. Otherwise somebody has deleted that, or the instance
 *   begins with its newest copy after a recovery, or `onLost` allows it, or its host could not know of that data.
 * - In the last case the slot has two sets of data. Once all agents agree, it keeps one for good, and says so.
 * - Until then no host prefers a volume to a recovery, or one that was never healthy to one that was.
 * - No directory with data is removed unless somebody has deleted it. A recovery is no deletion.
 * - Once its agent knows that a volume was given up, no instance goes on with it, and no other node gets it.
 */
import type { AllocationId, MemberId, Stamp } from '../../protocol/base/id.ts'
import type { StoreWrite } from '../../protocol/contract/effect.ts'
import type { StopRequest } from '../../protocol/placement/state/message.ts'
import { kindOf, kinds } from '../../protocol/records/kinds.ts'
import {
  generationOf,
  isHandedOver,
  type VolumeBody,
  type VolumeMove,
} from '../../protocol/records/volume.ts'
import type { ReplicaRecord } from '../../protocol/replication/store/record.ts'
import type { Machine } from '../machine/machine.ts'
import type { Dataset, Directory, VolumeWatcher } from '../machine/volume-disk.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { RollbackChecker } from './rollbacks.ts'
import { faultOfDeletion, faultOfStart, faultOfStop } from './volume-decisions.ts'
import {
  canAct,
  doAllAgree,
  goesOn,
  isGivenUpAt,
  isTrial,
  type Knowledge,
  knowledgeAt,
  volumeAt,
} from './volume-facts.ts'

const lookUs = 2_000_000

interface Slot {
  readonly name: string
  readonly volumes: Set<Tracked>
  /** The data that the slot had last. There are several after a network partition. */
  readonly current: Set<Dataset>
  /** What the last version of the job says that has the volume. A slot may fall back to it. */
  onLost?: string | undefined
  /** It was the only one in use at the last look, and all agents agreed. */
  survivor?: Tracked | undefined
  /** A disk with one of its volumes was rolled back. From then on rollbacks.ts judges its data. */
  isRolledBack?: boolean
}

interface Tracked {
  readonly member: MemberId
  readonly id: string
  slot?: Slot
  /** As its own member wrote it last. */
  body?: VolumeBody
  stamp?: Stamp
  /** Its last record as a trial, while only its own disk has a later one. */
  trial?: { readonly body: VolumeBody; readonly untilUs: number } | undefined
  directory?: Directory
  /** That of the newest record that deletes or recovers it. */
  deletionStamp?: Stamp
  isDeleted?: boolean
  isRecovered?: boolean
  /** The newest of those records is a recovery. */
  isRecovering?: boolean
  /** Somebody has deleted its successor, and so has ended its recovery. */
  isRecoveryEnded?: boolean
  /** The last archive of the snapshot that the recovery named. */
  recoveredCopy?: string | undefined
  /** The slot's volumes that had begun anew, and that were not proven for the agent that recovered this one. */
  overlooked?: readonly Tracked[]
  /** The members that have stored its deletion. */
  deletionAt?: Set<MemberId>
  /** The id under which it was handed over. */
  movedAs?: string
  /** Somebody has put data into it. */
  isRestored?: boolean
  /** What its host knew when it admitted the last instance. */
  knew?: ReadonlyMap<Tracked, Knowledge>
  /** What the job said then. */
  onLost?: string | undefined
  /** The life of the agent that let an instance go on at the last look, although the volume was given up. */
  ignoredIn?: number | undefined
}

export class VolumeChecker implements VolumeWatcher {
  /** How often a slot went on with other data than it had last, by the reason. */
  readonly changes = { deleted: 0, recovered: 0, lost: 0, partitioned: 0 }
  readonly rollbacks: RollbackChecker
  readonly #simulator: Simulator
  readonly #violations: string[]
  readonly #told = new Set<string>()
  readonly #volumes = new Map<string, Tracked>()
  readonly #slots = new Map<string, Slot>()
  /** The data whose place each one was allowed to take. */
  readonly #replaced = new Map<Dataset, Set<Dataset>>()
  /** The data of which the host did not know when it began each one, until the slot has settled. */
  readonly #unseen = new Map<Dataset, ReadonlySet<Dataset>>()
  /** The data that its slot had at the same time as each one. */
  readonly #rivals = new Map<Dataset, ReadonlySet<Dataset>>()

  constructor(simulator: Simulator, violations: string[]) {
    this.#simulator = simulator
    this.#violations = violations
    this.rollbacks = new RollbackChecker(simulator, (text) => this.#complain(text))
    simulator.sharedVolumes.watcher = this
  }

  onPersist(member: MemberId, writes: readonly StoreWrite[]): void {
    for (const { key, value } of writes) {
      if (value === null || !key.startsWith('record/volume')) continue
      const record = value as unknown as ReplicaRecord
      const kind = kindOf(record.key)
      if (kind === kinds.volumeDeletion) this.#onDeletion(record, member, writes)
      if (kind === kinds.volumeAcceptance && record.author === member)
        this.rollbacks.onResolved(kinds.volumeAcceptance.idsOf(record.key)[1])
      if (kind !== kinds.volume) continue
      const [owner, id] = kinds.volume.idsOf(record.key)
      const body = kinds.volume.read(record.body)
      if (body === undefined) continue
      const volume = this.#track(owner, id)
      this.#noteEndOfTrial(volume, body, member)
      // What a member writes while its disk is full is only on the disks of others.
      const isNews = this.#machineOf(volume).disk.isFull && record.stamp > (volume.stamp ?? 0)
      if (owner !== member && !isNews) continue
      volume.stamp = record.stamp
      this.rollbacks.onRecord(volume, body)
      this.#onRecord(volume, body, member)
    }
  }

  onRolledBack(member: MemberId, copiedUs: number): void {
    this.rollbacks.onRolledBack(member, copiedUs)
    for (const volume of this.#volumes.values()) {
      if (volume.member !== member || volume.slot === undefined) continue
      volume.slot.isRolledBack = true
      if (volume.trial === undefined || volume.trial.untilUs <= copiedUs) continue
      // No disk knows any more that it was used or restored.
      volume.body = volume.trial.body
      volume.isRestored = false
    }
  }

  #noteEndOfTrial(volume: Tracked, body: VolumeBody, at: MemberId): void {
    if (isTrial(body)) return
    if (at !== volume.member) volume.trial = undefined
    else if (volume.body !== undefined && isTrial(volume.body))
      volume.trial = { body: volume.body, untilUs: this.#simulator.nowUs }
  }

  onStopRequest(member: MemberId, request: StopRequest): void {
    const fault = faultOfStop(this.#simulator.byId.get(member)!, request)
    if (fault !== undefined) this.#complain(fault)
  }

  onReceived(directory: Directory): void {
    this.#track(directory.member, directory.id).directory = directory
  }

  onRestored(directory: Directory): void {
    const volume = this.#track(directory.member, directory.id)
    volume.directory = directory
    volume.isRestored = true
    this.rollbacks.onResolved(volume.id)
    volume.slot?.current.add(directory.dataset)
    // It replaces the recovered volumes that it follows, also if no instance has opened it yet.
    for (let each = this.#followedBy(volume); each?.isRecovered; each = this.#followedBy(each))
      if (each.directory !== undefined) volume.slot?.current.delete(each.directory.dataset)
  }

  onOpened(directory: Directory, allocation: AllocationId): void {
    const volume = this.#track(directory.member, directory.id)
    const isMadeAgain = volume.directory !== undefined && volume.directory !== directory
    volume.directory = directory
    const { slot, body } = volume
    if (slot === undefined || body === undefined) return
    const fault = faultOfStart(this.#machineOf(volume), volume)
    if (fault !== undefined) this.#complain(fault)
    if (slot.isRolledBack) return
    const { dataset } = directory
    if (!this.#unseen.has(dataset)) this.#unseen.set(dataset, unseenBy(volume, slot))
    // A crash on a full disk brings the record of a deleted volume back, until the deletion arrives again.
    if (isMadeAgain && !volume.isDeleted)
      this.#complain(
        `${slot.name} starts empty, since the directory of ${this.#nameOf(volume)} is gone`,
      )
    if (directory.writes < dataset.writes)
      this.#complain(`${allocation} starts with ${this.#nameOf(volume)}, which is stale`)
    if (slot.current.size > 0 && !slot.current.has(dataset) && !this.#mayTakeOver(volume, slot)) {
      const how = directory.writes === 0 && !dataset.source ? 'empty' : 'with other data'
      const last = [...slot.current].flatMap((each) => this.#holdersOf(each, slot))
      const names = last.map((each) => this.#nameOf(each)).join(', ')
      this.#complain(`${slot.name} starts ${how} in ${this.#nameOf(volume)}, and had ${names}`)
    }
    this.#checkGeneration(volume, slot)
    if (body.follows === undefined) this.#checkChoice(volume, slot)
    else this.#checkSuccession(volume, slot)
    if (!isTrial(body) || slot.current.size === 0) this.#makeCurrent(dataset, slot)
  }

  onRemoved(directory: Directory): void {
    const volume = this.#track(directory.member, directory.id)
    const { slot, body, isDeleted, isRestored } = volume
    if (slot === undefined || body === undefined || isDeleted) return
    if (isTrial(body) && !isRestored) return this.#onTrialDropped(volume, slot, directory)
    const name = `${this.#nameOf(volume)} of ${slot.name}`
    this.#complain(`${name} was removed although nobody has deleted it`)
  }

  /** No instance was healthy with its data, so the next one need not have that. */
  #onTrialDropped(volume: Tracked, slot: Slot, { dataset }: Directory): void {
    const hasMoved = this.#holdersOf(dataset, slot).some((each) => each !== volume)
    if (!hasMoved) slot.current.delete(dataset)
  }

  /** To be called at least at each whole second. */
  look(): void {
    if (this.#simulator.nowUs % lookUs !== 0) return
    this.rollbacks.look()
    for (const volume of this.#volumes.values()) this.#checkUser(volume)
    const divided = [...this.#slots.values()].filter(
      ({ current, isRolledBack }) => current.size > 1 && !isRolledBack,
    )
    const isAgreed = divided.length > 0 && doAllAgree(this.#simulator.machines)
    for (const slot of divided) this.#settle(slot, isAgreed ? this.#survivorOf(slot) : undefined)
  }

  #onDeletion(record: ReplicaRecord, at: MemberId, batch: readonly StoreWrite[]): void {
    const deletion = kinds.volumeDeletion.read(record.body)
    if (deletion === undefined) return
    const volume = this.#track(...kinds.volumeDeletion.idsOf(record.key))
    if (record.stamp > (volume.deletionStamp ?? 0)) {
      volume.deletionStamp = record.stamp
      volume.isRecovering = deletion.goesOn === true
      if (deletion.goesOn) volume.recoveredCopy = deletion.copy?.archives.at(-1)
      const author = record.author === at ? this.#simulator.byId.get(at) : undefined
      const fault = author && faultOfDeletion(author, record, batch)
      if (fault) this.#complain(fault)
      if (author && deletion.goesOn) volume.overlooked = overlookedBy(author, volume)
    }
    if (deletion.isKept && !deletion.goesOn) volume.isRecoveryEnded = true
    if (deletion.goesOn || deletion.isKept) volume.isRecovered = true
    else {
      volume.isDeleted = true
      volume.deletionAt = (volume.deletionAt ?? new Set()).add(at)
    }
  }

  #onRecord(volume: Tracked, body: VolumeBody, storedBy: MemberId): void {
    // A record from a full disk can reach the others after its agent has ended.
    const host = this.#machineOf(volume)
    const machine = host.isUp ? host : this.#simulator.byId.get(storedBy)!
    const job = machine.core.view().job(body.job)
    const before = volume.body
    volume.body = body
    if (body.isOfNode) return
    if (before !== undefined && !isHandedOver(before) && isHandedOver(body))
      this.#onHandover(volume, body.move!)
    const slot = this.#slotOf(body, job?.spec.type === 'system' ? volume.member : undefined)
    const dataset = volume.directory?.dataset
    const isGift = before !== undefined && before.job !== body.job
    if (isGift && dataset !== undefined) volume.slot?.current.delete(dataset)
    if (volume.slot !== slot) volume.slot?.volumes.delete(volume)
    if (volume.slot?.isRolledBack) slot.isRolledBack = true
    volume.slot = slot
    slot.volumes.add(volume)
    if (dataset !== undefined && (isGift || (body.isUsed && before?.isUsed === false)))
      this.#makeCurrent(dataset, slot)
    if (body.allocation === null || body.allocation === before?.allocation) return
    // The copy with which it begins was chosen when it was made.
    if (volume.knew !== undefined && dataset === undefined) return
    const named = job?.activeSpec.volumes?.find(({ name }) => name === body.name)
    if (named !== undefined) slot.onLost = named.onLost
    volume.onLost = slot.onLost
    // Its host may not know yet that the volume that it follows was given to another job.
    const all = [...slot.volumes, this.#followedBy(volume) ?? volume]
    const others = all.filter((each) => each !== volume)
    volume.knew = new Map(others.map((each) => [each, knowledgeAt(machine, each, body.job)]))
    if (before !== undefined || body.follows !== undefined) return
    // It begins anew on the other side of a network partition, after a recovery that could not know of it.
    for (const [other, { isRecovered }] of volume.knew)
      if (other.isRecovering && !isRecovered)
        other.overlooked = [...(other.overlooked ?? []), volume]
  }

  #checkGeneration(volume: Tracked, slot: Slot): void {
    for (const [other, { isProven, generation }] of volume.knew ?? [])
      if (isProven && generation > generationOf(volume.body!))
        this.#complain(
          `${slot.name} goes back to ${this.#nameOf(volume)}, which ${this.#nameOf(other)} has replaced`,
        )
  }

  /** Also a slot with two sets of data must not go back to one that its host knows to be the worse. */
  #checkChoice(volume: Tracked, slot: Slot): void {
    const isAsGood = volume.body!.isUsed || this.#hasProvenSibling(volume)
    for (const [other, { isProven, isRecovered }] of volume.knew ?? []) {
      if (!isRecovered && (!isProven || isAsGood)) continue
      const better = `${isRecovered ? 'the snapshot of ' : ''}${this.#nameOf(other)}`
      this.#complain(`${slot.name} starts with ${this.#nameOf(volume)}, and not with ${better}`)
    }
  }

  /** The volumes of one instance belong together. One that has data is not exchanged if another one was healthy. */
  #hasProvenSibling({ member, body, directory }: Tracked): boolean {
    const isSibling = (each: Tracked) =>
      each.member === member && each.body?.allocation === body!.allocation
    const siblings = directory!.writes > 0 ? [...this.#volumes.values()].filter(isSibling) : []
    return siblings.some((each) => each.body!.isUsed)
  }

  /** A lost volume is replaced once. A second successor would drop all that was written to the first. */
  #checkSuccession(volume: Tracked, slot: Slot): void {
    const isAsGood = volume.body!.isUsed || this.#hasProvenSibling(volume)
    for (const [other, { isProven, follows }] of volume.knew ?? [])
      if (isProven && !isAsGood && follows === volume.body!.follows?.volume)
        this.#complain(
          `${slot.name} starts again in ${this.#nameOf(volume)}, and had ${this.#nameOf(other)}`,
        )
  }

  /** Whether the volume may be used although it does not have the data that its slot had last. */
  #mayTakeOver(volume: Tracked, slot: Slot): boolean {
    const { dataset } = volume.directory!
    const inherited = dataset.source && this.#replaced.get(dataset.source.dataset)
    const replaced = this.#replaced.get(dataset) ?? new Set(inherited)
    this.#replaced.set(dataset, replaced)
    const followed = this.#followedBy(volume)
    // A recovery may follow another one before an instance was healthy.
    if (followed?.isRecovered && followed.directory && dataset.source && isTrial(followed.body!))
      replaced.add(followed.directory.dataset)
    let isAllowed = false
    let isFork = false
    for (const last of slot.current) {
      if (replaced.has(last)) isAllowed = true
      const reason = replaced.has(last) ? undefined : this.#reasonToLeave(last, volume, slot)
      if (reason === undefined) continue
      isAllowed = true
      this.changes[reason]++
      if (reason === 'partitioned') isFork = true
      else replaced.add(last)
      // After the deletion of a successor, the next one takes the place of the same lost volume.
      const lost = followed?.directory?.dataset
      if (reason === 'deleted' && lost && this.#replaced.get(last)?.has(lost)) replaced.add(lost)
    }
    // Also a volume on trial is one of the slot's two from now on.
    if (isFork) slot.current.add(dataset)
    return isAllowed
  }

  #reasonToLeave(
    last: Dataset,
    volume: Tracked,
    slot: Slot,
  ): keyof VolumeChecker['changes'] | undefined {
    const { directory, body, knew, onLost } = volume
    const holders = this.#holdersOf(last, slot)
    if (isDataDeleted(holders))
      return holders.some((each) => this.#hasLostDeletion(each)) ? 'partitioned' : 'deleted'
    const copies = [...slot.volumes].filter((each) => each.directory?.dataset === last)
    const known = copies.flatMap((each) => knew?.get(each) ?? [])
    // One side of a network partition may delete a volume that the other side has moved meanwhile.
    const isKnown = (each: Tracked) => !each.isDeleted && knew?.get(each)?.hasData === true
    if (!copies.some(isKnown)) return 'partitioned'
    // The other side of a network partition began without knowing of this one, and is not known to be better.
    const isRival = this.#unseen.get(last)?.has(directory!.dataset) || hasMissedDeletion(volume)
    if (isRival && (body!.isUsed || !known.some(({ wasHealthy }) => wasHealthy)))
      return 'partitioned'
    // The record of the new volume is what tells people of the loss, unless they have deleted the successor.
    if (body?.follows === undefined) {
      if (holders.some((each) => this.#hasLostSuccessor(each, slot))) return 'deleted'
      const wasDeleted = [...slot.volumes].some((each) => each.isDeleted && each.body?.follows)
      const isEnded = copies.some((each) => each.isRecoveryEnded && knew?.get(each)?.isSetAside)
      return wasDeleted && isEnded ? 'deleted' : undefined
    }
    const { source } = directory!.dataset
    // Somebody has recovered a volume and was told which copy that has. It was on trial, or was deleted or given away
    // on the other side of a network partition.
    const followed = this.#track(body.follows.member, body.follows.volume)
    // It has won against that rival, and has reported it. Only the other side knows that it was replaced since.
    const hasWon = body.isUsed && copies.includes(followed)
    if (hasWon && this.#unseen.get(directory!.dataset)?.has(last)) return 'partitioned'
    const isItsCopy = source !== undefined && knew?.get(followed)?.copy === source.sha256
    const isDisplaced = (followed.body && isTrial(followed.body)) || this.#hasLeft(followed, slot)
    const isOverlooked = holders.some((each) => followed.overlooked?.includes(each))
    const isSetAside =
      known.some((each) => each.isSetAside) && holders.every((each) => each.isRecovered)
    const mayBeLeft =
      isDisplaced || isOverlooked || isSetAside || this.#hasWonAgainst(followed, last, slot)
    if (followed.isRecovered && isItsCopy && mayBeLeft) return 'recovered'
    // A user recovered one of several split volumes. The others stay, also when a second successor starts.
    const rivals = followed.directory && this.#rivals.get(followed.directory.dataset)
    if (followed.isRecovered && isItsCopy && rivals?.has(last)) return 'partitioned'
    const isNewestCopy = source !== undefined && known.some(({ copy }) => copy === source.sha256)
    const isRecovered = copies.some((each) => each.isRecovered)
    if (isNewestCopy && isRecovered) return 'recovered'
    // A recovery that has begun keeps its snapshot, also if the absent node has taken a later one.
    const hasBegun = directory!.writes > 0 || !copies.includes(followed)
    if (source && hasBegun && copies.some((each) => each.recoveredCopy === source.sha256))
      return 'recovered'
    const isAllowed =
      (onLost === 'new' && source === undefined) ||
      (onLost !== undefined && onLost !== 'wait' && isNewestCopy)
    // After a loss or a recovery the slot's node is that of the successor, also while that is on trial.
    const next = followed.directory?.dataset
    // Its node may be lost before any instance has opened it.
    const isSuccessor =
      next === undefined
        ? copies.some((each) => each === this.#followedBy(followed))
        : this.#replaced.get(next)?.has(last) || (isRecovered && next.source?.dataset === last)
    const isNextAway = isSuccessor && knew?.get(followed)?.isAway === true
    return isAllowed && (isNextAway || known.some(({ isAway }) => isAway)) ? 'lost' : undefined
  }

  /** Whether the slot had both sets of data after a network partition, and the volume has the later generation. */
  #hasWonAgainst({ body, directory }: Tracked, rival: Dataset, slot: Slot): boolean {
    if (!body?.isUsed || directory === undefined) return false
    if (!this.#rivals.get(directory.dataset)?.has(rival)) return false
    return this.#holdersOf(rival, slot).every(
      (each) => generationOf(each.body!) < generationOf(body),
    )
  }

  /** Only destroyed disks had its deletion, so its node keeps it. */
  #hasLostDeletion({ member, deletionAt }: Tracked): boolean {
    if (deletionAt === undefined || deletionAt.has(member)) return false
    return [...deletionAt].every((each) => this.#simulator.byId.get(each)!.isDestroyed)
  }

  /** It was set aside after a recovery, and somebody has deleted or given away the volume that took its place. */
  #hasLostSuccessor({ isRecovered, body }: Tracked, slot: Slot): boolean {
    const next = body?.successor && this.#track(body.successor.member, body.successor.volume)
    return isRecovered === true && next?.body !== undefined && this.#hasLeft(next, slot)
  }

  /** Whether the volume was deleted or given to another job, on its own node or after a move. */
  #hasLeft(volume: Tracked, slot: Slot): boolean {
    if (volume.isDeleted || volume.slot !== slot) return true
    const move = volume.body?.move
    const moved = move && this.#track(move.to, move.as)
    return moved?.body !== undefined && this.#hasLeft(moved, slot)
  }

  #makeCurrent(dataset: Dataset, { current }: Slot): void {
    for (const last of this.#replaced.get(dataset) ?? []) current.delete(last)
    current.add(dataset)
    for (const each of current) {
      const others = [...current].filter((other) => other !== each)
      this.#rivals.set(each, new Set([...(this.#rivals.get(each) ?? []), ...others]))
    }
  }

  /** The volumes that have, or had, all writes to the data. */
  #holdersOf(dataset: Dataset, slot: Slot): Tracked[] {
    return [...slot.volumes].filter(
      ({ directory }) => directory?.dataset === dataset && directory.writes === dataset.writes,
    )
  }

  #checkUser(volume: Tracked): void {
    const { body, ignoredIn } = volume
    volume.ignoredIn = undefined
    if (!body?.allocation || (!volume.isDeleted && !volume.isRecovered)) return
    const machine = this.#machineOf(volume)
    if (!canAct(machine) || !goesOn(machine, body.allocation)) return
    if (!isGivenUpAt(machine, volume)) return
    volume.ignoredIn = machine.life
    if (ignoredIn === machine.life)
      this.#complain(
        `${body.allocation} continues with ${this.#nameOf(volume)}, which was discarded`,
      )
  }

  #onHandover(volume: Tracked, { to, as }: VolumeMove): void {
    // A node with an old disk learns of its own handover again.
    if (volume.movedAs === as) return
    volume.movedAs = as
    // The copy with which it begins was chosen before the move.
    if (volume.directory === undefined && volume.knew !== undefined)
      Object.assign(this.#track(to, as), { knew: volume.knew, onLost: volume.onLost })
    if (isGivenUpAt(this.#machineOf(volume), volume))
      this.#complain(`${this.#nameOf(volume)} was discarded, and continues under another id`)
    // The other side of a network partition has deleted it, and may have begun anew. The slot then has both.
    if (!volume.isDeleted || volume.directory === undefined) return
    const { dataset } = volume.directory
    for (const replaced of this.#replaced.values()) replaced.delete(dataset)
    volume.slot?.current.add(dataset)
  }

  #survivorOf({ volumes, current }: Slot): Tracked | undefined {
    const [used, ...others] = [...volumes].filter((each) => this.#recordOf(each)?.allocation)
    if (used?.directory === undefined || others.length > 0) return undefined
    const machine = this.#machineOf(used)
    if (!machine.isUp || used.isDeleted || used.isRecovered) return undefined
    const instance = machine.core.view().allocation(this.#recordOf(used)!.allocation!)?.body
    const isServing = instance?.state === 'running' && instance.healthy
    return isServing && current.has(used.directory.dataset) ? used : undefined
  }

  #settle(slot: Slot, survivor: Tracked | undefined): void {
    const isSteady = survivor !== undefined && survivor === slot.survivor
    slot.survivor = survivor
    if (!isSteady) return
    const { dataset } = survivor.directory!
    const others = [...slot.current].filter((each) => each !== dataset)
    const isMissed = (each: Tracked) =>
      !each.isDeleted &&
      !each.isRecovered &&
      this.#recordOf(each)?.isUsed &&
      // Its gift to this slot may have been lost with its node.
      this.#recordOf(each)?.job === each.body?.job &&
      !this.#recordOf(each)?.move
    const missed = others.flatMap((each) => this.#holdersOf(each, slot)).find(isMissed)
    if (missed !== undefined && survivor.body?.follows === undefined)
      this.#complain(
        `${slot.name} has left ${this.#nameOf(missed)} behind, and this is not reported`,
      )
    this.#unseen.set(dataset, new Set())
    slot.current.clear()
    slot.current.add(dataset)
  }

  /** The record on which all agents agree. */
  #recordOf(volume: Tracked): VolumeBody | undefined {
    const witness = this.#simulator.machines.find(({ isUp }) => isUp)
    return witness && volumeAt(witness, volume)
  }

  #followedBy({ body }: Tracked): Tracked | undefined {
    return body?.follows && this.#track(body.follows.member, body.follows.volume)
  }

  #track(member: MemberId, id: string): Tracked {
    const key = `${member}/${id}`
    const volume = this.#volumes.get(key) ?? { member, id }
    this.#volumes.set(key, volume)
    return volume
  }

  /** A system job has the same slot on each node, and a volume on each. */
  #slotOf({ job, slot, name }: VolumeBody, node: MemberId | undefined): Slot {
    const key = `${job}/${slot}:${name}${node === undefined ? '' : ` on ${node}`}`
    const found = this.#slots.get(key) ?? {
      name: key,
      volumes: new Set(),
      current: new Set(),
    }
    this.#slots.set(key, found)
    return found
  }

  #machineOf({ member }: Tracked): Machine {
    return this.#simulator.byId.get(member)!
  }

  #nameOf(volume: Tracked): string {
    return `${volume.id} on ${this.#machineOf(volume).name}`
  }

  #complain(text: string): void {
    if (this.#told.has(text)) return
    this.#told.add(text)
    this.#violations.push(`S11: ${text} (at ${this.#simulator.nowUs} µs)`)
  }
}

/** Deleting the old copy of a moved volume does not delete its data. */
function isDataDeleted(holders: readonly Tracked[]): boolean {
  const isRemaining = ({ isDeleted, body }: Tracked): boolean => !isDeleted && !isHandedOver(body!)
  return holders.some(({ isDeleted }) => isDeleted) && !holders.some(isRemaining)
}

/** Another node has deleted the volume, and its own node has not received the deletion yet. */
function hasMissedDeletion({ member, deletionAt }: Tracked): boolean {
  return deletionAt !== undefined && !deletionAt.has(member)
}

/** The data of the slot's other volumes, of which the host of this one had no record. */
function unseenBy(volume: Tracked, { volumes }: Slot): Set<Dataset> {
  const unseen = new Set([...volumes].flatMap(({ directory }) => directory?.dataset ?? []))
  for (const each of volumes) {
    // A forced deletion during a move erases only the old copy, and the slot does not wait for the new one.
    const isErasedSource = each.isDeleted && each.movedAs !== undefined
    const isSeen = each === volume || (volume.knew?.get(each)?.hasRecord && !isErasedSource)
    if (each.directory && isSeen) unseen.delete(each.directory.dataset)
  }
  return unseen
}

function overlookedBy(author: Machine, { slot }: Tracked): Tracked[] {
  return [...(slot?.volumes ?? [])].filter(
    (each) => each.body?.follows === undefined && !volumeAt(author, each)?.isUsed,
  )
}
