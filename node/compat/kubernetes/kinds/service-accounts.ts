/** ServiceAccounts, as whom pods ask the API. Each namespace has the account `default`. */

import { randomUUID } from 'node:crypto'
import type { AccountClaims } from '../../../cluster/identity/account-token.ts'
import { uidOf } from '../../shared/uid.ts'
import { type Named, timeAt } from '../objects/object.ts'
import type { State } from '../store/state.ts'
import { parseKey, sortedStems } from '../store/stems.ts'
import { age } from './columns.ts'
import { namespaces, uidOfNamespace } from './namespaces.ts'
import { type Held, type Resource, storedKind } from './resource.ts'
import { secrets } from './settings.ts'

const stored = storedKind('v1', 'ServiceAccount', 'serviceaccounts')

export const serviceAccounts: Resource = {
  ...stored,
  shortNames: ['sa'],
  columns: [['Secrets', ({ secrets = [] }) => secrets.length], age],
  stems(state, scope) {
    const all = namespaces.stems(state, undefined).flat()
    const usual = all.map((key) => ({ namespace: parseKey(key).name, name: 'default' }))
    return [...stored.stems(state, scope), sortedStems(usual, scope)]
  },
  objectsAt(state, stem) {
    const written = stored.objectsAt(state, stem)
    if (written.length > 0 || stem.name !== 'default') return written
    return namespaces
      .objectsAt(state, { namespace: '', name: stem.namespace })
      .map(defaultAccountOf)
  },
  // Kubernetes makes `default` again at once. The new one has another uid, so the tokens of the old one end.
  remove(state, held, { isWithNamespace }) {
    const { name, namespace = '' } = held.object.metadata
    if (name !== 'default' || isWithNamespace) return stored.remove(state, held)
    const metadata = { name, namespace, uid: randomUUID(), creationTimestamp: timeAt(state.now) }
    return stored.write(state, { apiVersion: 'v1', kind: 'ServiceAccount', metadata })
  },
  gone: async (recent) => [
    ...(await stored.gone(recent)),
    ...(await namespaces.gone!(recent))!.map(({ name }) => ({ namespace: name, name: 'default' })),
  ],
}

/** Returns undefined if there is no such account. This costs far less than its object. */
export function uidOfAccount(state: State, account: Named): string | undefined {
  const [written] = stored.objectsAt(state, account)
  if (written !== undefined || account.name !== 'default') return written?.object.metadata.uid
  const around = uidOfNamespace(state, account.namespace)
  return around && defaultUidIn(around)
}

/** Says which object of the token was deleted, even if another one has its name now. */
export function whyRevoked(state: State, claims: AccountClaims): string | undefined {
  const uid = uidOfAccount(state, claims)
  if (uid === undefined || uid !== (claims.uid ?? uid))
    return `the service account ${claims.name} of this token was deleted`
  const { secret } = claims
  if (secret && secrets.objectsAt(state, secret)[0]?.object.metadata.uid !== secret.uid)
    return `the Secret ${secret.name} of this token was deleted`
  return undefined
}

function defaultUidIn(namespaceUid: string): string {
  return uidOf(`${namespaceUid} default`)
}

function defaultAccountOf({ object, written, changed = written }: Held): Held {
  const { name: namespace, uid, creationTimestamp } = object.metadata
  const metadata = { name: 'default', namespace, uid: defaultUidIn(uid), creationTimestamp }
  return { object: { apiVersion: 'v1', kind: 'ServiceAccount', metadata }, written: 0, changed }
}
