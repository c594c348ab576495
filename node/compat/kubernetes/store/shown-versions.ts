/**
 * The last version that this agent has shown of each computed object. Such an object can change without a newer record:
 * a deadline passes, or records arrive out of order or expire. Informers skip an event with a known version, so the
 * version then rises by one. Other agents learn that from version-floors.ts.
 */

import { hash } from 'node:crypto'
import type { Stamp } from '../../../../protocol/base/id.ts'
import { remembered } from '../../../../protocol/base/remembered.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { BoundedCache } from '../../shared/bounded-cache.ts'
import type { KubeObject } from '../objects/object.ts'
import { type Floor, floorOf } from './version-floors.ts'

const objectsMax = 100_000
const unsharedMax = 16_384

interface Shown {
  version: Stamp
  digest: string
}

interface Computed {
  readonly object: KubeObject
  readonly written: Stamp
  readonly isRecorded?: boolean | undefined
}

class ShownVersions {
  /** By key: the versions that other agents cannot know yet. */
  readonly unshared = new Map<string, Floor>()
  onUnshared: (() => void) | undefined
  readonly #view: ClusterView
  readonly #shown = new BoundedCache<Shown>(objectsMax)

  constructor(view: ClusterView) {
    this.#view = view
  }

  /** A version beyond `latest` is from before a correction of the cluster's time, and would hide conflicts. */
  of({ object, written, isRecorded }: Computed, recorded: Stamp, latest: Stamp): Stamp {
    const { apiVersion, kind, metadata } = object
    const key = digestOf([apiVersion, kind, metadata.namespace, metadata.name, metadata.uid])
    const digest = digestOf(object)
    const floor = this.#floorOf({ key, digest, written }, latest)
    const shown = this.#shown.get(key, () => ({ value: { version: 0, digest: '' }, size: 1 }))
    // Only a change here counts, or agents with different views would outbid each other for ever.
    const isChanged = shown.digest !== digest
    const after = (earlier: Shown): Stamp =>
      earlier.version + Number(isChanged && earlier.digest !== digest)
    const least = Math.max(shown.digest === '' ? 0 : after(shown), floor ? after(floor) : 0)
    const version = least > latest ? recorded : Math.max(recorded, least)
    shown.version = version
    shown.digest = digest
    const lasting = Math.max(isRecorded ? recorded : written, floor?.version ?? 0)
    if (version > lasting) this.#share({ key, digest, version, written })
    else this.unshared.delete(key)
    return version
  }

  /** A floor may arrive before the write that it includes. On the old content, it would hide that conflict. */
  #floorOf({ key, digest, written }: Omit<Floor, 'version'>, latest: Stamp): Floor | undefined {
    const floor = floorOf(this.#view, key)
    if (floor === undefined || floor.version > latest) return undefined
    return floor.written <= written || floor.digest === digest ? floor : undefined
  }

  #share(floor: Floor): void {
    if (this.unshared.size === 0) this.onUnshared?.()
    if (this.unshared.size < unsharedMax || this.unshared.has(floor.key))
      this.unshared.set(floor.key, floor)
  }
}

export const shownVersionsOf = remembered((view: ClusterView) => new ShownVersions(view))

function digestOf(value: object): string {
  return hash('sha1', JSON.stringify(value), 'hex').slice(0, 16)
}
