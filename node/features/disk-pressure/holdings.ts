/** Lists the directories in which the allocations of this node write. */
import { LruMap } from 'toad-cache'
import { type AllocationBody, isEnded } from '../../../protocol/records/allocation.ts'
import type { Context } from '../../api/feature.ts'
import { within } from '../../base/within.ts'
import { bytesPerMib } from '../../tasks/runtime/runtime.ts'
import { allocationDirectory } from '../../tasks/runtime/task-directory.ts'
import { contentIn } from '../volumes/directories.ts'
import type { Holding } from './shortage.ts'

const engineMs = 200

export class Holdings {
  readonly #context: Context
  readonly #containers = new LruMap<Promise<readonly string[]>>(4096)

  constructor(context: Context) {
    this.#context = context
  }

  async list(): Promise<Holding[]> {
    const { view, self } = this.#context
    const own = view().allocations({ member: self })
    const all = (await Promise.all(own.map(({ body }) => this.#of(body)))).flat()
    // Nobody can tell who has written into a volume that several instances use.
    const users = Map.groupBy(
      all.flatMap(({ paths }) => paths),
      (path) => path,
    )
    const isOwn = (path: string): boolean => users.get(path)!.length === 1
    return all
      .map((each) => ({ ...each, paths: each.paths.filter(isOwn) }))
      .filter(({ paths }) => paths.length > 0)
  }

  async #of(body: AllocationBody): Promise<Holding[]> {
    const { view, dataDir } = this.#context
    const { id: allocation, job, state, resources } = body
    const pids = (): Promise<number[]> => this.#pidsOf(body)
    const ids = isEnded(state) ? [] : Object.values(body.volumes ?? {})
    const volumes = (ids.length === 0 ? [] : view().volumes(job))
      .filter(({ id }) => ids.includes(id))
      .map(({ id, size }) => ({
        allocation,
        paths: [contentIn(dataDir, id)],
        reservedBytes: size * bytesPerMib,
        pids,
      }))
    const containers = isEnded(state)
      ? []
      : body.tasks.flatMap(({ containerId }) => containerId ?? [])
    const inEngine = await Promise.all(containers.map((id) => this.#pathsOf(id)))
    const paths = [allocationDirectory(dataDir, allocation), ...new Set(inEngine.flat())]
    const reservedBytes = isEnded(state) ? 0 : resources.disk * bytesPerMib
    return [{ allocation, paths, reservedBytes, pids }, ...volumes]
  }

  async #pidsOf({ id: allocation, tasks }: AllocationBody): Promise<number[]> {
    const running = tasks.filter(({ state }) => state === 'running')
    const pids = running.map(async ({ name: task }) => {
      const asking = this.#context.runtimes.examine({ allocation, task }).catch(() => undefined)
      const facts = await within(asking, engineMs, () => undefined)
      return facts?.cgroup.tracks ? facts.cgroup.pids() : (facts?.pid ?? [])
    })
    return (await Promise.all(pids)).flat()
  }

  #pathsOf(container: string): Promise<readonly string[]> {
    const { engine } = this.#context.runtimes
    const ask = async (): Promise<readonly string[]> => {
      const paths = await engine?.writablePaths(container).catch(() => undefined)
      if (paths === undefined) this.#containers.delete(container)
      return paths ?? []
    }
    const asking = this.#containers.get(container) ?? ask()
    this.#containers.set(container, asking)
    return within(asking, engineMs, () => [])
  }
}
