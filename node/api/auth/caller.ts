/** The gate notes here who has sent a request, and routes and doors ask here what that caller may do. */
import type { IncomingMessage } from 'node:http'
import { invariant } from '../../../protocol/base/invariant.ts'
import { type AccessRole, accessRoles, type Grant } from '../../../protocol/records/access-token.ts'
import { isWithin } from '../../../protocol/records/job/job-id.ts'
import type { AccountClaims } from '../../cluster/identity/account-token.ts'
import { RequestProblem } from '../../http/problem.ts'

export interface Caller extends Grant {
  /**
   * `owner`: whoever has the cluster's token or the local one, or needs none. `token`: an access token. `agent`:
   * another agent, which asks for itself or for a client whose grant it names. `account`: a service account of
   * Kubernetes.
   */
  readonly kind: 'owner' | 'token' | 'task' | 'agent' | 'account'
  /** The id of the access token, or that of the task's allocation. An account has that of its maker, or its own name. */
  readonly id?: string
  /** The mark of the cluster's token, if the caller has got in with that. It ends with a rotation. */
  readonly mark?: string
  /** What the token of an account says. */
  readonly claims?: AccountClaims
}

/** The grant that allows everything. */
export const everything = { role: 'admin', folders: null, hostAccess: true } as const

/** An agent that passes a write on to another one names the grant of its client in this header, as JSON. */
export const grantHeader = 'x-starling-grant'

export interface Received {
  readonly raw: IncomingMessage
}

const callers = new WeakMap<IncomingMessage, Caller>()

export function setCaller({ raw }: Received, caller: Caller): void {
  callers.set(raw, caller)
}

/** Must not be asked for a route that needs no token. */
export function callerOf({ raw }: Received): Caller {
  const caller = callers.get(raw)
  invariant(caller !== undefined, 'this request has not been authenticated')
  return caller
}

export function hasRole({ role }: Pick<Grant, 'role'>, needed: AccessRole): boolean {
  return accessRoles.indexOf(role) >= accessRoles.indexOf(needed)
}

/** Whether there is a job that the caller may not submit, whatever its role. */
export function isConfined({ folders, hostAccess }: Grant): boolean {
  return folders !== null || !hostAccess
}

export function isAlmighty(grant: Grant): boolean {
  return grant.role === 'admin' && !isConfined(grant)
}

/** Kubernetes keeps the names that begin with `system:` for its own users and groups, such as service accounts. */
export function isReserved(subject: string): boolean {
  return subject.startsWith('system:')
}

/** Returns only the fields of a grant. */
export function grantOf({ name, role, folders, hostAccess, user, groups }: Grant): Grant {
  return { name, role, folders, hostAccess, ...(user && { user }), ...(groups && { groups }) }
}

/** `name` is that of a job, a secret, a variable or a service. `shop/` stands for the folder itself. */
export function covers({ folders }: Pick<Grant, 'folders'>, name: string): boolean {
  return folders === null || folders.some((folder) => isWithin(folder, name))
}

export function foldersText({ folders }: Pick<Grant, 'folders'>): string {
  return folders?.map((folder) => `${folder}/`).join(', ') ?? 'the whole cluster'
}

export function requireRole(caller: Grant, needed: AccessRole): void {
  if (hasRole(caller, needed)) return
  throw forbidden(`this needs the role ${needed}, and the token has the role ${caller.role}`)
}

export function requireCovered(caller: Grant, name: string): void {
  if (covers(caller, name)) return
  const detail = `the token is for ${foldersText(caller)}, and ${name} is outside that scope`
  if (name.includes('/')) throw forbidden(detail)
  throw new RequestProblem('forbidden', `${detail}: write ${caller.folders![0]}/${name}`)
}

export function requireWholeCluster(caller: Grant): void {
  if (caller.folders === null) return
  throw forbidden(`this concerns the whole cluster, and the token is for ${foldersText(caller)}`)
}

export function forbidden(why: string): RequestProblem {
  return new RequestProblem(
    'forbidden',
    `${why}; an admin can create another with \`starling token\``,
  )
}
