/**
 * Every request passes this gate before its route sees it. The gate asks, in this order: does it come from another web
 * site, whose token is it, has the token asked too often, does its role allow the route, and is what the request is
 * about in its folders. docs/security/access-control.md has the rules.
 */

import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { grantSchema } from '../../../protocol/records/access-token.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import { ControllerSet } from '../../base/controller/controller-set.ts'
import { readJson } from '../../base/json/shapes.ts'
import { accessLimits } from '../../base/limits.ts'
import { forwardedHeader, isProxied } from '../../base/proxied.ts'
import { accountsOf } from '../../cluster/identity/account-bundle.ts'
import { writeForTask } from '../../http/answer-for-task.ts'
import { isExposed, isRead, isSameToken, siteRefusal, tokenIn } from '../../http/auth.ts'
import { allRights, type Need } from '../../http/need.ts'
import { RequestProblem } from '../../http/problem.ts'
import { wantsUpgrade } from '../../http/upgrade.ts'
import { findAccessToken, idIn, isMeantAsAccessToken } from './access-tokens.ts'
import type { AuditLog } from './audit-log.ts'
import {
  type Caller,
  callerOf,
  everything,
  grantHeader,
  hasRole,
  isAlmighty,
  requireRole,
  requireWholeCluster,
  setCaller,
} from './caller.ts'
import {
  identify,
  isMeantToLimit,
  isStillValid,
  type TokenSources,
  unauthorized,
} from './identify.ts'
import { requireDeployable } from './job-reach.ts'
import { OpenRequests } from './open-requests.ts'
import { Buckets, Guesses } from './rates.ts'
import { type Asked, attemptedBy, jobOf, jobsOf, namesOf, requireSubject } from './subjects.ts'
import { taskNamedBy } from './task-token.ts'

/** What a route says of who may use it. */
export interface Access {
  /** It needs no token. */
  readonly open?: boolean
  readonly isLogin?: boolean | undefined
  /** Tasks may read it. */
  readonly forTasks?: boolean
  /** Without it only admins of the whole cluster get in. */
  readonly need?: Need | undefined
  /** Without it, all but reads are. */
  readonly isAudited?: boolean | undefined
  /** Most of its requests change nothing that matters. Those for which the door notes subjects are audited. */
  readonly auditsNamed?: boolean
}

export interface GateOptions {
  readonly controllers?: ControllerSet
  readonly audit?: Pick<AuditLog, 'add'> | undefined
  /** Rejects unless the caller may act as the service accounts of this job, and may have its `nodePort`. */
  readonly admitJob?: ((caller: Caller, job: JobSpec) => Promise<void>) | undefined
  /** Whether a Kubernetes binding lets a caller without a role read `/metrics`. */
  readonly mayReadMetrics?: ((caller: Caller) => Promise<boolean>) | undefined
  /** From another machine, `auto` demands TLS of all but owners and tasks, and `required` also of owners. */
  readonly tls?: 'auto' | 'required' | 'optional' | undefined
}

type Sources = Omit<TokenSources, 'view'> & { view(): ClusterView }

/** A shell may stay open for days, so its entry does not wait for its end. */
const shellNotedAfterMs = 1000

/** What each request under way is about, for its entry in the audit log. */
const subjects = new WeakMap<IncomingMessage, readonly string[]>()

/** A door says with this what a request is about. */
export function noteSubjects({ raw }: FastifyRequest, names: readonly string[]): void {
  subjects.set(raw, names)
}

export function subjectsOf({ raw }: FastifyRequest): readonly string[] {
  return subjects.get(raw) ?? []
}

/** Whether `admitJob` has to be asked, which loads the door of Kubernetes. */
export function needsAdmission(job: JobSpec): boolean {
  return accountsOf(job.id, job.tasks).length > 0 || job.services.some(({ nodePort }) => nodePort)
}

export class Gate {
  /** The name or address that the server listens on. */
  host = 'localhost'
  readonly #sources: Sources
  readonly #options: GateOptions
  readonly #guesses = new Guesses()
  readonly #requests = new Buckets(accessLimits.requests)
  readonly #entries = new Buckets(accessLimits.auditedRequests)
  readonly #guessEntries = new Buckets(accessLimits.auditedGuesses)
  readonly #logins = new Buckets(accessLimits.logins)
  readonly #open: OpenRequests

  constructor(sources: Sources, options: GateOptions = {}) {
    this.#sources = sources
    this.#options = options
    this.#open = new OpenRequests((caller) => isStillValid(caller, sources))
    const { controllers = new ControllerSet(console) } = options
    controllers.run(this.#open.controller)
  }

  /** The cluster's network has authenticated the other agent, which has checked and noted its own client. */
  admitAgent(request: FastifyRequest): void {
    const named = request.headers[grantHeader]
    const grant = named === undefined ? { name: '', ...everything } : readGrant(String(named))
    setCaller(request, { ...grant, kind: 'agent' })
  }

  /** Decides by the head of a request, before its body is read. Throws a problem. After `NotLoaded` it can run again. */
  admit(request: FastifyRequest, reply: FastifyReply): void {
    const access = request.routeOptions.config as Access
    const foreign = siteRefusal(request.raw, this.host)
    if (foreign !== undefined) throw foreign
    if (access.isLogin) this.#admitLogin(request)
    if (access.open) return
    const caller = this.#authenticate(request)
    setCaller(request, caller)
    const isAudited = access.isAudited ?? !isRead(request.method, request.headers)
    if (caller.kind !== 'owner') this.#limit(caller, request, reply, isAudited)
    // A write is left out, since it may be the very rotation that ends the token.
    else if (
      caller.mark !== undefined &&
      (request.method === 'GET' || wantsUpgrade(request) || !isAudited)
    )
      this.#open.add(caller, reply.raw)
    this.#audit(caller, request, reply, isAudited)
    this.#requireTls(caller, request.raw.socket)
    if (caller.kind === 'task') admitTask(request, reply, access)
    if (request.is404) return
    const { role, subject, isOfMetrics } = access.need ?? allRights
    // Bindings are read with the subject, because that may take a moment.
    if (!isOfMetrics) requireRole(caller, role)
    if (subject === 'cluster') requireWholeCluster(caller)
  }

  /** Decides by what the request is about, once its body is read. Rejects with a problem. */
  async admitSubject(request: FastifyRequest): Promise<void> {
    const { open, need, isAudited } = request.routeOptions.config as Access
    if (open || need === undefined) return
    const [asked, view] = [request as Asked, this.#sources.view()]
    if (isAudited) noteSubjects(request, namesOf(need.subject, asked, view))
    const caller = callerOf(request)
    const lacksRole = need.isOfMetrics && !hasRole(caller, need.role)
    if (lacksRole && !(await this.#options.mayReadMetrics?.(caller))) requireRole(caller, need.role)
    try {
      requireSubject(caller, need.subject, asked, view)
      if (caller.role === 'deploy' && need.role === 'deploy')
        for (const job of jobsOf(need.subject, asked, view)) requireDeployable(caller, view, job)
    } catch (error) {
      noteSubjects(request, attemptedBy(caller, need.subject, asked, view))
      throw error
    }
    const job = isAlmighty(caller) ? undefined : jobOf(need.subject, asked, view)
    if (job !== undefined && needsAdmission(job)) await this.#options.admitJob?.(caller, job)
  }

  close(): void {
    this.#open.controller.stop()
  }

  #admitLogin(request: FastifyRequest): void {
    this.#requireTls({ kind: 'token' }, request.raw.socket)
    if (this.#logins.take(addressOf(request), performance.now())) return
    const detail = `too many logins from ${addressOf(request)}: try again in a second`
    throw new RequestProblem('too-many-requests', detail)
  }

  #authenticate(request: FastifyRequest): Caller {
    const { headers, socket } = request.raw
    const token = tokenIn(headers)
    // What our own proxy passes on may come from anywhere.
    const isFree = this.#sources.tokens === undefined && !isProxied(socket.remoteAddress)
    const isTaken = token !== undefined && (!isFree || isMeantToLimit(token))
    if (isFree && !isTaken) return { kind: 'owner', name: 'no token', ...everything }
    const caller = token === undefined ? undefined : this.#identify(token, request)
    if (caller !== undefined) return caller
    if (token !== undefined && isMeantAsAccessToken(token))
      throw unauthorized(
        'this cluster has no such token; an admin can create one with `starling token`',
      )
    if (token !== undefined && mayBeOfNewTask(token, this.#sources))
      throw new RequestProblem(
        'not-ready',
        'this node does not know the task of this token: try again, or ask the node of the task',
      )
    if (token !== undefined && isMeantToLimit(token))
      throw unauthorized(
        'this token expired when its task ended, or the node that signed it is gone or revoked',
      )
    throw unauthorized(
      'send "Authorization: Bearer <token>"; `starling token` prints the token on a node, and a task has its own in ' +
        '$STARLING_TOKEN',
    )
  }

  #identify(token: string, request: FastifyRequest): Caller | undefined {
    const [from, now] = [addressOf(request), performance.now()]
    // All tasks of a node share an address. One that guesses does not know the ids of other teams' tokens.
    const id = idIn(token)
    const guesser = id && findAccessToken(this.#sources.view(), id) ? `${from} ${id}` : from
    if (this.#guesses.isOneTooMany(guesser, token, now) && !this.#isNeverLockedOut(token)) {
      const detail = `too many invalid tokens from ${from}: try again in a second`
      throw new RequestProblem('too-many-requests', detail)
    }
    const caller = identify(token, this.#sources)
    const isFailure = this.#guesses.note(guesser, token, caller !== undefined, now)
    // Strangers must not be able to push the entries of others out of the log.
    if (isFailure && this.#guessEntries.take('', now))
      this.#options.audit?.add({ ...headOf(request), who: 'wrong token', names: [], status: 401 })
    return caller
  }

  /** All tasks of a node share one address, and so do root and the other users of its machine. */
  #isNeverLockedOut(token: string): boolean {
    const { localToken, accounts } = this.#sources
    const isLocal = localToken !== undefined && isSameToken(token, localToken)
    return isLocal || (accounts?.claimsIn(token) ?? this.#sources.jobOfTask(token)) !== undefined
  }

  #limit(caller: Caller, request: FastifyRequest, reply: FastifyReply, isAudited: boolean) {
    const { kind, id } = caller
    // Routes tell another agent more than they tell a client.
    delete request.raw.headers[forwardedHeader]
    const now = performance.now()
    if (!this.#requests.take(id!, now)) throw tooOften('requests', accessLimits.requests)
    if (isAudited && !this.#entries.take(id!, now))
      throw tooOften('writes', accessLimits.auditedRequests)
    if (kind !== 'task') this.#open.add(caller, reply.raw)
  }

  /** A read that is refused is noted, too, as far as the rate for writes allows. */
  #audit({ name, id }: Caller, request: FastifyRequest, reply: FastifyReply, isAudited: boolean) {
    const { audit } = this.#options
    const { auditsNamed } = request.routeOptions.config as Access
    if (audit === undefined || (!isAudited && !auditsNamed && id === undefined)) return
    const { raw: response } = reply
    const head = { ...headOf(request), who: name, id }
    const add = (status: number) => audit.add({ ...head, names: namesNotedFor(request), status })
    const isShell = isAudited && wantsUpgrade(request)
    const end = () => {
      clearTimeout(timer)
      response.off('close', end)
      const status = response.headersSent ? response.statusCode : isShell ? 101 : 0
      const isWanted = status === 403 || (auditsNamed && subjects.has(request.raw))
      if (isAudited || (isWanted && (!id || this.#entries.take(id, performance.now())))) add(status)
    }
    const timer = isShell ? setTimeout(end, shellNotedAfterMs) : undefined
    response.once('close', end)
  }

  #requireTls({ kind }: Pick<Caller, 'kind'>, socket: Socket): void {
    const { tls = 'auto' } = this.#options
    const isAskedFor =
      kind !== 'task' && (tls === 'required' || (tls === 'auto' && kind !== 'owner'))
    if (!isAskedFor || !isExposed(socket)) return
    throw new RequestProblem(
      'forbidden',
      'everybody on the network could read the token: have it revoked, and write https:// in the address. ' +
        '`starling authority` prints whom to trust',
      { cause: { code: 'token-exposed' } },
    )
  }
}

/** A request that its role does not allow is refused before its subject is looked at, so only its path tells that. */
function namesNotedFor({ raw, params, headers }: FastifyRequest): string[] {
  const { id, name = id } = params as Asked['params']
  const user = headers['impersonate-user']
  return [
    ...(user === undefined ? [] : [`as ${user}`]),
    ...(subjects.get(raw) ?? [name ?? []].flat()),
  ]
}

/** With shards, a host lists a task some time after its start. The answer must not tell which jobs exist. */
function mayBeOfNewTask(token: string, sources: Sources): boolean {
  const id = taskNamedBy(token)?.allocation
  if (id === undefined) return false
  const view = sources.view()
  return view.shards().holders !== null && !view.allocation(id) && !view.listedAllocation(id)
}

function admitTask(request: FastifyRequest, reply: FastifyReply, { forTasks }: Access): void {
  // With a serializer of its own, an answer gets no type by itself.
  reply.type('application/json; charset=utf-8').serializer(writeForTask)
  if (forTasks && isRead(request.method, request.headers)) return
  throw new RequestProblem('forbidden', 'a task may only read services, jobs and nodes')
}

export function readGrant(text: string) {
  const grant = readJson(text, grantSchema)
  if (grant !== undefined) return grant
  throw new RequestProblem('forbidden', 'this agent cannot read the permissions of that token')
}

function addressOf(request: FastifyRequest): string {
  return request.raw.socket.remoteAddress ?? ''
}

/** Returns what each entry of the audit log says of its request. */
export function headOf(request: FastifyRequest) {
  return {
    at: Date.now(),
    from: addressOf(request),
    method: request.method,
    path: request.url.replace(/stl_[\w-]+/g, 'stl_…'),
  }
}

function tooOften(what: string, { perSecond }: { readonly perSecond: number }): RequestProblem {
  const detail = `a token may send ${perSecond} ${what} per second to one agent: try again in a second`
  return new RequestProblem('too-many-requests', detail)
}
