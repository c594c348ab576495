/** Plays the agent that has `--pools`, which is the first that runs, and the cloud behind its hook. */
import { PoolKeeper, type PoolStep } from '../../protocol/placement/pools/keeper.ts'
import { planPools } from '../../protocol/placement/pools/plan.ts'
import { type Pool, poolLabel } from '../../protocol/placement/pools/pool.ts'
import { durationUs } from '../base/quantity.ts'
import type { Machine } from '../machine/machine.ts'
import { idOf, simulatedNode } from '../machine/machine-init.ts'
import type { MachinesShape } from '../scenario/workload-shape.ts'
import type { Simulator } from '../simulator/simulator.ts'

export const lookUs = 2_000_000

export class Provider {
  readonly counts = { added: 0, removed: 0 }
  readonly #simulator: Simulator
  readonly #shape: MachinesShape
  readonly #keepers = new Map<Machine, PoolKeeper>()
  /** By pool: how many machines are on their way. */
  readonly #booting = new Map<string, number>()

  constructor(simulator: Simulator, shape: MachinesShape) {
    this.#simulator = simulator
    this.#shape = shape
  }

  look(): void {
    const [agent] = this.#simulator.up()
    if (agent === undefined) return
    const keeper = this.#keepers.get(agent) ?? new PoolKeeper(this.#shape, agent.id)
    this.#keepers.set(agent, keeper)
    const plan = planPools(agent.core.view(), this.#shape.pools)
    for (const step of keeper.look(plan, agent.clockMs)) this.#take(step, agent)
  }

  #take(step: PoolStep, agent: Machine): void {
    if (step.type === 'grow')
      return this.#grow(this.#shape.pools.find(({ name }) => name === step.pool)!, step.size)
    const member = step.node.id
    const cordoned = step.type === 'cordon'
    if (step.type !== 'remove')
      return agent.request(
        { type: 'cordon-node', member, cordoned, pool: step.cordon, copies: null },
        () => {},
      )
    const machine = this.#simulator.byId.get(member)!
    machine.receive({ type: 'leave-requested', keepTasks: false })
    machine.isDestroyed = true
    this.counts.removed++
  }

  #grow(pool: Pool, size: number): void {
    const { machines } = this.#simulator
    const own = machines.filter(
      ({ labels, isDestroyed }) => labels[poolLabel] === pool.name && !isDestroyed,
    )
    const change = (by: number) =>
      this.#booting.set(pool.name, (this.#booting.get(pool.name) ?? 0) + by)
    for (let has = own.length + (this.#booting.get(pool.name) ?? 0); has < size; has++) {
      change(1)
      this.#simulator.schedule(
        durationUs(this.#shape.comeAfter),
        'fault',
        { destination: -1, source: -1 },
        () => {
          change(-1)
          this.#start(pool)
        },
      )
    }
  }

  #start({ name, labels, cpu, memory, disk, gpu, devices }: Pool): void {
    const simulator = this.#simulator
    const [index, known] = [simulator.machines.length, simulator.up().slice(0, 3)]
    const node = simulatedNode({
      name: `n${index}`,
      labels: { ...labels, [poolLabel]: name },
      capacity: { cpu, memory, disk, gpu, ...(devices && { devices }) },
    })
    simulator.addMachine({ id: idOf({ index }), node, starts: 0 }).start(known)
    this.counts.added++
  }
}
