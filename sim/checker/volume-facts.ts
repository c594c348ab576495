/** What the checker of S11 reads from an agent: the plain records, and none of the protocol's conclusions. */
import type { MemberId } from '../../protocol/base/id.ts'
import { isPresent } from '../../protocol/base/member-state.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import { generationOf, type VolumeBody } from '../../protocol/records/volume.ts'
import type { Machine } from '../machine/machine.ts'

export interface Place {
  readonly member: MemberId
  readonly id: string
}

/** What an agent knew of a volume when it admitted an instance. */
export interface Knowledge {
  readonly hasRecord: boolean
  /** It knew that an instance was healthy with the volume. */
  readonly wasHealthy: boolean
  /** It knew that there is data in the volume, or that there was. After a move, the new record takes over. */
  readonly hasData: boolean
  /** It knew that an instance was healthy with the volume, and that nobody has given it up or moved it. */
  readonly isProven: boolean
  /** It knew that the slot is to continue from a copy of the volume. */
  readonly isRecovered: boolean
  /** It knew that the volume is kept, and that the slot continues neither with it nor with its snapshot. */
  readonly isSetAside: boolean
  /** It took the node of the volume for gone. */
  readonly isAway: boolean
  /** The id of the volume whose place this one has taken. */
  readonly follows: string | undefined
  readonly generation: number
  /** The last archive of the newest copy. */
  readonly copy: string | undefined
}

type Deletion = NonNullable<ReturnType<typeof kinds.volumeDeletion.read>>

export function volumeAt(machine: Machine, { member, id }: Place): VolumeBody | undefined {
  return kinds.volume.read(machine.core.view().record(kinds.volume.key(member, id))?.body ?? null)
}

function deletionAt(machine: Machine, { member, id }: Place): Deletion | undefined {
  const record = machine.core.view().record(kinds.volumeDeletion.key(member, id))
  return kinds.volumeDeletion.read(record?.body ?? null)
}

export function isGivenUpAt(machine: Machine, place: Place): boolean {
  const deletion = deletionAt(machine, place)
  return deletion?.goesOn === true || deletion?.stopsInstance === true
}

export function knowledgeAt(machine: Machine, place: Place, job: string): Knowledge {
  const view = machine.core.view()
  const body = volumeAt(machine, place)
  const isRemoved = view.record(kinds.volume.key(place.member, place.id))?.body === null
  const hasData = body?.job === job && (body.isUsed || (body.isPrepared === true && !isTrial(body)))
  const move = body?.move?.stage === 'copying' ? undefined : body?.move
  const holder = move?.to ?? place.member
  const isOldCopy =
    move !== undefined && view.record(kinds.volume.key(move.to, move.as)) !== undefined
  const deletion = deletionAt(machine, place)
  const copies = [body?.copy, deletion?.copy].filter((each) => each !== undefined)
  const isOfSlot = body?.job === job && body.leftBehindAt === undefined
  return {
    hasRecord: body !== undefined,
    wasHealthy: body?.isUsed === true,
    hasData: (hasData && !isOldCopy) || isRemoved,
    isProven: isOfSlot && body.isUsed && body.move === undefined && deletion === undefined,
    isRecovered: isOfSlot && deletion?.goesOn === true,
    isSetAside: body?.leftBehindAt !== undefined || (deletion?.isKept === true && !deletion.goesOn),
    isAway: !isPresent(view.memberState(holder)),
    follows: body?.follows?.volume,
    generation: body === undefined ? 0 : generationOf(body),
    copy: copies.sort((a, b) => b.at - a.at)[0]?.archives.at(-1),
  }
}

/** It is to take the place of a lost volume, and no instance has been healthy with it. So it may still be dropped. */
export function isTrial({ follows, isUsed }: VolumeBody): boolean {
  return follows !== undefined && !isUsed
}

/** Whether the agent's own record of the allocation says that it runs and is not about to stop. */
export function goesOn(machine: Machine, allocation: string | null): boolean {
  return allocation !== null && machine.core.view().allocation(allocation)?.body.state === 'running'
}

/** Whether all machines that are left work, and have the same state. */
export function doAllAgree(all: readonly Machine[]): boolean {
  const machines = all.filter(({ isDestroyed }) => !isDestroyed)
  if (!machines.every(canAct)) return false
  return new Set(machines.map(({ core }) => core.view().digest())).size === 1
}

export function canAct(machine: Machine): boolean {
  return machine.isUp && !machine.isFrozen && !machine.disk.isFull
}
