/**
 * Resolves the tags of a job's images before the job goes to the core. The node's own engine asks the registry, so its
 * mirrors, certificates and logins apply. A node without an engine asks one that has it.
 */
import { json } from 'node:stream/consumers'
import { check, nullable, object, optional, text } from '../../protocol/base/schema.ts'
import { isSameContent, type Value } from '../../protocol/base/value.ts'
import type { Command, Step } from '../../protocol/contract/request.ts'
import type { JobView } from '../../protocol/contract/view.ts'
import { imagesFor } from '../../protocol/placement/job/images.ts'
import { isSameWork } from '../../protocol/placement/job/spec-hash.ts'
import { submittedJobSchema } from '../../protocol/placement/job/submission.ts'
import { type DockerSpec, dockerSchema } from '../../protocol/records/job/docker.ts'
import {
  digestOf,
  digestPattern,
  hasTag,
  type ResolvedImages,
} from '../../protocol/records/job/images.ts'
import type { JobSpec } from '../../protocol/records/job/job.ts'
import { attempt } from '../base/attempt.ts'
import { within } from '../base/within.ts'
import { name, parameterProblem } from '../http/parameter.ts'
import { problemAnswers } from '../http/problem.ts'
import { type Route, route } from '../http/route.ts'
import type { Backend } from './backend.ts'
import { ask } from './proxy.ts'

/** A submission waits this long for a registry. */
const answerMs = 4000
const path = '/v1/image-digest'

/** `digest` is null for a local image. */
const answerSchema = object({
  digest: optional(nullable(text({ max: 71, pattern: digestPattern, hint: 'must be a digest' }))),
  problem: optional(text({ max: 4096 })),
})

interface Answer {
  readonly digest?: string | null | undefined
  readonly problem?: string | undefined
}

export interface Resolution {
  readonly images: ResolvedImages
  readonly warnings: readonly string[]
}

/**
 * - `all`: every tag is resolved anew.
 * - `unless-scaled`: the same, but not if only the count or its autoscaling changes.
 * - `if-changed`: only for a new job, or other tasks. Other APIs submit the whole job for each small change.
 * - `known`: only what the job already pulls with the same login. A plan needs no right to name hosts or use secrets.
 */
type Scope = 'all' | 'unless-scaled' | 'if-changed' | 'known'

const nothing: Resolution = { images: {}, warnings: [] }

/** Never rejects. The core refuses a job that is not valid. */
export async function resolveImages(
  backend: Backend,
  submitted: unknown,
  scope: Scope,
): Promise<Resolution> {
  const checked = hasContainers(submitted) ? check(submittedJobSchema, submitted) : undefined
  if (!checked?.ok) return nothing
  const spec = checked.value
  const held = backend.view().job(spec.id)
  if (held !== undefined && keepsImages(spec, held, scope)) return nothing
  const images: [task: string, digest: string | null][] = []
  const warnings: string[] = []
  // A registry may count each lookup as a pull.
  const lookups = new Map<string, Promise<Answer>>()
  const resolving = spec.tasks.map(async ({ name: task, docker }) => {
    const before = held?.spec.tasks.find((each) => each.name === task)?.docker
    if (!hasTag(docker) || (scope === 'known' && !isSameSource(docker, before))) return
    const lookup = lookups.get(sourceOf(docker)) ?? askSomeEngine(backend, docker)
    lookups.set(sourceOf(docker), lookup)
    const { digest, problem } = await lookup
    if (digest !== undefined) return void images.push([task, digest])
    const kept = digestOf(imagesFor(spec, undefined, held), task)
    const result =
      kept === undefined
        ? 'Each node resolves the tag by itself, so instances may run different images.'
        : `The job keeps ${kept.slice(0, 19)}.`
    if (problem) warnings.push(`The digest of ${docker.image} is not known: ${problem}. ${result}`)
  })
  await Promise.all(resolving)
  return { images: Object.fromEntries(images), warnings: [...new Set(warnings)].sort() }
}

/** Returns undefined if the command has nothing to resolve, so that it keeps its place among the others. */
export function withImages(backend: Backend, command: Command): Promise<Command> | undefined {
  const isOpen = (step: Command): step is Extract<Step, { type: 'submit-job' }> =>
    step.type === 'submit-job' && step.images === undefined && hasContainers(step.spec)
  const complete = async <Each extends Command>(step: Each): Promise<Each> => {
    if (!isOpen(step)) return step
    return { ...step, images: (await resolveImages(backend, step.spec, 'if-changed')).images }
  }
  if (command.type !== 'write-together') return isOpen(command) ? complete(command) : undefined
  if (!command.steps.some(isOpen)) return undefined
  return Promise.all(command.steps.map(complete)).then((steps) => ({ ...command, steps }))
}

function hasContainers(submitted: unknown): boolean {
  const { tasks } = (submitted ?? {}) as { readonly tasks?: unknown }
  return Array.isArray(tasks) && tasks.some((task) => task?.docker)
}

function keepsImages(spec: JobSpec, held: JobView, scope: Scope): boolean {
  if (scope === 'if-changed') return isSameWork(spec, held.spec)
  if (scope !== 'unless-scaled') return false
  const { count, autoscale, ...rest } = spec
  const { count: _, autoscale: heldAutoscale, ...heldRest } = held.spec
  const isScaled =
    count !== held.count ||
    !isSameContent((autoscale ?? null) as Value, (heldAutoscale ?? null) as Value)
  return isScaled && isSameContent(rest as Value, heldRest as Value)
}

function sourceOf({ image, pull, credentials, logins }: DockerSpec): string {
  return JSON.stringify({ image, pull, credentials, logins })
}

function isSameSource(docker: DockerSpec, before: DockerSpec | undefined): boolean {
  return before !== undefined && sourceOf(docker) === sourceOf(before)
}

/** The answer is empty if no node runs containers. The job then waits for one, and says so. */
async function askSomeEngine(backend: Backend, docker: DockerSpec): Promise<Answer> {
  const view = backend.view()
  if (view.node(view.self)?.body?.runtimes.includes('docker')) return await askOwn(backend, docker)
  const able = view
    .nodeBriefs()
    .filter(({ state, body }) => state === 'alive' && body?.runtimes.includes('docker'))
  const other = able.find(({ linked }) => linked) ?? able[0]
  if (other === undefined) return {}
  const query = new URLSearchParams({ source: sourceOf(docker) })
  const withinMs = answerMs + 1000
  try {
    const signal = AbortSignal.timeout(withinMs)
    const said = await json(await ask(backend, other.id, `${path}?${query}`, signal, withinMs))
    const checked = check(answerSchema, said)
    return checked.ok ? checked.value : { problem: `${other.body!.name} cannot resolve tags` }
  } catch {
    return { problem: `${other.body!.name} has not answered` }
  }
}

async function askOwn(backend: Backend, docker: DockerSpec): Promise<Answer> {
  const asking = async (): Promise<Answer> => ({ digest: await backend.digestOf?.(docker) })
  const answer = asking().catch((error: Error) => ({ problem: error.message.slice(0, 1000) }))
  const problem = `its registry has not answered within ${answerMs / 1000}s`
  return await within(answer, answerMs, () => ({ problem }))
}

export function digestRoute(backend: Backend): Route {
  return route({
    method: 'GET',
    path,
    need: { role: 'admin', subject: 'cluster' },
    summary: 'Resolve an image tag to its digest. Agents without Docker use this',
    query: { source: name('The fields image, pull, credentials and logins of a task, as JSON.') },
    answers: {
      200: { shape: { name: 'ImageDigest', schema: answerSchema } },
      ...problemAnswers(400),
    },
    handle({ query }) {
      const checked = check(
        dockerSchema,
        attempt(() => JSON.parse(query.source ?? '')),
      )
      if (checked.ok) return askOwn(backend, checked.value)
      throw parameterProblem([{ path: '?source', message: 'must be the `docker` of a task' }])
    },
  })
}
