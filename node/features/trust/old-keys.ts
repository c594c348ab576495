/** Drops former keys beyond the usual number, once nothing on any node is encrypted with them. */
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { keyName } from '../../cluster/identity/cluster-key.ts'
import { formerMax } from '../../cluster/identity/keyring.ts'
import type { LiveKeyring } from '../../cluster/identity/live-keyring.ts'
import type { Deletion } from '../deletions/gate.ts'

/** Returns the names of the keys that encrypt a secret, its previous value or a document. */
export function keysInUse(view: ClusterView): string[] {
  const ofSecrets = view.secrets().flatMap(({ sealed, before }) => [sealed, before?.sealed])
  const ofDocuments = view.documents().map(({ body }) => body)
  return [...ofSecrets, ...ofDocuments].flatMap((each) => each?.key ?? [])
}

export function oldKeyDeletions(keyring: LiveKeyring, view: () => ClusterView): Deletion[] {
  const surplus = (): string[] => keyring.former.slice(formerMax).map(keyName)
  const isUsed = (name: string): boolean =>
    keysInUse(view()).includes(name) ||
    view()
      .nodeBriefs()
      .some(({ state, body }) => state === 'alive' && body?.keys?.[0] === name)
  return surplus()
    .filter((name) => !isUsed(name))
    .map((name) => ({
      kind: 'key',
      name,
      reason: `it is more than ${formerMax} rotations old, and encrypts nothing`,
      // A node that is cut off still encrypts with its old key.
      isRoutine: true,
      isStillDue: () => surplus().includes(name) && !isUsed(name),
      carryOut: () =>
        keyring.replace({
          keys: keyring.keys,
          former: keyring.former.filter((key) => keyName(key) !== name),
        }),
    }))
}
