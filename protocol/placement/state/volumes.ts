/**
 * The volumes of the cluster, as the records tell of them, and which of them a slot has to be with. A slot can have
 * several of one name: both sides of a partition have made one, or a node was given up and has come back.
 */

import { compareText, type JobId, type MemberId, type Stamp } from '../../base/id.ts'
import { isPresent } from '../../base/member-state.ts'
import { SparseMap, SparseSet } from '../../base/sparse.ts'
import type { JobSpec } from '../../records/job/job.ts'
import {
  hasVolumesOf,
  keptVolumes,
  type SharedVolume,
  spaceOf,
  type VolumeSpec,
} from '../../records/job/volume.ts'
import type { RecordKind } from '../../records/kind.ts'
import { kindOf, kinds } from '../../records/kinds.ts'
import type { Reason } from '../../records/reasons.ts'
import { isStaged, jobOfOwner, type RestoreBody } from '../../records/restore.ts'
import {
  generationOf,
  isHandedOver,
  mayHaveData,
  obstacleOf,
  type VolumeBody,
  type VolumeCopy,
} from '../../records/volume.ts'
import { recordOrStandIn } from '../../records/volume-stand-in.ts'
import { leavesVolumes } from '../job/strict.ts'
import type { PlacementContext, Written } from './context.ts'
import type { Placed } from './placed.ts'
import type { RebalanceRecords } from './rebalance.ts'

export interface PlacedVolume {
  readonly id: string
  readonly member: MemberId
  readonly stamp: Stamp
  readonly body: VolumeBody
}

/** The rank of an allocation that has to stop because its volume was given up. */
export const givenUpRank = 3

const volumeKinds = [
  kinds.removedVolumes,
  kinds.restore,
  kinds.restoreCancellation,
  kinds.volume,
  kinds.volumeAcceptance,
  kinds.volumeCheckpoint,
  kinds.volumeDeletion,
  kinds.volumeGift,
  kinds.volumeMove,
  kinds.volumeStandIn,
]

/** Requests that the member of a volume answers at once. */
const requestKinds = [kinds.restoreCancellation, kinds.volumeAcceptance, kinds.volumeGift]

export class Volumes {
  readonly #context: Pick<PlacementContext, 'self' | 'read' | 'versions' | 'stateOf'>
  readonly #rebalance: RebalanceRecords
  /** By the keys of their records. */
  readonly #all = new SparseMap<string, PlacedVolume>()
  readonly #byJob = new SparseMap<JobId, ReadonlySet<string>>()
  /** The keys of volumes that somebody has deleted while their nodes still have them. */
  readonly #deleted = new SparseSet<string>()
  /** Where people want volumes to go, by the keys of the volumes. */
  readonly #wishes = new SparseMap<string, MemberId>()
  /** The MiB that the volumes of each member reserve. */
  readonly #disk = new SparseMap<MemberId, number>()
  /** The keys of this member's checkpoints, by the ids of their volumes. */
  readonly #checkpoints = new SparseMap<string, readonly string[]>()
  /** The keys of the stand-ins of removed volumes. */
  readonly obsoleteStandIns = new SparseSet<string>()
  readonly #restores = new SparseMap<JobId, RestoreBody>()
  /** The jobs that have staged volumes. */
  readonly #staging = new SparseSet<JobId>()

  /** Whether records of this kind tell of volumes. */
  static has(kind: RecordKind): boolean {
    return volumeKinds.some((each) => each === kind)
  }

  constructor(
    context: Pick<PlacementContext, 'self' | 'read' | 'versions' | 'stateOf'>,
    rebalance: RebalanceRecords,
  ) {
    this.#context = context
    this.#rebalance = rebalance
  }

  adopt(other: Volumes): void {
    for (const [key, placed] of other.#all) this.#all.set(key, placed)
    for (const [job, keys] of other.#byJob) this.#byJob.set(job, keys)
    for (const key of other.#deleted.keys()) this.#deleted.add(key)
    for (const [key, to] of other.#wishes) this.#wishes.set(key, to)
    for (const [job, restore] of other.#restores) this.#restores.set(job, restore)
    for (const job of other.#staging.keys()) this.#staging.add(job)
    for (const [member, disk] of other.#disk) this.#disk.set(member, disk)
  }

  /** Reads again what a record says about a volume. Returns the job whose volume it is or was. */
  refresh(key: string): JobId | undefined {
    const kind = kindOf(key)
    if (kind === kinds.volumeDeletion) return this.#refreshDeletion(key)
    if (kind === kinds.restore) return this.#refreshRestore(key)
    if (kind === kinds.volumeMove) return this.#refreshWish(key)
    if (kind === kinds.removedVolumes) return this.#refreshRemovals(key)
    if (kind === kinds.volumeCheckpoint) return this.#refreshCheckpoint(key)
    const request = requestKinds.find((each) => each === kind)
    if (request) return this.#all.get(kinds.volume.key(...request.idsOf(key)))?.body.job
    const [member, id] =
      kind === kinds.volume ? kinds.volume.idsOf(key) : kinds.volumeStandIn.idsOf(key)
    const obsoleteIn = this.#checkStandIn(member, id)
    return this.#refreshVolume(member, id) ?? obsoleteIn
  }

  #refreshVolume(member: MemberId, id: string): JobId | undefined {
    const context = this.#context
    const key = kinds.volume.key(member, id)
    const written =
      member === context.self
        ? context.read(key)
        : recordOrStandIn((each) => context.read(each), member, id)
    const body = kinds.volume.read(written?.body ?? null)
    const held = this.#all.get(key)
    if (written === undefined || body === undefined) this.#all.delete(key)
    else this.#all.set(key, { id, member, stamp: written.stamp, body })
    const disk =
      this.diskOn(member) + spaceOf(body ? [body] : []).disk - spaceOf(held ? [held.body] : []).disk
    if (disk === 0) this.#disk.delete(member)
    else this.#disk.set(member, disk)
    const job = (body ?? held?.body)?.job
    if (held !== undefined && held.body.job !== job) this.#index(held.body.job, key, false)
    if (job !== undefined) this.#index(job, key, body !== undefined)
    if (held?.body.job !== body?.job) this.#refreshDeletion(kinds.volumeDeletion.key(member, id))
    return job
  }

  /** Returns the job of a volume that needs attention. */
  #refreshRemovals(key: string): JobId | undefined {
    const [member] = kinds.removedVolumes.idsOf(key)
    const jobs = this.removedBy(member).flatMap((id) => this.#checkStandIn(member, id) ?? [])
    return this.#firstRemovedButHeld()?.body.job ?? jobs[0]
  }

  /** Notes whether the volume has a stand-in although it was removed. If so, it returns its job. */
  #checkStandIn(member: MemberId, id: string): JobId | undefined {
    const context = this.#context
    const key = kinds.volumeStandIn.key(member, id)
    const standIn = kinds.volumeStandIn.read(context.read(key)?.body ?? null)
    const isRemoved = (): boolean =>
      member === context.self
        ? !context.read(kinds.volume.key(member, id))?.body
        : this.removedBy(member).includes(id)
    const job = standIn !== undefined && isRemoved() ? standIn.job : undefined
    if (job === undefined) this.obsoleteStandIns.delete(key)
    else this.obsoleteStandIns.add(key)
    return job
  }

  restoreOf(job: JobId): RestoreBody | undefined {
    return this.#restores.get(job)
  }

  /** The jobs that have a restore or staged volumes. */
  restoredJobs(): JobId[] {
    return [...new Set([...this.#restores.keys(), ...this.#staging.keys()])].sort(compareText)
  }

  /** Whether a checkpoint proves that the owner of the volume and its cancellation are on the disk of its node. */
  isDurable({ member, id, body }: PlacedVolume): boolean {
    const life = body.revisions?.at(-1)?.life
    if (life === undefined) return true
    const written = this.#context.read(kinds.volumeCheckpoint.key(member, `${id}@${life}`))
    const durable = kinds.volumeCheckpoint.read(written?.body ?? null)?.volume
    return durable?.job === body.job && durable.isCancelled === body.isCancelled
  }

  /** Whether a deletion applies to the volume while it has this owner. */
  hasDeletion(member: MemberId, id: string, owner: string | undefined): boolean {
    const body = this.#context.read(kinds.volumeDeletion.key(member, id))?.body ?? null
    if (body === null) return false
    return !kinds.volumeDeletion.read(body)?.ifStaged || owner === undefined || isStaged(owner)
  }

  /** The keys of the checkpoints of one of this member's volumes. */
  checkpointKeys(id: string): readonly string[] {
    return this.#checkpoints.get(id) ?? []
  }

  /** The ids of the last volumes that the member has removed, also in a list that its old disk has overwritten. */
  removedBy(member: MemberId): readonly string[] {
    const key = kinds.removedVolumes.key(member)
    const idsIn = (list: Written | undefined): readonly string[] =>
      kinds.removedVolumes.read(list?.body ?? null)?.ids ?? []
    const lists = [...(this.#context.versions?.(key) ?? [])]
    const overwritten = lists.flatMap((list, i) => {
      const newer = lists.slice(0, i)
      if (i === 0 || newer.some(({ replaces }) => replaces?.counter === list.counter)) return []
      return idsIn(list).filter((id) => !newer.some((each) => idsIn(each).includes(id)))
    })
    return [...idsIn(this.#context.read(key)), ...overwritten]
  }

  /** The list of removed volumes outlasts their tombstones. */
  wasRemoved(member: MemberId, id: string): boolean {
    const written = this.#context.read(kinds.volume.key(member, id))
    return written === undefined ? this.removedBy(member).includes(id) : written.body === null
  }

  /** The MiB that volumes reserve on the member, whether they are in use or not. */
  diskOn(member: MemberId): number {
    return this.#disk.get(member) ?? 0
  }

  /** In no order. Those that somebody has deleted are among them while their nodes still have them. */
  all(job?: JobId): Iterable<PlacedVolume> {
    if (job === undefined) return this.#all.values()
    return [...(this.#byJob.get(job) ?? [])].map((key) => this.#all.get(key)!)
  }

  /** Without those that the slot has lost, and never goes back to. */
  *of(job: JobId, slot: number): Iterable<PlacedVolume> {
    for (const placed of this.ofJob(job)) if (this.#isCurrentOf(placed, slot)) yield placed
  }

  #isCurrentOf(placed: PlacedVolume, slot: number): boolean {
    const { body } = placed
    return body.slot === slot && !body.isOfNode && this.#isWanted(placed) && !this.isOutdated(body)
  }

  /** Whether another volume has taken its place, or somebody has recovered the slot from a copy that is no older. */
  isOutdated(body: VolumeBody): boolean {
    if (body.isOfNode) return false
    if (body.leftBehindAt !== undefined) return true
    // A recovered volume may have taken a later generation before its node heard of the recovery.
    const isNoOlder = (other: PlacedVolume) =>
      generationOf(other.body) >= generationOf(body) && body.follows?.volume !== other.id
    return (
      this.isSuperseded(body) || this.recoveredOf(body.job, body.slot, body.name).some(isNoOlder)
    )
  }

  /** Whether the slot has lost the volume, and an instance was healthy with the one that has taken its place. */
  isSuperseded(body: VolumeBody): boolean {
    return this.successorOf(body) !== undefined
  }

  /** A volume that supersedes this one. */
  successorOf(body: VolumeBody): PlacedVolume | undefined {
    const { job, slot, name } = body
    for (const placed of this.ofJob(job)) {
      const other = placed.body
      const isLater = isOfSlot(other, slot, name) && generationOf(other) > generationOf(body)
      // The old copy of a volume that was moved and then deleted would outdate each new one.
      if (isLater && other.isUsed && this.#isWanted(placed) && this.#counts(placed)) return placed
    }
    return undefined
  }

  /** The volumes that somebody has given up so that their slot continues from a copy. The newest comes first. */
  recoveredOf(job: JobId, slot: number, name: string): PlacedVolume[] {
    if (this.#deleted.size === 0) return []
    const isOne = ({ id, member, body }: PlacedVolume) =>
      isOfSlot(body, slot, name) && body.leftBehindAt === undefined && this.isRecovered(member, id)
    const recovered = [...this.ofJob(job)].filter(isOne)
    // A volume may have reached the generation of its successor before its node heard of the recovery.
    const isFollowed = ({ id }: PlacedVolume): number =>
      Number(recovered.some(({ body }) => body.follows?.volume === id))
    const byGeneration = (a: PlacedVolume, b: PlacedVolume) =>
      generationOf(b.body) - generationOf(a.body) ||
      isFollowed(a) - isFollowed(b) ||
      this.#compare(a, b)
    return recovered.toSorted(byGeneration)
  }

  /** Whether no instance may go on with the volume. After a deferred deletion its instance may. */
  isGivenUp(member: MemberId, id: string): boolean {
    const deletion = this.#deletionOf(member, id)
    if (deletion !== undefined) return deletion.goesOn === true || deletion.stopsInstance === true
    const held = this.#all.get(kinds.volume.key(member, id))
    return held !== undefined && this.isOutdated(held.body)
  }

  /**
   * Returns an idle volume of the same slot and generation that has other data than this one. That happens when both
   * sides of a network partition have started the slot. It counts even if no instance was healthy with it, or a restore
   * of another volume on its node would bring the slot back to it.
   */
  rivalOf(id: string, body: VolumeBody): PlacedVolume | undefined {
    for (const other of this.of(body.job, body.slot)) {
      const { name, allocation, move, origin = other.id } = other.body
      const isIdle = mayHaveData(other.body) && allocation === null && move === undefined
      const isRival = name === body.name && origin !== (body.origin ?? id)
      if (isIdle && isRival && generationOf(other.body) === generationOf(body)) return other
    }
    return undefined
  }

  /** The volumes that belong to nodes, and not to one of the job's slots. */
  *ofNodes(job: JobId): Iterable<PlacedVolume> {
    for (const placed of this.#wantedOf(job)) if (placed.body.isOfNode) yield placed
  }

  /** Those of all slots and nodes, and also those that somebody has deleted while their nodes still have them. */
  *ofJob(job: JobId): Iterable<PlacedVolume> {
    for (const key of this.#byJob.get(job) ?? []) yield this.#all.get(key)!
  }

  *#wantedOf(job: JobId): Iterable<PlacedVolume> {
    for (const placed of this.ofJob(job)) if (this.#isWanted(placed)) yield placed
  }

  #isWanted({ member, id, body }: PlacedVolume): boolean {
    return body.leftBehindAt === undefined && !this.isDeleted(member, id)
  }

  /** Whether an instance of the job was healthy with one of its volumes. */
  areUsed(job: JobId): boolean {
    return [...this.#wantedOf(job)].some(({ body }) => body.isUsed)
  }

  isDeleted(member: MemberId, id: string): boolean {
    return this.#deleted.size > 0 && this.#deleted.has(kinds.volume.key(member, id))
  }

  /** How much there is to lose with the volumes of an allocation. The lower number stands for more. */
  rankOf({ member, body }: Placed): number {
    const ids = Object.values(body.volumes ?? {})
    if (ids.some((id) => this.isGivenUp(member, id))) return givenUpRank
    const keys = ids.map((id) => kinds.volume.key(member, id))
    if (keys.some((key) => this.#deleted.has(key))) return 2
    return keys.length === 0 || keys.some((key) => this.#all.get(key)?.body.isUsed) ? 0 : 1
  }

  /**
   * Returns the member whose volumes the slot has to be with, or undefined if it can go anywhere. Of several it is the
   * one that an instance uses now, or else the one that was in use last. A volume on which no task was started has
   * nothing in it, so nobody waits for its node. With a spec, the volumes that it names come before all others.
   */
  holderOf(job: JobId, slot: number, spec?: JobSpec): MemberId | undefined {
    const names = spec && keptVolumes(spec).map(({ name }) => name)
    const held = (names && this.#heldFor(job, slot, names)) ?? this.#heldFor(job, slot)
    return held && isHandedOver(held.body) ? held.body.move!.to : held?.member
  }

  /** Returns the member that has the shared volume, or undefined if it has yet to be created. */
  sharedHolderOf({ sharedAs, name }: SharedVolume): MemberId | undefined {
    const held = this.#heldFor(sharedAs, 0, [name])
    return held && isHandedOver(held.body) ? held.body.move!.to : held?.member
  }

  /**
   * The volume of that name that has the data of the slot. It may be one that somebody has recovered, as long as no
   * other one has taken its place.
   */
  lastOf(job: JobId, slot: number, name: string): PlacedVolume | undefined {
    const isOne = (placed: PlacedVolume) =>
      placed.body.name === name && mayHaveData(placed.body) && this.#counts(placed)
    const [best] = [...this.of(job, slot)].filter(isOne).sort((a, b) => this.#compare(a, b))
    return best ?? this.recoveredOf(job, slot, name)[0]
  }

  /** The first volume of the slot for which there would be a new one on this member. */
  lostBy(spec: JobSpec, slot: number, member: MemberId): PlacedVolume | undefined {
    if (spec.type === 'system' || !hasVolumesOf('slot', spec)) return undefined
    for (const { name } of keptVolumes(spec)) {
      const last = this.lastOf(spec.id, slot, name)
      if (last !== undefined && last.member !== member) return last
    }
    return undefined
  }

  /** The first volume that the slot needs and may not replace, on a node that has only the volumes named in `here`. */
  keptElsewhere(spec: JobSpec, slot: number, here: readonly string[]): PlacedVolume | undefined {
    for (const { name, keep = 'slot' } of keptVolumes(spec)) {
      if (keep !== 'slot' || here.includes(name)) continue
      const last = this.lastOf(spec.id, slot, name)
      if (last === undefined || this.isRecovered(last.member, last.id)) continue
      const holder = isHandedOver(last.body) ? last.body.move!.to : last.member
      if (isPresent(this.#context.stateOf(holder)) || !this.canLeave(spec, slot)) return last
    }
    return undefined
  }

  /** Whether the node of the slot's volumes lacks one that the spec needs. Its host then refuses the instance. */
  areSplit(spec: JobSpec, slot: number): boolean {
    const holder = this.holderOf(spec.id, slot, spec)
    if (holder === undefined || !isPresent(this.#context.stateOf(holder))) return false
    const here = [...this.of(spec.id, slot)].filter(({ member }) => member === holder)
    const names = here.map(({ body }) => body.name)
    return this.keptElsewhere(spec, slot, names) !== undefined
  }

  /** Whether somebody has said that its slot is to go on elsewhere with a copy of it. */
  isRecovered(member: MemberId, id: string): boolean {
    return this.#deletionOf(member, id)?.goesOn === true
  }

  /** The newest copy of the volume. The record of a recovery may arrive before the one that names its copy. */
  copyOf({ member, id, body: { copy } }: PlacedVolume): VolumeCopy | undefined {
    const recovered = this.#deletionOf(member, id)?.copy
    return recovered !== undefined && recovered.at > (copy?.at ?? -1) ? recovered : copy
  }

  /** Whether it was given up by a recovery, and is to stay on its node. */
  isKept(member: MemberId, id: string): boolean {
    return this.#deletionOf(member, id)?.isKept === true
  }

  /** It reads the record, like `hasDeletion`. With an index that lags, a recovery would look like a deletion. */
  #deletionOf(member: MemberId, id: string): ReturnType<typeof kinds.volumeDeletion.read> {
    const owner = this.#all.get(kinds.volume.key(member, id))?.body.job
    if (!this.hasDeletion(member, id, owner)) return undefined
    const deletion = this.#context.read(kinds.volumeDeletion.key(member, id))
    return kinds.volumeDeletion.read(deletion?.body ?? null)
  }

  /** Whether the volume was handed over to another node, and the record of that node has not come yet. */
  isOnItsWay(placed: PlacedVolume): boolean {
    return isHandedOver(placed.body) && this.#counts(placed)
  }

  /** Whether the slot need not wait for the node that has its volumes, once that is lost. */
  canLeave(spec: JobSpec, slot: number): boolean {
    if (!leavesVolumes(spec)) return false
    return keptVolumes(spec).every((volume) => {
      const last = volume.keep === 'node' ? undefined : this.lastOf(spec.id, slot, volume.name)
      const onLost = this.onLostOf(spec.id, volume)
      if (last === undefined || onLost === 'new' || this.isRecovered(last.member, last.id))
        return true
      return onLost === 'copy' && last.body.copy !== undefined
    })
  }

  /**
   * A slot may fall back to an older version of its job. That must not lose more than the newest one allows, which is
   * nothing for a volume that it does not have.
   */
  onLostOf(job: JobId, volume: VolumeSpec): NonNullable<VolumeSpec['onLost']> {
    const submitted = kinds.spec.read(this.#context.read(kinds.spec.key(job))?.body ?? null)
    const newest = submitted
      ? submitted.spec.volumes?.find(({ name }) => name === volume.name)
      : volume
    const both = [volume, newest].map((each) => each?.onLost ?? 'wait')
    if (both.includes('wait')) return 'wait'
    return both.includes('copy') ? 'copy' : 'new'
  }

  /** Why the slot cannot use what it has on the member. */
  obstacleOf({ id, volumes = [] }: JobSpec, slot: number, member: MemberId): Reason | undefined {
    for (const { id: volume, member: holder, body } of this.of(id, slot)) {
      const size = volumes.find(({ name }) => name === body.name)?.size
      const obstacle =
        size === undefined || holder !== member || isHandedOver(body)
          ? undefined
          : obstacleOf(volume, body, size)
      if (obstacle !== undefined) return obstacle
    }
    return undefined
  }

  /** Whether the volumes of the slot are on their way to another node, so that no instance can use them now. */
  areMoving(job: JobId, slot: number): boolean {
    const held = this.#heldFor(job, slot)
    if (held?.body.move === undefined) return false
    // What was being copied when its node was lost is still only there.
    return isHandedOver(held.body) || isPresent(this.#context.stateOf(held.member))
  }

  /** Where somebody wants the volumes of the slot to go that the member has, and that have not gone yet. */
  wishFor(member: MemberId, job: JobId, slot: number): MemberId | undefined {
    const planned = this.#rebalance.volumeTargetOf(job, slot)
    if (this.#wishes.size === 0 && planned === undefined) return undefined
    const mayTry = planned !== undefined && planned !== member && !this.hasFailedToMove(job, slot)
    for (const placed of this.ofJob(job)) {
      if (placed.member !== member || placed.body.slot !== slot || isHandedOver(placed.body))
        continue
      const wish = this.#wishes.get(kinds.volume.key(placed.member, placed.id))
      const to = wish ?? (mayTry ? planned : undefined)
      if (to !== undefined && this.#isCurrentOf(placed, slot)) return to
    }
    return undefined
  }

  /** Whether the last move of the slot's volumes has failed. A rebalance leaves them alone until one has succeeded. */
  hasFailedToMove(job: JobId, slot: number): boolean {
    return this.#heldFor(job, slot)?.body.moveFailure !== undefined
  }

  /** Whether the member's node is drained, and the volumes of its slots are to go to other nodes, too. */
  areDrained(member: MemberId): boolean {
    const drain = kinds.drain.read(this.#context.read(kinds.drain.key(member))?.body ?? null)
    return drain?.draining === true && drain.withVolumes === true
  }

  #heldFor(job: JobId, slot: number, names?: readonly string[]): PlacedVolume | undefined {
    let best: PlacedVolume | undefined
    for (const each of this.of(job, slot)) {
      if (!this.#counts(each) || names?.includes(each.body.name) === false) continue
      if (best === undefined || this.#compare(each, best) < 0) best = each
    }
    return best
  }

  /** The better volume comes first. The record of an absent node only shows that its volume was in use back then. */
  #compare(a: PlacedVolume, b: PlacedVolume): number {
    const isFree = ({ member, body }: PlacedVolume): number =>
      Number(body.allocation === null || !isPresent(this.#context.stateOf(member)))
    const isNew = ({ body }: PlacedVolume): number =>
      Number(!body.isUsed) + Number(!mayHaveData(body))
    return (
      isNew(a) - isNew(b) ||
      generationOf(b.body) - generationOf(a.body) ||
      isFree(a) - isFree(b) ||
      b.stamp - a.stamp ||
      compareText(a.member, b.member)
    )
  }

  #refreshDeletion(key: string): JobId | undefined {
    const [member, id] = kinds.volumeDeletion.idsOf(key)
    const volume = kinds.volume.key(member, id)
    const owner = this.#all.get(volume)?.body.job
    if (this.hasDeletion(member, id, owner)) this.#deleted.add(volume)
    else this.#deleted.delete(volume)
    return owner
  }

  #refreshRestore(key: string): JobId {
    const [job] = kinds.restore.idsOf(key)
    const restore = kinds.restore.read(this.#context.read(key)?.body ?? null)
    if (restore === undefined) this.#restores.delete(job)
    else this.#restores.set(job, restore)
    return job
  }

  /** The host takes it off the list, and that change leads to the next one. */
  #firstRemovedButHeld(): PlacedVolume | undefined {
    const keys = this.removedBy(this.#context.self).map((id) =>
      kinds.volume.key(this.#context.self, id),
    )
    return keys.flatMap((key) => (this.#context.read(key)?.body && this.#all.get(key)) || [])[0]
  }

  #refreshCheckpoint(key: string): JobId | undefined {
    const [member, name] = kinds.volumeCheckpoint.idsOf(key)
    const id = name.split('@')[0]!
    const owner = this.#all.get(kinds.volume.key(member, id))?.body.job
    // Only a restore waits for the checkpoints of other nodes.
    if (member !== this.#context.self)
      return owner !== undefined && this.#restores.has(jobOfOwner(owner)) ? owner : undefined
    const keys = this.checkpointKeys(id).filter((each) => each !== key)
    if (this.#context.read(key)?.body) keys.push(key)
    if (keys.length > 0) this.#checkpoints.set(id, keys)
    else this.#checkpoints.delete(id)
    return owner
  }

  #refreshWish(key: string): JobId | undefined {
    const volume = kinds.volume.key(...kinds.volumeMove.idsOf(key))
    const wish = kinds.volumeMove.read(this.#context.read(key)?.body ?? null)
    if (wish === undefined) this.#wishes.delete(volume)
    else this.#wishes.set(volume, wish.to)
    return this.#all.get(volume)?.body.job
  }

  /** One that has gone to another node stands for the other one, until the record of that has come. */
  #counts(placed: PlacedVolume): boolean {
    const { member, body } = placed
    if (isHandedOver(body)) {
      const { to, as, stage } = body.move!
      if (stage === 'past' || this.#context.read(kinds.volume.key(to, as))) return false
      return !this.wasRemoved(to, as)
    }
    return mayHaveData(body) || isPresent(this.#context.stateOf(member))
  }

  #index(job: JobId, key: string, isThere: boolean): void {
    const keys = new Set(this.#byJob.get(job))
    if (isThere) keys.add(key)
    else keys.delete(key)
    if (keys.size > 0) this.#byJob.set(job, keys)
    else this.#byJob.delete(job)
    if (!isStaged(job)) return
    if (keys.size > 0) this.#staging.add(jobOfOwner(job))
    else this.#staging.delete(jobOfOwner(job))
  }
}

function isOfSlot(body: VolumeBody, slot: number, name: string): boolean {
  return body.slot === slot && body.name === name && !body.isOfNode
}
