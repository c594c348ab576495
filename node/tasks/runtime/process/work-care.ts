/**
 * Removes the working directories of processes that nobody will look at again. Their programs may take hundreds of MiB
 * each, and would stay as long as the logs. What a batch has made stays with its job, and so does what is left of an
 * instance that has failed.
 */
import { rm } from 'node:fs/promises'
import type { AllocationId } from '../../../../protocol/base/id.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { type AllocationBody, isEnded } from '../../../../protocol/records/allocation.ts'
import { jobOfRun } from '../../../../protocol/records/job/job-id.ts'
import { Chore } from '../../../base/chore.ts'
import { removeIsolatedWork } from '../isolation/own-files.ts'
import { taskPaths } from '../task-directory.ts'

const lookMs = 60_000

export class WorkCare extends Chore {
  readonly #dataDir: string
  readonly #view: () => ClusterView
  #removed = new Set<AllocationId>()

  constructor(dataDir: string, view: () => ClusterView) {
    super(lookMs)
    this.#dataDir = dataDir
    this.#view = view
  }

  async look(): Promise<void> {
    const removed = new Set<AllocationId>()
    for (const body of unwantedIn(this.#view())) {
      // What cannot be removed now goes with the logs.
      if (!this.#removed.has(body.id)) await this.#remove(body).catch(() => undefined)
      removed.add(body.id)
    }
    this.#removed = removed
  }

  async #remove({ id: allocation, tasks }: AllocationBody): Promise<void> {
    for (const { name: task } of tasks) {
      const paths = taskPaths(this.#dataDir, { allocation, task })
      await removeIsolatedWork(paths)
      await rm(paths.work, { recursive: true, force: true })
    }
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
