/** Remembers what clients have written and deleted, and judges the final state by that: the checker of S14. */

import { type KubeObject, namedBy } from '../../../../node/compat/kubernetes/objects/object.ts'
import { documentOf } from '../../../../node/compat/kubernetes/store/documents.ts'
import { originOf } from '../../../../node/compat/kubernetes/store/marks.ts'
import { fateOf, ownersOf } from '../../../../node/compat/kubernetes/store/owners.ts'
import type { State } from '../../../../node/compat/kubernetes/store/state.ts'
import type { Entry } from '../../../../node/features/deletions/log.ts'
import type { MemberId, Millis } from '../../../../protocol/base/id.ts'

export interface Version {
  readonly object: KubeObject
  /** The key of its document. */
  readonly key: string
  readonly member: MemberId
  /** In the cluster's time, which orders concurrent writes. */
  readonly at: Millis
  isAcknowledged: boolean
}

export type Finding = readonly [checker: string, text: string]

/** By the names of their documents. It omits those whose key this agent lacks. */
export function objectsIn({ documents, view }: State): Map<string, KubeObject> {
  const readable = documents
    .names()
    .sort()
    .flatMap((name) => documents.get(name) ?? [])
    .filter(({ name, bytes }) => bytes > 0 && (name.includes(':') || view.specs(name)))
  return new Map(readable.map((stored) => [stored.name, stored.content().object]))
}

export class Ledger {
  /** By uid. */
  readonly versions = new Map<string, Version[]>()
  /** The uids that a client has asked to delete. */
  readonly deleted = new Set<string>()
  /** The names of the claims whose volumes a controller has deleted. */
  readonly emptied = new Set<string>();

  /** `copies` is undefined once they may have expired. */
  *findings(
    state: State,
    destroyed: ReadonlySet<MemberId>,
    copies: readonly Entry[] | undefined,
  ): Iterable<Finding> {
    const present = new Map([...objectsIn(state).values()].map((each) => [each.metadata.uid, each]))
    const definition = [...present.values()].find(({ kind }) => kind === 'CustomResourceDefinition')
    const definedAt = this.versions.get(definition?.metadata.uid)?.[0]?.at ?? Infinity
    const running = new Set(state.view.jobs().map(({ spec }) => originOf(spec)?.uid))
    const isOwnerless = (object: KubeObject): boolean =>
      ownersOf(object).length > 0 &&
      ownersOf(object).every(({ uid }) => !present.has(uid) && !running.has(uid))
    for (const [uid, versions] of this.versions) {
      const [{ object, at }] = versions as [Version]
      const { namespace, name } = namedBy(object)
      const what = `${object.kind} ${name}`
      const live = present.get(uid)
      if (live?.metadata.deletionTimestamp) yield ['progress', `${what} is still terminating`]
      if (
        live &&
        isOwnerless(live) &&
        ownersOf(live).every((owner) => fateOf(state.view, owner.uid))
      )
        yield ['progress', `${what} is not collected`]
      if (this.deleted.has(uid) || object.kind === 'CustomResourceDefinition') continue
      if (live?.kind === 'PersistentVolumeClaim' && this.emptied.has(name))
        yield ['S14 claims', `${what} has lost its volume`]
      if (
        live ||
        running.has(uid) ||
        !versions.some((each) => each.isAcknowledged && !destroyed.has(each.member))
      )
        continue
      const hasNamespace =
        ['', 'default'].includes(namespace) ||
        state.documents.has(documentOf('namespaces', { namespace: '', name: namespace }))
      const hasDefinition = object.kind !== 'Widget' || definedAt < at
      const isNeeded =
        hasNamespace && hasDefinition && !versions.some((each) => isOwnerless(each.object))
      if (isNeeded && object.kind === 'PersistentVolumeClaim' && this.emptied.has(name))
        yield ['S14 claims', `${what} is gone with its volume`]
      else if (isNeeded)
        yield [object.kind === 'Widget' ? 'S14 definitions' : 'S14 owners', `${what} is gone`]
      else if (
        copies?.every(
          (each) => each.kind.split('.')[0] !== object.kind || each.name.split('/').at(-1) !== name,
        )
      )
        yield ['S14 copies', `${what} is gone without a copy`]
    }
  }
}
