/** Makes this machine a node of the mesh, as the agent's plans say, and repairs what other programs remove. */
import type { MemberId } from '../../../../protocol/base/id.ts'
import type { MeshPath } from '../../../../protocol/contract/mesh.ts'
import { nodeAddressIn } from '../../../../protocol/records/mesh-range.ts'
import { runController } from '../../../base/controller/run-controller.ts'
import { type OwnedTable, removeTable } from '../../../base/nftables.ts'
import { within } from '../../../base/within.ts'
import { firewallFor, tableName } from './firewall.ts'
import { Paths } from './paths.ts'
import type { FromTunnel, Peer, Plan, Ports, Setup } from './plan.ts'
import {
  addOwnRoutes,
  gatewayOf,
  hasOwnRoutes,
  leftAddress,
  plainRoutes,
  refuseConflict,
  removeRoutes,
  setPlainRoutes,
} from './routing.ts'
import { WireGuard } from './wireguard.ts'

const tickMs = 1000
const ticksPerRepair = 3
/** A search for a path that has failed may take longer. That path is then shown as failed. */
const measureMs = 4500

export function interfaceName(suffix: string): string {
  return `starling-${suffix}`
}

/** Removes what a tunnel has made, also that of an earlier process. */
export function removeTunnel(suffix: string): void {
  removeRoutes(interfaceName(suffix))
  removeTable(tableName(suffix))
}

export class Tunnel {
  readonly setup: Setup
  readonly #name: string
  readonly #device: WireGuard | undefined
  readonly #firewall: OwnedTable<Ports>
  readonly #paths: Paths
  readonly #tell: (message: FromTunnel) => void
  readonly #peers = new Map<MemberId, Peer>()
  /** The peers that have changed since the last plan was applied, as they were then. */
  readonly #changed = new Map<MemberId, Peer | undefined>()
  /** The blocks that have a route through their node. */
  readonly #routed = new Set<string>()
  #plan: Plan
  /** Everything has to be set up, because it is new or something is missing. */
  #isStale = true
  #serves: string | undefined
  #trouble: string | undefined
  /** Plans and ticks are performed one after the other. */
  readonly #controller = runController(
    {
      name: 'tunnel',
      startDelayMs: tickMs,
      resyncMs: tickMs,
      backoff: { firstMs: tickMs, maxMs: tickMs },
      keys: () => ['tick'],
      reconcile: (key) => {
        if (key === 'leftovers') return this.#removeOtherBlock()
        return key === 'plan' ? this.#apply() : this.#tick()
      },
    },
    () => {
      this.#isStale = true
    },
  )
  #ticks = 0

  /** The first plan must be whole. */
  constructor(suffix: string, plan: Plan, tell: (message: FromTunnel) => void) {
    const { setup } = plan
    this.setup = setup
    this.#plan = plan
    this.#name = interfaceName(suffix)
    this.#device = setup.kind === 'wireguard' ? new WireGuard(this.#name) : undefined
    this.#firewall = firewallFor(suffix, setup)
    this.#paths = new Paths(setup, this.#device)
    this.#tell = tell
    this.#controller.enqueue('leftovers')
    this.take(plan)
  }

  /** The plan must have the same setup. */
  take(plan: Plan): void {
    this.#plan = plan
    const members = [...Object.keys(plan.peers), ...(plan.isWhole ? this.#peers.keys() : [])]
    for (const member of members) {
      if (!this.#changed.has(member)) this.#changed.set(member, this.#peers.get(member))
      const peer = plan.peers[member]
      if (peer) this.#peers.set(member, peer)
      else this.#peers.delete(member)
    }
    this.#controller.enqueue('plan')
  }

  async paths(measures: boolean): Promise<MeshPath[]> {
    if (measures) await within(this.#paths.measure(), measureMs, () => undefined)
    return await this.#paths.show().catch(() => [])
  }

  /** Closes its sockets, and leaves the interface and the rules. Resolves when no command of it runs. */
  close(): Promise<void> {
    this.#controller.stop()
    this.#paths.close()
    return this.#controller.idle().then(() => this.#paths.close())
  }

  async #tick(): Promise<void> {
    const isRepairDue = ++this.#ticks % ticksPerRepair === 0
    if (isRepairDue && !(await hasOwnRoutes(this.setup, this.#name, this.#routed.size)))
      this.#isStale = true
    const lacksRules = isRepairDue && !(await this.#firewall.verify())
    // What has failed is tried again less often.
    const isDue = this.#trouble === undefined ? this.#isStale : isRepairDue
    if (lacksRules || isDue) await this.#apply()
    if (this.#isStale) return
    for (const path of await this.#paths.tick()) this.#tell({ type: 'path-changed', path })
  }

  /** The node has lost its block while no process looked after the tunnel. */
  async #removeOtherBlock(): Promise<void> {
    const left = await leftAddress()
    if (left !== undefined && left !== nodeAddressIn(this.setup.block)) removeRoutes(this.#name)
  }

  async #apply(): Promise<void> {
    const { number, ports, reach } = this.#plan
    const changed = new Map(this.#changed)
    this.#changed.clear()
    const isWhole = this.#isStale
    this.#isStale = true
    try {
      if (isWhole) await refuseConflict(this.setup.cidr)
      await this.#firewall.apply(ports)
      if (isWhole) await this.#build()
      else await this.#change(changed)
      this.#isStale = false
      this.#serves = this.setup.block
      await this.#paths.open(reach)
      this.#trouble = undefined
    } catch (error) {
      this.#trouble = (error as Error).message
    }
    this.#tell({
      type: 'state',
      number,
      serves: this.#serves,
      isGuarded: !this.#isStale,
      trouble: this.#trouble,
    })
  }

  async #build(): Promise<void> {
    await this.#device?.open(this.setup)
    await this.#paths.change(this.#peers, (await this.#device?.stats()) ?? new Map())
    await addOwnRoutes(this.setup, this.#name)
    await this.#route(await plainRoutes(), [...this.#peers.values()])
  }

  async #change(changed: ReadonlyMap<MemberId, Peer | undefined>): Promise<void> {
    const now = new Map([...changed.keys()].map((member) => [member, this.#peers.get(member)]))
    await this.#paths.change(now)
    if (this.#device !== undefined) return
    const before = [...changed.values()].flatMap((peer) => peer?.block ?? [])
    await this.#route(
      before,
      [...now.values()].flatMap((peer) => peer ?? []),
    )
  }

  /** Removes the plain routes of the blocks, unless one of the peers needs them. */
  async #route(blocks: readonly string[], peers: readonly Peer[]): Promise<void> {
    const gateways = new Map<string, string | undefined>(blocks.map((block) => [block, undefined]))
    if (this.#device === undefined)
      for (const peer of peers) gateways.set(peer.block, gatewayOf(peer))
    const failed = await setPlainRoutes(this.setup, gateways)
    for (const [block, gateway] of gateways)
      if (gateway === undefined || failed.has(block)) this.#routed.delete(block)
      else this.#routed.add(block)
  }
}
