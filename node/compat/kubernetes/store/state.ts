/**
 * The cluster at one moment, for one request. All objects are computed from it, so no agent knows anything of them that
 * the others do not. It must not be used after an `await`, because the view goes on.
 */
import {
  type JobId,
  type MemberId,
  type Millis,
  type Stamp,
  stampAt,
} from '../../../../protocol/base/id.ts'
import { isPresent } from '../../../../protocol/base/member-state.ts'
import type { DocumentChange } from '../../../../protocol/contract/request.ts'
import type { ClusterView, NodeBrief } from '../../../../protocol/contract/view.ts'
import { folderOf } from '../../../../protocol/records/job/job-id.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { NodeBody } from '../../../../protocol/records/node.ts'
import type { Backend } from '../../../api/backend.ts'
import { checkedView, requireLoaded, scopesOfJobs } from '../../../cluster/checked-view.ts'
import { isEqual } from '../../shared/json.ts'
import type { KubeObject } from '../objects/object.ts'
import type { Wish } from '../rbac/rules.ts'
import type { Content, Documents, Stored } from './documents.ts'

/** A namespace, or undefined for all of them. */
export type Scope = string | undefined

/** The served kinds depend on the state, unless there are no custom ones. */
export type Served = readonly Wish[] | ((state: State) => readonly Wish[])

export class State {
  readonly backend: Backend
  /** A read of allocations may throw `NotLoaded`. See cluster/checked-view.ts. */
  readonly view: ClusterView
  readonly now: Millis
  readonly documents: Documents
  readonly #served: Served
  readonly #computed = new Map<string, unknown>()

  constructor(backend: Backend, documents: Documents, served: Served, view = checkedView(backend)) {
    this.backend = backend
    this.#served = served
    this.view = view
    this.now = Math.floor(this.view.time())
    this.documents = documents.read(backend.view())
  }

  /** The same state with the allocations that this node happens to have. Pods may be missing, and statuses wrong. */
  get partial(): State {
    const { backend, documents } = this
    return this.once('partial', () => new State(backend, documents, this.#served, backend.view()))
  }

  /** Loads these jobs together. Throws `NotLoaded` until all are here. */
  requireJobs(jobs: readonly JobId[]): void {
    requireLoaded(this.backend.interests, scopesOfJobs(jobs))
  }

  /** Every verb on every resource that this API serves. */
  get served(): readonly Wish[] {
    return typeof this.#served === 'function' ? this.#served(this) : this.#served
  }

  /** Computes what has this name only once. */
  once<T>(name: string, compute: () => T): T {
    if (!this.#computed.has(name)) this.#computed.set(name, compute())
    return this.#computed.get(name) as T
  }

  stored(plural: string, scope: Scope): Stored[] {
    return this.documents.storedAs(plural, scope)
  }

  objects(plural: string, scope?: Scope): KubeObject[] {
    return this.stored(plural, scope).map((each) => each.content().object)
  }

  /** Returns the documents that have a term of terms.ts, sorted by name. */
  storedWith(term: string): Stored[] {
    return this.documents.index.idsWith(term).map((name) => this.documents.get(name)!)
  }

  /** Returns the changes that store this content. With null they delete the document. */
  put(document: string, content: Content | null): DocumentChange[] {
    const held = this.documents.get(document)
    if (content === null) return this.documents.changes(document, null, held)
    const { object = content.object, relabelled: before = 0 } = held?.content() ?? {}
    const isSame = isEqual(object.metadata.labels, content.object.metadata.labels)
    const isDependent = content.definition ?? content.object.metadata.ownerReferences
    const stamps = {
      relabelled: isSame ? before : this.stamp,
      ...(isDependent && { writtenAt: this.stamp }),
    }
    return this.documents.changes(document, { ...content, ...stamps }, held)
  }

  node(member: MemberId): NodeBody | undefined {
    return this.once(`node ${member}`, () => this.view.node(member)?.body)
  }

  /** Returns the name of a node that is there, and whose agent lacks the feature. */
  olderNode(
    feature: 'hasInstanceControls' | 'hasNeighbours' = 'hasInstanceControls',
  ): string | undefined {
    const isOlder = ({ state, body }: NodeBrief) =>
      isPresent(state) && body !== undefined && !body[feature]
    return this.once(`without ${feature}`, () => this.view.nodeBriefs().find(isOlder)?.body?.name)
  }

  /** When the key was last written or deleted, or 0. */
  stampOf(key: string): Stamp {
    return this.view.record(key)?.stamp ?? 0
  }

  /** When a person last changed the job. */
  stampOfJob(id: JobId): Stamp {
    return Math.max(
      ...[kinds.spec, kinds.count, kinds.pause].map((kind) => this.stampOf(kind.key(id))),
    )
  }

  get stamp(): Stamp {
    return stampAt(this.now)
  }
}

/** The namespace of a job, a service or a variable: `default` for no folder, and `a--b` for `a/b`. */
export function namespaceOf(id: string): string {
  return folderOf(id).replaceAll('/', '--') || 'default'
}

export function lastPartOf(id: string): string {
  return id.slice(id.lastIndexOf('/') + 1)
}
