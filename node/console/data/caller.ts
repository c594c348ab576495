/** What the token of this tab allows, so that no page offers what the agent would refuse. */
import type { AccessRole } from '../../../protocol/records/access-token.ts'
import type { ShownCaller } from '../../features/access/tokens.ts'
import { ask } from './client.ts'
import { live } from './live.ts'

/** The list of the protocol would bring its schemas into the page. */
export const accessRoles: readonly AccessRole[] = [
  'none',
  'read',
  'deploy',
  'submit',
  'operate',
  'admin',
]

export const caller = live(() => ask<ShownCaller>('/v1/whoami'), { everyMs: 60_000 })

/** A role, which with `everywhere` has to be for the whole cluster. Pages show only the token's own folders anyway. */
export type Right = AccessRole | `${AccessRole} everywhere`

/** All is offered while the agent has not told. It is the agent that decides in any case. */
export function may(right: Right): boolean {
  const known = caller.value.value
  if (known === undefined) return true
  const [role, everywhere] = right.split(' ') as [AccessRole, string?]
  const hasRole = accessRoles.indexOf(known.role) >= accessRoles.indexOf(role)
  return hasRole && (everywhere === undefined || known.folders === null)
}
