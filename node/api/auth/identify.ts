/** Finds out whose token a request has. */

import type { JobId } from '../../../protocol/base/id.ts'
import type { AllocationView, ClusterView } from '../../../protocol/contract/view.ts'
import { isEnded } from '../../../protocol/records/allocation.ts'
import { folderOf } from '../../../protocol/records/job/job-id.ts'
import { requireLoaded } from '../../cluster/checked-view.ts'
import {
  type AccountClaims,
  type AccountTokens,
  accountAudience,
  isMeantAsAccountToken,
  userOfAccount,
} from '../../cluster/identity/account-token.ts'
import type { Interests } from '../../cluster/interests.ts'
import { isSameToken } from '../../http/auth.ts'
import { RequestProblem } from '../../http/problem.ts'
import { digestOf, findAccessToken, idIn, isMeantAsAccessToken } from './access-tokens.ts'
import { type Caller, everything, grantOf } from './caller.ts'
import { taskNamedBy } from './task-token.ts'
import type { TokenGrace } from './token-grace.ts'

export interface TokenSources {
  /** The tokens of the cluster's keys. Undefined if programs of this machine need no token. */
  readonly tokens: readonly string[] | undefined
  /** See local-token.ts. */
  readonly localToken?: string | undefined
  /** Without it there are no tokens of service accounts. */
  readonly accounts?: AccountTokens | undefined
  /** Returns the job of the task that has this token, or undefined if no such task runs. */
  jobOfTask(token: string): JobId | undefined
  /** Without it, a pod's token fails as soon as its node is down. */
  readonly tokenGrace?: Pick<TokenGrace, 'covers'> | undefined
  /** Without it, the view has all allocations. */
  readonly interests?: Interests
  view(): Pick<ClusterView, 'record' | 'time' | 'allocation'>
}

type PodState = AllocationView['state'] | undefined

/** Returns undefined for a token that nobody has. Throws a problem for one that was right and has ended. */
export function identify(token: string, sources: TokenSources): Caller | undefined {
  if (sources.localToken !== undefined && isSameToken(token, sources.localToken))
    return { kind: 'owner', name: 'local token', ...everything }
  if (sources.tokens?.some((each) => isSameToken(token, each)))
    return { kind: 'owner', name: 'cluster token', mark: markOf(token), ...everything }
  if (isMeantAsAccountToken(token)) return accountOf(token, sources)
  return isMeantAsAccessToken(token) ? holderOf(token, sources) : taskOf(token, sources)
}

/** Like `identify`, for a token that another server has received. It knows no token of the cluster or of a task. */
export function identifyFor(
  token: string,
  audiences: readonly string[],
  sources: TokenSources,
): Caller | undefined {
  if (isMeantAsAccountToken(token)) return accountOf(token, sources, audiences)
  const isTaken = isMeantAsAccessToken(token) && audiences.includes(accountAudience)
  return isTaken ? holderOf(token, sources) : undefined
}

/**
 * Where no token is needed, any other text is passed over, since kubectl has to send one. But a token that allows
 * little must not allow everything once it has ended.
 */
export function isMeantToLimit(token: string): boolean {
  return (
    isMeantAsAccessToken(token) || isMeantAsAccountToken(token) || taskNamedBy(token) !== undefined
  )
}

function holderOf(token: string, sources: TokenSources): Caller | undefined {
  const view = startedView(sources)
  const id = idIn(token)
  const known = id === undefined ? undefined : findAccessToken(view, id)
  if (known === undefined || !isSameToken(digestOf(token), known.digest)) return undefined
  const { state } = known
  if (state === 'valid') return { kind: 'token', id: known.id, ...grantOf(known) }
  const ending = state === 'revoked' ? 'was revoked' : 'has expired'
  throw unauthorized(
    `the token ${id} ${ending}; an admin can create another with \`starling token\``,
  )
}

/** The time is 0 until the agent has read its journal, and no token would have expired by then. */
function startedView(sources: TokenSources): ReturnType<TokenSources['view']> {
  const view = sources.view()
  if (view.time() === 0)
    throw new RequestProblem('not-ready', 'the agent is starting', { cause: { code: 'starting' } })
  return view
}

/** An account has no role, and never reaches a node. */
function accountOf(
  token: string,
  sources: TokenSources,
  audiences?: readonly string[],
): Caller | undefined {
  const claims = sources.accounts?.claimsIn(token, audiences)
  if (claims === undefined) return undefined
  const user = userOfAccount(claims)
  const view = startedView(sources)
  const refuseIfEnded = (pod: PodState): void => {
    const ending = endingOf(claims, pod, sources)
    if (ending !== undefined) throw unauthorized(`this token of ${user} ${ending}`)
  }
  refuseIfEnded('running')
  requireAllocation(claims.allocation, sources)
  const pod = podStateOf(claims, view, sources)
  refuseIfEnded(pod)
  // The pod may still run, and its node may return. Clients retry after a 503, but many give up after a 401.
  if (pod === 'lost')
    throw new RequestProblem(
      'not-ready',
      `this token of ${user} is from a node that is down or not known yet`,
    )
  const grant = { name: user.slice(0, 128), role: 'none', hostAccess: false, user } as const
  const id = claims.parent ?? claims.allocation ?? user
  return { ...grant, kind: 'account', id, folders: claims.folders ?? null, claims }
}

/** Only the record tells whether a task still runs. This subscribes, so all other checks of a token come first. */
function requireAllocation(allocation: string | undefined, { interests }: TokenSources): void {
  if (interests !== undefined && allocation !== undefined)
    requireLoaded(interests, [{ allocation }])
}

/** It is undefined if the pod is forgotten. A token without a pod counts as that of a running one. */
function podStateOf(
  { allocation }: AccountClaims,
  view: ReturnType<TokenSources['view']>,
  { tokenGrace, interests }: TokenSources,
): PodState {
  if (allocation === undefined) return 'running'
  if (interests?.knows({ allocation }) === false) return 'lost'
  const pod = view.allocation(allocation)
  return pod?.state === 'lost' && tokenGrace?.covers(pod) ? 'running' : pod?.state
}

function endingOf(claims: AccountClaims, pod: PodState, sources: TokenSources): string | undefined {
  const { expiresAt = Infinity, parent, mark } = claims
  const view = sources.view()
  if (view.time() >= expiresAt) return 'has expired; `kubectl create token` creates another'
  if (parent !== undefined && findAccessToken(view, parent)?.state !== 'valid')
    return `is no longer valid, because it was created with the token ${parent}, which has expired or was revoked`
  if (mark !== undefined && !isOfSoundToken(mark, sources))
    return 'is no longer valid, because the cluster token that created it has changed'
  const hasEnded = pod === undefined || (pod !== 'lost' && isEnded(pod))
  return hasEnded ? 'expired when its pod ended' : undefined
}

/** Whether the token with which the caller has got in has not ended since. */
export function isStillValid({ id, claims, mark }: Caller, sources: TokenSources): boolean {
  const view = sources.view()
  if (claims !== undefined) {
    const pod = podStateOf(claims, view, sources)
    return pod !== 'lost' && endingOf(claims, pod, sources) === undefined
  }
  if (mark !== undefined) return isOfSoundToken(mark, sources)
  return findAccessToken(view, id!)?.state === 'valid'
}

/** It tells one token of the cluster from the next, and gives neither away. */
function markOf(token: string): string {
  return digestOf(token).slice(0, 16)
}

function isOfSoundToken(mark: string, { tokens }: TokenSources): boolean {
  return tokens?.some((each) => markOf(each) === mark) ?? true
}

/** A task sees the folder of its job. Only a token for the whole cluster can submit a job that is in no folder. */
function taskOf(token: string, sources: TokenSources): Caller | undefined {
  const job = sources.jobOfTask(token)
  if (job === undefined) return undefined
  const folders = folderOf(job) === '' ? null : [folderOf(job)]
  const id = taskNamedBy(token)!.allocation
  requireAllocation(id, sources)
  return { kind: 'task', id, name: `task of ${job}`, role: 'read', folders, hostAccess: false }
}

export function unauthorized(detail: string): RequestProblem {
  const headers = { 'www-authenticate': 'Bearer realm="starling"' }
  return new RequestProblem('unauthorized', detail, { headers })
}
