/** Deletes everything in a namespace. */

import { hasRulesFor, type Requester } from '../admission/rules.ts'
import { planDeletion } from '../kinds/deletion.ts'
import { hasContentWith, namespaces, permanentNamespaces } from '../kinds/namespaces.ts'
import { builtInKind, isCustom } from '../objects/groups.ts'
import { forbidden, refusedByCore } from '../objects/refusals.ts'
import { jobIdsIn } from '../store/stems.ts'
import type { Store } from '../store/store.ts'
import type { Plan } from '../store/submit.ts'
import { documentIn } from './consistency.ts'
import { namespacedResources } from './kinds.ts'
import { find } from './read.ts'
import { reviewDeletion } from './review.ts'
import { everything, scanAll } from './scan.ts'

/**
 * Throws unless the namespace may be deleted. Webhooks and policies are asked about each object before the first one
 * goes, because a namespace cannot wait for them here.
 */
export async function requireDeletable(
  store: Store,
  requester: Requester,
  namespace: string,
): Promise<void> {
  if (permanentNamespaces.includes(namespace))
    throw forbidden(namespaces, namespace, 'this namespace may not be deleted')
  for (const resource of namespacedResources(store.state())) {
    if (!hasRulesFor(store.state(), resource)) continue
    for (const held of (await scanAll({ store, resource, namespace }, everything)).values())
      await reviewDeletion(store, requester, { resource, held })
  }
}

/**
 * The jobs go first, and with them all that is computed from them. Objects wait for their finalizers. `keep` is
 * called with each document before its deletion.
 */
export async function empty(
  store: Store,
  namespace: string,
  keep?: (document: string) => Promise<void>,
): Promise<void> {
  const reading = store.reading()
  const carryOut = async (plan: Plan): Promise<void> => {
    const problem = await store.commit(plan)
    if (problem !== undefined && problem.code !== 'not-found')
      throw refusedByCore(namespaces, namespace, problem)
    await reading.pauseIfDue()
  }
  await store.inTurn(namespace, async () => {
    const mustWait = hasContentWith(store.state(), namespace, 'finalizers')
    for (const job of jobIdsIn(store.state(), namespace)) {
      if (store.state().documents.get(job)?.content().object.metadata.finalizers) continue
      await keep?.(job)
      await carryOut({ steps: [{ type: 'delete-job', job, ifMatch: null, copies: null }] })
    }
    for (const resource of namespacedResources(store.state())) {
      const all = await scanAll({ store, resource, namespace }, everything, reading)
      for (const { object } of all.values()) {
        if (builtInKind(resource) !== 'Event')
          await keep?.(documentIn({ resource, namespace }, object.metadata.name))
        const state = store.state()
        const held = find(state, { resource, namespace, name: object.metadata.name })
        if (held === undefined) continue
        const { finalizers, name } = held.object.metadata
        // What is computed from a waiting object goes with that.
        if (
          mustWait &&
          !finalizers &&
          !state.documents.has(documentIn({ resource, namespace }, name))
        )
          continue
        const how = { isForced: false, isWithNamespace: true }
        await carryOut(
          isCustom(resource) || finalizers
            ? planDeletion(state, resource, held, how)
            : resource.remove!(state, held, how),
        )
      }
    }
  })
}
