/**
 * What no single request can finish. A Service and its Deployment may be written at two agents that have not heard of
 * each other, and a claim is deleted when its pods are gone.
 */
import { isDeepStrictEqual } from 'node:util'
import { TermIndex } from '../../../../protocol/placement/state/job-index.ts'
import { belongsToJob } from '../../../../protocol/records/document.ts'
import type { DeletionGate } from '../../../features/deletions/gate.ts'
import { claimCorrection, claims, claimsAround } from '../kinds/claims.ts'
import { keyOf } from '../objects/object.ts'
import { alignmentOf } from '../store/align.ts'
import { parseDocumentName } from '../store/documents.ts'
import { enforcing, labelsOfNamespace } from '../store/pod-security.ts'
import { dependenciesOf, jobsConcernedBy } from '../store/relations.ts'
import { parseKey } from '../store/stems.ts'
import type { Store } from '../store/store.ts'
import { terms } from '../store/terms.ts'
import { commitOrThrow, type Reconciler } from './reconciler.ts'

export function alignment(): Reconciler {
  /** Finds jobs by the documents on which they last depended. A changed document may no longer tell. */
  const dependents = new TermIndex((documents: readonly string[]) => documents)
  return {
    name: 'kubernetes-alignment',
    // The records of one write arrive one by one, and its request corrects the jobs itself.
    settleMs: 500,
    allKeys: ({ view }) => view.jobIds(),
    onDocument: (name, state) => [...jobsConcernedBy(state, name), ...dependents.idsWith(name)],
    // A job that has stopped or was scaled to 0 leaves its claims to others.
    onSpec: (id) => [id, ...dependents.idsWith(id)],
    plan(id, state) {
      const dependencies = dependenciesOf(state, id)
      dependents.note(id, dependencies)
      if (dependencies.length === 0 && !state.documents.has(id)) return undefined
      const correction = alignmentOf(state, id)
      return correction?.steps?.length ? correction : undefined
    },
  }
}

/** An older agent may have written the labels of a namespace, or two writes have crossed. */
export const securityLevels: Reconciler = {
  name: 'kubernetes-namespaces',
  allKeys: ({ documents }) => documents.keysOf('namespaces').map((key) => parseKey(key).name),
  onDocument(name) {
    const named = parseDocumentName(name)
    return named?.plural === 'namespaces' ? [named.name] : []
  },
  plan(name, state) {
    const documents = enforcing(state, name, labelsOfNamespace(state, name))
    return documents.length > 0 ? { documents, isRewording: true } : undefined
  },
}

export function claimUpkeep(store: Store, gate: DeletionGate): Reconciler {
  return {
    name: 'kubernetes-claims',
    concurrency: 64,
    allKeys: (state) => claims.stems(state, undefined).flat(),
    onDocument(name, state) {
      if (belongsToJob(name)) return claimsAround(state, name).map(keyOf)
      const named = parseDocumentName(name)
      return named?.plural === claims.plural ? [keyOf(named)] : []
    },
    onJob: (id, state) => claimsAround(state, id).map(keyOf),
    onChanges: (_, state) =>
      state.storedWith(terms.deletedClaim).map(({ name }) => keyOf(parseDocumentName(name)!)),
    plan(key, state) {
      const correction = claimCorrection(state, parseKey(key))
      if (correction === undefined || correction.isRewording) return correction
      // These volumes were not deleted with the claim, so they may belong to a new one of the same name.
      const deletion = {
        kind: claims.kind,
        name: key,
        reason: 'it was deleted, and its pods are gone',
        isRoutine: true,
        isStillDue: () =>
          isDeepStrictEqual(claimCorrection(store.state(), parseKey(key)), correction),
        carryOut: () => commitOrThrow(store, correction),
      }
      return () => gate.delete([deletion])
    },
  }
}
