/**
 * The volumes on this node. An allocation takes those of its slot, or new ones, and gives them back when surely none of
 * its tasks runs any more. So no two allocations ever use one volume.
 */

import {
  type AllocationId,
  type JobId,
  type MemberId,
  type Millis,
  millisOf,
} from '../../base/id.ts'
import { invariant } from '../../base/invariant.ts'
import { isPresent } from '../../base/member-state.ts'
import { SparseMap, SparseSet } from '../../base/sparse.ts'
import type { Value } from '../../base/value.ts'
import type { EffectSink, TaskVolume } from '../../contract/effect.ts'
import type { VolumeMeasured } from '../../contract/event.ts'
import { type AllocationBody, hasDoneItsWork, type TaskStatus } from '../../records/allocation.ts'
import { handoffTaskOf } from '../../records/job/handoff.ts'
import { type JobSpec, stablePortNames } from '../../records/job/job.ts'
import { add, type Resources } from '../../records/job/resources.ts'
import {
  hasKeptVolumes,
  hasVolumesOf,
  keptVolumes,
  type SharedVolume,
  sharedVolumes,
  spaceOf,
  type VolumeSpec,
} from '../../records/job/volume.ts'
import { kinds } from '../../records/kinds.ts'
import type { Reason } from '../../records/reasons.ts'
import { isStaged, jobOfOwner, type RestoreBody, stagingOwner } from '../../records/restore.ts'
import {
  awaitsHandoff,
  excessOf,
  generationOf,
  type ImportedVolume,
  includes,
  isHandedOver,
  mayHaveData,
  needsDirectory,
  obstacleOf,
  rollbackReason,
  type VolumeBody,
  type VolumeCopy,
  volumeIdOf,
} from '../../records/volume.ts'
import { volumeIsElsewhere, volumeIsNotCreated } from '../fit/feasibility.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Volumes } from '../state/volumes.ts'
import { Checkpoints, joinRevisions } from './checkpoints.ts'
import { Removals } from './removals.ts'
import {
  firstVolumeOf,
  isBusy,
  ownedBy,
  progressOf,
  restoreHold,
  restoringReason,
} from './restore.ts'
import { mayCreate } from './shared-volumes.ts'

/** A missing record may also be one whose tombstone has expired. So the wait for it is a small part of that time. */
const waitsPerTombstone = 24

type Slot = Pick<AllocationBody, 'job' | 'slot'>

export interface OwnVolume {
  readonly id: string
  readonly body: VolumeBody
}

/** The volumes of an allocation: their ids by their names in the job. */
export interface TakenVolumes {
  readonly ids: { readonly [name: string]: string }
  /** At least one of them may have something in it, so no `prepare` task may run. */
  readonly arePrepared: boolean
}

/** The allocations of this member that have not ended. */
interface Users {
  readonly committed: Resources
  runners(): Iterable<{ readonly body: AllocationBody; readonly spec: JobSpec | undefined }>
}

export class OwnVolumes {
  readonly removals: Removals
  readonly checkpoints: Checkpoints
  readonly #context: PlacementContext
  readonly #known: Volumes
  readonly #roster: Users
  readonly #successorWaitMs: Millis
  /** As this member has written them, since an admission has to count what was admitted a moment ago. */
  readonly #volumes = new SparseMap<string, VolumeBody>()
  /** The jobs whose superfluous volumes stay until a peer has checked the disk. */
  readonly #unchecked = new SparseSet<JobId>()

  constructor(context: PlacementContext, known: Volumes, roster: Users, tombstoneTtlMs: Millis) {
    this.#successorWaitMs = Math.ceil(tombstoneTtlMs / waitsPerTombstone)
    this.#context = context
    this.#roster = roster
    this.#known = known
    this.checkpoints = new Checkpoints(context, known)
    this.removals = new Removals(context)
  }

  get isEmpty(): boolean {
    return this.#volumes.size === 0
  }

  all(): OwnVolume[] {
    return [...this.#volumes].map(([id, body]) => ({ id, body }))
  }

  /** Takes up the volumes that the journal has. */
  restore(now: Millis): void {
    this.checkpoints.start(now)
    for (const { id, member, body } of this.#known.all())
      if (member === this.#context.self) this.#volumes.set(id, body)
    for (const [id, body] of this.#volumes)
      if (this.checkpoints.isMissing(id, body)) this.write(id, body)
  }

  /** The last agent may have stored a request about a volume, and ended before it acted on it. */
  reviewAll(now: Millis, out: EffectSink): void {
    for (const job of new Set(this.all().map(({ body }) => body.job))) this.review(job, now, out)
  }

  /** Frees the volumes whose records name an allocation that is gone. A lost write can cause that. */
  freeUnheld(mayRun: (id: AllocationId) => boolean): void {
    if (this.isEmpty) return
    const present = new Set([...this.#roster.runners()].map(({ body }) => body.id))
    for (const [id, { isReserved: _, ...body }] of this.#volumes) {
      const { allocation } = body
      if (allocation === null || present.has(allocation) || mayRun(allocation)) continue
      this.write(id, { ...body, allocation: this.#nextUserOf(id, allocation) })
    }
  }

  /** What the allocations take of this node, and all its volumes, whether they are in use or not. */
  get committed(): Resources {
    const { committed } = this.#roster
    return this.#volumes.size === 0
      ? committed
      : add(committed, spaceOf([...this.#volumes.values()]))
  }

  /** Whether a volume of the slot is here. */
  holds(spec: JobSpec, slot: Slot): boolean {
    return [...this.#heldFor(spec, slot)].some(([, body]) => !body.isOfNode)
  }

  /** What the volumes take that are here already, and that an allocation of the slot would use. */
  heldBy(spec: JobSpec, slot: Slot): Resources {
    return spaceOf([...this.#heldFor(spec, slot)].map(([, body]) => body))
  }

  /** Returns the stable ports that the last allocation of the slot had, if its volumes are here. */
  portsOf(spec: JobSpec, slot: Slot): AllocationBody['ports'] {
    const own = [...this.#heldFor(spec, slot)].filter(([, body]) => !body.isOfNode)
    return Object.assign({}, ...own.map(([, body]) => body.ports))
  }

  /** Returns why an allocation of the slot cannot use its volumes here now, or undefined if it can. */
  refusal(spec: JobSpec, slot: Slot, now: Millis): Reason | undefined {
    if (spec.volumes === undefined) return undefined
    if (this.#awaitsRestore(spec, slot)) return restoringReason
    const [ofShared] = sharedVolumes(spec).flatMap(
      (each) => this.#refusalToShare(each, spec, slot) ?? [],
    )
    if (ofShared !== undefined || !hasKeptVolumes(spec)) return ofShared
    for (const [id, body] of this.#heldFor(spec, slot)) {
      const { allocation, name, move } = body
      if (allocation !== null && !this.#isOnlyShared(body))
        return { code: 'volume-in-use', message: `volume: ${allocation} still uses ${name}` }
      if (move !== undefined)
        return { code: 'volume-moving', message: `volume: ${name} is being copied to another node` }
      const size = spec.volumes?.find((each) => each.name === name)?.size ?? body.size
      const obstacle = obstacleOf(id, body, size)
      if (obstacle !== undefined) return obstacle
    }
    // The steward may not know yet that the data is on its way to this node.
    if (hasVolumesOf('slot', spec) && this.#known.areMoving(slot.job, slot.slot))
      return {
        code: 'volume-moving',
        message: 'volume: the volume of the instance is being copied from one node to another',
      }
    const awaited = this.#awaitedSuccessor(spec, slot, now)
    if (awaited !== undefined)
      return {
        code: 'volume-unknown',
        message: `volume: the record of ${awaited} has not arrived yet`,
      }
    // A system job has the same slot on each node.
    const isAnywhere = spec.type === 'system' || !hasVolumesOf('slot', spec)
    const holder = isAnywhere ? undefined : this.#known.holderOf(slot.job, slot.slot, spec)
    if (holder === undefined) return undefined
    if (holder === this.#context.self) return this.#refusalToSplit(spec, slot)
    // For how long it has to be gone is up to the steward.
    const isLost = !isPresent(this.#context.stateOf(holder))
    return isLost && this.#known.canLeave(spec, slot.slot)
      ? this.#refusalToSplit(spec, slot)
      : volumeIsElsewhere
  }

  /** The record of a restore may arrive late. So an instance with a staged volume does not begin with an empty one. */
  #awaitsRestore(spec: JobSpec, { job, slot }: Slot): boolean {
    const owners = [job, ...sharedVolumes(spec).map(({ sharedAs }) => sharedAs)]
    if (owners.some((owner) => restoreHold(this.#known, owner))) return true
    const isStaged = ownedBy(this.#known, stagingOwner(job)).some(({ body }) => body.slot === slot)
    return isStaged && !ownedBy(this.#known, job).some(({ body }) => body.slot === slot)
  }

  #refusalToShare(volume: SharedVolume, spec: JobSpec, { slot }: Slot): Reason | undefined {
    const { name, size, sharedAs } = volume
    const holder = this.#known.sharedHolderOf(volume)
    if (holder !== undefined && holder !== this.#context.self) return volumeIsElsewhere
    const [id, body] = this.#sharedHere(volume, spec) ?? []
    if (body?.move !== undefined || this.#known.areMoving(sharedAs, 0))
      return { code: 'volume-moving', message: `volume: ${name} is being copied to another node` }
    if (body !== undefined) return obstacleOf(id!, body, Math.max(size, body.size))
    return holder === undefined && mayCreate(volume, spec, slot) ? undefined : volumeIsNotCreated
  }

  #sharedHere({ name, sharedAs }: SharedVolume, spec: JobSpec): [string, VolumeBody] | undefined {
    const ofOwner = [...this.#heldFor({ ...spec, volumes: [] }, { job: sharedAs, slot: 0 })]
    return ofOwner.find(([, body]) => body.name === name)
  }

  /** Whether no instance has the volume to itself. Such an instance is always the one that the record names. */
  #isOnlyShared({ isShared, allocation, name }: VolumeBody): boolean {
    const user = isShared && [...this.#roster.runners()].find(({ body }) => body.id === allocation)
    return user ? sharedVolumes(user.spec ?? {}).some((each) => each.name === name) : false
  }

  /** The id of a volume that has the data of the slot, if only the record of one that was left behind tells of it. */
  #awaitedSuccessor(spec: JobSpec, { job, slot }: Slot, now: Millis): string | undefined {
    if (spec.type === 'system' || !hasVolumesOf('slot', spec)) return undefined
    for (const { id, member, body } of this.#known.ofJob(job)) {
      const { successor, leftBehindAt = 0 } = body
      if (successor === undefined || body.slot !== slot || body.isOfNode) continue
      if (this.#context.read(kinds.volume.key(successor.member, successor.volume))) continue
      if (this.#known.wasRemoved(successor.member, successor.volume)) continue
      if (this.#known.isDeleted(member, id) || this.#known.isSuperseded(body)) continue
      if (now < this.#context.toNow(leftBehindAt) + this.#successorWaitMs) return successor.volume
    }
    return undefined
  }

  /** Some volumes of the slot are here or lost. Another one must not begin anew while another node has its data. */
  #refusalToSplit(spec: JobSpec, slot: Slot): Reason | undefined {
    const here = [...this.#heldFor(spec, slot)].map(([, body]) => body.name)
    const apart = this.#known.keptElsewhere(spec, slot.slot, here)
    if (apart === undefined) return undefined
    return {
      code: 'volume-elsewhere',
      message: `volume: ${apart.id} is on another node than the other volumes of the instance`,
    }
  }

  /** Returns why the allocation has to stop, if one of its volumes was given up, rolled back or is being restored. */
  stopReason({ volumes }: AllocationBody): Reason | undefined {
    if (volumes === undefined) return undefined
    for (const id of Object.values(volumes)) {
      const body = this.#volumes.get(id)
      const isGone = body !== undefined && (isHandedOver(body) || body.leftBehindAt !== undefined)
      if (isGone || this.#known.isGivenUp(this.#context.self, id))
        return { code: 'volume-abandoned', message: `volume ${id} was replaced or deleted` }
      if (body?.isRolledBack) return rollbackReason(id, body.copy !== undefined)
      if (body && restoreHold(this.#known, body.job)) return restoringReason
    }
    return undefined
  }

  /**
   * After a network partition the slot may have a second volume, whose instance has stopped. The one that goes on takes
   * its place for good, so the slot never changes back, and people hear of it.
   */
  supersedeRivals({ volumes, healthy }: AllocationBody, spec: JobSpec, now: Millis): void {
    if (volumes === undefined || !healthy || spec.type === 'system') return
    for (const id of Object.values(volumes)) {
      const body = this.#volumes.get(id)
      if (!body?.isUsed || body.isOfNode || body.job !== spec.id) continue
      if (this.#known.isDeleted(this.#context.self, id)) continue
      const rival = this.#known.rivalOf(id, body)
      if (rival === undefined) continue
      const follows = {
        member: rival.member,
        volume: rival.id,
        at: millisOf(this.#context.stamp(now)),
        copiedAt: body.follows?.copiedAt ?? null,
        generation: generationOf(body) + 1,
      }
      this.write(id, { ...body, follows })
    }
  }

  /** The allocation has the volumes that this returns from now on. */
  take(
    allocation: AllocationId,
    spec: JobSpec,
    { job, slot }: Slot,
    now: Millis,
  ): TakenVolumes | undefined {
    if (!hasKeptVolumes(spec) && sharedVolumes(spec).length === 0) return undefined
    const all = [...this.#heldFor(spec, { job, slot })]
    const ids: { [name: string]: string } = {}
    let arePrepared = false
    for (const volume of keptVolumes(spec)) {
      const { name, size } = volume
      const isOfNode = volume.keep === 'node'
      const [id, body] = all.find(
        ([, each]) => each.name === name && (each.isOfNode ?? false) === isOfNode,
      ) ?? [volumeIdOf(allocation, name), undefined]
      const isFree = !body?.allocation || this.#isOnlyShared(body)
      invariant(isFree && !body?.move, 'two allocations were to use one volume')
      const isNew = body === undefined && !isOfNode && spec.type !== 'system'
      const before = body ?? (isNew ? this.#beginningOf(volume, { job, slot }, now) : undefined)
      const isUsed = before?.isUsed ?? false
      const isOfSystemJob = spec.type === 'system'
      const needsHandoff = !isOfNode && !isOfSystemJob && handoffTaskOf(spec) !== undefined
      const owner = {
        job,
        slot,
        ...(isOfNode && { isOfNode }),
        ...((isOfSystemJob || before?.isOfSystemJob) && { isOfSystemJob }),
        ...((needsHandoff || before?.needsHandoff) && { needsHandoff }),
      }
      const reserved = volume.isReserved && { isReserved: true }
      this.write(id, { ...before, ...owner, ...reserved, name, size, allocation, isUsed })
      arePrepared ||= isUsed || before?.isPrepared === true
      ids[name] = id
    }
    for (const volume of sharedVolumes(spec)) {
      const [id, body] = this.#share(volume, spec, allocation, now)
      arePrepared ||= mayHaveData(body)
      ids[volume.name] = id
    }
    return { ids, arePrepared }
  }

  #share(
    volume: SharedVolume,
    spec: JobSpec,
    user: AllocationId,
    now: Millis,
  ): [string, VolumeBody] {
    const { name, size, sharedAs: job } = volume
    const [id, before] = this.#sharedHere(volume, spec) ?? [
      volumeIdOf(user, name),
      {
        job,
        slot: 0,
        name,
        size,
        isUsed: false,
        allocation: null,
        ...this.#beginningOf(volume, { job, slot: 0 }, now),
      },
    ]
    const body = { ...before, isShared: true, allocation: before.allocation ?? user }
    if (!before.isShared || before.allocation === null) this.write(id, body)
    return [id, body]
  }

  /** What a new volume has of the one that the slot has lost, if there was one. */
  #beginningOf(
    spec: VolumeSpec,
    { job, slot }: Slot,
    now: Millis,
  ): Partial<VolumeBody> | undefined {
    const last = this.#known.lastOf(job, slot, spec.name)
    if (last === undefined) return undefined
    const { member, id: volume, body } = last
    // A recovery is only complete once an instance has been healthy with the snapshot.
    const isRecovering = body.beginsWith !== undefined && !body.isUsed
    const isRecovered = isRecovering || this.#known.isDeleted(member, volume)
    const isCopied = isRecovered || this.#known.onLostOf(job, spec) !== 'new'
    const copy = isCopied ? this.#known.copyOf(last) : undefined
    const at = millisOf(this.#context.stamp(now))
    const generation = generationOf(body) + 1
    const follows = { member, volume, at, copiedAt: copy?.at ?? null, generation }
    // Until it has a copy of its own, that one is also the newest of what is in it.
    return { follows, ...(copy && { copy, beginsWith: copy.archives, isPrepared: true }) }
  }

  /** Notes what the allocation has done with its volumes. This is on the disk before a task can begin that needs it. */
  noteUse({ id, volumes, tasks, healthy }: AllocationBody): void {
    if (volumes === undefined) return
    const isPrepared = arePrepared(tasks)
    const isRunning = tasks.some(({ state }) => state === 'running')
    for (const volume of Object.values(volumes)) {
      const body = this.#volumes.get(volume)
      if (body === undefined || (body.allocation !== id && !body.isShared)) continue
      const isNewUse = !body.isPrepared || (isRunning && !this.checkpoints.hasRevised(body))
      if ((healthy && !body.isUsed) || (isPrepared && isNewUse))
        this.write(volume, { ...body, isUsed: body.isUsed || healthy, isPrepared: true })
    }
  }

  /** The removal of the instance has finished, or a user has skipped it. */
  noteRemoval({ volumes = {} }: AllocationBody): void {
    for (const id of Object.values(volumes)) {
      const body = this.#volumes.get(id)
      if (body?.needsHandoff) this.write(id, { ...body, needsHandoff: false, isInRemoval: false })
    }
  }

  /** Records whether a running instance has a removal to finish or to cancel. */
  noteHandoff({ volumes = {}, handoff }: AllocationBody): void {
    const isInRemoval = handoff !== undefined && handoff.action !== 'restart'
    for (const id of Object.values(volumes)) {
      const body = this.#volumes.get(id)
      if (body?.needsHandoff && (body.isInRemoval ?? false) !== isInRemoval)
        this.write(id, { ...body, isInRemoval })
    }
  }

  isInRemoval({ volumes = {} }: AllocationBody): boolean {
    return Object.values(volumes).some((id) => this.#volumes.get(id)?.isInRemoval)
  }

  /** The slots over the count whose volumes are here, and whose removal has not finished. */
  slotsToRemove(spec: JobSpec, count: number): number[] {
    if (this.isEmpty || count === 0 || handoffTaskOf(spec) === undefined) return []
    const surplus = [...this.#volumes.values()].filter(
      ({ job, slot }) => job === spec.id && slot >= count,
    )
    const names = keptVolumes(spec).map(({ name }) => name)
    const isOpen = (slot: Slot): boolean =>
      [...this.#heldFor(spec, slot)].some(
        ([, body]) => names.includes(body.name) && awaitsHandoff(body),
      )
    return [...new Set(surplus.filter(isOpen).map(({ slot }) => slot))]
  }

  /** Returns the volumes as the tasks of the allocation get them, those that go with it, too. */
  forTasks(spec: JobSpec | undefined, body: AllocationBody): readonly TaskVolume[] | undefined {
    return spec?.volumes?.map(({ name, size, keep, directories, path = `/volumes/${name}` }) => {
      const id = body.volumes?.[name] ?? null
      const held = id === null ? undefined : this.#volumes.get(id)
      const isUsed = held !== undefined && needsDirectory(held)
      const beginsWith = held?.beginsWith
      const inMemory = keep === 'memory' && { inMemory: size }
      const content = { ...(beginsWith && { beginsWith }), ...(directories && { directories }) }
      return { name, id, path, isUsed, ...content, ...inMemory }
    })
  }

  /** What somebody has put into a volume is data, also if no instance was ever healthy with it. */
  noteRestore(id: string, owner?: ImportedVolume): void {
    const held: VolumeBody | undefined =
      this.#volumes.get(id) ?? (owner && { ...owner, allocation: null, isUsed: true })
    if (held === undefined) return
    const { isRolledBack: _, ...body } = held
    this.write(id, { ...body, isUsed: true, isPrepared: true })
  }

  noteCopy(id: string, outcome: VolumeCopy | { readonly failure: string }): void {
    const body = this.#volumes.get(id)
    if (body === undefined || body.isRolledBack) return
    const { copyFailure, ...copied } = body
    if (!('failure' in outcome)) {
      this.checkpoints.noteCopy(id, outcome)
      return this.write(id, { ...copied, copy: outcome })
    }
    const failure = outcome.failure.slice(0, 512)
    if (failure !== copyFailure) this.write(id, { ...copied, copyFailure: failure })
  }

  /**
   * Others hear of it when it is more than the size for the first time, or has changed by more than 2 %. Returns why
   * the volume may not be used now, if it takes room that this node does not have.
   */
  noteSize({ volume: id, used, isDiskShort }: VolumeMeasured): Reason | undefined {
    const body = this.#volumes.get(id)
    if (body === undefined) return undefined
    const { size, used: told = 0, isTooFull: wasTooFull = false, ...rest } = body
    const isTooFull = isDiskShort && used > size
    const isNews = used > size !== told > size || Math.abs(used - told) * 50 > told
    const measured = { ...rest, size, used, ...(isTooFull && { isTooFull }) }
    if (isNews || isTooFull !== wasTooFull) this.write(id, measured)
    return excessOf(measured, size)
  }

  /** The allocation that uses the volume now. */
  userOf(id: string): AllocationId | undefined {
    return this.#volumes.get(id)?.allocation ?? undefined
  }

  /** None of the allocation's tasks runs any more. */
  giveBack(
    { id, volumes = {}, ports, tasks }: AllocationBody,
    spec: JobSpec | undefined,
    out: EffectSink,
  ): void {
    const names = spec === undefined ? [] : stablePortNames(spec)
    const stable = Object.entries(ports).filter(([name]) => names.includes(name))
    const kept = stable.length > 0 && { ports: Object.fromEntries(stable) }
    for (const volume of Object.values(volumes)) {
      const body = this.#volumes.get(volume)
      if (body?.allocation !== id) continue
      const { isReserved: _, ...counted } = body
      const allocation = body.isShared ? this.#nextUserOf(volume, id) : null
      this.write(volume, { ...counted, allocation, ...kept })
      // Another instance may have written to it meanwhile.
      const mayBeEmpty = !(body.isShared && mayHaveData(body))
      this.#removeUnwanted(volume, out, mayBeEmpty && isStillEmpty(volume, body, { id, tasks }))
    }
    // Their room is given to others from now on, so they cannot stay as long as the logs do.
    for (const { name, keep } of spec?.volumes ?? [])
      if (keep === 'memory' || keep === 'none')
        out.push({ type: 'remove-volume', volume: `${id}.${name}` })
  }

  #nextUserOf(volume: string, leaving: AllocationId): AllocationId | null {
    for (const { body } of this.#roster.runners())
      if (body.id !== leaving && Object.values(body.volumes ?? {}).includes(volume)) return body.id
    return null
  }

  /** Removes the volumes of the job that nobody wants, and passes on those that are given away, unless they are in use. */
  review(job: JobId, now: Millis, out: EffectSink): void {
    for (const { id, member, body } of this.#known.ofJob(job))
      if (member === this.#context.self) this.#mergeLostRecord(id, body, now)
    for (const [id, body] of this.#volumes) if (body.job === job) this.#detectRollback(id, now)
    for (const [id, body] of this.#volumes) if (body.job === job) this.#acceptRollback(id, body)
    for (const [id, body] of this.#volumes) if (body.job === job) this.#leaveBehind(id, body, now)
    for (const [id, body] of this.#volumes) if (body.job === job) this.#removeUnwanted(id, out)
    for (const [id, body] of this.#volumes) if (body.job === job) this.#giveAway(id, body)
    for (const [id, body] of this.#volumes) if (body.job === job) this.#acceptCancellation(id, body)
    this.#advanceRestore(jobOfOwner(job))
    this.#advanceCancellation(jobOfOwner(job), out)
  }

  #advanceRestore(job: JobId): void {
    const restore = this.#known.restoreOf(job)
    if (restore === undefined) return
    const { step, swapped } = progressOf(this.#known, job, restore)
    if (step === 'swapping' && this.#maySwap(job, restore)) this.#swap(job, restore)
    if (step === 'done' && swapped.some(({ member }) => member === this.#context.self))
      this.#endRestore(job)
  }

  #maySwap(job: JobId, restore: RestoreBody): boolean {
    const first = firstVolumeOf(this.#known, job, restore)
    if (first === undefined) return false
    if (first.member !== this.#context.self)
      return first.body.job === job && this.#known.isDurable(first)
    const own = this.#volumes.get(first.id)
    return own !== undefined && !own.isCancelled
  }

  /** After the swap it is too late, and the restore finishes. */
  #acceptCancellation(id: string, body: VolumeBody): void {
    const isAsked = this.#takeRequest(kinds.restoreCancellation.key(this.#context.self, id))
    if (isAsked && isStaged(body.job)) this.write(id, { ...body, isCancelled: true })
  }

  /** The first volume goes last, because its record has the decision. */
  #advanceCancellation(job: JobId, out: EffectSink): void {
    const restore = this.#known.restoreOf(job)
    if (restore === undefined) return
    const { step, awaited } = progressOf(this.#known, job, restore)
    if (step !== 'cancelling') return
    const first = firstVolumeOf(this.#known, job, restore)!
    if (!this.#known.isDurable(first)) return
    const isLast = awaited.every(({ member }) => member === this.#context.self)
    if (isLast) this.#endRestore(job)
    for (const { id } of awaited)
      if (this.#volumes.has(id) && (isLast || id !== first.id)) this.#removeUnwanted(id, out, true)
  }

  #endRestore(job: JobId): void {
    this.#takeRequest(kinds.restore.key(job))
  }

  /** Removes a record that a user has written. Returns whether there was one. */
  #takeRequest(key: string): boolean {
    const asked = this.#context.read(key)
    if (!asked?.body) return false
    this.#context.expire([key], asked.stamp)
    return true
  }

  /** The new volumes are written first, so that no other node sees an instance without any. */
  #swap(job: JobId, { volumes, previous }: RestoreBody): void {
    const own = this.all()
    const old = own.filter(({ id, body }) => body.job === job && !volumes.includes(id))
    if (old.some(isBusy)) return
    for (const { id, body } of own) {
      if (body.job !== stagingOwner(job) || !volumes.includes(id)) continue
      const { ports, isOfSystemJob } = old.find((each) => each.body.slot === body.slot)?.body ?? {}
      this.write(id, {
        ...body,
        job,
        ...(ports && { ports }),
        ...(isOfSystemJob && { isOfSystemJob }),
      })
    }
    for (const { id, body } of old) {
      const { ports: _, ...rest } = body
      this.write(id, { ...rest, job: previous })
    }
  }

  /** Others may tell of a record that this member has lost with its last writes. Its revisions are not of this disk. */
  #mergeLostRecord(id: string, told: VolumeBody, now: Millis): void {
    const own = this.#volumes.get(id)
    // An earlier review in this step may have removed it.
    if (!own && !this.#context.read(kinds.volume.key(this.#context.self, id))?.body) return
    const { revisions: _, ...body } = told
    if (own === undefined) this.write(id, { ...body, allocation: null })
    else if (!includes(own, told) || (body.allocation !== null && own.allocation === null))
      this.write(id, merged(own, body))
    this.#detectRollback(id, now)
  }

  /** The record returns to what the cluster knew, with the newer snapshot. The old data is never deleted. */
  #detectRollback(id: string, now: Millis): void {
    const own = this.#volumes.get(id)!
    const lost = this.checkpoints.lostBy(id, own)
    const written = this.#context.read(kinds.volume.key(this.#context.self, id))
    const isListed = this.checkpoints.takeRemoval(id)
    if (lost.length === 0 && !isListed && (written?.body || !mayHaveData(own))) return
    const isRemoved = isListed || written?.body === null
    const { move: lostMove, ...newest } = lost[0]?.volume ?? own
    const move = lostMove && isHandedOver({ move: lostMove }) ? lostMove : own.move
    this.write(id, {
      ...newest,
      ...(move && { move }),
      ...(isRemoved && { leftBehindAt: millisOf(this.#context.stamp(now)) }),
      allocation: own.allocation,
      revisions: joinRevisions([own, ...lost.map(({ volume }) => volume)]),
      isRolledBack: true,
    })
  }

  #acceptRollback(id: string, { isRolledBack, ...body }: VolumeBody): void {
    const isAsked = this.#takeRequest(kinds.volumeAcceptance.key(this.#context.self, id))
    if (isAsked && isRolledBack) this.write(id, body)
  }

  /** Returns true if it may have written records. */
  settle(now: Millis, out: EffectSink): boolean {
    const isChecked = this.#unchecked.size > 0 && this.#isDiskCurrent
    if (isChecked) {
      for (const job of this.#unchecked) this.review(job, now, out)
      this.#unchecked.clear()
    }
    const hasDeleted = this.#deleteStandIns()
    return this.checkpoints.settle((id) => this.#volumes.get(id), now) || isChecked || hasDeleted
  }

  /** A stand-in would bring a removed volume back once its tombstone has expired or was dropped. */
  #deleteStandIns(): boolean {
    const { obsoleteStandIns } = this.#known
    if (obsoleteStandIns.size === 0 || !this.#isDiskCurrent) return false
    const keys = [...obsoleteStandIns].filter((key) => this.#context.read(key)?.body)
    for (const key of keys) this.#context.write(key, null)
    return keys.length > 0
  }

  get #isDiskCurrent(): boolean {
    return (this.#context.disk?.().disk ?? 'current') === 'current'
  }

  /** Ends a recovery. The volume may have writes that its copy lacks, so it stays until somebody deletes it. */
  #leaveBehind(id: string, body: VolumeBody, now: Millis): void {
    const { self } = this.#context
    if (!this.#known.isKept(self, id) || !this.#canLetGo(id, body)) return
    const { copy: _, copyFailure: __, ...rest } = body
    const next = this.#known.successorOf(body)
    const successor = next && { successor: { member: next.member, volume: next.id } }
    this.write(id, { leftBehindAt: millisOf(this.#context.stamp(now)), ...successor, ...rest })
    this.removals.endDeletion(id)
  }

  /** Whether no instance, move or recovery needs the volume any more. */
  #canLetGo(id: string, body: VolumeBody): boolean {
    if (body.allocation !== null || (body.move !== undefined && !isOver(body))) return false
    // Its record tells from which copy the slot continues.
    const isRecovering =
      body.leftBehindAt === undefined && this.#known.isRecovered(this.#context.self, id)
    return !isRecovering || this.#known.isSuperseded(body)
  }

  /** The gift is dropped in any case, so that it cannot take effect much later, when nobody expects it. */
  #giveAway(id: string, { ports: _, leftBehindAt: __, successor: ___, ...body }: VolumeBody): void {
    const key = kinds.volumeGift.key(this.#context.self, id)
    const asked = this.#context.read(key)
    const job = kinds.volumeGift.read(asked?.body ?? null)?.job
    if (job === undefined) return
    this.#context.expire([key], asked!.stamp)
    if (body.allocation === null && body.move === undefined) this.write(id, { ...body, job })
  }

  #removeUnwanted(id: string, out: EffectSink, isDisposable = false): void {
    const { self } = this.#context
    const body = this.#volumes.get(id)
    const isDeleted = this.#known.hasDeletion(self, id, body?.job)
    if (!isDeleted) this.removals.endDeletion(id)
    if (body === undefined || !this.#canLetGo(id, body) || this.#known.isKept(self, id)) return
    if (!isDeleted && !isDisposable) {
      if (!this.#isSuperfluous(body)) return
      // The record may be from an old disk, and the volume may have been used or given away since.
      if (mayHaveData(body) && !this.#isDiskCurrent) return void this.#unchecked.add(body.job)
    }
    this.#volumes.delete(id)
    this.checkpoints.noteRemoval(id, body)
    this.removals.remove(id, out)
  }

  /**
   * The slot has its volumes on another node, and nothing is in the one here that would be missed: no task was started
   * on it, or it was to take the place of a lost one and no instance was healthy with it.
   */
  #isSuperfluous(body: VolumeBody): boolean {
    const { job, slot, name, isUsed, isOfNode, follows, leftBehindAt } = body
    if (isUsed || isOfNode || leftBehindAt !== undefined) return false
    const isElsewhere = (member: MemberId | undefined) =>
      member !== undefined && member !== this.#context.self
    if (!isElsewhere(this.#known.holderOf(job, slot))) return false
    if (!mayHaveData(body)) return true
    return follows !== undefined && isElsewhere(this.#known.lastOf(job, slot, name)?.member)
  }

  /** All volumes that the slot can use, and those of the node that the job uses. */
  *#heldFor(spec: JobSpec, { job, slot }: Slot): Iterable<[string, VolumeBody]> {
    const ofNode = keptVolumes(spec).flatMap(({ keep, name }) => (keep === 'node' ? name : []))
    for (const [id, body] of this.#volumes) {
      const isFor = body.isOfNode ? ofNode.includes(body.name) : body.slot === slot
      if (body.job !== job || !isFor || isHandedOver(body) || this.#known.isOutdated(body)) continue
      if (!this.#known.isDeleted(this.#context.self, id) && !this.#isLeftBehind(id, body, spec))
        yield [id, body]
    }
  }

  /** Whether the slot has gone on with another volume, so that it must not come back to this one when that is lost. */
  #isLeftBehind(id: string, body: VolumeBody, spec: JobSpec): boolean {
    const { job, slot, name, isOfNode, allocation, follows } = body
    if (isOfNode || allocation !== null || spec.type === 'system') return false
    const last = this.#known.lastOf(job, slot, name)
    if (last === undefined || last.id === id || last.id === follows?.volume) return false
    const { self } = this.#context
    return last.member === self || this.#known.holderOf(job, slot, spec) !== self
  }

  /** Writes the record of a volume that is here, or has come here. */
  write(id: string, changed: VolumeBody): void {
    const body = this.checkpoints.revise(id, changed)
    this.#volumes.set(id, body)
    this.#context.write(kinds.volume.key(this.#context.self, id), body as unknown as Value)
  }
}

/** Keeps what only the lost record knows, above all that the volume has data. */
function merged(own: VolumeBody, { isReserved: _, move: __, ...lost }: VolumeBody): VolumeBody {
  const newer = lost.copy && lost.copy.at > (own.copy?.at ?? 0) && { copy: lost.copy }
  const prepared = lost.isPrepared && { isPrepared: true }
  return { ...lost, ...own, ...prepared, ...newer, isUsed: own.isUsed || lost.isUsed }
}

/** Another node has it, and what is left here is an old copy. */
function isOver({ move }: VolumeBody): boolean {
  return move?.stage === 'taken' || move?.stage === 'past'
}

function arePrepared(tasks: readonly TaskStatus[]): boolean {
  const hasBegun = ({ state, startedAt }: TaskStatus) => state === 'starting' || startedAt !== null
  return (
    tasks.some(hasBegun) && tasks.every((task) => task.role !== 'prepare' || hasDoneItsWork(task))
  )
}

/**
 * Whether the allocation has made the volume, and left nothing in it that would be missed: at most what a `prepare`
 * task has begun and not completed. If it were kept, its slot would have to come back to a node where it may be unable
 * to start.
 */
function isStillEmpty(
  volume: string,
  { name, isUsed, copy }: VolumeBody,
  { id, tasks }: Pick<AllocationBody, 'id' | 'tasks'>,
): boolean {
  const leftNothing = (task: TaskStatus) =>
    task.startedAt === null || (task.role === 'prepare' && !hasDoneItsWork(task))
  const isNew = volume === volumeIdOf(id, name) && !isUsed && copy === undefined
  return isNew && tasks.every(leftNothing)
}
