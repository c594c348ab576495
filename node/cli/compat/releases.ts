/**
 * The earlier releases of a stack, for a rollback of all its services. A variable has them, so any machine can roll
 * back. Batch jobs are no part of a release, because a rollback would run an old migration again.
 */
import { limits } from '../../../protocol/base/limits.ts'
import type { Deployment } from '../../api/deployments.ts'
import type { Job } from '../../api/jobs.ts'
import { many, mapOf, readJson, unlimitedText } from '../../base/json/shapes.ts'
import type { Client } from '../../client/client.ts'
import { ignoreStatus } from '../../client/failure.ts'
import { ownFolder } from '../../compat/compose/stack.ts'
import type { Variable } from '../../features/variables/routes.ts'
import { jobPath } from '../names.ts'

/** The version of each service. */
export type Release = { readonly [job: string]: string }

const releasesMax = 3

function variableOf(stack: string): string {
  return `${ownFolder({ name: stack })}/releases`
}

/** The newest comes first. */
export async function readReleases(client: Client, stack: string): Promise<Release[]> {
  const path = `/v1/variables/${encodeURIComponent(variableOf(stack))}`
  const held = await client.get<Variable>(path).catch(ignoreStatus(404))
  return readJson(held?.value ?? '', many(mapOf(unlimitedText))) ?? []
}

export async function writeReleases(
  client: Client,
  stack: string,
  releases: readonly Release[],
): Promise<void> {
  const kept = releases.slice(0, releasesMax)
  while (JSON.stringify(kept).length > limits.variableLength) kept.pop()
  if (JSON.stringify(kept) === JSON.stringify(await readReleases(client, stack))) return
  const value = kept.length === 0 ? null : JSON.stringify(kept)
  await client.post('/v1/variables', { [variableOf(stack)]: value })
}

/** Has the last healthy version of each service, or the current one if none was healthy. */
export async function releaseOf(client: Client, jobs: readonly Job[]): Promise<Release> {
  const versionOf = async (job: Job): Promise<string> => {
    if (isSettled(job)) return job.version
    const all = await client.list<Deployment>(`${jobPath(job.id)}/deployments`)
    const healthy = all.find(({ state }) => state === 'successful')
    return job.deployment?.runs ?? healthy?.version ?? job.version
  }
  const services = jobs.filter(({ type }) => type !== 'batch')
  return Object.fromEntries(
    await Promise.all(services.map(async (job) => [job.id, await versionOf(job)])),
  )
}

function isSettled({ deployment }: Job): boolean {
  return deployment === undefined || deployment.state === 'successful'
}
