/** The Kubernetes controllers of one node of a test cluster. They run only when a test says so. */
import type { Controller } from '../../../../../node/base/controller/controller.ts'
import { ControllerSet } from '../../../../../node/base/controller/controller-set.ts'
import { kubernetesControllers } from '../../../../../node/compat/kubernetes/controllers/controllers.ts'
import type { Store } from '../../../../../node/compat/kubernetes/store/store.ts'
import { DeletionGate } from '../../../../../node/features/deletions/gate.ts'
import { versionsOf } from '../../../../../node/features/deletions/versions.ts'
import { VirtualTimers } from '../../../../../scripts/testbed/worlds/virtual-timers.ts'
import { nameOf, type TestCluster } from '../../../api/cluster.ts'

/** Long enough for the last of three nodes to take over. */
const runMs = 16_000
const sweepMs = 600_000

export class TestControllers {
  readonly timers = new VirtualTimers()
  readonly errors: unknown[] = []
  readonly set = new ControllerSet({ warn: ({ err }) => this.errors.push(err) }, this.timers)
  readonly gate: DeletionGate
  readonly #store: Store
  readonly #all: Controller[]
  #ranAt: number | undefined

  constructor(cluster: TestCluster, store: Store) {
    this.#store = store
    this.gate = new DeletionGate({
      backend: store.state().backend,
      timers: this.timers,
      logger: { info() {} },
      versionsAt: (member, hashes) => versionsOf(cluster.view(nameOf(member)), hashes),
    })
    this.#all = kubernetesControllers(store, this.gate, this.timers)
    this.set.run(...this.#all)
  }

  /** Follows the time of the cluster, with one sweep at most. Throws the first error of a controller. */
  async run(): Promise<void> {
    const { now } = this.#store.state()
    this.set.onRecordsChanged()
    await this.timers.advance(Math.min(sweepMs, runMs + now - (this.#ranAt ?? now)))
    const idle = Promise.all(this.#all.map((each) => each.idle()))
    let isIdle = false
    void idle.then(() => {
      isIdle = true
    })
    while (!isIdle) await this.timers.advance(100)
    this.#ranAt = this.#store.state().now
    if (this.errors.length > 0) throw this.errors.splice(0)[0]
  }
}
