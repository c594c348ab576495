/**
 * What no single request can finish. A Service and its Deployment may be written at two agents that have not heard of
 * each other, a claim is deleted when its pods are gone, and notes outlive their pods. Every agent whose door is open
 * looks after this. Two that do the same write the same.
 */

import { type JobId, type Stamp, stampAt } from '../../../../protocol/base/id.ts'
import type { Changes, Follower } from '../../../../protocol/contract/changes.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { TermIndex } from '../../../../protocol/placement/state/job-index.ts'
import { belongsToJob } from '../../../../protocol/records/document.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { Reading } from '../../shared/reading.ts'
import { uidOf } from '../../shared/uid.ts'
import { claimChores, claims, claimsAround } from '../kinds/claims.ts'
import { eventsKeptMs } from '../kinds/events.ts'
import { currentResources } from '../kinds/resources.ts'
import { keyOf } from '../objects/object.ts'
import { alignmentOf } from '../store/align.ts'
import { parseDocumentName, type Stored, statusPluralOf } from '../store/documents.ts'
import { allocationsOf } from '../store/instances.ts'
import { intentsPrefix } from '../store/intents.ts'
import { strayParts } from '../store/parts.ts'
import { enforcing, labelsOfNamespace } from '../store/pod-security.ts'
import { dependenciesOf, jobsConcernedBy } from '../store/relations.ts'
import { runsAt } from '../store/runs.ts'
import { namespaceOf, type State } from '../store/state.ts'
import { parseKey, possibleStems } from '../store/stems.ts'
import type { Store } from '../store/store.ts'
import { terms } from '../store/terms.ts'
import { MergedSettings } from './merged-settings.ts'
import { find } from './read.ts'
import { ReturnedPods } from './returned-pods.ts'
import { RoutingChores, strayRouting } from './routing-chores.ts'

/** Agents of two releases may not agree on what is right. Then each gives up, until somebody writes again. */
const correctionsMax = 5
/** A note or a part may arrive before what it belongs to. */
const litterAgeMs = 10 * 60_000

/** It looks only at the jobs and claims that a change concerns. */
export class Chores {
  readonly #store: Store
  #followed: { readonly view: ClusterView; readonly follower: Follower } | undefined
  readonly #dueJobs = new Set<JobId>()
  /** The keys of claims. */
  readonly #dueClaims = new Set<string>()
  /** The names of namespaces whose security level the core may not know. */
  readonly #dueNamespaces = new Set<string>()
  /** Finds jobs by the documents on which they depended at the last look. A changed document may no longer tell. */
  readonly #dependents = new TermIndex((documents: readonly string[]) => documents)
  /** How often each job was corrected since a document that concerns it was written. */
  readonly #corrections = new Map<JobId, number>()
  readonly #routing: RoutingChores
  readonly #returned: ReturnedPods
  readonly #merged: MergedSettings
  #sweptAt = 0
  /** The keys of the last sweep. A part goes at the second, because a conflict names it only some time after a merge. */
  #strayParts: ReadonlySet<string> = new Set()

  constructor(store: Store) {
    this.#store = store
    this.#routing = new RoutingChores(store)
    this.#returned = new ReturnedPods(store)
    this.#merged = new MergedSettings(store)
  }

  close(): void {
    this.#followed?.follower.close()
    this.#dueJobs.clear()
    this.#dueClaims.clear()
    this.#dueNamespaces.clear()
    this.#routing.close()
  }

  async run(): Promise<void> {
    await this.#store.catchUp()
    const reading = this.#store.reading()
    const { view, now } = this.#store.state()
    if (this.#followed?.view !== view) this.#followed = { view, follower: view.follow() }
    const changes = this.#followed.follower.take()
    if (changes === undefined) this.#noteEverything()
    else await this.#note(changes, reading)
    await this.#routing.run(reading)
    await this.#returned.run(reading)
    await this.#merged.run(reading)
    for (const name of [...this.#dueNamespaces]) {
      if (this.#dueNamespaces.delete(name)) await this.#tendNamespace(name)
      await reading.pauseIfDue()
    }
    for (const key of [...this.#dueClaims]) {
      if (this.#dueClaims.delete(key)) await this.#tendClaim(key)
      await reading.pauseIfDue()
    }
    for (const id of [...this.#dueJobs]) {
      if (this.#dueJobs.delete(id)) await this.#store.inTurn(namespaceOf(id), () => this.#align(id))
      await reading.pauseIfDue()
    }
    if (now <= this.#sweptAt + litterAgeMs) return
    this.#sweptAt = now
    for (const { name, stamp } of await litterOf(this.#store, reading)) {
      const documents = [{ name, body: null, ifStamp: stamp }]
      await this.#store.commit({ documents, isRewording: true })
      await reading.pauseIfDue()
    }
    const strays = await strayParts(this.#store, stampAt(now - litterAgeMs))
    for (const [key, deletion] of strays)
      if (this.#strayParts.has(key)) await this.#store.commit(deletion)
    this.#strayParts = new Set(strays.keys())
  }

  #noteEverything(): void {
    const state = this.#store.state()
    this.#corrections.clear()
    this.#routing.noteEverything(state)
    this.#merged.noteConflicts(state)
    for (const { id } of state.view.nodeBriefs()) this.#returned.noteMember(id)
    for (const key of state.documents.keysOf('namespaces'))
      this.#dueNamespaces.add(parseKey(key).name)
    for (const id of state.view.jobIds()) this.#dueJobs.add(id)
    for (const key of claims.stems(state, undefined).flat()) this.#dueClaims.add(key)
  }

  async #note({ keys, jobs, members }: Changes, reading: Reading<State>): Promise<void> {
    if (keys.size + members.size === 0) return
    for (const member of members) this.#returned.noteMember(member)
    if ([...keys].some((key) => kinds.conflict.isKindOf(key)))
      this.#merged.noteConflicts(this.#store.state())
    await reading.forEach(keys, (key, state) => {
      if (kinds.document.isKindOf(key)) this.#noteDocument(state, kinds.document.idsOf(key)[0])
      const [id] = [kinds.spec, kinds.count].find((kind) => kind.isKindOf(key))?.idsOf(key) ?? []
      // A job that has stopped or was scaled to 0 leaves its claims to others.
      if (id !== undefined)
        for (const job of [id, ...this.#dependents.idsWith(id)]) this.#dueJobs.add(job)
    })
    await reading.forEach(jobs, (id, state) => {
      this.#noteClaimsOf(state, id)
      this.#routing.noteJob(state, id)
    })
    for (const { name } of this.#store.state().storedWith(terms.deletedClaim))
      this.#dueClaims.add(keyOf(parseDocumentName(name)!))
  }

  #noteDocument(state: State, document: string): void {
    for (const id of [...jobsConcernedBy(state, document), ...this.#dependents.idsWith(document)]) {
      this.#dueJobs.add(id)
      this.#corrections.delete(id)
    }
    this.#routing.noteDocument(state, document)
    const named = parseDocumentName(document)
    if (named?.plural === 'namespaces') this.#dueNamespaces.add(named.name)
    if (named?.plural === claims.plural) this.#dueClaims.add(keyOf(named))
    if (belongsToJob(document)) this.#noteClaimsOf(state, document)
  }

  #noteClaimsOf(state: State, job: JobId): void {
    for (const claim of claimsAround(state, job)) this.#dueClaims.add(keyOf(claim))
  }

  /** An older agent may have written the labels, or two writes have crossed. */
  async #tendNamespace(name: string): Promise<void> {
    const state = this.#store.state()
    const documents = enforcing(state, name, labelsOfNamespace(state, name))
    if (documents.length === 0) return
    const problem = await this.#store.commit({ documents, isRewording: true })
    if (problem !== undefined) this.#dueNamespaces.add(name)
  }

  async #tendClaim(key: string): Promise<void> {
    for (const each of claimChores(this.#store.state(), parseKey(key))) {
      const problem = await this.#store.commit(each)
      if (problem !== undefined) this.#dueClaims.add(key)
    }
  }

  async #align(id: JobId): Promise<void> {
    const state = this.#store.state()
    const dependencies = dependenciesOf(state, id)
    this.#dependents.note(id, dependencies)
    if (state.view.specs(id) === undefined) return void this.#corrections.delete(id)
    const corrections = this.#corrections.get(id) ?? 0
    const isAlone = dependencies.length === 0 && !state.documents.has(id)
    const correction = isAlone || corrections >= correctionsMax ? undefined : alignmentOf(state, id)
    if (!correction?.steps?.length) return
    await this.#store.commit(correction)
    this.#corrections.set(id, corrections + 1)
    // It is looked at again, because the core may have refused.
    this.#dueJobs.add(id)
  }
}

interface Litter {
  readonly name: string
  readonly stamp: Stamp
}

async function litterOf(store: Store, reading: Reading<State>): Promise<Litter[]> {
  const { view, documents, now } = store.state()
  const isOld = ({ stamp }: Litter): boolean => stamp < stampAt(now - litterAgeMs)
  const podNotes = documents.storedAs('pods').filter(isOld)
  const runNotes = documents.storedAs('runs').filter(isOld)
  const others = [...view.documents(intentsPrefix), ...strayRouting(store.state())].filter(isOld)
  const events = documents
    .storedAs('events')
    .filter(({ stamp }) => stamp < stampAt(now - eventsKeptMs))
  const pods = new Set(
    await reading.flatMap(podNotes.length > 0 ? view.placedJobIds() : [], (job, state) =>
      allocationsOf(state, job).map(({ body }) => uidOf(body.id)),
    ),
  )
  // A job may be stopped at one agent while its document is written at another.
  const ofStopped = await reading.flatMap(documents.names(), (name) => {
    const stored = belongsToJob(name) ? documents.get(name) : undefined
    const isStopped = stored !== undefined && view.record(kinds.spec.key(name))?.body === null
    return isStopped && isOld(stored) ? [stored] : []
  })
  return [
    ...(await reading.filter(podNotes, (note) => !pods.has(note.content().object.metadata.uid))),
    ...(await reading.filter(runNotes, (note, state) => !hasRun(state, note))),
    ...(await strayStatuses(store, reading)).filter(isOld),
    ...ofStopped,
    ...events,
    ...others,
  ]
}

/** A pod that is replaced, or a job that is stopped from another side, leaves its written status behind. */
async function strayStatuses(store: Store, reading: Reading<State>): Promise<Stored[]> {
  const { documents } = store.state()
  const all = currentResources.flatMap((resource) =>
    documents.storedAs(statusPluralOf(resource.plural)).map((stored) => ({ resource, stored })),
  )
  return reading.flatMap(all, ({ resource, stored }, state) => {
    const held = find(state, { resource, ...parseDocumentName(stored.name)! })
    return held?.object.metadata.uid === stored.content().object.metadata.uid ? [] : [stored]
  })
}

function hasRun(state: State, note: Stored): boolean {
  const named = parseDocumentName(note.name)!
  return possibleStems(named)
    .flatMap((stem) => runsAt(state, stem))
    .some(({ object }) => object.metadata.name === named.name)
}
