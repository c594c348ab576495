/**
 * Remembers for a moment what a list or a bookmark has shown. A watch that begins there at this agent then tells
 * exactly what has changed. This is only a cache: without it the watch is told more than it needs.
 */

import { randomInt } from 'node:crypto'
import { type Stamp, stampsPerMs } from '../../../../protocol/base/id.ts'
import { callerOf } from '../../../api/auth/caller.ts'
import type { State } from '../store/state.ts'
import type { Call } from './call.ts'
import type { Objects } from './read.ts'

/** 10,000 objects of 3 KiB are 30 MiB. The newest listing stays, however long it is. */
const objectsKept = 10_000
const keptMs = 60_000
/** An empty listing takes as much room as this many objects. */
const overhead = 10

export class Listings {
  readonly #kept = new Map<string, { readonly objects: Objects; readonly at: number }>()
  #size = 0
  #last: Stamp = 0

  /** A version of now. Chance keeps it apart from those that other agents give out in the same millisecond. */
  newVersion(state: State): Stamp {
    this.#last = Math.max(this.#last + 1, state.stamp + randomInt(stampsPerMs))
    return this.#last
  }

  remember(call: Call, version: Stamp, objects: Objects): void {
    const key = keyOf(call, version)
    this.#forget(key)
    this.#size += objects.size + overhead
    for (const older of this.#kept.keys()) if (this.#size > objectsKept) this.#forget(older)
    this.#kept.set(key, { objects, at: performance.now() })
  }

  recall(call: Call, version: Stamp): Objects | undefined {
    return this.#kept.get(keyOf(call, version))?.objects
  }

  forgetOld(): void {
    for (const [key, { at }] of this.#kept) if (at < performance.now() - keptMs) this.#forget(key)
  }

  #forget(key: string): void {
    const listing = this.#kept.get(key)
    if (listing !== undefined) this.#size -= listing.objects.size + overhead
    this.#kept.delete(key)
  }
}

function keyOf({ resource, namespace, name, query, request }: Call, version: Stamp): string {
  const selectors = [query.get('labelSelector') ?? '', query.get('fieldSelector') ?? '']
  // A token with folders must not be given what another one has listed.
  const scope = [callerOf(request).folders, namespace, name]
  return JSON.stringify([version, resource.apiVersion, resource.plural, scope, selectors])
}
