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
import type { DocumentChange } from '../../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { folderOf } from '../../../../protocol/records/job/job-id.ts'
import type { RecordKind } from '../../../../protocol/records/kind.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { NodeBody } from '../../../../protocol/records/node.ts'
import type { Backend } from '../../../api/backend.ts'
import { isEqual } from '../../shared/json.ts'
import type { Wish } from '../rbac/rules.ts'
import { type Content, type Documents, parseDocumentName, type Stored } from './documents.ts'

/** A namespace, or undefined for all of them. */
export type Scope = string | undefined

export class State {
  readonly backend: Backend
  readonly view: ClusterView
  readonly now: Millis
  readonly documents: ReadonlyMap<string, Stored>
  /** Every verb on every resource that this API serves. */
  readonly served: readonly Wish[]
  readonly #codec: Documents
  readonly #computed = new Map<string, unknown>()

  constructor(backend: Backend, documents: Documents, served: readonly Wish[]) {
    this.backend = backend
    this.served = served
    this.view = backend.view()
    this.now = Math.floor(this.view.time())
    this.documents = documents.read(this.view)
    this.#codec = documents
  }

  /** Computes what has this name only once. */
  once<T>(name: string, compute: () => T): T {
    if (!this.#computed.has(name)) this.#computed.set(name, compute())
    return this.#computed.get(name) as T
  }

  stored(plural: string, scope: Scope): Stored[] {
    const prefix = `k8s:${plural}:${scope === undefined ? '' : `${scope}:`}`
    return this.once(prefix, () =>
      [...this.documents.values()].filter(({ name }) => name.startsWith(prefix)),
    )
  }

  /** Returns the changes that store this content. With null they delete the document. */
  put(document: string, content: Content | null): DocumentChange[] {
    const held = this.documents.get(document)
    if (content === null) return this.#codec.changes(document, null, held)
    const { object = content.object, relabelled: before = 0 } = held?.content() ?? {}
    const isSame = isEqual(object.metadata.labels, content.object.metadata.labels)
    return this.#codec.changes(
      document,
      { ...content, relabelled: isSame ? before : this.stamp },
      held,
    )
  }

  node(member: MemberId): NodeBody | undefined {
    return this.once(`node ${member}`, () => this.view.node(member)?.body)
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

  /** The records of a kind that were written or deleted since then. This looks at all records. */
  changedSince<Ids extends readonly string[]>(
    kind: Pick<RecordKind<Ids>, 'isKindOf' | 'idsOf'>,
    since: Stamp,
  ) {
    const recent = this.once(`since ${since}`, () =>
      [...this.view.records()].filter(({ stamp }) => stamp >= since),
    )
    const ofKind = recent.filter(({ key }) => kind.isKindOf(key))
    return ofKind.map(({ key, body }) => ({ ids: kind.idsOf(key), isDeletion: body === null }))
  }

  /** The objects whose documents were deleted since then. */
  deletedSince(plural: string, since: Stamp) {
    const deleted = this.changedSince(kinds.document, since).filter(({ isDeletion }) => isDeletion)
    return deleted
      .flatMap(({ ids }) => parseDocumentName(ids[0]) ?? [])
      .filter((each) => each.plural === plural)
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

export function isIn(scope: Scope, id: string): boolean {
  return scope === undefined || namespaceOf(id) === scope
}
