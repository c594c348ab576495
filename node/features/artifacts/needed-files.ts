/** Lets an agent get files ahead of time: before an instance moves to its node, and before a package is installed. */
import { Readable } from 'node:stream'
import { text as textOf } from 'node:stream/consumers'
import type { MemberId } from '../../../protocol/base/id.ts'
import { limits } from '../../../protocol/base/limits.ts'
import { list } from '../../../protocol/base/schema.ts'
import { type ArtifactSpec, artifactSchema } from '../../../protocol/records/job/artifact.ts'
import { checkBody } from '../../http/body.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { objectShape, type Route, route } from '../../http/route.ts'
import { type Cluster, send } from './peers.ts'
import type { TaskArtifacts } from './task-artifacts.ts'

/** After this time the instance moves all the same. */
const patienceMs = 600_000
const path = '/v1/needed-files'

const neededShape = objectShape('NeededFiles', {
  artifacts: list(artifactSchema, limits.tasksPerJob * limits.artifactsPerTask),
})
const fetchedShape = objectShape('FetchedFiles', {})

export function neededFilesRoute(files: Pick<TaskArtifacts, 'fetchAll'>): Route {
  return route({
    method: 'POST',
    path,
    need: { role: 'deploy', subject: 'shared' },
    summary: 'Prefetch, verify and unpack the artifacts of a task on this node',
    body: neededShape,
    answers: { 200: { shape: fetchedShape }, ...problemAnswers(422, 502) },
    endless: true,
    async handle({ body }) {
      const { artifacts } = checkBody('list', neededShape.schema, body)
      await files.fetchAll(artifacts).catch((error: Error) => {
        throw new RequestProblem('unreachable', error.message)
      })
      return {}
    },
  })
}

/** Resolves when the other node has all of them. */
export async function askToFetch(
  cluster: Cluster,
  member: MemberId,
  artifacts: readonly ArtifactSpec[],
): Promise<void> {
  const signal = AbortSignal.timeout(patienceMs)
  const stream = await cluster.openStream(member, signal)
  const sent = { method: 'POST', path, type: 'application/json', signal, patienceMs }
  const answer = await send(stream, sent, Readable.from([JSON.stringify({ artifacts })]))
  const said = await textOf(answer)
  if (answer.statusCode !== 200)
    throw new Error(`${cluster.nameOf(member)} cannot get the files: ${said.slice(0, 500)}`)
}
