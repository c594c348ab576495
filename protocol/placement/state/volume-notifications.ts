/**
 * Reports that a slot goes on with a new volume, since the node of the one that it had is lost or given up, and that a
 * recovered volume stays on its node.
 */
import type { Millis } from '../../base/id.ts'
import { SparseMap, SparseSet } from '../../base/sparse.ts'
import type { Notification } from '../../contract/effect.ts'
import { kindOf, kinds } from '../../records/kinds.ts'
import type { VolumeBody } from '../../records/volume.ts'
import type { PlacementContext } from './context.ts'

export class VolumeNotifications {
  /** The generations that were reported, by the keys of the volumes. */
  readonly #told = new SparseMap<string, number>()
  /** The keys of the volumes that were reported as left behind. */
  readonly #leftBehind = new SparseSet<string>()

  /** Returns what there is to report after the records of these keys have changed. */
  of(
    keys: readonly string[],
    { read }: Pick<PlacementContext, 'read'>,
    since: Millis,
  ): Notification[] {
    return keys.flatMap((key): Notification[] => {
      if (kindOf(key) !== kinds.volume) return []
      const body = kinds.volume.read(read(key)?.body ?? null)
      return [...this.#ofReplacement(key, body, since), ...this.#ofLeaving(key, body, since)]
    })
  }

  #ofReplacement(key: string, body: VolumeBody | undefined, since: Millis): Notification[] {
    if (body === undefined) this.#told.delete(key)
    if (body?.follows === undefined || this.#told.get(key) === body.follows.generation) return []
    const { at, copiedAt, volume: previous, generation } = body.follows
    if (at < since) return []
    this.#told.set(key, generation)
    const [member, volume] = kinds.volume.idsOf(key)
    const { job, slot } = body
    const copyAgeMs = copiedAt === null ? null : at - copiedAt
    return [{ type: 'volume-replaced', job, slot, member, volume, previous, copyAgeMs }]
  }

  #ofLeaving(key: string, body: VolumeBody | undefined, since: Millis): Notification[] {
    if (body?.leftBehindAt === undefined) {
      this.#leftBehind.delete(key)
      return []
    }
    if (body.leftBehindAt < since || this.#leftBehind.has(key)) return []
    this.#leftBehind.add(key)
    const [member, volume] = kinds.volume.idsOf(key)
    return [{ type: 'volume-left-behind', job: body.job, slot: body.slot, member, volume }]
  }
}
