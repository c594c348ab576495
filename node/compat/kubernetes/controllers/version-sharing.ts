/** Records the versions that no answer has recorded, as after a failed write. Every agent does this for itself. */

import { Controller, type Result } from '../../../base/controller/controller.ts'
import { shownVersionsOf } from '../store/shown-versions.ts'
import type { Store } from '../store/store.ts'

const delayMs = 2000

export function versionSharing(store: Store): Controller {
  const versions = shownVersionsOf(store.state().backend.view())
  const reconcile = async (): Promise<Result> => {
    await store.versions.record()
    return versions.unshared.size === 0 ? undefined : { requeueAfterMs: delayMs }
  }
  const controller = new Controller({ name: 'kubernetes-version-sharing', reconcile })
  versions.onUnshared = () => controller.enqueue('', delayMs)
  return controller
}
