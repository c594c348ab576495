/** What this node reports about the mesh. The code of the tunnel is loaded only once the mesh has a setting. */
import type { MeshPath } from '../../../protocol/contract/mesh.ts'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { describeLacks, lacksFor, type NodeMesh } from '../../../protocol/records/mesh.ts'
import { storedNode } from '../../data/data-directory.ts'
import { RuntimeFailure, type TaskNetwork, type TaskStart } from '../../tasks/runtime/runtime.ts'
import type { NetworkPolicyFeature } from '../network-policy/feature.ts'
import { conditions } from './conditions.ts'
import { findLacks } from './lacks.ts'
import type { Planner, PlannerInit } from './planner.ts'

export interface MeshNodeInit extends Omit<PlannerInit, 'lacks'> {
  readonly tasks: Pick<NetworkPolicyFeature, 'abilities' | 'prepare'>
}

/** Somebody may install what the machine lacks. */
const lookAgainMs = 5000

export class MeshNode {
  readonly #init: MeshNodeInit
  /** It is repeated until the tunnel answers. Peers would drop a node whose record has lost its key. */
  #stored: NodeMesh | undefined
  #lacks = findLacks()
  #lookedAt = performance.now()
  #loading: Promise<void> | undefined
  #planner: Planner | undefined
  #isStopped = false

  constructor(init: MeshNodeInit) {
    this.#init = init
    this.#stored = storedNode(init.context.directory)?.mesh
  }

  /** Must be called when the cluster may have got its setting. */
  load(): void {
    const { context } = this.#init
    if (this.#loading !== undefined || context.view().meshSetting() === undefined) return
    this.#loading = import('./planner.ts')
      .then(({ Planner }) => {
        if (this.#isStopped) return
        this.#planner = new Planner({ ...this.#init, lacks: () => this.#lacks })
        context.controllers.run(this.#planner.controller)
        context.onChanged()
      })
      .catch((error) => context.onError(error, 'loading the mesh'))
  }

  async stop(): Promise<void> {
    const { keepsTasks, self } = this.#init.context
    this.#isStopped = true
    await this.#planner?.stop()
    if (!keepsTasks && this.#mayHaveHostState())
      await (await import('./teardown.ts')).disconnect(self)
  }

  async close(keepsTasks: boolean): Promise<void> {
    if (keepsTasks || !this.#mayHaveHostState()) return
    const block = this.#planner?.serves ?? this.#stored?.serves
    await (await import('./teardown.ts')).removeHostState(this.#init.context, block)
  }

  #mayHaveHostState(): boolean {
    return (
      process.getuid?.() === 0 && (this.#loading !== undefined || this.#stored?.key !== undefined)
    )
  }

  async paths(measures: boolean): Promise<readonly MeshPath[]> {
    return (await this.#planner?.paths(measures)) ?? []
  }

  conditions(): Condition[] {
    const { isReady, view } = this.#init.context
    if (this.#lacks.length > 0 && performance.now() - this.#lookedAt > lookAgainMs) {
      this.#lacks = findLacks()
      this.#lookedAt = performance.now()
    }
    if (!isReady()) return []
    this.load()
    const setting = view().meshSetting()
    const missing = setting?.isOn ? lacksFor({ lacks: this.#lacks }, setting.tunnel) : []
    if (missing.length > 0)
      return [raise(conditions.unavailable, `the mesh needs ${describeLacks(missing)}`)]
    return this.#planner?.trouble ? [raise(conditions.failing, this.#failure())] : []
  }

  describe(): NodeMesh {
    const { context, tasks } = this.#init
    const abilities = context.isReady() ? tasks.abilities() : undefined
    const serves = this.#planner?.serves
    // Without the abilities, instances would start without their own addresses, and then be replaced.
    const isKnown = this.#planner?.isKnown && (serves === undefined || abilities !== undefined)
    if (this.#stored?.serves !== undefined && !isKnown) return this.#stored
    this.#stored = undefined
    return {
      ...(this.#lacks.length > 0 && { lacks: this.#lacks }),
      ...this.#planner?.describe(),
      ...(serves && abilities && { serves, ...abilities }),
    }
  }

  /** Resolves when a task on the mesh may start: its addresses are there, and its ports are closed to strangers. */
  async prepare(task: TaskStart): Promise<TaskNetwork> {
    this.load()
    await this.#loading
    if (!(await this.#planner?.isApplied()))
      throw new RuntimeFailure('network-failed', this.#failure(), true)
    return await this.#init.tasks.prepare(task)
  }

  #failure(): string {
    return `the mesh does not work: ${this.#planner?.trouble ?? 'it is not set up'}`
  }
}
