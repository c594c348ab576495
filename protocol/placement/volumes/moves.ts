/**
 * Takes volumes of this node to other nodes, because somebody wants that, or because the node is drained with its
 * volumes. All volumes of a slot go together:
 *
 * 1. Nothing uses them any more. Their records say that they are being copied, so no instance begins with them here.
 * 2. The driver copies them. Until that is done they are only here, and whatever fails, the slot goes on here.
 * 3. Their records say that they are handed over. This node never uses them again, whatever happens from now on. Only
 *    when that is on the disk does the other member hear of it (`volume-handover`), and then the slot may begin there.
 * 4. The other member has their records on its disk, too, and says so. What is left here is an old copy for people.
 *
 * So at any moment at most one node may use them, even if agents end between two steps or messages are lost. The
 * steward lets the slot's instance stop before, as in a roll-out.
 */

import { Deadlines } from '../../base/deadline.ts'
import { hashText, hex32 } from '../../base/hash.ts'
import type { EffectId, JobId, MemberId, Millis } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import { isSameContent, type Value } from '../../base/value.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { Event } from '../../contract/event.ts'
import { kinds } from '../../records/kinds.ts'
import { isHandedOver, type VolumeBody, type VolumeMove, volumeIdOf } from '../../records/volume.ts'
import { noStateRoom } from '../fit/feasibility.ts'
import type { PlacementContext } from '../state/context.ts'
import type { VolumeHandover, VolumeReceipt } from '../state/message.ts'
import type { Volumes } from '../state/volumes.ts'
import type { OwnVolume, OwnVolumes } from './own-volumes.ts'

/** A handover that is not answered is repeated after this time. */
const repeatMs = 2000
/** A node that could not take volumes is not tried again for so long. */
const avoidMs = 300_000
/** While a drained node has volumes that fit nowhere, a place is looked for again after this time. */
const lookMs = 30_000

export interface VolumeMovesInit {
  readonly context: PlacementContext
  readonly own: OwnVolumes
  readonly known: Volumes
  readonly lacksStateRoom: (member: MemberId) => boolean
  /** Where the volumes of a slot can go now that are here, or why they cannot go where somebody wants them. */
  readonly findPlace: (slot: SlotVolumes, now: Millis) => Place
}

export interface SlotVolumes {
  readonly job: JobId
  readonly slot: number
  /** Whether an allocation uses them. */
  readonly isUsed: boolean
  readonly avoids: (member: MemberId) => boolean
}

export interface Place {
  readonly to?: MemberId | undefined
  /** For a person. */
  readonly refusal?: string | undefined
}

export class VolumeMoves {
  readonly #init: VolumeMovesInit
  /** The volumes that each effect copies. */
  readonly #underWay = new SparseMap<EffectId, readonly string[]>()
  /** By member: until when it gets no volumes. */
  readonly #avoided = new SparseMap<MemberId, Millis>()
  /** By volume: when its handover is repeated. */
  readonly #repeatAt = new SparseMap<string, Millis>()
  readonly #deadlines = new Deadlines()
  #isTouched = true

  constructor(init: VolumeMovesInit) {
    this.#init = init
  }

  /** Something has changed that may let volumes go, or come. */
  touch(): void {
    this.#isTouched = true
  }

  deadline(): Millis | undefined {
    return this.#deadlines.next()
  }

  onDeadlines(now: Millis): void {
    for (const _ of this.#deadlines.due(now)) this.touch()
  }

  get hasWork(): boolean {
    return this.#isTouched && !this.#init.own.isEmpty
  }

  /** It is known by now which tasks run on this node. */
  review(now: Millis, out: EffectSink): void {
    this.#isTouched = false
    // The end of an agent interrupts a transfer. The move starts again below, if it is still wanted.
    for (const volume of this.#init.own.all())
      if (volume.body.move?.stage === 'copying' && !this.#isUnderWay([volume])) this.#keep([volume])
    const slots = new Map<string, OwnVolume[]>()
    for (const volume of this.#init.own.all()) {
      const { job, slot, isOfNode, move } = volume.body
      if (move?.stage === 'taken') this.#noteDeletionOf(volume, move)
      const isOld = move?.stage === 'taken' || move?.stage === 'past'
      if (isOfNode || isOld || this.#init.known.isOutdated(volume.body)) continue
      slots.set(`${slot} ${job}`, [...(slots.get(`${slot} ${job}`) ?? []), volume])
    }
    for (const volumes of slots.values()) {
      const gone = volumes.filter(({ body }) => isHandedOver(body))
      if (gone.length === 0) this.#reviewSlot(volumes, now, out)
      // An old disk can have handovers to several nodes.
      for (const offer of Map.groupBy(gone, ({ body }) => body.move!.to).values())
        if (now >= (this.#repeatAt.get(offer[0]!.id) ?? 0)) this.#offer(offer, now, out)
    }
  }

  /** Returns true if the event answers the copying of volumes. */
  onEvent(event: Event, now: Millis, out: EffectSink): boolean {
    if (event.type !== 'volumes-sent' && event.type !== 'effect-failed') return false
    const ids = this.#underWay.get(event.id)
    if (ids === undefined) return false
    this.#underWay.delete(event.id)
    this.touch()
    const { own, known, context, lacksStateRoom } = this.#init
    const volumes = own.all().filter(({ id, body }) => ids.includes(id) && !isHandedOver(body))
    if (volumes.length === 0) return true
    if (event.type === 'effect-failed') this.#giveUp(volumes, event.detail, now)
    // The slot may have gone on without it, and must not get it back under another id.
    else if (volumes.some(({ id, body }) => body.isRolledBack || known.isGivenUp(context.self, id)))
      this.#keep(volumes)
    // A handover cannot be undone, and a full node would not accept it.
    else if (lacksStateRoom(volumes[0]!.body.move!.to))
      this.#giveUp(volumes, noStateRoom.message, now)
    else this.#offer(volumes, now, out)
    return true
  }

  /** Another node has copied the volumes to this one, and will not use them again. */
  onHandover(from: MemberId, { volumes }: VolumeHandover, out: EffectSink): void {
    const { context, known, own } = this.#init
    // The sender keeps the volumes, and repeats the handover until it has a receipt.
    if (!context.canPersist() || context.lacksRoomFor?.('replacement')) return
    for (const { id, body } of volumes) {
      const isDeleted = known.wasRemoved(context.self, id)
      const held = own.all().find((each) => each.id === id)
      // One that is known is written again, so that it is on the disk before the answer leaves.
      if (!isDeleted) own.write(id, held?.body ?? { ...withoutMove(body), allocation: null })
    }
    const receipt = { type: 'volume-receipt', volumes: volumes.map(({ id }) => ({ id })) } as const
    out.push({ type: 'send', to: from, message: receipt })
  }

  onReceipt(from: MemberId, { volumes }: VolumeReceipt): void {
    for (const { id, body } of this.#init.own.all()) {
      const { move } = body
      const isTaken = volumes.some((each) => each.id === move?.as) && move?.to === from
      if (!isTaken || move.stage !== 'handed-over') continue
      this.#init.own.write(id, { ...body, move: { ...move, stage: 'taken' } })
      this.#repeatAt.delete(id)
      this.#endWish(id)
    }
  }

  #reviewSlot(volumes: readonly OwnVolume[], now: Millis, out: EffectSink): void {
    const { known, context, findPlace } = this.#init
    const { job, slot } = volumes[0]!.body
    if (this.#isUnderWay(volumes)) return
    const wish = known.wishFor(context.self, job, slot)
    const isWanted = wish !== undefined || known.areDrained(context.self)
    if (!isWanted || volumes.some(({ body }) => body.isRolledBack)) return
    const holder = known.holderOf(job, slot)
    // Volumes that are apart from the others of their slot may join them.
    const isLast = ({ id, body }: OwnVolume): boolean =>
      known.lastOf(job, slot, body.name)?.id === id
    const isJoining = wish !== undefined && wish === holder && volumes.every(isLast)
    if (holder !== context.self && !isJoining) {
      if (wish !== undefined) this.#giveUpOutdated(volumes, now)
      return
    }
    const isUsed = volumes.some(({ body }) => body.allocation !== null)
    const avoids = (member: MemberId) => now < (this.#avoided.get(member) ?? 0)
    const { to, refusal } = findPlace({ job, slot, isUsed, avoids }, now)
    if (refusal !== undefined) this.#giveUp(volumes, refusal, now)
    else if (to !== undefined && !isUsed) this.#copy(volumes, to, now, out)
    else this.#deadlines.setEarliest('look', now + lookMs)
  }

  #isUnderWay(volumes: readonly OwnVolume[]): boolean {
    const isOne = (ids: readonly string[]) => volumes.some(({ id }) => ids.includes(id))
    return [...this.#underWay.values()].some(isOne)
  }

  #copy(volumes: readonly OwnVolume[], to: MemberId, now: Millis, out: EffectSink): void {
    const { context, own } = this.#init
    const id = context.nextEffectId()
    const stamp = context.stamp(now)
    const sent = volumes.map(({ id: volume, body }) => {
      const digits = hex32(hashText(`${context.self} ${volume} ${to} ${stamp}`))
      const as = volumeIdOf(digits, body.name)
      own.write(volume, { ...withoutMove(body), move: { to, as, stage: 'copying' } })
      return { volume, as }
    })
    this.#underWay.set(
      id,
      volumes.map((volume) => volume.id),
    )
    out.push({ type: 'send-volumes', id, to, volumes: sent })
  }

  /**
   * The records are written each time, so that they are on the disk before the message leaves. After a failed write,
   * a step no longer waits for the disk, so the message waits until the disk works again.
   */
  #offer(volumes: readonly OwnVolume[], now: Millis, out: EffectSink): void {
    const { own, context } = this.#init
    const to = volumes[0]!.body.move!.to
    const offered = volumes.map(({ id, body }) => {
      own.write(id, { ...body, move: { ...body.move!, stage: 'handed-over' } })
      const { revisions: _, isRolledBack: __, ...moved } = withoutMove(body)
      return { id: body.move!.as, body: { ...moved, origin: body.origin ?? id } }
    })
    if (context.canPersist())
      out.push({ type: 'send', to, message: { type: 'volume-handover', volumes: offered } })
    this.#repeatAt.set(volumes[0]!.id, now + repeatMs)
    this.#deadlines.setEarliest('look', now + repeatMs)
  }

  /** The slot goes on here. */
  #giveUp(volumes: readonly OwnVolume[], reason: string, now: Millis): void {
    for (const { id, body } of volumes) {
      if (body.move !== undefined) this.#avoided.set(body.move.to, now + avoidMs)
      const moveFailure = reason.slice(0, 512)
      this.#init.own.write(id, { ...withoutMove(body), moveFailure })
      this.#endWish(id)
    }
    this.#deadlines.setEarliest('look', now + lookMs)
  }

  /** The wish of a rebalance outlasts this. Writing the same failure again would cause the next review at once. */
  #giveUpOutdated(volumes: readonly OwnVolume[], now: Millis): void {
    const moveFailure = 'its instance now uses another volume'
    const isNoted = ({ body }: OwnVolume): boolean =>
      isSameContent(body as Value, { ...withoutMove(body), moveFailure } as Value)
    for (const { id } of volumes.filter(isNoted)) this.#endWish(id)
    const others = volumes.filter((each) => !isNoted(each))
    this.#giveUp(others, moveFailure, now)
  }

  #keep(volumes: readonly OwnVolume[]): void {
    for (const { id, body } of volumes) this.#init.own.write(id, withoutMove(body))
  }

  #endWish(volume: string): void {
    const { context } = this.#init
    const key = kinds.volumeMove.key(context.self, volume)
    const asked = context.read(key)
    if (asked !== undefined && asked.body !== null) context.expire([key], asked.stamp)
  }

  /** Somebody has deleted the volume there, so the slot does not belong there any more. */
  #noteDeletionOf({ id, body }: OwnVolume, move: VolumeMove): void {
    const { known, own } = this.#init
    if (!known.wasRemoved(move.to, move.as)) return
    own.write(id, { ...body, move: { ...move, stage: 'past' } })
  }
}

function withoutMove({ move: _, moveFailure: __, ...body }: VolumeBody): VolumeBody {
  return body
}
