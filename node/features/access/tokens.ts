/** These routes make, list and revoke access tokens. A token itself is told only once, to whoever makes it. */

import { limits } from '../../../protocol/base/limits.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import {
  boolean,
  type Infer,
  list,
  literal,
  object,
  optional,
  withDefault,
} from '../../../protocol/base/schema.ts'
import {
  accessRoles,
  accessTokenStates,
  type Grant,
  grantFields,
  groupsPerToken,
  subjectName,
} from '../../../protocol/records/access-token.ts'
import { durationMs } from '../../../protocol/records/job/duration.ts'
import {
  allAccessTokens,
  findAccessToken,
  folderSchema,
  type KnownToken,
  newAccessToken,
  ttlSchema,
} from '../../api/auth/access-tokens.ts'
import {
  type Caller,
  callerOf,
  covers,
  forbidden,
  grantOf,
  isAlmighty,
  isReserved,
  requireCovered,
  requireWholeCluster,
} from '../../api/auth/caller.ts'
import { noteSubjects } from '../../api/auth/gate.ts'
import type { Backend } from '../../api/backend.ts'
import { anyText, toWritten, whole, writtenShape } from '../../api/shapes.ts'
import { checkBody } from '../../http/body.ts'
import { listOf, page } from '../../http/page.ts'
import { copies, paging } from '../../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'

const wishSchema = object({
  role: literal(...accessRoles),
  /** Without them the token is for the whole cluster. */
  folders: optional(list(folderSchema, limits.foldersPerToken, 1)),
  name: optional(subjectName),
  /** For the bindings of Kubernetes. */
  groups: optional(list(subjectName, groupsPerToken, 1)),
  ttl: withDefault(ttlSchema, '720h'),
  hostAccess: withDefault(boolean(), false),
})

const listedFields = {
  id: anyText,
  ...grantFields,
  state: literal(...accessTokenStates),
  expiresAt: whole,
  /** The token with which it was made, and with which it ends. */
  parent: optional(anyText),
}
const listedSchema = object(listedFields)
const newSchema = object({ ...listedFields, token: anyText })
export const newTokenShape = { name: 'NewToken', schema: newSchema }
const callerSchema = object({ ...grantFields, id: optional(anyText) })

export type ListedToken = Infer<typeof listedSchema>
export type NewToken = Infer<typeof newSchema>
export type ShownCaller = Infer<typeof callerSchema>

type Source = Pick<Backend, 'view' | 'request'>

export function tokenRoutes(backend: Source): Route[] {
  return [
    route({
      method: 'POST',
      path: '/v1/tokens',
      need: { role: 'admin', subject: 'own' },
      summary:
        'Create an access token for some folders or the whole cluster. Its value is returned only once',
      query: copies,
      body: { name: 'TokenWish', schema: wishSchema },
      answers: { 201: { shape: newTokenShape }, ...problemAnswers(400, 403, 415, 422, 503, 507) },
      async handle({ query, body, request, reply }): Promise<NewToken> {
        const { role, folders = null, ttl, ...wish } = checkBody('token', wishSchema, body ?? {})
        const grant = { name: wish.name ?? role, role, folders, hostAccess: wish.hostAccess }
        const caller = callerOf(request)
        requireGivable(caller, grant)
        const parent = caller.kind === 'token' ? caller.id! : null
        const terms = { ttl, parent, copies: query.w ?? null }
        const made = await issueToken(backend, { ...grant, ...identityOf(caller, wish) }, terms)
        noteSubjects(request, [
          `token ${made.id} (${role})`,
          ...(folders ?? []).map((each) => `${each}/`),
        ])
        reply.code(201)
        return made
      },
    }),
    route({
      method: 'GET',
      path: '/v1/tokens',
      need: { role: 'admin', subject: 'own' },
      summary: 'List access tokens. Expired ones are kept for at least a day',
      query: paging,
      answers: { 200: { shape: listOf({ name: 'Token', schema: listedSchema }) } },
      handle({ query, request }) {
        const own = allAccessTokens(backend.view()).filter((each) =>
          isUnder(callerOf(request), each),
        )
        return page(own, ({ id }) => [id], query, toListed)
      },
    }),
    route({
      method: 'DELETE',
      path: '/v1/tokens/:id',
      need: { role: 'admin', subject: 'own' },
      summary: 'Revoke an access token, and all tokens that were created with it',
      query: copies,
      answers: { 200: { shape: writtenShape }, ...problemAnswers(404, 503, 507) },
      async handle({ params, query, request }) {
        const known = findAccessToken(backend.view(), params.id!)
        if (known === undefined || !isUnder(callerOf(request), known))
          throw new RequestProblem('not-found', `no token ${params.id}`)
        const target = { id: known.id, copies: query.w ?? null }
        return toWritten(await backend.request({ type: 'revoke-access-token', ...target }))
      },
    }),
    route({
      method: 'GET',
      path: '/v1/whoami',
      need: { role: 'none', subject: 'shared' },
      summary: "Get the permissions of this request's token",
      answers: { 200: { shape: { name: 'Caller', schema: callerSchema } } },
      handle({ request }): ShownCaller {
        const caller = callerOf(request)
        return { ...(caller.id !== undefined && { id: caller.id }), ...grantOf(caller) }
      },
    }),
  ]
}

interface Terms {
  readonly ttl: string
  readonly parent: string | null
  readonly copies: number | null
}

export async function issueToken(backend: Source, wanted: Grant, terms: Terms): Promise<NewToken> {
  if (wanted.role === 'deploy') requireNoOlderAgent(backend)
  // An admin of the whole cluster can let machines join, so nothing would keep him from the nodes.
  const hostAccess = wanted.hostAccess || (wanted.role === 'admin' && wanted.folders === null)
  const { id, token, digest } = newAccessToken()
  const { ttl, ...rest } = terms
  const fields = { id, digest, grant: { ...wanted, hostAccess }, ttlMs: durationMs(ttl), ...rest }
  toWritten(await backend.request({ type: 'create-access-token', ...fields }))
  return { ...toListed(findAccessToken(backend.view(), id)!), token }
}

function requireNoOlderAgent({ view }: Source): void {
  const older = view()
    .nodes()
    .find(
      ({ state, isMissing, body }) =>
        (isPresent(state) || isMissing) && body && !body.hasCausalContext,
    )
  if (older !== undefined)
    throw new RequestProblem(
      'invalid',
      `the agent of ${older.body!.name} does not know the role deploy: upgrade it first`,
    )
}

/** Nobody gives more than he has. A token makes no admins, so a token has at most one other above it. */
function requireGivable(caller: Caller, { role, folders, hostAccess }: Grant): void {
  if (folders === null) requireWholeCluster(caller)
  for (const folder of folders ?? []) requireCovered(caller, `${folder}/`)
  if (role === 'admin' && caller.kind === 'token')
    throw new RequestProblem(
      'forbidden',
      "only the cluster's own token can create admin tokens: run this on a node, as root or as the user of its agent",
    )
  if (hostAccess && !caller.hostAccess)
    throw forbidden('the token has no --host-access, so it cannot give that to another')
}

/** The admin of a folder can call a token anything. So its name is a user only if an admin of all has given it. */
function identityOf(
  caller: Caller,
  { name, groups }: Partial<Grant>,
): Pick<Grant, 'user' | 'groups'> {
  const reserved = [name ?? '', ...(groups ?? [])].find(isReserved)
  if (reserved !== undefined)
    throw new RequestProblem('invalid', `${reserved} is reserved by Kubernetes: leave out system:`)
  if (isAlmighty(caller)) return { ...(name && { user: name }), ...(groups && { groups }) }
  if (groups === undefined) return {}
  throw forbidden('only an admin of the whole cluster can add a token to groups')
}

/** Whether all folders of the token are among those of the caller. */
function isUnder(caller: Grant, { folders }: Grant): boolean {
  return folders?.every((folder) => covers(caller, `${folder}/`)) ?? caller.folders === null
}

function toListed(token: KnownToken): ListedToken {
  const { id, state, expiresAt, parent } = token
  return { id, ...grantOf(token), state, expiresAt, ...(parent && { parent }) }
}
