/** A Secret of the type `service-account-token` gets its token when it is written, with the rights of its writer. */

import { callerOf } from '../../../api/auth/caller.ts'
import { uidOfAccount } from '../kinds/service-accounts.ts'
import { builtInKind } from '../objects/groups.ts'
import { type KubeObject, withMetadata } from '../objects/object.ts'
import { withCode } from '../objects/refusals.ts'
import { StatusError } from '../schema/status-error.ts'
import type { State } from '../store/state.ts'
import { requireAllowed } from './authorize.ts'
import { type Call, isDryRun } from './call.ts'
import type { Draft } from './draft.ts'
import { requireAccountHeld } from './escalation.ts'
import { boundsOf } from './impersonation.ts'

const annotation = 'kubernetes.io/service-account'

/** A Secret that cannot get a token is stored without one, and with a warning. */
export function withAccountToken(call: Call, state: State, draft: Draft): Draft {
  const { object, warnings } = draft
  const isWanted = builtInKind(object) === 'Secret' && object.type === `${annotation}-token`
  if (!isWanted || hasToken(state, object) || isDryRun(call)) return draft
  try {
    return { ...draft, object: filled(call, state, object) }
  } catch (error) {
    if (!(error instanceof StatusError)) throw error
    return { ...draft, warnings: [...warnings, `this Secret gets no token: ${error.message}`] }
  }
}

/** The token of a deleted account does not count. */
function hasToken(state: State, { data, metadata }: KubeObject): boolean {
  const { namespace = '', annotations = {} } = metadata
  const uid = uidOfAccount(state, { namespace, name: annotations[`${annotation}.name`] ?? '' })
  return Boolean(data?.token) && (annotations[`${annotation}.uid`] ?? uid) === uid
}

function filled({ request, backend }: Call, state: State, object: KubeObject): KubeObject {
  const caller = callerOf(request)
  const { namespace = '', annotations = {} } = object.metadata
  const account = { namespace, name: annotations[`${annotation}.name`] ?? '' }
  const wish = { verb: 'create', group: '', plural: 'serviceaccounts', subresource: 'token' }
  requireAllowed(state, caller, { ...wish, ...account, isGlobal: false })
  requireAccountHeld(state, caller, account)
  const uid = uidOfAccount(state, account)
  if (uid === undefined)
    throw withCode(404, `create the service account "${account.name}", and then this Secret again`)
  // An older agent would accept the token after the deletion of the Secret.
  const older = state.olderNode('hasNeighbours')
  if (older !== undefined) throw withCode(422, `upgrade the agent of the node ${older} first`)
  const secret = { namespace, name: object.metadata.name, uid: object.metadata.uid! }
  const token = backend.accounts!.sign({ ...account, uid, secret, ...boundsOf(caller) })
  const data = {
    ...object.data,
    token: btoa(token),
    namespace: btoa(namespace),
    'ca.crt': btoa(backend.accounts!.authority()),
  }
  return withMetadata(
    { ...object, data },
    { annotations: { ...annotations, [`${annotation}.uid`]: uid } },
  )
}
