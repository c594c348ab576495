/**
 * What no single request can finish. A Service and its Deployment may be written at two agents that have not heard of
 * each other, a claim is deleted when its pods are gone, and notes outlive their pods. Every agent whose door is open
 * looks after this. Two that do the same write the same.
 */

import { stampAt } from '../../../../protocol/base/id.ts'
import { belongsToJob } from '../../../../protocol/records/document.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { uidOf } from '../../shared/uid.ts'
import { claimChores } from '../kinds/claims.ts'
import { keyOf, namedBy } from '../objects/object.ts'
import { alignments, type Correction } from '../store/align.ts'
import { parseDocumentName } from '../store/documents.ts'
import { intentsPrefix } from '../store/intents.ts'
import { printOfValue } from '../store/marks.ts'
import { runsIn } from '../store/runs.ts'
import { namespaceOf, type State } from '../store/state.ts'
import type { Store } from '../store/store.ts'
import { surroundingPlurals } from '../store/workloads.ts'

/** Agents of two releases may not agree on what is right. Then each gives up, until somebody writes again. */
const correctionsMax = 5
/** A note or a part may arrive before what it belongs to. */
const litterAgeMs = 10 * 60_000

interface Looked {
  /** Fingerprints of the namespace's documents, and of the versions of its jobs. */
  readonly documents: string
  readonly jobs: string
  readonly corrections: number
}

export class Chores {
  readonly #store: Store
  #looked = new Map<string, Looked>()
  #digest = ''
  #sweptAt = 0

  constructor(store: Store) {
    this.#store = store
  }

  async run(): Promise<void> {
    const state = this.#store.state()
    const isSweeping = state.now > this.#sweptAt + litterAgeMs
    if (state.view.digest() === this.#digest && !isSweeping) return
    this.#digest = state.view.digest()
    if (isSweeping) this.#sweptAt = state.now
    const corrections = [...claimChores(state), ...(isSweeping ? litterOf(state, this.#store) : [])]
    const changed = this.#changedNamespaces(state)
    for (const each of corrections) await this.#store.commit(each)
    for (const namespace of changed)
      await this.#store.inTurn(namespace, () => this.#align(namespace))
  }

  #changedNamespaces(state: State): string[] {
    const before = this.#looked
    const documents = Map.groupBy(state.documents.values(), ({ name }) => namespaceOfDocument(name))
    const jobs = Map.groupBy(state.view.jobIds(), namespaceOf)
    const versionOf = (id: string) =>
      [kinds.spec, kinds.count].map((kind) => state.view.record(kind.key(id))?.counter)
    const written = [...jobs].filter(
      ([namespace]) => documents.has(namespace) || before.has(namespace),
    )
    const classes = state.stored('priorityclasses', undefined)
    this.#looked = new Map(
      written.map(([namespace, inIt]) => {
        const print = printOfValue(
          [...(documents.get(namespace) ?? []), ...classes].map(({ name, stamp }) => [name, stamp]),
        )
        const corrections =
          before.get(namespace)?.documents === print ? before.get(namespace)!.corrections : 0
        return [
          namespace,
          { documents: print, jobs: printOfValue(inIt.map(versionOf)), corrections },
        ]
      }),
    )
    const isNews = (now: Looked, then: Looked | undefined) =>
      now.documents !== then?.documents || now.jobs !== then.jobs
    return [...this.#looked]
      .filter(([namespace, now]) => isNews(now, before.get(namespace)))
      .map(([namespace]) => namespace)
  }

  async #align(namespace: string): Promise<void> {
    const looked = this.#looked.get(namespace)!
    if (looked.corrections >= correctionsMax) return
    const due = alignments(this.#store.state(), namespace).filter(({ steps }) => steps?.length)
    if (due.length === 0) return
    await Promise.all(due.map((each) => this.#store.commit(each)))
    // It is looked at again, because the core may have refused.
    this.#looked.set(namespace, { ...looked, jobs: '', corrections: looked.corrections + 1 })
    this.#digest = ''
  }
}

/** Returns undefined for a document on which no job depends. */
function namespaceOfDocument(name: string): string | undefined {
  if (belongsToJob(name)) return namespaceOf(name)
  const { plural = '', namespace } = parseDocumentName(name) ?? {}
  return surroundingPlurals.includes(plural) ? namespace : undefined
}

function litterOf(state: State, store: Store): Correction[] {
  const allocations = new Set(state.view.allocations().map(({ body }) => uidOf(body.id)))
  const runs = new Set(runsIn(state, undefined).map(({ object }) => keyOf(namedBy(object))))
  // A job may be stopped at one agent while its document is written at another.
  const isStopped = (job: string) => state.view.record(kinds.spec.key(job))?.body === null
  const litter = [
    ...state
      .stored('pods', undefined)
      .filter((note) => !allocations.has(note.content().object.metadata.uid)),
    ...state
      .stored('runs', undefined)
      .filter((note) => !runs.has(keyOf(namedBy(note.content().object)))),
    ...[...state.documents.values()].filter(({ name }) => belongsToJob(name) && isStopped(name)),
    ...store.documents.strayParts,
    ...state.view.documents(intentsPrefix),
  ]
  const old = litter.filter(({ stamp }) => stamp < stampAt(state.now - litterAgeMs))
  return old.map(({ name, stamp }) => ({
    documents: [{ name, body: null, ifStamp: stamp }],
    isRewording: true,
  }))
}
