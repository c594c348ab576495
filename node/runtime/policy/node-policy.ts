/**
 * The policy of this node, as its own settings have it. The runtimes ask it just before each start, so no record that
 * others write can widen it. It never stops a task: one that an earlier agent has started goes on, with a warning.
 */
import { stat } from 'node:fs/promises'
import { pathOf } from '../../../protocol/placement/fit/policy/paths.ts'
import {
  describeForbidden,
  forbiddenBy,
  isIsolating,
  type Wish,
} from '../../../protocol/placement/fit/policy/rules.ts'
import { entriesOf, type Policy } from '../../../protocol/records/policy.ts'
import { Isolation } from '../isolation/isolation.ts'
import { RuntimeFailure, type TaskRef, taskKey } from '../runtime.ts'
import { guardedPaths, realPathOf } from './guarded-paths.ts'

export interface NodePolicyInit {
  /** The name of the node. @default 'this node' */
  readonly node?: string
  readonly policy?: Policy
  /** Writes into the log of the agent. */
  readonly warn?: (text: string) => void
  /** The paths that give away this agent: its data directory, its key, and the socket of its engine. */
  readonly own?: {
    readonly data: string
    readonly key?: string | undefined
    readonly socket?: string | undefined
  }
}

/** A node has room for eight troubles in its record, and other parts of the agent need some of them. */
const warningsMax = 3

export class NodePolicy {
  /** Undefined unless processes are to be isolated. */
  readonly isolation: Isolation | undefined
  readonly #node: string
  readonly #warn: NodePolicyInit['warn']
  readonly #own: readonly string[]
  #policy: Policy
  #trouble: string | undefined
  /** The running tasks that could not start here now, by `taskKey`, each with the reason. */
  readonly #tolerated = new Map<string, string>()

  constructor({ node = 'this node', policy = {}, own, warn }: NodePolicyInit = {}) {
    this.#node = node
    this.#warn = warn
    this.#policy = policy
    this.#own = Object.values(own ?? {}).filter((path) => path !== undefined)
    this.isolation = isIsolating(policy)
      ? new Isolation(own!.data, own!.key === undefined ? [] : [own!.key])
      : undefined
  }

  /** Must be called before the node describes itself. */
  async open(): Promise<void> {
    if (this.#policy['host-paths'] !== undefined)
      this.#policy = { ...this.#policy, guarded: await guardedPaths(this.#own) }
    const obstacle = await this.isolation?.whyNot()
    if (obstacle === undefined) return
    // To run them plain instead would be the opposite of what the operator has asked for.
    this.#policy = { ...this.#policy, processes: [] }
    this.#trouble =
      `processes cannot be isolated here, so none start: ${obstacle}. Isolation needs an agent of root that may ` +
      'mount, and util-linux; with --processes plain they run without it'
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
    if (refusal === undefined) return
    this.#tolerated.set(taskKey(ref), refusal)
    this.#warn?.(`the task ${taskKey(ref)} goes on, but could not start here again: ${refusal}`)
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

  /** Says if the machine cannot isolate, and each reason for which running tasks could not start again. */
  warnings(): string[] {
    const groups = [...Map.groupBy(this.#tolerated, ([, refusal]) => refusal)]
    const warnings = groups.slice(0, warningsMax).map(([refusal, tasks]) => {
      // Everybody can read the troubles of a node, so they name no job.
      const who = tasks.length === 1 ? 'a task goes' : `${tasks.length} tasks go`
      return `${who} on, but could not start here again (the log says which): ${refusal}`
    })
    const left = groups.slice(warningsMax).flatMap(([, tasks]) => tasks).length
    const more = `${left} more of the running tasks could not start here again, by other rules of the policy`
    return [this.#trouble ?? [], warnings, left > 0 ? more : []]
      .flat()
      .map((text) => text.slice(0, 4096))
  }
}

/** A directory that is given as a device stands for all devices in it. */
async function reachOf({ rule, value }: Wish): Promise<string> {
  const path = await realPathOf(value)
  const isMany = rule === 'device' && (await stat(path).catch(() => undefined))?.isDirectory()
  return isMany ? `${path}/*` : path
}
