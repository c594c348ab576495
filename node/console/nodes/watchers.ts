/** Who watches a node, as these tell it themselves. */

import type { Watcher } from '../../api/cluster/watchers.ts'
import { pathOf } from '../../client/requests.ts'
import { ask } from '../data/client.ts'
import { type Live, live } from '../data/live.ts'

/** A suspicion is over after a second or two, so it is looked at more often than a node that is well. */
const everyMs = { suspect: 400, other: 3000 }

let last: { readonly key: string; readonly watchers: Live<Watcher[]> } | undefined

/** Several parts of a page that ask for the same node share one source. */
export function watchersOf(id: string, isSuspect: boolean): Live<Watcher[]> {
  const key = `${id} ${isSuspect}`
  if (last?.key !== key) {
    const path = pathOf('nodes', id, 'watchers')
    const read = async () => (await ask<{ items: Watcher[] }>(path)).items
    const options = { on: ['member-changed'], everyMs: isSuspect ? everyMs.suspect : everyMs.other }
    last = { key, watchers: live(read, options) }
  }
  return last.watchers
}
