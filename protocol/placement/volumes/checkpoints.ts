/**
 * Detects that a volume is older than what the cluster knows of it, as after the restore of a VM snapshot.
 *
 * The record of the volume cannot show that, because an agent may rewrite it before it reaches any other node. So each
 * life of the agent counts its changes in the record, and copies the record to a key of its own: a checkpoint. It does
 * so only after the record is durable. A checkpoint with a change that the record lacks proves a rollback of the disk.
 */
import type { Millis, Stamp } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { SparseSet } from '../../base/sparse.ts'
import type { Value } from '../../base/value.ts'
import { kinds } from '../../records/kinds.ts'
import {
  includes,
  mayHaveData,
  type Revised,
  type VolumeBody,
  type VolumeCopy,
} from '../../records/volume.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Volumes } from '../state/volumes.ts'

export interface Checkpoint {
  readonly stamp: Stamp
  readonly volume: VolumeBody
}

/** An fsync takes milliseconds, and a start changes the record several times. */
const delayMs = 200
/** That peer may be outdated itself, so more than one life keeps its checkpoint. */
const livesKept = 3

export class Checkpoints {
  readonly #context: PlacementContext
  readonly #known: Pick<Volumes, 'checkpointKeys' | 'removedBy'>
  /** The volumes whose checkpoint is behind their record. */
  readonly #due = new SparseSet<string>()
  #dueAt: Millis | undefined
  #life = ''

  constructor(context: PlacementContext, known: Pick<Volumes, 'checkpointKeys' | 'removedBy'>) {
    this.#context = context
    this.#known = known
  }

  start(now: Millis): void {
    this.#life = Math.floor(now).toString(36)
  }

  /** Whether this life of the agent has changed the volume. */
  hasRevised({ revisions }: Revised): boolean {
    return revisions?.at(-1)?.life === this.#life
  }

  /** Whether the last agent ended before it wrote the checkpoint of its last change. */
  isMissing(id: string, body: VolumeBody): boolean {
    return (
      body.revisions !== undefined && !this.#of(id).some(({ volume }) => includes(volume, body))
    )
  }

  /** Counts one more change of the volume. */
  revise(id: string, body: VolumeBody): VolumeBody {
    if (!mayHaveData(body)) return body
    this.#due.add(id)
    const life = this.#life
    const all = body.revisions ?? []
    const changes = (all.find((each) => each.life === life)?.changes ?? 0) + 1
    const revisions = [...all.filter((each) => each.life !== life), { life, changes }]
    const dropped = revisions.splice(0, revisions.length - limits.volumeLives)
    for (const each of dropped) this.#context.write(this.#keyOf(id, each.life), null)
    return { ...body, revisions }
  }

  /** A rollback must not lose a snapshot that others have seen. The revisions stay, so this need not wait for the disk. */
  noteCopy(id: string, copy: VolumeCopy): void {
    const key = this.#keyOf(id)
    const held = kinds.volumeCheckpoint.read(this.#context.read(key)?.body ?? null)
    if (held === undefined) return
    if (this.#context.lacksRoomFor?.('finding')) this.#due.add(id)
    else this.#context.write(key, { volume: { ...held.volume, copy } } as unknown as Value)
  }

  /** The checkpoints with changes that the record lacks, the newest first. */
  lostBy(id: string, body: VolumeBody): Checkpoint[] {
    return this.#of(id).filter(({ volume }) => !includes(body, volume))
  }

  /** The last removals are listed, so that an old disk does not bring those volumes back into use. */
  noteRemoval(id: string, body: VolumeBody): void {
    for (const { life } of body.revisions ?? []) this.#context.write(this.#keyOf(id, life), null)
    if (mayHaveData(body) || body.origin !== undefined)
      this.#listRemoved([...this.#known.removedBy(this.#context.self), id])
  }

  /** Returns true once if the volume is listed as removed. */
  takeRemoval(id: string): boolean {
    const ids = this.#known.removedBy(this.#context.self)
    if (!ids.includes(id)) return false
    const others = ids.filter((each) => each !== id)
    // An overwritten list counts for an id until a newer list has had it.
    if (
      !kinds.removedVolumes.read(this.#context.read(this.#listKey)?.body ?? null)?.ids.includes(id)
    )
      this.#listRemoved([...others, id])
    this.#listRemoved(others)
    return true
  }

  #listRemoved(ids: readonly string[]): void {
    this.#context.write(this.#listKey, { ids: ids.slice(-limits.removedVolumes) })
  }

  get #listKey(): string {
    return kinds.removedVolumes.key(this.#context.self)
  }

  deadline(): Millis | undefined {
    return this.#dueAt
  }

  /** Writes the checkpoints that are due. Call it in each step that may have changed a volume. */
  settle(volumeOf: (id: string) => VolumeBody | undefined, now: Millis): boolean {
    if (this.#due.size === 0) return false
    this.#dueAt ??= now + delayMs
    if (now < this.#dueAt) return false
    const context = this.#context
    for (const id of [...this.#due.keys()]) {
      if (context.lacksRoomFor?.('finding')) break
      if (context.isDurable?.(kinds.volume.key(context.self, id)) === false) continue
      this.#due.delete(id)
      const volume = volumeOf(id)
      if (volume !== undefined) this.#write(id, volume)
    }
    this.#dueAt = this.#due.size === 0 ? undefined : now + delayMs
    return true
  }

  /** A deletion would replace a newer checkpoint, too. So older ones go early only after a comparison with a peer. */
  #write(id: string, volume: VolumeBody): void {
    const context = this.#context
    context.write(this.#keyOf(id), { volume } as unknown as Value)
    if (context.disk?.().disk !== 'current') return
    const keys = (volume.revisions ?? [])
      .slice(0, -livesKept)
      .map(({ life }) => this.#keyOf(id, life))
    for (const key of keys) if (context.read(key)?.body) context.write(key, null)
  }

  #of(id: string): Checkpoint[] {
    const all = this.#known.checkpointKeys(id).flatMap((key) => {
      const written = this.#context.read(key)
      const body = kinds.volumeCheckpoint.read(written?.body ?? null)
      return body === undefined ? [] : [{ ...body, stamp: written!.stamp }]
    })
    return all.sort((a, b) => b.stamp - a.stamp)
  }

  #keyOf(id: string, life = this.#life): string {
    return kinds.volumeCheckpoint.key(this.#context.self, `${id}@${life}`)
  }
}

/** Returns revisions that include all of these records. */
export function joinRevisions(all: readonly Revised[]): NonNullable<Revised['revisions']> {
  const most = new Map<string, number>()
  for (const { life, changes } of all.flatMap(({ revisions = [] }) => revisions))
    most.set(life, Math.max(changes, most.get(life) ?? 0))
  return [...most].map(([life, changes]) => ({ life, changes }))
}
