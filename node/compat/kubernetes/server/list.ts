/** Lists, in pages. Later pages come from what was computed for the first, and any other agent computes them anew. */
import type { Fields } from '../objects/object.ts'
import { badRequest } from '../schema/status-error.ts'
import { type Call, numberOf } from './call.ts'
import type { Listings } from './listings.ts'
import { presentList } from './present.ts'
import { selectionOf, shown } from './read.ts'

export function list(call: Call, listings: Listings): Fields {
  const state = call.store.state()
  // All pages have the version of the first, so that a watch from there misses nothing.
  const { version, after } = readToken(call) ?? { version: listings.newVersion(state), after: '' }
  const objects = listings.recall(call, version) ?? selectionOf(call).of(state)
  if (after === '') listings.remember(call, version, objects)
  const rest = [...objects].filter(([key]) => key > after)
  const page = rest.slice(0, numberOf(call, 'limit') || undefined)
  const endsAt = page.length < rest.length ? page.at(-1)![0] : undefined
  const more = endsAt !== undefined && {
    continue: Buffer.from(`${version} ${endsAt}`).toString('base64url'),
    remainingItemCount: rest.length - page.length,
  }
  const items = page.map(([, held]) => shown(held))
  return presentList(call, items, { resourceVersion: String(version), ...more }, state.now)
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
