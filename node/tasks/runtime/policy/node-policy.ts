/**
 * The policy of this node, as its own settings and `starling allow` have it. The runtimes ask it just before each
 * start, so no record that others write can widen it. It never stops a task: one that has started under an earlier
 * policy goes on, with a warning.
 */

import { stat } from 'node:fs/promises'
import PQueue from 'p-queue'
import { keysFor } from '../../../../protocol/placement/fit/policy/image-keys.ts'
import { pathOf } from '../../../../protocol/placement/fit/policy/paths.ts'
import {
  describeForbidden,
  forbiddenBy,
  isIsolating,
  isOfPath,
  type Wish,
} from '../../../../protocol/placement/fit/policy/rules.ts'
import { type Condition, raise } from '../../../../protocol/records/condition.ts'
import { nodeConditions } from '../../../../protocol/records/node-conditions.ts'
import { entriesOf, type Policy, usual } from '../../../../protocol/records/policy.ts'
import { Isolation } from '../isolation/isolation.ts'
import { RuntimeFailure, type TaskRef, taskKey } from '../runtime.ts'
import { hostPathsWith, readAllowedPaths } from './allowed-paths.ts'
import { guardedPaths, realPathOf } from './guarded-paths.ts'
import { describePolicy } from './settings.ts'

export interface NodePolicyInit {
  /** The name of the node. @default 'this node' */
  readonly node?: string
  readonly policy?: Policy
  /** Writes into the log of the agent. */
  readonly log?: (level: 'info' | 'warn', text: string) => void
  /**
   * Whether the API asks programs of this machine for a token. Left out if the agent runs no processes, and then the
   * policy stays as it is given.
   */
  readonly api?: 'open' | 'closed' | undefined
  /** The paths that give away this agent: its data directory, its key, and the socket of its engine. */
  readonly own?: {
    readonly data: string
    readonly key?: string | undefined
    readonly socket?: string | undefined
  }
  /** These files of the agent may have passwords in them, whatever their modes are. */
  readonly hidden?: readonly string[]
}

/** A node has room for eight troubles in its record, and other parts of the agent need some of them. */
const warningsMax = 3

/** An isolated process could submit a job through that API, or fetch the cluster's key with a join token. */
const apiIsOpen =
  'the API requires no token from programs on this machine (--auth always changes that)'

export class NodePolicy {
  #isolation: Isolation | undefined
  /** Nobody has said how processes are to run. */
  readonly #isAuto: boolean
  readonly #node: string
  readonly #log: NodePolicyInit['log']
  readonly #own: readonly string[]
  readonly #data: string | undefined
  /** The policy without the paths of `starling allow`. */
  #settings: Policy
  #policy: Policy
  /** The paths of `starling allow` that were read last. */
  #allowed: readonly string[] = []
  readonly #refreshes = new PQueue({ concurrency: 1 })
  /** What the running tasks with host paths have asked for, by `taskKey`. */
  readonly #withPaths = new Map<string, readonly Wish[]>()
  #trouble: string | undefined
  /** The running tasks that could not start here now, by `taskKey`, each with the reason. */
  readonly #tolerated = new Map<string, string>()
  /** The running processes that will be isolated from their next start on, by `taskKey`. */
  readonly #stillPlain = new Set<string>()

  constructor({
    node = 'this node',
    policy = {},
    own,
    hidden = [],
    log,
    api,
  }: NodePolicyInit = {}) {
    this.#node = node
    this.#log = log
    this.#data = own?.data
    this.#settings = policy
    this.#policy = policy
    this.#own = Object.values(own ?? {}).filter((path) => path !== undefined)
    this.#isAuto = api !== undefined && (policy.processes ?? [usual]).includes(usual)
    if (this.#isAuto && api === 'open') this.#policy = { ...policy, unisolated: [apiIsOpen] }
    else if (this.#isAuto || isIsolating(policy))
      this.#isolation = new Isolation(own!.data, [own!.key ?? [], hidden].flat())
  }

  /** Undefined unless processes are isolated. It is known after `open`. */
  get isolation(): Isolation | undefined {
    return this.#isolation
  }

  /** Must be called before the node describes itself. */
  async open(): Promise<void> {
    if (this.#policy['host-paths'] !== undefined)
      this.#policy = { ...this.#policy, guarded: await guardedPaths(this.#own) }
    if (this.#isolation !== undefined)
      this.#policy = { ...this.#policy, ...(await this.#tryIsolation(this.#isolation)) }
    this.#settings = this.#policy
    this.#log?.('info', `node policy: ${describePolicy(this.#policy)}`)
    await this.refresh()
  }

  /** Applies what `starling allow` has changed. Must not be called before `open`. */
  refresh(): Promise<void> {
    return this.#refreshes.add(() => this.#applyAllowed())
  }

  async #applyAllowed(): Promise<void> {
    const allowed = this.#data === undefined ? [] : readAllowedPaths(this.#data)
    if (allowed.join('\0') === this.#allowed.join('\0')) return
    this.#allowed = allowed
    const entries = hostPathsWith(this.#settings, allowed)
    this.#policy =
      allowed.length === 0 || entries === undefined
        ? this.#settings
        : { ...this.#settings, 'host-paths': entries, guarded: await guardedPaths(this.#own) }
    if (entries === undefined)
      this.#log?.('warn', 'the paths of `starling allow` do not apply: there are too many')
    else
      this.#log?.(
        'info',
        `allowed host paths (\`starling allow\`): ${allowed.join(', ') || 'none'}`,
      )
    for (const [key, wishes] of this.#withPaths) {
      const refusal = await this.#refusalOf(wishes, [])
      if (refusal === undefined) this.#tolerated.delete(key)
      else if (this.#withPaths.has(key) && !this.#tolerated.has(key)) this.#tolerate(key, refusal)
    }
  }

  async #tryIsolation(isolation: Isolation): Promise<Policy> {
    const obstacle = (await isolation.whyNot())?.slice(0, 500)
    if (obstacle === undefined) return { processes: ['isolated'] }
    const needs = 'Isolation needs an agent that runs as root and may mount, and util-linux'
    // A node that has isolated before does not fall back, or a task could make itself root by filling the disk.
    if (this.#isAuto && !isolation.hasWorked()) {
      this.#isolation = undefined
      const text = `processes cannot be isolated here, so they can read the cluster's key: ${obstacle}. ${needs}`
      this.#log?.('warn', `${text}; with --processes none this node runs only containers`)
      return { unisolated: [`this machine does not support it: ${obstacle}`] }
    }
    this.#trouble =
      `processes cannot be isolated here, so none start: ${obstacle}. ${needs}; ` +
      'with --processes plain they run without it'
    return { processes: [] }
  }

  /** What the node tells others, so that they send it no job that it would refuse. */
  get told(): Policy {
    return this.#policy
  }

  /** Rejects with the code `policy-refused`. `guarded` are more paths that give away the machine. */
  async require(wishes: readonly Wish[], guarded: readonly string[] = []): Promise<void> {
    if (wishes.some(isOfPath)) await this.refresh()
    const refusal = await this.#refusalOf(wishes, guarded)
    if (refusal !== undefined) throw new RuntimeFailure('policy-refused', refusal, true)
  }

  /** Returns the files of the keys of which one must have signed the image. */
  keysFor(image: string): string[] {
    return keysFor(entriesOf(this.#policy, 'image-keys'), image) ?? []
  }

  describeUnsigned(image: string, why: string): string {
    const keys = this.keysFor(image).join(' or ')
    return `policy image-keys: ${this.#node} runs ${image} only if cosign has signed it with the key ${keys}: ${why}`
  }

  async #refusalOf(wishes: readonly Wish[], guarded: readonly string[]) {
    const forbidden = forbiddenBy(this.#policy, wishes)
    if (forbidden !== undefined)
      return describeForbidden(forbidden, this.#node, this.#policy).message
    const paths = wishes.filter(isOfPath)
    if (paths.length === 0) return undefined
    // Links can change at any time, so they are followed anew for each start.
    const real = await this.#withoutLinks(guarded)
    for (const wish of paths) {
      const reached = { ...wish, value: await reachOf(wish) }
      if (forbiddenBy(real, [reached]) === undefined) continue
      const way = reached.value === wish.value ? '' : ` (${wish.value} leads there)`
      return describeForbidden(reached, this.#node, real).message + way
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

  /** Must be called for a task that has started. It is judged again if one of its paths is revoked. */
  follow(ref: TaskRef, wishes: readonly Wish[]): void {
    if (wishes.some(isOfPath)) this.#withPaths.set(taskKey(ref), wishes)
  }

  /** Judges a task that an earlier agent has started. `willBeIsolated` says that its job names no user. */
  async adopt(ref: TaskRef, wishes: readonly Wish[], willBeIsolated = false): Promise<void> {
    this.follow(ref, wishes)
    const [key, refusal] = [taskKey(ref), await this.#refusalOf(wishes, [])]
    if (refusal === undefined) return
    // An upgrade alone must not lock people out of their databases, so these may still be entered.
    if (willBeIsolated && this.#isAuto && isIsolating(this.#policy)) {
      this.#stillPlain.add(key)
      return this.#log?.(
        'warn',
        `the task ${key} keeps running without isolation until its next start`,
      )
    }
    this.#tolerate(key, refusal)
  }

  #tolerate(key: string, refusal: string): void {
    this.#tolerated.set(key, refusal)
    this.#log?.('warn', `the task ${key} keeps running, but could not start here again: ${refusal}`)
  }

  /** The task has ended. */
  forget(ref: TaskRef): void {
    this.#tolerated.delete(taskKey(ref))
    this.#stillPlain.delete(taskKey(ref))
    this.#withPaths.delete(taskKey(ref))
  }

  /** Throws if the task is only tolerated. Whoever entered it would have what the policy forbids. */
  requireEntry(ref: TaskRef): void {
    const refusal = this.#tolerated.get(taskKey(ref))
    if (refusal === undefined) return
    const message =
      `${taskKey(ref)} started before the current policy of its node, ` +
      `so exec into it is not allowed: ${refusal}`
    throw new RuntimeFailure('policy-refused', message, true)
  }

  /** Says if the machine cannot isolate, and each reason for which running tasks could not start again. */
  conditions(): Condition[] {
    const found: Condition[] = []
    if (this.#trouble !== undefined)
      found.push(raise(nodeConditions.processesUnavailable, this.#trouble))
    if (this.#stillPlain.size > 0) {
      const message =
        `processes are isolated here, except ${this.#stillPlain.size} that started earlier (the log says which); ` +
        '`starling restart JOB` isolates them'
      found.push(raise(nodeConditions.processesUnisolated, message))
    }
    const groups = [...Map.groupBy(this.#tolerated, ([, refusal]) => refusal)]
    for (const [refusal, tasks] of groups.slice(0, warningsMax)) {
      // Everybody can read the conditions of a node, so they name no job.
      const who = tasks.length === 1 ? 'a task keeps' : `${tasks.length} tasks keep`
      const message = `${who} running, but could not start here again (the log says which): ${refusal}`
      found.push(raise(nodeConditions.policyViolated, message))
    }
    const left = groups.slice(warningsMax).flatMap(([, tasks]) => tasks).length
    if (left > 0) {
      const message =
        `${left} more of the running tasks could not start here again, ` +
        'because of other rules of the policy'
      found.push(raise(nodeConditions.policyViolated, message))
    }
    return found
  }
}

/** A directory that is given as a device stands for all devices in it. */
async function reachOf({ rule, value }: Wish): Promise<string> {
  const path = await realPathOf(value)
  const isMany = rule === 'device' && (await stat(path).catch(() => undefined))?.isDirectory()
  return isMany ? `${path}/*` : path
}
