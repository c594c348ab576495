/** These routes make, list and revoke join tokens. A token itself is told only once, to whoever makes it. */
import { randomBytes, X509Certificate } from 'node:crypto'
import { limits } from '../../../protocol/base/limits.ts'
import {
  boolean,
  type Infer,
  integer,
  list,
  literal,
  object,
  withDefault,
} from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { durationMs } from '../../../protocol/records/job/duration.ts'
import { joinTokenState, joinTokenStates } from '../../../protocol/records/join-token.ts'
import { findAccessToken, hasMakerEnded, ttlSchema } from '../../api/auth/access-tokens.ts'
import { callerOf } from '../../api/auth/caller.ts'
import type { Backend } from '../../api/backend.ts'
import { anyText, toWritten, whole, writtenShape } from '../../api/shapes.ts'
import { isInstalled } from '../../base/version.ts'
import { keyName } from '../../cluster/identity/cluster-key.ts'
import { toHostPort } from '../../cluster/network/wire/address.ts'
import { checkBody } from '../../http/body.ts'
import { listOf, page } from '../../http/page.ts'
import { copies, paging } from '../../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'
import { digestOf, formatJoinToken, pinOf } from './token.ts'

/** A line has the addresses of so many agents, so it still works when one or two have gone. */
const addressesTold = 3

const wishSchema = object({
  ttl: withDefault(ttlSchema, '1h'),
  uses: withDefault(integer(1, limits.joinTokenUses), 1),
})

const newSchema = object({
  id: anyText,
  /** This is the value for `--join-token`. */
  token: anyText,
  /** These are the values for `--join`. The first is the address of the agent that has answered. */
  join: list(anyText, addressesTold),
  uses: whole,
  expiresAt: whole,
  /** The agent that has answered is run by the unit of a release, so new machines probably get one, too. */
  isInstalled: boolean(),
})

const listedSchema = object({
  id: anyText,
  /** `key-replaced` means that the cluster's key was replaced after the token was made. */
  state: literal(...joinTokenStates, 'key-replaced'),
  uses: whole,
  expiresAt: whole,
  /** These machines have used it. After a partition they may be more than `uses`. */
  admitted: list(anyText, limits.members),
})

export type NewJoinToken = Infer<typeof newSchema>
export type ListedJoinToken = Infer<typeof listedSchema>

type Source = Pick<Backend, 'view' | 'request'>

/** `keys` are those whose join tokens count, the newest first. */
type Keys = { readonly cluster: string; readonly keys: readonly Uint8Array[] }

export function joinTokenRoutes(backend: Source, keys: () => Keys): Route[] {
  return [
    route({
      method: 'POST',
      path: '/v1/join-tokens',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Create a join token. Its value is returned only once',
      query: copies,
      body: { name: 'JoinTokenWish', schema: wishSchema },
      bodyIsOptional: true,
      answers: {
        201: { shape: { name: 'NewJoinToken', schema: newSchema } },
        ...problemAnswers(400, 415, 422, 503, 507),
      },
      async handle({ query, body, request, reply }) {
        const wish = checkBody('join token', wishSchema, body ?? {})
        const made = await createJoinToken(backend, keys(), {
          ...wish,
          parent: callerOf(request).id,
          copies: query.w ?? null,
        })
        reply.code(201)
        return made
      },
    }),
    route({
      method: 'GET',
      path: '/v1/join-tokens',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'List join tokens, with the nodes that used them',
      query: paging,
      answers: { 200: { shape: listOf({ name: 'JoinToken', schema: listedSchema }) } },
      handle: ({ query }) => page(listed(backend.view(), keys()), ({ id }) => [id], query),
    }),
    route({
      method: 'DELETE',
      path: '/v1/join-tokens/:id',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Revoke a join token. Nodes that used it stay in the cluster',
      query: copies,
      answers: { 200: { shape: writtenShape }, ...problemAnswers(404, 503, 507) },
      async handle({ params, query }) {
        const target = { id: params.id!, copies: query.w ?? null }
        return toWritten(await backend.request({ type: 'revoke-join-token', ...target }))
      },
    }),
  ]
}

export async function createJoinToken(
  backend: Source,
  { cluster, keys: [key] }: Keys,
  {
    ttl,
    uses,
    parent,
    copies,
  }: Infer<typeof wishSchema> & { parent?: string | undefined; copies: number | null },
): Promise<NewJoinToken> {
  if (key === undefined)
    throw new RequestProblem('not-ready', "this agent is fetching the cluster's new key: try again")
  const { authorityCertificate } = await import('../../cluster/identity/authority.ts')
  const pin = pinOf(new X509Certificate(authorityCertificate(key)))
  const [id, secret] = [randomBytes(4).toString('hex'), randomBytes(16).toString('hex')]
  const now = backend.view().time()
  const maker = parent === undefined ? undefined : findAccessToken(backend.view(), parent)
  const expiresAt = Math.min(now + durationMs(ttl), maker?.expiresAt ?? Number.POSITIVE_INFINITY)
  const ttlMs = expiresAt - now
  const fields = { id, digest: digestOf(secret), key: keyName(key), uses, ttlMs, parent, copies }
  toWritten(await backend.request({ type: 'create-join-token', ...fields }))
  const token = formatJoinToken({ cluster, pin, id, secret })
  return { id, token, join: addressesIn(backend.view()), uses, expiresAt, isInstalled }
}

function addressesIn(view: ClusterView): string[] {
  const others = view.nodes().filter(({ id, state }) => id !== view.self && state === 'alive')
  // A node behind NAT can be joined only from its own LAN, so it comes last, and only if the command is made there.
  const ids = [view.self, ...others.map(({ id }) => id)]
  const dialable = ids.filter((id) => view.nodeBody(id)?.relays === undefined)
  return [...new Set([...dialable, view.self])]
    .flatMap((member) => toHostPort(view.addressesOf(member)[0] ?? '') ?? [])
    .slice(0, addressesTold)
}

function listed(view: ClusterView, { keys }: Keys): ListedJoinToken[] {
  const accepted = keys.map(keyName)
  return view.joinTokens().map((token) => {
    const { id, uses, expiresAt, admitted } = token
    const own = joinTokenState(token, admitted.length, view.time())
    const state = own === 'valid' && hasMakerEnded(token, view) ? 'revoked' : own
    const isReplaced = state === 'valid' && !accepted.includes(token.key)
    return { id, state: isReplaced ? 'key-replaced' : state, uses, expiresAt, admitted }
  })
}
