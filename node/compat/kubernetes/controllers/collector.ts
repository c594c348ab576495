/**
 * The garbage collector. It deletes objects whose owners were deleted, and takes away the finalizers that wait for
 * that. store/owners.ts says what counts as a deleted owner.
 */

import type { Step } from '../../../../protocol/contract/request.ts'
import type { Deletion, DeletionGate } from '../../../features/deletions/gate.ts'
import type { Requester } from '../admission/rules.ts'
import { definitionsPlural } from '../custom/catalog.ts'
import { builtInKind } from '../objects/groups.ts'
import { empty, requireDeletable } from '../server/empty.ts'
import { reviewDeletion } from '../server/review.ts'
import { parseDocumentName } from '../store/documents.ts'
import { ownersOf, ownerTerms, uidInNote } from '../store/owners.ts'
import type { State } from '../store/state.ts'
import type { Store } from '../store/store.ts'
import type { Plan } from '../store/submit.ts'
import { packCopy, subjectOf } from './copies.ts'
import { type Action, awaitedBy, type Verdict, verdictOn } from './garbage.ts'
import { commitOrThrow, type Reconciler } from './reconciler.ts'
import type { Restorer } from './restorer.ts'

/** Policies know the collector of Kubernetes by this name. */
const requester: Requester = {
  user: {
    username: 'system:serviceaccount:kube-system:generic-garbage-collector',
    groups: [
      'system:serviceaccounts',
      'system:serviceaccounts:kube-system',
      'system:authenticated',
    ],
  },
  isDryRun: false,
}

export function collector(store: Store, gate: DeletionGate, restorer: Restorer): Reconciler {
  /** What cannot be undone waits for an owner that is about to be restored. */
  const decide = (state: State, name: string): Verdict => {
    const verdict = verdictOn(state, name)
    const { quorum, stored } = verdict.action ?? {}
    const isPostponed =
      quorum === 'all' && restorer.isReturning(state, ownersOf(stored!.content().object))
    return isPostponed ? { isPostponed } : verdict
  }
  /** These wait for another object, and are due again after any change. */
  const waiting = new Set<string>()
  const having = (...terms: string[]): string[] => {
    const { index } = store.state().documents
    return terms.flatMap((term) => index.idsWith(term))
  }
  return {
    name: 'kubernetes-collector',
    // So many deletions share a proof, and a slow webhook does not delay the others.
    concurrency: 128,
    allKeys: ({ documents: { index } }) =>
      [ownerTerms.ownedBy, ownerTerms.definedBy, ownerTerms.finalizing]
        .flatMap((prefix) => index.terms(prefix))
        .flatMap((term) => index.idsWith(term)),
    onSpec: (id) => having(ownerTerms.ownedByJob + id),
    onDocument(name, state) {
      const uid = uidInNote(name)
      if (uid !== undefined) return having(ownerTerms.ownedBy + uid, ownerTerms.definedBy + uid)
      const named = parseDocumentName(name)
      const defined = named?.plural === definitionsPlural ? state.stored(named.name, undefined) : []
      return [name, ...[...defined, ...awaitedBy(state, name)].map((each) => each.name)]
    },
    onChanges: () => waiting,
    plan(name, state) {
      // Only an action needs the object's status. Otherwise this would subscribe to every workload with an owner.
      const draft = verdictOn(state, name, state.partial)
      const { action, isWaiting, isPostponed } = draft.action ? decide(state, name) : draft
      if (isWaiting) waiting.add(name)
      else waiting.delete(name)
      if (action !== undefined) return () => gate.delete([deletionOf(store, gate, action, decide)])
      return isPostponed ? { requeueAfterMs: 5000 } : undefined
    },
  }
}

function deletionOf(
  store: Store,
  gate: DeletionGate,
  action: Action,
  decide: typeof verdictOn,
): Deletion {
  const { stored, removal, causes, quorum, reason } = action
  const { name, namespace } = stored.content().object.metadata
  const isNamespace = removal !== undefined && builtInKind(removal.resource) === 'Namespace'
  const latest = (): Action | undefined => {
    const now = decide(store.state(), stored.name).action
    const isSame = now?.stored === stored && now.reason === reason && now.quorum === quorum
    return isSame && now.removal?.held.written === removal?.held.written ? now : undefined
  }
  const keep = async (document: string): Promise<void> => {
    const state = store.state()
    const content = state.documents.get(document)
    if (content === undefined) return
    const subject = subjectOf(content, `its namespace ${name} was collected`)
    await gate.log.add(
      subject,
      packCopy(state, content, { causes: causes!, isWithNamespace: true }),
    )
  }
  let isReviewed = false
  return {
    ...subjectOf(stored, reason),
    quorum,
    isRoutine: causes === undefined,
    ...(causes && { copy: () => packCopy(store.state(), stored, { causes }) }),
    async isStillDue() {
      // A plan that is refused throws here, before a copy is stored.
      if (removal !== undefined && !isReviewed && latest()?.plan() !== undefined) {
        await reviewDeletion(store, requester, removal)
        if (isNamespace) await requireDeletable(store, requester, name)
        isReviewed = true
      }
      return latest() !== undefined
    },
    async carryOut() {
      if (isNamespace) await empty(store, name, keep)
      return store.inTurn(namespace, async () => {
        // An emptied namespace must go. Its verdict can have changed, because its volumes or its owner's note are gone.
        const isEmptied = isNamespace && store.state().documents.get(stored.name) === stored
        const plan = isEmptied ? action.plan(store.state()) : latest()?.plan()
        return plan !== undefined && (await commitOrThrow(store, guarded(store.state(), plan)))
      })
    },
  }
}

/** A job is deleted only in the version that was looked at. */
function guarded(state: State, plan: Plan): Plan {
  const { steps = [], documents = [] } = plan
  const jobs = steps.flatMap((step) => (step.type === 'delete-job' ? step.job : []))
  const withCondition = (step: Step): Step =>
    step.type === 'delete-job' ? { ...step, ifMatch: state.view.job(step.job)!.revision } : step
  return {
    ...plan,
    documents: [...jobs.flatMap((id) => state.put(id, null)), ...documents],
    steps: steps.map(withCondition),
  }
}
