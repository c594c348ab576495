/**
 * Removes the working directories of processes that nobody will look at again. Their programs may take hundreds of MiB
 * each, and would stay as long as the logs. What a batch has made stays with its job, and so does what is left of an
 * instance that has failed.
 */

import type { AllocationId } from '../../../../protocol/base/id.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { type AllocationBody, isEnded } from '../../../../protocol/records/allocation.ts'
import { jobOfRun } from '../../../../protocol/records/job/job-id.ts'
import { Controller } from '../../../base/controller/controller.ts'
import { removeTree } from '../../../base/remove-tree.ts'
import { removeIsolatedWork } from '../isolation/own-files.ts'
import { taskPaths } from '../task-directory.ts'

const resyncMs = 60_000

export function workCare(dataDir: string, view: () => ClusterView): Controller {
  let removed = new Set<AllocationId>()
  const reconcile = async (): Promise<void> => {
    const unwanted = unwantedIn(view())
    // What cannot be removed now goes with the logs.
    for (const body of unwanted)
      if (!removed.has(body.id)) await removeWork(dataDir, body).catch(() => undefined)
    removed = new Set(unwanted.map(({ id }) => id))
  }
  return new Controller({ name: 'work-directories', startDelayMs: resyncMs, resyncMs, reconcile })
}

export async function removeWork(
  dataDir: string,
  { id: allocation, tasks }: AllocationBody,
): Promise<void> {
  for (const { name: task } of tasks) {
    const paths = taskPaths(dataDir, { allocation, task })
    await removeIsolatedWork(paths)
    await removeTree(paths.work)
  }
}

/** Each job is looked up once, since that counts all of its allocations. */
function unwantedIn(view: ClusterView): AllocationBody[] {
  const own = view.allocations({ member: view.self }).map(({ body }) => body)
  const ended = own.filter(({ state }) => isEnded(state))
  return [...Map.groupBy(ended, ({ job }) => jobOfRun(job))].flatMap(([id, bodies]) => {
    const type = view.job(id)?.spec.type
    if (type === undefined) return bodies
    return type === 'batch' ? [] : bodies.filter(({ state }) => state === 'complete')
  })
}
