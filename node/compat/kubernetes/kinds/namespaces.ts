/** Namespaces: the folders. One is there if somebody has created it, or as long as something is in it. */
import type { Stamp } from '../../../../protocol/base/id.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { uidOf } from '../../shared/uid.ts'
import { withDefaults } from '../objects/defaults.ts'
import { timeOf } from '../objects/object.ts'
import { documentOf, parseDocumentName } from '../store/documents.ts'
import { namespaceOf, type State } from '../store/state.ts'
import { bornOf, workloadsIn } from '../store/workloads.ts'
import { age } from './columns.ts'
import { type Held, type Resource, storedKind, withStatus } from './resource.ts'
import { versionsSince } from './workload-kind.ts'

/** Manifests count on these being there. */
export const permanentNamespaces = ['default', 'kube-system']

const stored = storedKind('v1', 'Namespace', 'namespaces')

export const namespaces: Resource = {
  ...stored,
  ...{ shortNames: ['ns'], isGlobal: true, fields: ['status.phase'] },
  columns: [['Status', ({ status }) => status.phase], age],
  list: (state) =>
    [...stored.list(state, undefined), ...foldersOf(state)].map((held) =>
      withStatus(held, { phase: 'Active' }),
    ),
  gone: (state, since) => [
    ...stored.gone(state, since),
    ...versionsSince(state, since).map(({ id }) => ({ namespace: '', name: namespaceOf(id) })),
  ],
}

/** Notes about pods and runs are left for a while when their folder is emptied. */
const notes = ['pods', 'runs']

function foldersOf(state: State): Held[] {
  const oldest = new Map<string, Stamp>()
  const note = (name: string, stamp: Stamp) =>
    oldest.set(name, Math.min(stamp, oldest.get(name) ?? stamp))
  for (const name of permanentNamespaces) note(name, state.stampOf(kinds.node.key(state.view.self)))
  for (const { job } of workloadsIn(state, undefined))
    note(namespaceOf(job.id), bornOf(state, job.id))
  for (const { name, stamp } of state.documents.values()) {
    const { namespace, plural = '' } = parseDocumentName(name) ?? {}
    if (namespace && !notes.includes(plural)) note(namespace, stamp)
  }
  return [...oldest].map(([name, changed]) => {
    const metadata = { name, uid: uidOf(`folder ${name}`), creationTimestamp: timeOf(changed) }
    return {
      written: 0,
      changed,
      object: withDefaults({ apiVersion: 'v1', kind: 'Namespace', metadata }),
    }
  })
}

export function hasNamespace(state: State, name: string): boolean {
  const isCreated = state.documents.has(documentOf('namespaces', { namespace: '', name }))
  return (
    isCreated ||
    permanentNamespaces.includes(name) ||
    foldersOf(state).some(({ object }) => object.metadata.name === name)
  )
}
