/** The executors of this node. Each has a session for as long as it runs, or has tasks whose ends are not written. */
import type { JobId } from '../../../../protocol/base/id.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { allocationOf, type Executor, hasEnded } from '../../../../protocol/frameworks/executors.ts'
import type { Frameworks } from '../../../../protocol/frameworks/frameworks.ts'
import type { Task } from '../../../../protocol/frameworks/records.ts'
import { hasReportedItsEnd } from '../../../../protocol/frameworks/supervisor.ts'
import { isEnded } from '../../../../protocol/records/allocation.ts'
import type { Agent } from '../../shared/agent.ts'
import { Session } from './session.ts'

/** While no record changes, only time-outs are left to find. */
const idleMs = 1000

export class Executors {
  readonly #agent: Agent
  readonly #view: () => ClusterView
  readonly #startedAt: number
  readonly #sessions = new Map<JobId, Session>()
  #digest = ''
  #lookedAt = 0

  constructor(agent: Agent, view: () => ClusterView) {
    this.#agent = agent
    this.#view = view
    this.#startedAt = view().time()
  }

  /** Returns the session of the newest executor with this id. It outlasts the documents of a removed framework. */
  find(framework: string, id: string): (Session & { executor: Executor }) | undefined {
    const isIt = (each: Session): each is Session & { executor: Executor } =>
      each.executor?.framework === framework && each.executor.id === id
    const all = [...this.#sessions.values()].filter(isIt)
    return all.sort((a, b) => b.executor.launchedAt - a.executor.launchedAt)[0]
  }

  look({ tasks, executors }: Pick<Frameworks, 'tasks' | 'executors'>): void {
    const view = this.#view()
    if (view.digest() === this.#digest && performance.now() < this.#lookedAt + idleMs) return
    ;[this.#digest, this.#lookedAt] = [view.digest(), performance.now()]
    for (const executor of executors)
      if (executor.member === view.self && !hasEnded(view, executor))
        this.#sessionOf(executor.job).executor = executor
    const own = tasks.filter(({ member, executor }) => member === view.self && executor?.job)
    const tasksOf = Map.groupBy(own, ({ executor }) => executor!.job!)
    const runs = (job: JobId) => !isEnded(allocationOf(view, job)?.state ?? 'complete')
    const isOpen = (task: Task) => !hasReportedItsEnd(view, task) || runs(task.job)
    for (const job of new Set([...tasksOf.keys(), ...this.#sessions.keys()])) {
      const [all = [], executor] = [tasksOf.get(job), this.#sessions.get(job)?.executor]
      if (runs(job) || all.some(isOpen) || (executor && !hasEnded(view, executor))) {
        const session = this.#sessionOf(job)
        session.tasks = all
        session.look().catch((error) => this.#agent.onError(error, `a check of ${job}`))
      } else {
        this.#sessions.get(job)?.end()
        this.#sessions.delete(job)
      }
    }
  }

  close(): void {
    for (const session of this.#sessions.values()) session.end()
  }

  #sessionOf(job: JobId): Session {
    if (!this.#sessions.has(job))
      this.#sessions.set(job, new Session(this.#agent.backend, this.#view, job, this.#startedAt))
    return this.#sessions.get(job)!
  }
}
