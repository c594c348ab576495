/**
 * The policy of this node, as its own settings have it. The runtimes ask it just before each start, so no record that
 * others write can widen it. It never stops a task: one that an earlier agent has started goes on, with a warning.
 */
import { stat } from 'node:fs/promises'
import { pathOf } from '../../../protocol/placement/fit/policy/paths.ts'
import {
  describeForbidden,
  forbiddenBy,
  type Wish,
} from '../../../protocol/placement/fit/policy/rules.ts'
import { entriesOf, type Policy } from '../../../protocol/records/policy.ts'
import { RuntimeFailure, type TaskRef, taskKey } from '../runtime.ts'
import { guardedPaths, realPathOf } from './guarded-paths.ts'

export interface NodePolicyInit {
  /** The name of the node. @default 'this node' */
  readonly node?: string
  readonly policy?: Policy
  /** The paths that give away this agent: its data directory, its key, and the socket of its engine. */
  readonly own?: readonly string[]
}

/** A node has room for eight troubles in its record, and other parts of the agent need some of them. */
const warningsMax = 3

export class NodePolicy {
  readonly #node: string
  readonly #own: readonly string[]
  #policy: Policy
  /** The running tasks that could not start here now, by `taskKey`, each with the reason. */
  readonly #tolerated = new Map<string, string>()

  constructor({ node = 'this node', policy = {}, own = [] }: NodePolicyInit = {}) {
    this.#node = node
    this.#policy = policy
    this.#own = own
  }

  /** Must be called before the node describes itself. */
  async open(): Promise<void> {
    if (this.#policy['host-paths'] !== undefined)
      this.#policy = { ...this.#policy, guarded: await guardedPaths(this.#own) }
  }

  /** What the node tells others, so that they send it no job that it would refuse. */
  get told(): Policy {
    return this.#policy
  }

  /** Rejects with the code `policy-refused`. `guarded` are more paths that give away the machine. */
  async require(wishes: readonly Wish[], guarded: readonly string[] = []): Promise<void> {
    const refusal = await this.#refusalOf(wishes, guarded)
    if (refusal !== undefined) throw new RuntimeFailure('policy-refused', refusal, true)
  }

  async #refusalOf(wishes: readonly Wish[], guarded: readonly string[]) {
    const forbidden = forbiddenBy(this.#policy, wishes)
    if (forbidden !== undefined) return describeForbidden(forbidden, this.#node, this.#policy)
    const paths = wishes.filter(({ rule }) => rule === 'host-path' || rule === 'device')
    if (paths.length === 0) return undefined
    // Links can change at any time, so they are followed anew for each start.
    const real = await this.#withoutLinks(guarded)
    for (const wish of paths) {
      const reached = { ...wish, value: await reachOf(wish) }
      if (forbiddenBy(real, [reached]) === undefined) continue
      const way = reached.value === wish.value ? '' : ` (${wish.value} leads there)`
      return describeForbidden(reached, this.#node, real) + way
    }
    return undefined
  }

  async #withoutLinks(guarded: readonly string[]): Promise<Policy> {
    const entries = entriesOf(this.#policy, 'host-paths').map(async (entry) => {
      const path = pathOf(entry)
      return path.startsWith('/') ? (await realPathOf(path)) + entry.slice(path.length) : entry
    })
    return {
      'host-paths': await Promise.all(entries),
      guarded: await guardedPaths([...this.#own, ...guarded]),
    }
  }

  /** Judges a task that an earlier agent has started. */
  async adopt(ref: TaskRef, wishes: readonly Wish[]): Promise<void> {
    const refusal = await this.#refusalOf(wishes, [])
    if (refusal !== undefined) this.#tolerated.set(taskKey(ref), refusal)
  }

  /** The task has ended. */
  forget(ref: TaskRef): void {
    this.#tolerated.delete(taskKey(ref))
  }

  /** Throws if the task is only tolerated. Whoever entered it would have what the policy forbids. */
  requireEntry(ref: TaskRef): void {
    const refusal = this.#tolerated.get(taskKey(ref))
    if (refusal === undefined) return
    const message = `${taskKey(ref)} goes on from before the policy of its node, and nobody may enter it: ${refusal}`
    throw new RuntimeFailure('policy-refused', message, true)
  }

  /** Returns a warning for each reason for which running tasks could not start again. */
  warnings(): string[] {
    const groups = [...Map.groupBy(this.#tolerated, ([, refusal]) => refusal)]
    const warnings = groups.slice(0, warningsMax).map(([refusal, tasks]) => {
      const who = tasks.length === 1 ? 'goes' : `and ${tasks.length - 1} more go`
      return `the task ${tasks[0]![0]} ${who} on, but could not start here again: ${refusal}`
    })
    const left = groups.slice(warningsMax).flatMap(([, tasks]) => tasks).length
    const more = `${left} more of the running tasks could not start here again, by other rules of the policy`
    return [...warnings, ...(left > 0 ? [more] : [])].map((text) => text.slice(0, 4096))
  }
}

/** A directory that is given as a device stands for all devices in it. */
async function reachOf({ rule, value }: Wish): Promise<string> {
  const path = await realPathOf(value)
  const isMany = rule === 'device' && (await stat(path).catch(() => undefined))?.isDirectory()
  return isMany ? `${path}/*` : path
}
