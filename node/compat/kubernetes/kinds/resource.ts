/** What the server has to know of a kind of object. `resources.ts` lists them all. */

import type { Millis, Stamp } from '../../../../protocol/base/id.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { type KubeObject, type Named, namedBy } from '../objects/object.ts'
import type { Naming } from '../objects/refusals.ts'
import type { KindName } from '../schema/types.ts'
import { documentOf, type Stored } from '../store/documents.ts'
import type { Recent } from '../store/recent.ts'
import type { Scope, State } from '../store/state.ts'
import type { Stems } from '../store/stems.ts'
import type { Store } from '../store/store.ts'
import type { Plan } from '../store/submit.ts'
import type { Remark } from '../translate/fields.ts'

export interface Held {
  /** It has its status, and no `resourceVersion` yet. */
  readonly object: KubeObject
  /** When a person last changed it. A write that names an earlier version is a conflict. */
  readonly written: Stamp
  /** When anything about it last changed, if that is later. */
  readonly changed?: Stamp
  /** `changed` is the stamp of a record that lasts as long as the object, so the version need not be persisted. */
  readonly isRecorded?: boolean | undefined
  /** When its labels last changed, or 0 if they never have. It is left out where nobody has noted that. */
  readonly relabelled?: Stamp | undefined
}

export interface Deletion {
  readonly isWithNamespace?: boolean
  /** The client wants the object to be gone at once. */
  readonly isForced: boolean
  /** What the object owns is to stay. */
  readonly isOrphaning?: boolean
  /** The object is to stay until what it owns is gone. */
  readonly isForeground?: boolean
}

/** The heading, and what is printed under it. With `wide` it is printed only for `-o wide`. */
export type Column = readonly [
  string,
  (object: KubeObject, now: Millis) => unknown,
  ('wide' | undefined)?,
  ColumnType?,
]

/** The cells of a column without this are turned into strings. */
export interface ColumnType {
  readonly type: string
  readonly format: string
  readonly description: string
}

/** Where the subresource `scale` finds its fields, such as `.spec.replicas`. */
export interface ScalePaths {
  readonly specReplicasPath: string
  readonly statusReplicasPath: string
  readonly labelSelectorPath?: string
}

export interface Resource extends Naming, KindName {
  /** The plural in the names of its documents, if that is another. */
  readonly storedAs?: string
  readonly singular?: string
  readonly listKind?: string
  readonly categories?: readonly string[]
  readonly scale?: ScalePaths
  /** Every request gets this warning. */
  readonly warning?: string | undefined
  /** Its objects belong to the whole cluster, and to no namespace. */
  readonly isGlobal?: boolean
  /** Only clients that ask for discovery in its plain form are told of it, so that no chart chooses it. */
  readonly isOutdated?: boolean
  /** An unknown field is always refused, because the object might allow more without it. */
  readonly isStrict?: boolean
  readonly shortNames?: readonly string[]
  /** `kubectl get all` lists it. */
  readonly isInAll?: boolean
  /** What a field selector may name, besides name and namespace. */
  readonly fields?: readonly string[]
  /** The columns that follow the name. */
  readonly columns: readonly Column[]
  /**
   * What the objects follow besides their own documents: nothing, the nodes, the jobs of their stem, or the Service of
   * that name and its jobs. If it is left out, a watch computes all objects after each change.
   */
  readonly source?: 'documents' | 'nodes' | 'jobs' | 'services'
  /** Asks other agents for what a status needs, before a client reads the objects. It never rejects. */
  prepare?(store: Store, scope: Scope, name: string | undefined): Promise<void>
  /** Returns lists that together have the stems of all objects, and perhaps more. See store/stems.ts. */
  stems(state: State, scope: Scope): readonly Stems[]
  /**
   * Returns the objects that have this stem, in any order. If two have one name, the first counts. Of two with
   * different stems, the one with the longer stem counts.
   */
  objectsAt(state: State, stem: Named): readonly Held[]
  /** It takes the place of objects/defaults.ts. */
  withDefaults?(object: KubeObject): KubeObject
  /** A validation that may take long. Other writes go on meanwhile. */
  check?(object: KubeObject, live: KubeObject | undefined): Promise<Remark[]>
  /** A kind with a conversion webhook has this. Rejects with a StatusError. */
  convert?(view: ClusterView, object: KubeObject, apiVersion: string): Promise<KubeObject>
  /** Does what `write` needs for this object, and what takes time. Only a kind with `check` may have it. */
  prepareWrite?(view: ClusterView, object: KubeObject): Promise<void>
  /** Returns a finalizer that the object gets when it is deleted. The garbage collector takes it away. */
  finalizerOf?(state: State, held: Held): string | undefined
  /** It is left out if clients cannot write the kind. The object is valid and complete. Throws a StatusError. */
  write?(state: State, object: KubeObject, held: Held | undefined): Plan
  /** Takes the place of `write` for the subresource `status`. Only the status and its owners differ from `held`. */
  writeStatus?(state: State, object: KubeObject, held: Held): Plan
  /** Returns the last state of a deleted object. A watch may have skipped the steps of its end. */
  asGone?(object: KubeObject): KubeObject
  /** Takes out of the answer to an update what a controller of Kubernetes would change only later. */
  asAnswered?(object: KubeObject, before: KubeObject): KubeObject
  /** Whether a write that changes nothing has something to do all the same. */
  isOutOfForce?(object: KubeObject): boolean
  remove?(state: State, held: Held, how: Deletion): Plan
  /**
   * All objects that may have been deleted recently, and perhaps more. Left out, or undefined, if the records do not
   * tell. Then a watch that comes from another agent has to begin with a list.
   */
  gone?(recent: Recent): Promise<readonly Named[] | undefined>
}

export function heldIn(stored: Stored): Held {
  const { object, relabelled } = stored.content()
  return { object, relabelled, written: stored.stamp }
}

/** A kind whose objects are documents and nothing else. `warning` tells each writer what they do not do. */
export function storedKind(apiVersion: string, kind: string, plural: string, warning?: string) {
  const nameOf = (object: KubeObject) => documentOf(plural, namedBy(object))
  return {
    ...{ apiVersion, kind, plural },
    stems: (state: State, scope: Scope): Stems[] => [state.documents.keysOf(plural, scope)],
    objectsAt: (state: State, stem: Named): Held[] =>
      [state.documents.get(documentOf(plural, stem)) ?? []].flat().map(heldIn),
    write: (state: State, object: KubeObject): Plan => ({
      documents: state.put(nameOf(object), { object }),
      warnings:
        warning === undefined ? [] : [`${kind} ${object.metadata.name} is stored, but ${warning}`],
    }),
    remove: (state: State, { object }: Held): Plan => ({
      documents: state.put(nameOf(object), null),
    }),
    gone: (recent: Recent): Promise<Named[]> => recent.deleted(plural),
  }
}

export function withStatus(held: Held, status: object): Held {
  return { ...held, object: { ...held.object, status } }
}
