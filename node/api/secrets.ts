/**
 * Secrets: they are set, listed and deleted, and their values never leave the agent again. A job names a secret in its
 * `env`, and only tasks that do so get the value.
 */

import { list, literal, object, refine, text } from '../../protocol/base/schema.ts'
import type { ClusterView, JobView, SecretView } from '../../protocol/contract/view.ts'
import { newestVersionOf } from '../../protocol/placement/job/deployment.ts'
import { secretsOf, wayOfSecret } from '../../protocol/placement/job/documents.ts'
import { byTerms } from '../../protocol/placement/state/job-index.ts'
import { passwordsOf } from '../../protocol/records/job/autoscale.ts'
import { isWithin } from '../../protocol/records/job/job-id.ts'
import { bundlesOf } from '../../protocol/records/job/mount.ts'
import { secretsOfRoutes } from '../../protocol/records/job/service.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import { valueIdOf } from '../../protocol/records/secret.ts'
import { httpLimits } from '../base/limits.ts'
import { flatMapInSlices } from '../base/slices.ts'
import { checkBody } from '../http/body.ts'
import { folder } from '../http/folder-parameter.ts'
import { listOf, page } from '../http/page.ts'
import { flag, paging } from '../http/parameter.ts'
import { ifMatch, ifNoneMatch, putMode } from '../http/preconditions.ts'
import { problemAnswers, RequestProblem } from '../http/problem.ts'
import { objectShape, type Route, route, type Shape } from '../http/route.ts'
import { keyStandings } from '../tasks/secrets/sealer.ts'
import { callerOf } from './auth/caller.ts'
import { requireReplaceable } from './auth/job-reach.ts'
import { viewFor } from './auth/visible.ts'
import type { Backend } from './backend.ts'
import { quorumRead, quorumWrite, readByQuorum, writeOptions } from './consistency.ts'
import { nodeNames } from './find.ts'
import { anyText, memberId, toWritten, type Written, whole, writtenFields } from './shapes.ts'
import { jobAsList } from './whole-cluster.ts'

/** What is wrong is said without the value. */
const valueSchema = refine(
  text({ min: 1, max: httpLimits.secretBytes }),
  (value, path, complain) => {
    if (Buffer.byteLength(value) > httpLimits.secretBytes)
      complain(path, `must have at most ${httpLimits.secretBytes} bytes`)
    if (value.includes('\0')) complain(path, 'must not contain a null byte')
  },
)

const secretValueShape: Shape = {
  name: 'SecretValue',
  schema: object({ value: valueSchema }),
  limit: `a secret may have at most ${httpLimits.secretBytes} bytes`,
}

const secretShape = objectShape('Secret', {
  name: anyText,
  /** Another one after each write, also after one that only seals the value with another key. */
  version: anyText,
  /** The node that took the value, and when. */
  node: anyText,
  nodeId: memberId,
  at: whole,
  /**
   * The name of the cluster key that the value is sealed with, and what it is to the node that answers. `current` is
   * the key in use. What a `former` one has sealed is soon sealed again. A `next` one is not used there yet, and an
   * `unknown` one does not open the value there.
   */
  key: anyText,
  standing: literal(...keyStandings),
  /** The jobs that name it. */
  jobs: list(anyText, 100_000),
})

export type Secret = ReturnType<typeof toSecret>

interface Known {
  readonly sealer: Backend['sealer']
  readonly nameOf: (member: string) => string
  readonly usersOf: (secret: string) => string[]
}

function toSecret(
  { name, version, setBy, setAt, sealed: { key } }: SecretView,
  { sealer, nameOf, usersOf }: Known,
) {
  const [node, standing] = [nameOf(setBy), sealer.standingOf({ key })]
  return { name, version, node, nodeId: setBy, at: setAt, key, standing, jobs: usersOf(name) }
}

const bySecret = byTerms((job) => {
  const { spec } = newestVersionOf(job)
  return [...secretsOf(spec), ...secretsOfRoutes(spec), ...passwordsOf(spec.autoscale)]
})

/** Unlike `bySecret`, it also has those that a task can start without. */
const byReceivedSecret = byTerms((job) => {
  const { spec } = newestVersionOf(job)
  const bundles = spec.tasks.flatMap(({ docker }) => bundlesOf(docker))
  return [
    ...secretsOf(spec),
    ...bundles.flatMap(({ kind, name }) => (kind === 'secret' ? name : [])),
  ]
})

/** Lists, for each secret, the jobs that name it. */
function usersIn(view: ClusterView): (secret: string) => string[] {
  const isVisible = (id: string): boolean => view.specs(id) !== undefined
  return (secret) => view.index(bySecret).idsWith(secret).filter(isVisible)
}

const setShape = objectShape('SetSecret', {
  ...writtenFields,
  /** The jobs to whose instances the new value comes by a roll-out. */
  rollOuts: list(anyText, 100_000),
  /** The jobs whose instances keep the old value until they are started again. */
  outdated: list(anyText, 100_000),
})

export type SetSecret = Written & { rollOuts: string[]; outdated: string[] }

const deletedShape = objectShape('DeletedSecret', {
  ...writtenFields,
  /** The jobs that name the secret. None of their tasks starts until it is set again. */
  jobs: list(anyText, 100_000),
})

export type DeletedSecret = Written & { jobs: string[] }

const written = { shape: setShape }
const unwritten = problemAnswers(400, 409, 503, 507)

export function secretRoutes(backend: Backend): Route[] {
  return [
    ...readingRoutes(backend),
    route({
      method: 'PUT',
      path: '/v1/secrets/:name',
      need: { role: 'deploy', subject: 'name' },
      summary: 'Set a secret. Running tasks keep the value that they started with',
      query: {
        ...quorumWrite,
        ifChanged: flag('Write nothing if the secret already has this value.'),
      },
      headers: { ...ifMatch, ...ifNoneMatch },
      body: secretValueShape,
      answers: { 200: written, 201: written, ...unwritten, ...problemAnswers(404, 413, 415, 422) },
      async handle({ params, query, body, request, reply }): Promise<SetSecret> {
        const { headers } = request
        const name = params.name!
        if (body === undefined) throw new RequestProblem('malformed', 'the body is empty')
        const { value } = checkBody('secret', secretValueShape.schema, body) as { value: string }
        const view = viewFor(backend, request)
        const held = view.secret(name)
        const valueId = backend.sealer.nameOf(name, value, held)
        const isNews = held === undefined || valueIdOf(held) !== valueId
        if (held !== undefined && isNews)
          requireReplaceable(callerOf(request), view, 'secret', name)
        // Tasks that wait for a new secret have no old value. Those that run have the value of a deleted one.
        const started = held === undefined ? runningUsers(view, name) : undefined
        const answer = await backend.request({
          type: 'set-secret',
          name,
          sealed: backend.sealer.seal(name, value),
          valueId,
          ...(query.ifChanged && { ifChanged: true }),
          mode: putMode(headers, 'upsert'),
          ...writeOptions(query, request),
        })
        if (answer.ok) reply.code(answer.created ? 201 : 200).header('etag', `"${answer.version}"`)
        const users = isNews ? await liveUsers(view, name) : []
        const idsOf = (way: 'roll-out' | 'restart') =>
          users.filter(({ spec }) => wayOfSecret(spec, name) === way).map(({ id }) => id)
        const outdated = idsOf('restart').filter((id) => started?.has(id) ?? true)
        return { ...toWritten(answer), rollOuts: idsOf('roll-out'), outdated }
      },
    }),
    route({
      method: 'DELETE',
      path: '/v1/secrets/:name',
      need: { role: 'submit', subject: 'name' },
      summary:
        'Delete a secret. Running tasks keep its value, and new tasks that need it do not start',
      query: quorumWrite,
      headers: ifMatch,
      answers: { 200: { shape: deletedShape }, ...unwritten, ...problemAnswers(404) },
      async handle({ params, query, request }): Promise<DeletedSecret> {
        const name = params.name!
        const target = { name, ...writeOptions(query, request) }
        const written = toWritten(await backend.request({ type: 'delete-secret', ...target }))
        return { ...written, jobs: usersIn(viewFor(backend, request))(name) }
      },
    }),
  ]
}

function readingRoutes(backend: Backend): Route[] {
  const presentIn = (view: ClusterView) => {
    const known = { sealer: backend.sealer, nameOf: nodeNames(view), usersOf: usersIn(view) }
    return (secret: SecretView) => toSecret(secret, known)
  }
  return [
    route({
      method: 'GET',
      path: '/v1/secrets',
      need: { role: 'read', subject: 'own' },
      summary: 'List secrets with their authors and times, without values',
      query: { ...paging, folder },
      answers: { 200: { shape: listOf(secretShape) } },
      handle({ query, request }) {
        const view = viewFor(backend, request)
        const { folder } = query
        const all = view.secrets()
        const selected =
          folder === undefined ? all : all.filter(({ name }) => isWithin(folder, name))
        return page(selected, ({ name }) => [name], query, presentIn(view))
      },
    }),
    route({
      method: 'GET',
      path: '/v1/secrets/:name',
      need: { role: 'read', subject: 'name' },
      summary: 'Get the metadata of a secret. The ETag is its version, for If-Match',
      query: quorumRead,
      answers: { 200: { shape: secretShape }, ...problemAnswers(404, 503) },
      async handle({ params, query, request, reply }) {
        if (query.quorum) await readByQuorum(backend, kinds.secret.key(params.name!))
        const view = viewFor(backend, request)
        const secret = view.secret(params.name!)
        if (secret === undefined) throw new RequestProblem('not-found', `no secret ${params.name}`)
        reply.header('etag', `"${secret.version}"`)
        return presentIn(view)(secret)
      },
    }),
  ]
}

async function liveUsers(view: ClusterView, secret: string): Promise<JobView[]> {
  return flatMapInSlices(view.index(byReceivedSecret).idsWith(secret), (id) =>
    jobAsList(view, id).filter(({ live }) => live > 0),
  )
}

function runningUsers(view: ClusterView, secret: string): Set<string> {
  const runs = (job: string): boolean =>
    view.knowledgeOf(job) === 'unknown'
      ? view.job(job)!.running > 0
      : view
          .allocations({ job })
          .some(({ state, body }) => state === 'running' && body.reason === null)
  return new Set(usersIn(view)(secret).filter(runs))
}
