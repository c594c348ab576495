/** The executors of one framework, as the holder of its stream sees them. */
import type { MemberId } from '../base/id.ts'
import type { ClusterView } from '../contract/view.ts'
import type { Change } from './changes.ts'
import { allocationOf, type Executor, executorName, hasEnded } from './executors.ts'
import { put } from './records.ts'

export interface ExecutorEnd {
  readonly type: 'executor-ended'
  readonly executor: Executor
  /** It is in the form of `wait(2)`, or -1 if it is not known. */
  readonly status: number
}

export class HeldExecutors {
  #written: readonly Executor[] = []
  /** These are accepted, and their write has not been seen yet. */
  readonly #staged = new Map<string, Executor>()
  /** The framework has been told of the ends of the executors with these keys. */
  #told = new Set<string>()

  get staged(): Executor[] {
    return [...this.#staged.values()]
  }

  /** Returns those of the member that have not ended. */
  on(view: ClusterView, member: MemberId): Executor[] {
    const isLive = (each: Executor) => each.member === member && !hasEnded(view, each)
    return [
      ...this.#written.filter(isLive),
      ...this.staged.filter((each) => each.member === member),
    ]
  }

  stage(executor: Executor): void {
    this.#staged.set(executor.key, executor)
  }

  unstage({ key }: Executor): void {
    this.#staged.delete(key)
  }

  /** Mesos tells of an end once, and does not wait for an acknowledgement. */
  look(view: ClusterView, written: readonly Executor[]): ExecutorEnd[] {
    this.#written = written
    for (const each of written) this.unstage(each)
    const isOver = (each: Executor) =>
      hasEnded(view, each) || (view.memberState(each.member) ?? 'left') === 'left'
    const [ended, before] = [written.filter(isOver), this.#told]
    this.#told = new Set(ended.map(({ key }) => key))
    return ended
      .filter(({ key }) => !before.has(key))
      .map((executor) => ({ type: 'executor-ended', executor, status: statusOf(view, executor) }))
  }

  changes(): Change[] {
    return this.#written
      .filter(({ key }) => this.#told.has(key))
      .map((each) => ({ documents: [put(executorName(each), null)], steps: [] }))
  }
}

/** A shell gives 128 and the number of the signal for a program that was killed. */
function statusOf(view: ClusterView, { job }: Executor): number {
  const code = allocationOf(view, job)?.tasks[0]?.exitCode ?? -1
  return code > 128 ? code - 128 : code < 0 ? -1 : 256 * code
}
