/**
 * ServiceAccounts. They give no rights, but pods take the `imagePullSecrets` of theirs. Each namespace has the account
 * `default`, which scripts wait for and patch.
 */
import { uidOf } from '../objects/object.ts'
import { age } from './columns.ts'
import { namespaces } from './namespaces.ts'
import { type Held, type Resource, storedKind } from './resource.ts'

export const noRights =
  'it neither grants nor restricts anything yet: `starling token --role ROLE --folder NAMESPACE` does'

const stored = storedKind('v1', 'ServiceAccount', 'serviceaccounts', noRights)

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
