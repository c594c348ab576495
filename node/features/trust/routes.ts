/** These routes show and rotate the cluster's key, revoke nodes, and lock the cluster. Only admins may use them. */
import { setTimeout as sleep } from 'node:timers/promises'
import { limits } from '../../../protocol/base/limits.ts'
import { boolean, type Infer, list, object, optional } from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { duration, durationMs } from '../../../protocol/records/job/duration.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { type Revoked, revokedNameLength } from '../../../protocol/records/trust.ts'
import { allAccessTokens } from '../../api/auth/access-tokens.ts'
import { noteSubjects } from '../../api/auth/gate.ts'
import type { Backend } from '../../api/backend.ts'
import { isPartOf } from '../../api/find.ts'
import { anyText, toWritten, writtenShape } from '../../api/shapes.ts'
import { AgentError } from '../../base/errors.ts'
import { named } from '../../base/named.ts'
import type { DataDirectory } from '../../data/data-directory.ts'
import { checkBody } from '../../http/body.ts'
import { listOf, page } from '../../http/page.ts'
import { paging } from '../../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'
import type { Decisions } from './decisions.ts'
import {
  type Certificate,
  certificateSchema,
  keyStatus,
  keyStatusSchema,
  listCertificates,
} from './status.ts'

interface Sources {
  readonly backend: Pick<Backend, 'view'>
  readonly held: Pick<DataDirectory, 'keyring' | 'roster'>
  readonly decisions: Decisions
}

const wishSchema = object({
  /** These nodes are thrown out. Each is given by its name, its id, or a part of that. */
  revoke: optional(list(anyText, 64)),
  /** The cluster's token and the join tokens of the old key count for so long. It cannot be given with `revoke`. */
  grace: optional(duration),
})

const names = list(anyText, limits.members)

const rotatedSchema = object({
  status: keyStatusSchema,
  revoked: names,
  /** The revoked nodes have certified these nodes, which stay members. */
  certifiedByThem: names,
  /** These access tokens were made at the revoked nodes, and stay valid. */
  tokensOfThem: names,
})

export type Rotated = Infer<typeof rotatedSchema>

const lockSchema = object({ isLocked: boolean() })
const problems = problemAnswers(400, 409, 415, 422, 503)

export function trustRoutes(sources: Sources): Route[] {
  const { backend, held, decisions } = sources
  return [
    route({
      method: 'GET',
      path: '/v1/keyring',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Get the name of the cluster key, and the nodes that do not use it yet',
      answers: { 200: { shape: { name: 'KeyStatus', schema: keyStatusSchema } } },
      handle: () => keyStatus(backend.view(), held),
    }),
    route({
      method: 'POST',
      path: '/v1/keyring/rotate',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Rotate the cluster key, and revoke nodes. Waits up to 20 s for the other nodes',
      body: { name: 'RotationWish', schema: wishSchema },
      bodyIsOptional: true,
      answers: {
        200: { shape: { name: 'Rotated', schema: rotatedSchema } },
        ...problems,
        ...problemAnswers(404, 507),
      },
      handle({ body, request }) {
        const wish = checkBody('rotation', wishSchema, body ?? {})
        noteSubjects(
          request,
          (wish.revoke ?? []).map((name) => `node ${name.slice(0, revokedNameLength)}`),
        )
        return rotate(sources, wish)
      },
    }),
    route({
      method: 'PUT',
      path: '/v1/keyring/lock',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Set whether a node needs a certificate in addition to the cluster key',
      body: { name: 'Lock', schema: lockSchema },
      answers: { 200: { shape: writtenShape }, ...problems, ...problemAnswers(507) },
      async handle({ body }) {
        const { isLocked } = checkBody('lock', lockSchema, body)
        if (isLocked) requireRelease(backend.view(), held.roster.revoked)
        return toWritten(await decisions.lock(isLocked))
      },
    }),
    route({
      method: 'GET',
      path: '/v1/certificates',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'List node certificates and revoked nodes',
      query: paging,
      answers: { 200: { shape: listOf({ name: 'Certificate', schema: certificateSchema }) } },
      handle: ({ query }) =>
        page(listCertificates(backend.view(), held), ({ node, nodeId }) => [node, nodeId], query),
    }),
  ]
}

/** The request waits, because the token with which it has come may end with the old key. */
const waitMs = 20_000

async function rotate(sources: Sources, { revoke = [], grace }: Infer<typeof wishSchema>) {
  const { backend, held, decisions } = sources
  const view = backend.view()
  const certificates = listCertificates(view, held)
  const found = new Set(revoke.map((name) => findRevocable(certificates, name, view.self)))
  const revoked = [...found].map(({ nodeId, node }) => ({
    member: nodeId,
    name: node.slice(0, revokedNameLength),
  }))
  const graceMs = grace === undefined ? 0 : durationMs(grace)
  if (graceMs > 0) requireGraceIsSafe(held, revoked)
  requireRelease(view, [...held.roster.revoked, ...revoked])
  toWritten(await decisions.rotate({ revoked, graceMs }).catch(explain))
  const status = () => keyStatus(backend.view(), held)
  const until = performance.now() + waitMs
  while (status().unfinished.length > 0 && performance.now() < until) await sleep(250)
  return { status: status(), ...legacyOf(revoked, sources) } satisfies Rotated
}

/** To throw out the wrong one of two namesakes is worse than to ask again, so a living one is not preferred. */
function findRevocable(all: readonly Certificate[], name: string, self: string): Certificate {
  const byName = all.filter(({ node }) => node === name)
  const fits = byName.length > 0 ? byName : all.filter(({ nodeId }) => isPartOf(name, nodeId))
  const [found, ...others] = fits.filter(({ state }) => state !== 'revoked')
  const list = '`starling nodes certificates` lists them'
  if (fits.length === 0 || name === '')
    throw new RequestProblem('not-found', `no node ${name}; ${list}`)
  if (found === undefined) throw new RequestProblem('exists', `${name} is already revoked`)
  if (others.length > 0)
    throw new RequestProblem(
      'ambiguous',
      `${name} matches ${others.length + 1} nodes: give its id; ${list}`,
    )
  if (found.nodeId !== self) return found
  throw new RequestProblem('invalid', `${name} would create the new key itself: ask another agent`)
}

function requireGraceIsSafe({ keyring }: Sources['held'], revoked: readonly Revoked[]): void {
  if (revoked.length > 0)
    throw new RequestProblem(
      'invalid',
      'a revoked node has the old key, so that key cannot have a grace period',
    )
  if (keyring.keys.length > 1)
    throw new RequestProblem(
      'exists',
      'the previous key is still valid: wait until the time that `starling keyring` shows, ' +
        'or rotate without a grace period',
    )
}

/** An agent of an earlier release would let everybody in, and could not fetch a new key on its return. */
function requireRelease(view: ClusterView, revoked: readonly Revoked[]): void {
  const isOut = new Set(revoked.map(({ member }) => member))
  const old = view
    .nodes()
    .filter(({ id }) => view.memberState(id) !== undefined)
    .filter(({ id, state, body }) => state !== 'left' && body && !body.hasRoster && !isOut.has(id))
  if (old.length === 0) return
  const which = named(old.map(({ body }) => body!.name))
  throw new RequestProblem(
    'exists',
    `the release on ${which} does not support certificates: upgrade it first, or revoke it, too`,
  )
}

function explain(error: unknown): never {
  throw error instanceof AgentError
    ? new RequestProblem('storage-failed', `${error.message}. Ask another agent`)
    : error
}

/** Whoever had a node could have used it to leave himself a way back. */
function legacyOf(revoked: readonly Revoked[], { backend, held }: Sources) {
  const view = backend.view()
  const isTheirs = (member?: string) => revoked.some((each) => each.member === member)
  const certified = listCertificates(view, held).filter(({ issuerId }) => isTheirs(issuerId))
  const tokens = (revoked.length === 0 ? [] : allAccessTokens(view)).filter(
    ({ id, state }) =>
      state === 'valid' && isTheirs(view.record(kinds.accessToken.key(id))?.author),
  )
  return {
    revoked: revoked.map(({ name }) => name),
    certifiedByThem: certified.map(({ node }) => node),
    tokensOfThem: tokens.map(({ id, name }) => `${id} (${name})`),
  }
}
