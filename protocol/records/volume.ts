/**
 * The records of volumes. A volume is a directory on the node of its member. It belongs to a slot of a job, or to all
 * slots that run on that node. It outlives their instances, and is deleted only when somebody asks for it. Only its
 * member writes the record.
 */
import type { AllocationId } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import {
  boolean,
  type Infer,
  integer,
  list,
  literal,
  natural,
  nullable,
  object,
  optional,
  text,
} from '../base/schema.ts'
import { hostPorts } from './host-ports.ts'
import { digestSchema } from './job/artifact.ts'
import { type Moved, movedTime } from './moved-times.ts'
import type { Reason } from './reasons.ts'

/** Eight digits, a dot, and the name that the volume has in its job. */
export const volumeIdLength = 8 + 1 + 63

export const volumeMoveSchema = object({
  to: text({ min: 1, max: limits.memberIdLength }),
  /** The id that it has there. */
  as: text({ min: 1, max: volumeIdLength }),
  /**
   * `copying`: only this node has all of it, and nothing uses it. `handed-over`: the other node has all of it, and this
   * one never uses it again. `taken`: the other member has said that it has it. `past`: it was deleted there later.
   */
  stage: literal('copying', 'handed-over', 'taken', 'past'),
})

export type VolumeMove = Infer<typeof volumeMoveSchema>

/** The volume that a slot had before, whose node was lost or given up. */
const followedSchema = object({
  member: text({ min: 1, max: limits.memberIdLength }),
  volume: text({ min: 1, max: volumeIdLength }),
  /** When the new one was made. */
  at: natural,
  /** When the copy was begun that the new one began with, or null if that began empty. */
  copiedAt: nullable(natural),
  /** How many volumes the slot has lost by then. It never goes back to a volume from before. */
  generation: integer(1, 1_000_000),
})

/** A copy is a few archives, the first with all files and each other one with what had changed since. */
const archivesMax = 16
export const volumeCopySchema = object({
  /** When it was begun. */
  at: natural,
  /** The SHA-256 of the archives, in the order in which they are unpacked. Other nodes keep them as artifacts. */
  archives: list(digestSchema, archivesMax),
})
export type VolumeCopy = Infer<typeof volumeCopySchema>

export const volumeSchema = object(
  {
    job: text({ min: 1, max: limits.jobIdLength }),
    /** If the volume belongs to its node, this is the slot that has used it last. */
    slot: integer(0, limits.slotsPerJob - 1),
    /** It belongs to its node, and any slot of the job may use it there. */
    isOfNode: optional(boolean()),
    /** A system job has used it last, so the same slot has one on each node. Older agents do not write this. */
    isOfSystemJob: optional(boolean()),
    name: text({ min: 1, max: 63 }),
    /** MiB. */
    size: natural,
    /** Its size is part of a reservation, for as long as its allocation lives. */
    isReserved: optional(boolean()),
    /** An instance has used it by `sharedAs`. Several may use it at once, and `allocation` is one of them. */
    isShared: optional(boolean()),
    /** How much is in it, in MiB, to within 2 %. */
    used: optional(natural),
    /** It has more in it than its size, and its disk is full. So no instance may use it before one of these changes. */
    isTooFull: optional(boolean()),
    /** The allocation that uses it now, or null while none does. */
    allocation: nullable(text({ min: 1, max: limits.allocationIdLength })),
    /**
     * Its `prepare` tasks have succeeded, or another task was started on it. Either way none is to touch it again.
     * Older agents do not write this.
     */
    isPrepared: optional(boolean()),
    /** An instance was healthy with it, so there may be something in it that is missed. */
    isUsed: boolean(),
    /** Its instance has a `handoff` command, and no removal has finished or been skipped since it last started. */
    needsHandoff: optional(boolean()),
    /** A removal has begun. The next instance finishes or cancels it. */
    isInRemoval: optional(boolean()),
    /** The stable ports that its last allocation had, by name. The next one gets the same. */
    ports: optional(hostPorts),
    copy: optional(volumeCopySchema),
    /** Why it could not be copied when that was last tried, for a person. */
    copyFailure: optional(text({ max: 512 })),
    /** The archives with which it begins here, since its slot comes from a node that is lost. */
    beginsWith: optional(list(digestSchema, archivesMax)),
    follows: optional(followedSchema),
    /** When its member set it aside after a recovery. It may have writes that no copy has. Its slot never uses it again. */
    leftBehindAt: optional(natural),
    /** The volume that had taken its place by then. Older agents do not write this. */
    successor: optional(
      object({
        member: text({ min: 1, max: limits.memberIdLength }),
        volume: text({ min: 1, max: volumeIdLength }),
      }),
    ),
    /** How often each of the agent's last lives has changed this record. See placement/volumes/checkpoints.ts. */
    revisions: optional(
      list(object({ life: text({ min: 1, max: 16 }), changes: natural }), limits.volumeLives),
    ),
    /** Its data is older than this record. No instance uses it and no snapshot is taken until a user decides. */
    isRolledBack: optional(boolean()),
    /** It is the first volume of a restore, and its node has decided never to swap it. */
    isCancelled: optional(boolean()),
    /** The id that it had before its first move. Older agents do not write this. */
    origin: optional(text({ min: 1, max: volumeIdLength })),
    /** It goes to another node, or has gone there. */
    move: optional(volumeMoveSchema),
    /** Why it could not be moved when that was last tried, for a person. */
    moveFailure: optional(text({ max: 512 })),
  },
  { keepUnknown: true },
)

export const removedVolumesSchema = object(
  { ids: list(text({ min: 1, max: volumeIdLength }), limits.removedVolumes) },
  { keepUnknown: true },
)

export type VolumeBody = Infer<typeof volumeSchema>
/** What a volume from a backup belongs to. */
export type ImportedVolume = Pick<VolumeBody, 'job' | 'slot' | 'isOfNode' | 'name' | 'size'>
export type Followed = Infer<typeof followedSchema>

/** The other node has all of it, and may use it. This one never does again. */
export function isHandedOver({ move }: Pick<VolumeBody, 'move'>): boolean {
  return move !== undefined && move.stage !== 'copying'
}

/** A task was started on it, or it begins with a copy. A task can write long before it is healthy. */
export function mayHaveData({ isUsed, isPrepared }: VolumeBody): boolean {
  return isUsed || isPrepared === true
}

/**
 * Its directory must not be replaced by an empty one. A measured size proves that it existed, even if no instance was
 * healthy with it. A recovery that is not complete can begin again from its snapshot.
 */
export function needsDirectory({ isUsed, used = 0, beginsWith }: VolumeBody): boolean {
  return isUsed || (used > 0 && beginsWith === undefined)
}

/** Whether the other instances may still count on its data or its vote. */
export function awaitsHandoff(body: VolumeBody): boolean {
  const { needsHandoff = false, isUsed, leftBehindAt } = body
  return needsHandoff && isUsed && leftBehindAt === undefined && !isHandedOver(body)
}

export function moveVolumeTimes(body: VolumeBody, moved: Moved): VolumeBody {
  const { copy, follows, leftBehindAt } = body
  if (copy === undefined && follows === undefined && leftBehindAt === undefined) return body
  return {
    ...body,
    ...(leftBehindAt !== undefined && { leftBehindAt: movedTime(leftBehindAt, moved)! }),
    ...(copy && { copy: { ...copy, at: movedTime(copy.at, moved)! } }),
    ...(follows && { follows: moveFollowedTimes(follows, moved) }),
  }
}

export function moveCopyTimes<Body extends Pick<VolumeBody, 'copy'>>(
  body: Body,
  moved: Moved,
): Body {
  const { copy } = body
  return copy === undefined ? body : { ...body, copy: { ...copy, at: movedTime(copy.at, moved)! } }
}

function moveFollowedTimes(follows: Followed, moved: Moved): Followed {
  const { at, copiedAt } = follows
  return { ...follows, at: movedTime(at, moved)!, copiedAt: movedTime(copiedAt, moved) }
}

/** Returns why no instance may use the volume now, if it takes room that its node does not have. */
export function excessOf(
  { name, used = 0, isTooFull = false }: Pick<VolumeBody, 'name' | 'used' | 'isTooFull'>,
  size: number,
): Reason | undefined {
  if (!isTooFull || used <= size) return undefined
  const fault = `the disk of its node is full, and volume ${name} has ${used} MiB in it`
  const message = `${fault}, with a size of ${size}: give it a larger size, or free disk space there`
  return { code: 'volume-full', message }
}

/** Says why no instance may use a volume that was rolled back, and what to do. */
export function rollbackReason(id: string, hasSnapshot: boolean): Reason {
  const newer = hasSnapshot
    ? 'its newest snapshot (`starling volume recover ID`)'
    : 'an archive (`starling volume restore ID FILE`)'
  const message =
    `volume ${id} has old data, because the disk of its node was rolled back: ` +
    `continue from ${newer}, or with the old data (\`starling volume accept ID\`)`
  return { code: 'volume-rolled-back', message }
}

/** Returns why no instance may use the volume now. */
export function obstacleOf(id: string, body: VolumeBody, size: number): Reason | undefined {
  return body.isRolledBack ? rollbackReason(id, body.copy !== undefined) : excessOf(body, size)
}

/** How many volumes the slot had lost before this one. */
export function generationOf({ follows }: Pick<VolumeBody, 'follows'>): number {
  return follows?.generation ?? 0
}

/** The volume has the digits of the allocation that it was made for, which were drawn at random. */
export function volumeIdOf(allocation: AllocationId, name: string): string {
  return `${allocation.slice(-8)}.${name}`
}

export type Revised = Pick<VolumeBody, 'revisions'>

/** Whether the first record has the last change of the second. */
export function includes({ revisions = [] }: Revised, other: Revised): boolean {
  const last = other.revisions?.at(-1)
  if (last === undefined) return true
  return revisions.some(({ life, changes }) => life === last.life && changes >= last.changes)
}
