/** The background work of the Kubernetes API. One controller follows the view, and queues the keys of the others. */

import type { Follower } from '../../../../protocol/contract/changes.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { Controller } from '../../../base/controller/controller.ts'
import type { Timers } from '../../../base/controller/timers.ts'
import type { DeletionGate } from '../../../features/deletions/gate.ts'
import { readDefinitions } from '../custom/catalog.ts'
import type { Store } from '../store/store.ts'
import { collector } from './collector.ts'
import { alignment, claimUpkeep, securityLevels } from './corrections.ts'
import { mergedSettings } from './merged-settings.ts'
import { nodeReadiness } from './node-readiness.ts'
import { controllerOf, type Reconciler, soon } from './reconciler.ts'
import { restorer } from './restorer.ts'
import { returnedPods } from './returned-pods.ts'
import { routing } from './routing.ts'
import { sweeper } from './sweep.ts'
import { versionSharing } from './version-sharing.ts'

export function kubernetesControllers(
  store: Store,
  gate: DeletionGate,
  timers: Timers,
): Controller[] {
  const restoring = restorer(store, gate)
  const all = [
    routing,
    nodeReadiness,
    returnedPods(store),
    mergedSettings(store, gate),
    securityLevels,
    claimUpkeep(store, gate),
    alignment(),
    collector(store, gate, restoring),
    restoring,
  ].map((reconciler) => ({ reconciler, controller: controllerOf(reconciler, store, timers) }))
  const queue = (keysOf: (reconciler: Reconciler) => Iterable<string> | undefined): void => {
    for (const { reconciler, controller } of all)
      for (const key of keysOf(reconciler) ?? []) controller.enqueue(key)
  }
  let follower: Follower | undefined
  /** These documents change again when their last part or their key arrives. */
  let incomplete: string[] = []
  let isInStep = false
  const feed = new Controller({
    name: 'kubernetes-changes',
    afterChangeMs: 500,
    // A member can change without a record.
    resyncMs: 5000,
    async reconcile() {
      await store.catchUp()
      if (!store.state().backend.ready()) return soon
      follower ??= store.state().view.follow()
      const changes = follower.take()
      const isKnown = isInStep && changes !== undefined
      const count = changes ? changes.keys.size + changes.jobs.size + changes.members.size : 0
      if (isKnown && count + incomplete.length === 0) return undefined
      isInStep = false
      const late = incomplete.map((name) => kinds.document.key(name))
      const { documents } = store.state()
      incomplete = [...documents.incomplete(), ...documents.locked()]
      await readDefinitions(store.state())
      if (isKnown) {
        const reading = store.reading()
        await reading.forEach([...changes.keys, ...late], (key, state) => {
          const [id] =
            [kinds.spec, kinds.count].find((kind) => kind.isKindOf(key))?.idsOf(key) ?? []
          if (id !== undefined) queue((each) => each.onSpec?.(id))
          if (kinds.document.isKindOf(key))
            queue((each) => each.onDocument?.(kinds.document.idsOf(key)[0], state))
        })
        await reading.forEach(changes.jobs, (id, state) => queue((each) => each.onJob?.(id, state)))
        queue((each) => each.onChanges?.(changes, store.state()))
      } else queue((each) => each.allKeys(store.state()))
      isInStep = true
      return undefined
    },
  })
  return [
    feed,
    ...all.map(({ controller }) => controller),
    sweeper(store, gate),
    versionSharing(store),
  ]
}
