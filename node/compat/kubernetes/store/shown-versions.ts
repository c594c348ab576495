/**
 * The last version that this agent has shown of each computed object. Such an object can change without a newer record:
 * a node fails, a deadline passes, or records arrive out of order. Informers skip an event with a known version, so the
 * version then rises by one. It also never falls when a record is forgotten.
 */

import { hash } from 'node:crypto'
import type { Stamp } from '../../../../protocol/base/id.ts'
import { remembered } from '../../../../protocol/base/remembered.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { BoundedCache } from '../../shared/bounded-cache.ts'
import type { KubeObject } from '../objects/object.ts'

const objectsMax = 100_000

interface Shown {
  version: Stamp
  digest: string
}

class ShownVersions {
  readonly #shown = new BoundedCache<Shown>(objectsMax)

  /** A version beyond `latest` is from before a correction of the cluster's time, and would hide conflicts. */
  of(object: KubeObject, recorded: Stamp, latest: Stamp): Stamp {
    const { apiVersion, kind, metadata } = object
    const key = digestOf([apiVersion, kind, metadata.namespace, metadata.name, metadata.uid])
    const digest = digestOf(object)
    const shown = this.#shown.get(key, () => ({ value: { version: recorded, digest }, size: 1 }))
    const least = shown.digest === digest ? shown.version : shown.version + 1
    shown.version = least > latest ? recorded : Math.max(recorded, least)
    shown.digest = digest
    return shown.version
  }
}

export const shownVersionsOf = remembered((_: ClusterView) => new ShownVersions())

function digestOf(value: object): string {
  return hash('sha1', JSON.stringify(value), 'base64')
}
