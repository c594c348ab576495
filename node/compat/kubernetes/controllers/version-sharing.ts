/** Records the versions that only this agent knows. Every agent that serves the API does this for itself. */

import { stampAt } from '../../../../protocol/base/id.ts'
import { Controller, type Result } from '../../../base/controller/controller.ts'
import { shownVersionsOf } from '../store/shown-versions.ts'
import type { Store } from '../store/store.ts'
import { floorDocumentOf, raiseFloors } from '../store/version-floors.ts'
import { commitOrThrow } from './reconciler.ts'

/** During a rollout, a newer record mostly arrives by then and saves the write. */
const delayMs = 2000
const documentsPerWrite = 16

export function versionSharing(store: Store): Controller {
  const versions = shownVersionsOf(store.state().backend.view())
  const { unshared } = versions
  const reconcile = async (): Promise<Result> => {
    if (unshared.size === 0) return undefined
    const state = store.state()
    const { backend, view, now } = state
    const again = { requeueAfterMs: delayMs }
    // An older agent would report concurrent writes as a conflict.
    if (!backend.ready() || state.olderNode('hasNeighbours')) return again
    const latest = stampAt(now + backend.config.maxClockDriftMs)
    const due = [...Map.groupBy(unshared.values(), ({ key }) => floorDocumentOf(key))].slice(
      0,
      documentsPerWrite,
    )
    const documents = due.flatMap(([name, floors]) => raiseFloors(view, name, floors, latest))
    if (documents.length > 0) await commitOrThrow(store, { documents })
    for (const floor of due.flatMap(([, floors]) => floors))
      if (unshared.get(floor.key) === floor) unshared.delete(floor.key)
    return again
  }
  const controller = new Controller({ name: 'kubernetes-version-sharing', reconcile })
  versions.onUnshared = () => controller.enqueue('', delayMs)
  return controller
}
