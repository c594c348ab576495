/**
 * Checks S13: at rest no block belongs to two nodes, and no address to two instances. It goes by what the machines have
 * set up and what their tasks were started with. It also checks that the mesh comes to rest: each node has a block
 * while one is free, and each service has the addresses that its node gives now.
 */
import type { AllocationId } from '../../protocol/base/id.ts'
import type { ClusterView, JobView } from '../../protocol/contract/view.ts'
import { stopsFirst } from '../../protocol/placement/job/update-policy.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import type { MeshAddresses } from '../../protocol/records/mesh.ts'
import { blockAround, blockCount, parseRange } from '../../protocol/records/mesh-range.ts'
import type { Machine } from '../machine/machine.ts'
import type { BegunTask, TaskWatcher } from '../machine/task-watcher.ts'
import type { Tunnels } from '../machine/tunnels.ts'
import type { Simulator } from '../simulator/simulator.ts'
import type { MayWait } from './convergence.ts'

export class MeshChecker implements TaskWatcher {
  /** How many tasks were started with an address of their own. */
  addressed = 0
  readonly #simulator: Simulator
  readonly #tunnels: Tunnels
  readonly #mayWait: MayWait
  readonly #given = new Map<AllocationId, MeshAddresses | undefined>()

  constructor(simulator: Simulator, tunnels: Tunnels, mayWait: MayWait) {
    this.#simulator = simulator
    this.#tunnels = tunnels
    this.#mayWait = mayWait
  }

  onBegun(_: Machine, { allocation, mesh }: BegunTask): void {
    this.#given.set(allocation, mesh)
    if (mesh?.address !== undefined) this.addressed++
  }

  /** Returns what is not as it must be at rest. */
  findings(): string[] {
    const up = this.#simulator.up()
    const view = up[0]?.core.view()
    if (view?.meshSetting() === undefined) return []
    return [
      ...this.#sharedBlocks(up),
      ...this.#sharedAddresses(up),
      ...new Set(up.flatMap(({ core }) => this.#wrongEndpoints(core.view()))),
      ...this.#missingBlocks(up, view),
      ...up.flatMap((machine) => this.#outdated(machine, view)),
    ].map((finding) => `S13: ${finding}`)
  }

  #sharedBlocks(up: readonly Machine[]): string[] {
    const byBlock = Map.groupBy(up, (machine) => this.#tunnels.blockOf(machine))
    return [...byBlock]
      .filter(([block, machines]) => block !== undefined && machines.length > 1)
      .map(([block, machines]) => `${block} belongs to ${machines.map(({ name }) => name)}`)
  }

  /** An address from a block that its machine no longer serves leads elsewhere, so it is not that instance's. */
  #sharedAddresses(up: readonly Machine[]): string[] {
    const owners = up.flatMap((machine) =>
      machine.runtime.running().flatMap(({ allocation }) => {
        const address = this.#given.get(allocation)?.address
        const isOwn = address && blockAround(address) === this.#tunnels.blockOf(machine)
        return isOwn ? [{ address, allocation }] : []
      }),
    )
    return [...Map.groupBy(owners, ({ address }) => address)]
      .map(([address, all]) => [address, [...new Set(all.map((each) => each.allocation))]] as const)
      .filter(([, allocations]) => allocations.length > 1)
      .map(([address, allocations]) => `${address} belongs to ${allocations}`)
  }

  #wrongEndpoints(view: ClusterView): string[] {
    return view.services().flatMap(({ name, endpoints }) =>
      endpoints.flatMap(({ allocation, member, host }) => {
        const machine = this.#simulator.byId.get(member)!
        const isMeshed = this.#given.get(allocation) !== undefined
        const isRight = !isMeshed || blockAround(host) === this.#tunnels.blockOf(machine)
        return isRight ? [] : `${name} leads to ${host}, which is not on ${machine.name}`
      }),
    )
  }

  /** No run lasts as long as the quarantine, so the block of a machine that is gone stays taken. */
  #missingBlocks(up: readonly Machine[], view: ClusterView): string[] {
    const { isOn, cidr } = view.meshSetting()!
    const claims = this.#simulator.machines.flatMap(({ id }) => view.nodeBody(id)?.block ?? [])
    if (claims.some(({ generation }) => generation > 0))
      return ['a block was taken over before the end of its quarantine']
    if (!isOn) return []
    const isFull = new Set(claims.map((claim) => claim.cidr)).size === blockCount(parseRange(cidr)!)
    const isMissing = (machine: Machine) =>
      this.#tunnels.blockOf(machine) === undefined &&
      !this.#tunnels.isUnable(machine) &&
      !(isFull && view.nodeBody(machine.id)?.lacksBlock)
    const missing = up.filter(isMissing).map(({ name }) => `${name} serves no block`)
    const isStuck = !view.isMeshReady() && up.some((machine) => this.#tunnels.blockOf(machine))
    return isStuck ? [...missing, 'the mesh has not started'] : missing
  }

  #outdated(machine: Machine, view: ClusterView): string[] {
    const block = view.meshSetting()!.isOn ? this.#tunnels.blockOf(machine) : undefined
    return machine.runtime.running().flatMap(({ allocation, job: id, slot }) => {
      const host = this.#given.get(allocation)?.host
      const job = view.job(id)
      if ((host && blockAround(host)) === block || job?.spec.type !== 'service') return []
      if (job.spec.reservation !== undefined || this.#mayStand(job, slot)) return []
      const known = view.allocation(allocation)
      if (hasOnlyFailedVersion(job, view) && !known?.isCurrent) return []
      // Its own version cannot start beside it, and the newest one may not replace it yet.
      const isHeld = job.deployment?.state === 'paused' && !known?.isCurrent
      if (isHeld && known?.body.isStrict && !stopsFirst(job)) return []
      return `${allocation} on ${machine.name} has ${host ?? 'no mesh address'}, and the node has ${block}`
    })
  }

  /** A rolling update waits for room, and while it could not keep `minHealthy`. */
  #mayStand(job: JobView, slot: number): boolean {
    const slots = Array.from({ length: job.count }, (_, each) => each)
    if (stopsFirst({ spec: job.activeSpec }) && job.minHealthy >= job.count) return true
    return (stopsFirst(job) ? slots : [slot]).some((each) => this.#mayWait(job.id, each))
  }
}

/**
 * One side of a network partition saw the version fail, and the other recorded it as stable. A healthy older instance
 * could only be replaced by that version, so it stays until somebody submits the job again.
 */
function hasOnlyFailedVersion({ id, version, deployment }: JobView, view: ClusterView): boolean {
  const stable = kinds.proven.read(view.record(kinds.proven.key(id))?.body ?? null)
  return deployment?.state === 'failed' && stable?.version === version
}
