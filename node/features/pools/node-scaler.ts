/** Asks the operator's hook for machines while slots wait for room, and gives back those that stay empty. */
import { execFile } from 'node:child_process'
import type { MemberId } from '../../../protocol/base/id.ts'
import { PoolKeeper, type PoolStep } from '../../../protocol/placement/pools/keeper.ts'
import { type PoolsPlan, planPools, scopesOfPlan } from '../../../protocol/placement/pools/plan.ts'
import { timeOf } from '../../../protocol/placement/pools/pool.ts'
import { hookMs } from '../../../protocol/placement/pools/unused-cordons.ts'
import { isLive } from '../../../protocol/records/allocation.ts'
import type { Backend } from '../../api/backend.ts'
import { Controller } from '../../base/controller/controller.ts'
import type { Timers } from '../../base/controller/timers.ts'
import type { Logger } from '../../base/logger.ts'
import { changeMarkOf } from '../../cluster/checked-view.ts'
import { withoutOurFiles } from '../../tasks/runtime/clean-start.ts'
import { absence } from '../deletions/catch-up.ts'
import type { DeletionGate } from '../deletions/gate.ts'
import { absentMembers } from '../deletions/versions.ts'
import { keysInUse } from '../trust/old-keys.ts'
import type { PoolsFile } from './config.ts'

export interface TakenStep {
  readonly at: number
  /** It is a sentence. */
  readonly text: string
  readonly failure?: string
}

export const stepsKept = 20
const failureShownMs = 600_000
const resyncMaxMs = 5000

export interface NodeScalerInit {
  readonly backend: Pick<Backend, 'interests' | 'self' | 'view' | 'request' | 'ready' | 'sealer'>
  readonly logger: Pick<Logger, 'info' | 'warn'>
  readonly timers: Timers
  readonly runHook?: typeof run
  readonly gate: DeletionGate
  /** Resolves when no needed file is only on this member. */
  evacuate(member: MemberId): Promise<void>
}

export class NodeScaler {
  readonly controller: Controller
  readonly config: PoolsFile
  /** The newest comes last. */
  readonly steps: TakenStep[] = []
  /** Counts the failed steps since the agent started. */
  failures = 0
  readonly #init: NodeScalerInit
  readonly #keeper: PoolKeeper
  #planned: { readonly state: string; readonly plan: PoolsPlan } | undefined

  constructor(config: PoolsFile, init: NodeScalerInit) {
    this.config = config
    this.#init = init
    this.#keeper = new PoolKeeper(config, init.backend.self)
    const resyncMs = Math.max(200, Math.min(resyncMaxMs, timeOf(config, 'addAfter') / 3))
    this.controller = new Controller({ name: 'pools', resyncMs, reconcile: () => this.reconcile() })
  }

  async reconcile(): Promise<void> {
    if (!this.#init.backend.ready()) return
    await this.#forgetRemoved()
    for (const step of this.#keeper.look(this.#plan(), this.#init.timers.now()))
      if (step.type === 'remove' && !this.config.dryRun) await this.#remove(step)
      else if (this.#mayTake(step)) await this.#take(step)
  }

  /** A write could replace a person's drain on the other side of a network partition. */
  #mayTake(step: PoolStep): boolean {
    if (step.type === 'grow' || step.type === 'remove') return true
    const { backend } = this.#init
    const { owner } = step.cordon
    // Its machine may be needed, also while another node is down.
    if (step.type === 'uncordon' && owner === backend.self) return true
    return absentMembers(backend.view()).every((member) => member === owner)
  }

  async #remove(step: Extract<PoolStep, { type: 'remove' }>): Promise<void> {
    const { backend, gate, evacuate, timers } = this.#init
    const { id, body } = step.node
    // The gate shows that all nodes have the same cordons. Another agent may end its own while this hook runs.
    const isSpare = (): boolean =>
      this.#plan().pools.some(
        ({ pool, nodes, empty, cordons }) =>
          nodes > pool.min &&
          empty.some((node) => node.id === id && (node.cordoned || node.draining)) &&
          cordons.every(({ owner }) => owner === backend.self),
      )
    let isRemoved = false
    try {
      await gate.delete([
        {
          kind: 'machine',
          name: body!.name,
          uid: id,
          reason: `it was empty for ${this.config.removeAfter} in the pool ${step.pool}`,
          isRetriedRarely: true,
          isStillDue: async () => {
            await evacuate(id)
            this.#requireAllKeys()
            if (timers.now() >= step.beginBy)
              throw new Error(
                `fetching the files of ${body!.name} took too long, so its removal is postponed`,
              )
            return isSpare() && absence(backend.view(), 'all') === undefined
          },
          carryOut: async () => (isRemoved = await this.#take(step)),
        },
      ])
    } finally {
      if (!isRemoved) this.#keeper.onFailed(step, timers.now())
    }
  }

  /** After a rotation on each side of a network partition, the machine may have the only copy of a key. */
  #requireAllKeys(): void {
    const { backend } = this.#init
    const keys = keysInUse(backend.view())
    const missing = keys.find((key) => backend.sealer.standingOf({ key }) === 'unknown')
    if (missing !== undefined)
      throw new Error(`no machine is removed while this node lacks the key ${missing} of a secret`)
  }

  /** A removed machine would hold up later deletions. The log names it, also after a restart of this agent. */
  async #forgetRemoved(): Promise<void> {
    const { backend, gate } = this.#init
    const view = backend.view()
    const absent = view.minority() === undefined ? absentMembers(view) : []
    if (absent.length === 0) return
    const removed = new Set(gate.log.entries().map(({ kind, uid }) => kind === 'machine' && uid))
    for (const member of absent.filter((id) => removed.has(id))) {
      // It may have outlived its removal, and got work again.
      const isInUse =
        view.mayRunSharded(member) ||
        view.volumes().some((each) => each.member === member) ||
        view
          .allocations({ member })
          .some(({ body }) => isLive(body.state) && view.specs(body.job)?.spec.type !== 'system')
      if (!isInUse) await backend.request({ type: 'forget-node', member, copies: null })
    }
  }

  /** A step that is still needed is tried again long before its failure is out of date. */
  isFailing(): boolean {
    const last = this.steps.at(-1)
    return (
      last?.failure !== undefined && this.#init.backend.view().time() - last.at < failureShownMs
    )
  }

  /** A plan looks at all jobs, so that of a quiet cluster is kept. */
  #plan(): PoolsPlan {
    const view = this.#init.backend.view()
    const state = JSON.stringify([
      changeMarkOf(view),
      view.counts().members,
      Math.floor(view.time() / 60_000),
    ])
    if (this.#planned?.state !== state) {
      this.#init.backend.interests.knows(...scopesOfPlan(view))
      this.#planned = { state, plan: planPools(view, this.config.pools) }
    }
    return this.#planned.plan
  }

  /** Resolves with whether the step has succeeded. */
  async #take(step: PoolStep): Promise<boolean> {
    const { dryRun } = this.config
    const failure = dryRun ? undefined : await this.#perform(step)
    if (failure !== undefined || step.type === 'grow' || step.type === 'remove') {
      const text = `${dryRun ? 'dry run: ' : ''}${describe(step)}`
      const at = Math.floor(this.#init.backend.view().time())
      if (this.steps.push({ at, text, ...(failure && { failure }) }) > stepsKept) this.steps.shift()
      if (failure === undefined) this.#init.logger.info(text)
      else this.#init.logger.warn(`${text}, and that has failed: ${failure}`)
    }
    if (failure === undefined) return true
    this.failures++
    this.#keeper.onFailed(step, this.#init.timers.now())
    return false
  }

  /** Resolves with why it has failed. */
  async #perform(step: PoolStep): Promise<string | undefined> {
    const { runHook = run } = this.#init
    const hook = this.config.hook!
    if (step.type === 'grow') return runHook([...hook, 'grow', step.pool, `${step.size}`])
    const { id: member, body } = step.node
    if (step.type === 'remove')
      return runHook([...hook, 'remove', step.pool, body!.name, body!.host])
    const cordoned = step.type === 'cordon'
    const reply = await this.#init.backend.request({
      type: 'cordon-node',
      member,
      cordoned,
      pool: step.cordon,
      copies: null,
    })
    return reply.ok ? undefined : reply.problem.detail
  }
}

function describe(step: PoolStep): string {
  if (step.type === 'remove')
    return `the empty node ${step.node.body!.name} of the pool ${step.pool} is given back`
  if (step.type !== 'grow') return `the empty node ${step.node.body!.name} is ${step.type}ed`
  const why = step.jobs.length === 0 ? 'its min' : step.jobs.slice(0, 5).join(', ')
  return `the pool ${step.pool} is asked to grow to ${step.size} for ${why}`
}

function run(command: readonly string[]): Promise<string | undefined> {
  // The name and the host of a node are whatever its record says, and `execFile` throws for this.
  if (command.some((word) => word.includes('\0')))
    return Promise.resolve('the hook cannot be given a string with a null byte')
  const [program, ...rest] = withoutOurFiles(command)
  return new Promise((resolve) => {
    const child = execFile(
      program,
      rest,
      { timeout: hookMs, killSignal: 'SIGKILL' },
      (error, printed, said) => {
        if (error === null) return resolve(undefined)
        const end = error.killed
          ? `did not exit within ${hookMs / 1000} s`
          : `exited with ${error.code ?? error.signal}`
        resolve(
          [`the hook ${end}`, (said.trim() || printed.trim()).split('\n').at(-1)!.slice(0, 300)]
            .filter(Boolean)
            .join(': '),
        )
      },
    )
    child.stdin?.end()
  })
}
