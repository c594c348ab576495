/**
 * The garbage collector. It deletes objects whose owners were deleted, and takes away the finalizers that wait for
 * that. Every agent whose API is open runs it, and conditional writes let one of them win. store/owners.ts says what
 * counts as a deleted owner.
 */
import type { Stamp } from '../../../../protocol/base/id.ts'
import type { Changes, Follower } from '../../../../protocol/contract/changes.ts'
import type { Step } from '../../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { Requester } from '../admission/rules.ts'
import { readDefinitions } from '../custom/catalog.ts'
import { builtInKind } from '../objects/groups.ts'
import { StatusError } from '../schema/status-error.ts'
import { ownerTerms, uidInNote } from '../store/owners.ts'
import type { State } from '../store/state.ts'
import type { Store } from '../store/store.ts'
import type { Plan } from '../store/submit.ts'
import { empty, requireDeletable } from './empty.ts'
import { awaitedBy, type Verdict, verdictOn } from './garbage.ts'
import { reviewDeletion } from './review.ts'

/** A webhook that has refused a deletion is asked again after this time. */
const refusedMs = 10_000

/** Policies know the collector of Kubernetes by this name. */
const collector: Requester = {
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

export class Collector {
  readonly #store: Store
  #followed: { readonly view: ClusterView; readonly follower: Follower } | undefined
  /** The names of the documents to look at, each with the time before which it is not due. */
  readonly #due = new Map<string, number>()
  /** These wait for another object, and are due again after any change. Each has the stamp that was looked at. */
  readonly #waiting = new Map<string, Stamp | undefined>()

  constructor(store: Store) {
    this.#store = store
  }

  close(): void {
    this.#followed?.follower.close()
    this.#due.clear()
  }

  async run(): Promise<void> {
    await this.#store.catchUp()
    const reading = this.#store.reading()
    const { view } = this.#store.state()
    if (this.#followed?.view !== view) this.#followed = { view, follower: view.follow() }
    await this.#note(this.#followed.follower.take())
    if (this.#due.size > 0) await readDefinitions(this.#store.state())
    for (const [name, notBefore] of [...this.#due]) {
      // The other side of a network partition may have given the object another owner.
      if (view.minority() !== undefined) return
      if (notBefore > performance.now() || !this.#due.delete(name)) continue
      this.#due.set(name, performance.now() + refusedMs)
      try {
        if (await this.#tend(name)) this.#due.delete(name)
        else this.#due.set(name, 0)
      } catch (error) {
        if (!(error instanceof StatusError)) throw error
      }
      await reading.pauseIfDue()
    }
  }

  async #note(changes: Changes | undefined): Promise<void> {
    const reading = this.#store.reading()
    const { documents } = this.#store.state()
    const noteAll = (term: string): void => {
      for (const name of documents.index.idsWith(term)) this.#due.set(name, 0)
    }
    if (changes === undefined) {
      const prefixes = [ownerTerms.ownedBy, ownerTerms.definedBy, ownerTerms.finalizing]
      return reading.forEach(
        prefixes.flatMap((prefix) => documents.index.terms(prefix)),
        noteAll,
      )
    }
    let hasNews = false
    await reading.forEach(changes.keys, (key) => {
      if (kinds.spec.isKindOf(key)) noteAll(ownerTerms.ownedByJob + kinds.spec.idsOf(key)[0])
      hasNews ||= kinds.spec.isKindOf(key) || kinds.document.isKindOf(key)
      if (!kinds.document.isKindOf(key)) return
      const [name] = kinds.document.idsOf(key)
      const uid = uidInNote(name)
      if (uid === undefined) return void this.#due.set(name, 0)
      noteAll(ownerTerms.ownedBy + uid)
      noteAll(ownerTerms.definedBy + uid)
    })
    if (!hasNews && changes.jobs.size === 0) return
    for (const name of [...this.#waiting.keys(), ...documents.incomplete()])
      if (!this.#due.has(name)) this.#due.set(name, 0)
  }

  /** Resolves with false if the document has to be looked at again. */
  async #tend(name: string): Promise<boolean> {
    const state = this.#store.state()
    const stamp = state.documents.get(name)?.stamp
    const isKnown = this.#waiting.get(name) === stamp
    this.#waiting.delete(name)
    const first = verdictOn(state, name)
    if (first.isWaiting || state.documents.incomplete().includes(name))
      this.#waiting.set(name, stamp)
    // Objects that arrive later are due by their own change.
    if (!isKnown) for (const awaited of awaitedBy(state, name)) this.#due.set(awaited, 0)
    const { action } = first
    if (action === undefined) return !first.isPostponed
    for (const key of action.keys) {
      const reply = await state.backend.request({ type: 'read-latest', key })
      if (!reply.ok) return false
    }
    const isStillDue = (): Verdict['action'] => {
      const latest = verdictOn(this.#store.state(), name).action
      return latest?.stamp === action.stamp &&
        latest.removal?.held.written === action.removal?.held.written
        ? latest
        : undefined
    }
    if (isStillDue() === undefined) return false
    const { removal } = action
    if (removal !== undefined) await reviewDeletion(this.#store, collector, removal)
    if (removal !== undefined && builtInKind(removal.resource) === 'Namespace') {
      await requireDeletable(this.#store, collector, removal.held.object.metadata.name)
      await empty(this.#store, removal.held.object.metadata.name)
    }
    const problem = await this.#store.inTurn(action.namespace, async () => {
      const latest = isStillDue()
      return latest && this.#store.commit(guarded(this.#store.state(), latest.plan()))
    })
    if (problem !== undefined && problem.code !== 'version-mismatch')
      throw new StatusError(500, 'InternalError', problem.detail)
    // What was written is due by its change.
    return problem === undefined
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
