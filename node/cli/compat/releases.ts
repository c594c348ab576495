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

const releaseSchema = mapOf(unlimitedText)
const releasesMax = 3

function variablesOf(stack: string): Record<'releases' | 'rollback' | 'partial', string> {
  const folder = ownFolder({ name: stack })
  return {
    releases: `${folder}/releases`,
    rollback: `${folder}/rollback`,
    partial: `${folder}/partial`,
  }
}

async function readVariable(client: Client, name: string): Promise<string | null> {
  const held = await client
    .get<Variable>(`/v1/variables/${encodeURIComponent(name)}`)
    .catch(ignoreStatus(404))
  return held?.value ?? null
}

/** The newest comes first. A release stays among them until a rollback to it has succeeded. */
export async function readReleases(client: Client, stack: string): Promise<Release[]> {
  const names = variablesOf(stack)
  const all =
    readJson((await readVariable(client, names.releases)) ?? '', many(releaseSchema)) ?? []
  const submitted = readJson((await readVariable(client, names.rollback)) ?? '', releaseSchema)
  return submitted !== undefined && (await hasSucceeded(client, submitted)) ? all.slice(1) : all
}

async function hasSucceeded(client: Client, submitted: Release): Promise<boolean> {
  for (const [id, version] of Object.entries(submitted)) {
    const all = await client.list<Deployment>(`${jobPath(id)}/deployments`).catch(ignoreStatus(404))
    // A system job has no deployments.
    if (all?.length === 0) continue
    if (all?.find((each) => each.version === version)?.state !== 'successful') return false
  }
  return true
}

/** `submitted` has the new versions of an unfinished rollback to the first release. */
export async function writeReleases(
  client: Client,
  stack: string,
  releases: readonly Release[],
  submitted?: Release,
): Promise<void> {
  const kept = releases.slice(0, releasesMax)
  while (JSON.stringify(kept).length > limits.variableLength) kept.pop()
  const names = variablesOf(stack)
  await writeVariables(client, {
    [names.releases]: kept.length === 0 ? null : JSON.stringify(kept),
    [names.rollback]: submitted === undefined ? null : JSON.stringify(submitted),
  })
}

/** Whether an `up` has ended before it had submitted all services. Their versions are then no release. */
export async function readPartial(client: Client, stack: string): Promise<boolean> {
  return (await readVariable(client, variablesOf(stack).partial)) !== null
}

export async function writePartial(
  client: Client,
  stack: string,
  isPartial: boolean,
): Promise<void> {
  await writeVariables(client, { [variablesOf(stack).partial]: isPartial ? 'true' : null })
}

async function writeVariables(
  client: Client,
  changes: Record<string, string | null>,
): Promise<void> {
  for (const [name, value] of Object.entries(changes))
    if (value === (await readVariable(client, name))) delete changes[name]
  if (Object.keys(changes).length > 0) await client.post('/v1/variables', changes)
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
