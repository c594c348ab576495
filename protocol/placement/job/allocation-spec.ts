/** Finds the version of a job that an allocation was started with. */

import type { GivenValues } from '../../contract/effect.ts'
import type { AllocationBody, TaskStatus } from '../../records/allocation.ts'
import type { JobSpec } from '../../records/job/job.ts'
import { kinds } from '../../records/kinds.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory } from '../state/inventory.ts'
import { isCurrent, jobVersion } from './job.ts'
import { versionOf } from './proven-version.ts'
import { givenValues } from './settings.ts'

/**
 * Returns the spec that an allocation was started with, which may not be the job's current one. Undefined when no
 * record of that version is left. The tasks can then be watched and stopped, but not started again.
 */
export function specOfAllocation(
  body: AllocationBody,
  {
    context,
    inventory,
  }: { readonly context: Pick<PlacementContext, 'versions'>; readonly inventory: Inventory },
): JobSpec | undefined {
  const job = versionOf(inventory.job(body.job), body.specHash)
  if (job !== undefined && isCurrent(job, body)) return job.spec
  for (const written of context.versions?.(kinds.spec.key(body.job)) ?? []) {
    const kept = kinds.spec.read(written.body)
    if (kept === undefined) continue
    const version = jobVersion(kept.generation, written.author, written.counter)
    if (version === body.version) return withLastImages(kept.spec, body.tasks)
  }
  return undefined
}

/** An allocation that awaits its rollout keeps the images that it has got since the version that it began with. */
export function withLastImages(job: JobSpec, statuses: readonly TaskStatus[]): JobSpec {
  if (statuses.every(({ imageName }) => imageName === undefined)) return job
  const tasks = job.tasks.map((task) => {
    const image = statuses.find(({ name }) => name === task.name)?.imageName
    return image && task.docker ? { ...task, docker: { ...task.docker, image } } : task
  })
  return { ...job, tasks }
}

/**
 * Returns the settings that an allocation is to start with. Once a task of it has started, the agent knows them, also
 * if the job has other ones by then.
 */
export function settingsOfAllocation(
  { job, specHash }: AllocationBody,
  { context, inventory }: { readonly context: PlacementContext; readonly inventory: Inventory },
): GivenValues {
  const version = versionOf(inventory.job(job), specHash)
  return version === undefined ? {} : givenValues(version, context)
}

/** Returns both of these, as far as they are known. */
export function versionOfAllocation(
  body: AllocationBody,
  sources: { readonly context: PlacementContext; readonly inventory: Inventory },
): { readonly spec: JobSpec | undefined; readonly given: GivenValues } {
  return { spec: specOfAllocation(body, sources), given: settingsOfAllocation(body, sources) }
}
