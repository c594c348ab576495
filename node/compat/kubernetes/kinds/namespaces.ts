/** Namespaces: the folders. One is there if somebody has created it, or as long as something is in it. */

import type { Stamp } from '../../../../protocol/base/id.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { uidOf } from '../../shared/uid.ts'
import { withDefaults } from '../objects/defaults.ts'
import { timeOf } from '../objects/object.ts'
import { documentOf, notePlurals, statusSuffix } from '../store/documents.ts'
import { admitLevels, enforcing } from '../store/pod-security.ts'
import { namespaceOf, type Scope, type State } from '../store/state.ts'
import { jobIdsIn, jobStems, namespacesIn, type Stems, sortedStems } from '../store/stems.ts'
import { bornOf } from '../store/workloads.ts'
import { age } from './columns.ts'
import { type Held, type Resource, storedKind, withStatus } from './resource.ts'
import { namesInVersions } from './workload-kind.ts'

/** Manifests count on these being there. */
export const permanentNamespaces = ['default', 'kube-system']

/** Keeps a deleted namespace until the objects in it have lost their finalizers. */
export const contentFinalizer = 'kubernetes'

const stored = storedKind('v1', 'Namespace', 'namespaces')

export const namespaces: Resource = {
  ...stored,
  ...{ shortNames: ['ns'], isGlobal: true, fields: ['status.phase'] },
  columns: [['Status', ({ status }) => status.phase], age],
  stems(state) {
    const names = [...permanentNamespaces, ...contentsOf(state, undefined).flatMap(namespacesIn)]
    const folders = names.filter(Boolean).map((name) => ({ namespace: '', name }))
    return [...stored.stems(state, undefined), sortedStems(folders, undefined)]
  },
  objectsAt(state, stem) {
    const created = stored.objectsAt(state, stem)
    const found =
      created.length > 0 || !hasNamespace(state, stem.name) ? created : [folderOf(state, stem.name)]
    return found.map((held) =>
      withStatus(held, {
        phase: held.object.metadata.deletionTimestamp ? 'Terminating' : 'Active',
      }),
    )
  },
  finalizerOf: (state, { object }) =>
    hasContentWith(state, object.metadata.name, 'finalizers') ? contentFinalizer : undefined,
  write(state, object) {
    const { name, labels } = object.metadata
    const warnings = admitLevels(state, object)
    const { documents = [] } = stored.write(state, object)
    return { documents: [...documents, ...enforcing(state, name, labels)], warnings }
  },
  remove(state, held) {
    const { documents = [] } = stored.remove(state, held)
    return { documents: [...documents, ...enforcing(state, held.object.metadata.name, undefined)] }
  },
  gone: async (recent) => [
    ...(await stored.gone(recent)),
    ...(await namesInVersions(recent, ({ id }) => [{ namespace: '', name: namespaceOf(id) }])),
  ],
}

/** Notes about pods and runs are left for a while when their folder is emptied. */
function pluralsOf({ documents }: State): string[] {
  return documents
    .plurals()
    .filter((plural) => !notePlurals.includes(plural) && !plural.endsWith(statusSuffix))
}

function contentsOf(state: State, scope: Scope): Stems[] {
  const ofDocuments = pluralsOf(state).map((plural) => state.documents.keysOf(plural, scope))
  return [jobStems(state, scope), ...ofDocuments]
}

/** Whether an object in the namespace has that field in its metadata. */
export function hasContentWith(
  state: State,
  name: string,
  field: 'finalizers' | 'deletionTimestamp',
): boolean {
  const documents = [
    ...jobIdsIn(state, name).flatMap((id) => state.documents.get(id) ?? []),
    ...pluralsOf(state).flatMap((plural) => state.stored(plural, name)),
  ]
  return documents.some((each) => each.content().object.metadata[field] !== undefined)
}

export function isTerminatingNamespace(state: State, name: string): boolean {
  return stored
    .objectsAt(state, { namespace: '', name })
    .some(({ object }) => object.metadata.deletionTimestamp)
}

/** A folder is as old as the oldest thing in it. */
function folderOf(state: State, name: string): Held {
  const stamps: Stamp[] = [
    ...(permanentNamespaces.includes(name) ? [state.stampOf(kinds.node.key(state.view.self))] : []),
    ...jobIdsIn(state, name).map((id) => bornOf(state, id)),
    ...pluralsOf(state).flatMap((plural) => state.stored(plural, name).map(({ stamp }) => stamp)),
  ]
  const changed = stamps.reduce((a, b) => Math.min(a, b))
  const metadata = { name, uid: uidOfFolder(name), creationTimestamp: timeOf(changed) }
  return {
    written: 0,
    changed,
    object: withDefaults({ apiVersion: 'v1', kind: 'Namespace', metadata }),
  }
}

function uidOfFolder(name: string): string {
  return uidOf(`folder ${name}`)
}

/** Returns undefined if there is no such namespace. This costs far less than its object. */
export function uidOfNamespace(state: State, name: string): string | undefined {
  const [created] = stored.objectsAt(state, { namespace: '', name })
  return created?.object.metadata.uid ?? (hasNamespace(state, name) ? uidOfFolder(name) : undefined)
}

export function hasNamespace(state: State, name: string): boolean {
  const isCreated = state.documents.has(documentOf('namespaces', { namespace: '', name }))
  if (isCreated || permanentNamespaces.includes(name)) return true
  return /^[^/]+$/.test(name) && contentsOf(state, name).some((stems) => stems.length > 0)
}
