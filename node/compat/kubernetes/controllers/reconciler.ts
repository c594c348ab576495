/** What the Kubernetes controllers share: which agent acts, and how a correction is written. */
import { LruMap } from 'toad-cache'
import { fingerprint } from '../../../../protocol/base/hash.ts'
import type { JobId } from '../../../../protocol/base/id.ts'
import { takeoverMs } from '../../../../protocol/base/owner.ts'
import type { Changes } from '../../../../protocol/contract/changes.ts'
import { aliveMembers } from '../../../api/find.ts'
import { backoffMs } from '../../../base/backoff.ts'
import { Controller, type Requeue, type Result } from '../../../base/controller/controller.ts'
import type { Timers } from '../../../base/controller/timers.ts'
import { isNotReady } from '../../../cluster/checked-view.ts'
import { fromCore } from '../../../http/problem.ts'
import { controllersKey } from '../store/acting.ts'
import type { State } from '../store/state.ts'
import type { Store } from '../store/store.ts'
import type { Plan } from '../store/submit.ts'

type Keys = Iterable<string>

/** A correction to write, other work to do, a time to wait, or nothing. */
export type Work = Plan | (() => Promise<Result>) | Requeue | undefined

/** The hooks return the keys that a change concerns. */
export interface Reconciler {
  readonly name: string
  readonly concurrency?: number
  /** Work must have been due for this long. */
  readonly settleMs?: number
  allKeys(state: State): Keys
  onDocument?(name: string, state: State): Keys
  /** The spec or the count of the job has changed. */
  onSpec?(id: JobId): Keys
  /** Any record of the job has changed, such as an allocation. */
  onJob?(id: JobId, state: State): Keys
  onChanges?(changes: Changes, state: State): Keys
  /** It writes nothing, and runs also at the agents that do not act. */
  plan(key: string, state: State): Work
}

export const soon: Requeue = { requeueAfterMs: 1000 }
const takeoverStepMs = 3000
/** Agents of two releases may undo each other's corrections. The same one is then written less and less often. */
const repeats = {
  free: 5,
  firstMs: 10_000,
  maxMs: 1_800_000,
  forgottenMs: 3_600_000,
  keysMax: 4096,
}

export function controllerOf(reconciler: Reconciler, store: Store, timers: Timers): Controller {
  const { name, concurrency = 1, settleMs = 0 } = reconciler
  const dueSince = new Map<string, number>()
  const written = new LruMap<{ print: string; count: number; at: number }>(repeats.keysMax)
  const correct = async (key: string, plan: Plan): Promise<Requeue> => {
    const print = printOf(plan)
    const last = written.get(key)
    const agoMs = timers.now() - (last?.at ?? 0)
    const count = last?.print === print && agoMs < repeats.forgottenMs ? last.count : 0
    if (count >= repeats.free && agoMs < backoffMs(repeats, count - repeats.free + 1))
      throw new Error(`the same correction was undone ${count} times`)
    if (await commitOrThrow(store, plan))
      written.set(key, { print, count: count + 1, at: timers.now() })
    return soon
  }
  const reconcile = async (key: string): Promise<Result> => {
    await store.catchUp()
    const state = store.state()
    if (!state.backend.ready()) return soon
    const work = reconciler.plan(key, state)
    if (work === undefined || 'requeueAfterMs' in work) {
      dueSince.delete(key)
      return work
    }
    const { view } = state
    if (!dueSince.has(key)) dueSince.set(key, timers.now())
    const turnMs = takeoverMs(controllersKey, view.self, aliveMembers(view), takeoverStepMs)
    const requeueAfterMs = dueSince.get(key)! + settleMs + turnMs - timers.now()
    if (requeueAfterMs > 0) return { requeueAfterMs }
    // Only the next plan shows that the work is done.
    return typeof work === 'function' ? ((await work()) ?? soon) : correct(key, work)
  }
  return new Controller({
    name,
    concurrency,
    keys: () => [],
    backoff: { firstMs: 1000, maxMs: 10_000 },
    reconcile: (key) => reconcile(key).catch(retryIfNotReady),
  })
}

/** A controller that waits for allocations has not failed. Throws any other error. */
export function retryIfNotReady(error: unknown): Requeue {
  if (!isNotReady(error)) throw error
  return soon
}

/** Resolves with false if another write came first. */
export async function commitOrThrow(store: Store, plan: Plan): Promise<boolean> {
  const problem = await store.commit(plan)
  if (problem === undefined || problem.code === 'version-mismatch') return problem === undefined
  throw fromCore(problem)
}

function printOf({ documents, steps }: Plan): string {
  const withoutConditions = (field: string, value: unknown): unknown =>
    field === 'ifStamp' || field === 'ifMatch' ? undefined : value
  return fingerprint(JSON.stringify([documents, steps], withoutConditions))
}
