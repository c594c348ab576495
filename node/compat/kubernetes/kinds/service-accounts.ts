/** ServiceAccounts, as whom pods ask the API. Each namespace has the account `default`. */
import { randomUUID } from 'node:crypto'
import { uidOf } from '../../shared/uid.ts'
import { timeAt } from '../objects/object.ts'
import { age } from './columns.ts'
import { namespaces } from './namespaces.ts'
import { type Held, type Resource, storedKind } from './resource.ts'

const stored = storedKind('v1', 'ServiceAccount', 'serviceaccounts')

export const serviceAccounts: Resource = {
  ...stored,
  shortNames: ['sa'],
  columns: [['Secrets', ({ secrets = [] }) => secrets.length], age],
  list: (state, scope) => [
    ...stored.list(state, scope),
    ...namespaces
      .list(state, undefined)
      .filter(({ object }) => (scope ?? object.metadata.name) === object.metadata.name)
      .map(defaultAccountOf),
  ],
  // Kubernetes makes `default` again at once. The new one has another uid, so the tokens of the old one end.
  remove(state, held, { isWithNamespace }) {
    const { name, namespace = '' } = held.object.metadata
    if (name !== 'default' || isWithNamespace) return stored.remove(state, held)
    const metadata = { name, namespace, uid: randomUUID(), creationTimestamp: timeAt(state.now) }
    return stored.write(state, { apiVersion: 'v1', kind: 'ServiceAccount', metadata })
  },
  gone: (state, since) => [
    ...stored.gone(state, since),
    ...namespaces.gone!(state, since)!.map(({ name }) => ({ namespace: name, name: 'default' })),
  ],
}

function defaultAccountOf({ object, written, changed = written }: Held): Held {
  const { name: namespace, uid, creationTimestamp } = object.metadata
  const metadata = { name: 'default', namespace, uid: uidOf(`${uid} default`), creationTimestamp }
  return { object: { apiVersion: 'v1', kind: 'ServiceAccount', metadata }, written: 0, changed }
}
