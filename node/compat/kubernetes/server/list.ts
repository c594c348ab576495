/**
 * Lists, in pages. A page of a long list is computed when it is asked for. Later pages of a short one come from what
 * was computed for the first.
 */

import type { Fields } from '../objects/object.ts'
import { badRequest } from '../schema/status-error.ts'
import { type Call, numberOf } from './call.ts'
import type { Listings } from './listings.ts'
import { listFormOf } from './present.ts'
import { selectionOf, shown } from './read.ts'
import { scan } from './scan.ts'

export async function list(call: Call, listings: Listings): Promise<Fields> {
  const [state, reading] = [call.store.state(), call.store.reading()]
  // All pages have the version of the first, so that a watch from there misses nothing.
  const { version, after } = readToken(call) ?? { version: listings.newVersion(state), after: '' }
  const limit = numberOf(call, 'limit') || Infinity
  const known = listings.recall(call, version)?.objects
  const { objects, isComplete } = known
    ? { objects: known, isComplete: true }
    : await scan(call, selectionOf(call), { after, limit }, reading)
  const rest = [...objects].filter(([key]) => key > after)
  const page = rest.slice(0, limit)
  const endsAt = page.length < rest.length ? page.at(-1)![0] : undefined
  if (known === undefined)
    listings.addPage(
      call,
      version,
      isComplete ? { after, objects: rest } : { after, objects: page, endsAt },
    )
  const more = endsAt !== undefined && {
    continue: Buffer.from(`${version} ${endsAt}`).toString('base64url'),
    ...(isComplete && { remainingItemCount: rest.length - page.length }),
  }
  const form = listFormOf(call, state.now)
  const items = await reading.map(page, ([, held]) => form.itemOf(shown(held)))
  return form.listOf(items, { resourceVersion: String(version), ...more })
}

function readToken({ query }: Call): { version: number; after: string } | undefined {
  const token = query.get('continue')
  if (!token) return undefined
  const [, version, after] =
    /^(\d{1,16}) (.+)$/s.exec(Buffer.from(token, 'base64url').toString()) ?? []
  if (after === undefined)
    throw badRequest('continue must be the metadata.continue of the previous page')
  return { version: Number(version), after }
}
