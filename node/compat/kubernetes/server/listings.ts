/**
 * Remembers for a moment what a list or a bookmark has shown. A watch that begins there at this agent then tells
 * exactly what has changed. This is only a cache: without it the watch is told more than it needs.
 */

import { randomInt } from 'node:crypto'
import { type Stamp, stampsPerMs } from '../../../../protocol/base/id.ts'
import { callerOf } from '../../../api/auth/caller.ts'
import { Controller, type Result } from '../../../base/controller/controller.ts'
import type { State } from '../store/state.ts'
import type { Call } from './call.ts'
import type { Found, Objects } from './read.ts'

/** 10,000 objects of 3 KiB are 30 MiB. The newest listing stays, however long it is. */
const objectsKept = 10_000
const keptMs = 60_000
/** An empty listing takes as much room as this many objects. */
const overhead = 10

interface Listing {
  readonly objects: Objects
  /** The position in the store's recent writes when the objects had been read. */
  readonly writes: number
  readonly size: number
  /** Set while the client has not had the last page. */
  readonly unfinished?: { readonly objects: Map<string, Found>; readonly endsAt: string }
  readonly at: number
}

export interface ListedPage {
  readonly after: string
  readonly objects: readonly (readonly [string, Found])[]
  /** It is left out for the last page. */
  readonly endsAt?: string | undefined
}

export class Listings {
  readonly controller = new Controller({
    name: 'kubernetes-listings',
    reconcile: () => this.#forgetOld(),
  })
  readonly #kept = new Map<string, Listing>()
  #size = 0
  #last: Stamp = 0

  /** A version of now. Chance keeps it apart from those that other agents give out in the same millisecond. */
  newVersion(state: State): Stamp {
    this.#last = Math.max(this.#last + 1, state.stamp + randomInt(stampsPerMs))
    return this.#last
  }

  remember(call: Call, version: Stamp, objects: Objects): void {
    this.#keep(keyOf(call, version), { objects, writes: call.store.writes.count })
  }

  /** A list is remembered if all of its pages come from this agent, in their order. */
  addPage(call: Call, version: Stamp, { after, objects: page, endsAt }: ListedPage): void {
    const key = keyOf(call, version)
    const before =
      after === ''
        ? { objects: new Map<string, Found>(), endsAt: '' }
        : this.#kept.get(key)?.unfinished
    // If a page is asked for twice, nobody knows which answer the client has.
    if (before?.endsAt !== after) return this.#forget(key)
    const { objects } = before
    for (const [name, held] of page) objects.set(name, held)
    this.#keep(key, {
      objects,
      writes: call.store.writes.count,
      ...(endsAt !== undefined && { unfinished: { objects, endsAt } }),
    })
  }

  /** Returns only a whole list. */
  recall(call: Call, version: Stamp): Pick<Listing, 'objects' | 'writes'> | undefined {
    const listing = this.#kept.get(keyOf(call, version))
    return listing?.unfinished ? undefined : listing
  }

  #forgetOld(): Result {
    for (const [key, { at }] of this.#kept) if (at < performance.now() - keptMs) this.#forget(key)
    return this.#kept.size > 0 ? { requeueAfterMs: keptMs / 10 } : undefined
  }

  #keep(key: string, listing: Omit<Listing, 'size' | 'at'>): void {
    const size = listing.objects.size + overhead
    this.#forget(key)
    this.#size += size
    for (const older of this.#kept.keys()) if (this.#size > objectsKept) this.#forget(older)
    this.#kept.set(key, { ...listing, size, at: performance.now() })
    this.controller.enqueue('', keptMs)
  }

  #forget(key: string): void {
    this.#size -= this.#kept.get(key)?.size ?? 0
    this.#kept.delete(key)
  }
}

function keyOf({ resource, namespace, name, query, request }: Call, version: Stamp): string {
  const selectors = [query.get('labelSelector') ?? '', query.get('fieldSelector') ?? '']
  // A token with folders must not be given what another one has listed.
  const scope = [callerOf(request).folders, namespace, name]
  return JSON.stringify([version, resource.apiVersion, resource.plural, scope, selectors])
}
