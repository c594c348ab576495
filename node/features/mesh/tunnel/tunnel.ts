/** Makes this machine a node of the mesh, as the agent's plans say. */

import type { MemberId } from '../../../../protocol/base/id.ts'
import type { MeshPath } from '../../../../protocol/contract/mesh.ts'
import { nodeAddressIn } from '../../../../protocol/records/mesh-range.ts'
import { runController } from '../../../base/controller/run-controller.ts'
import { within } from '../../../base/within.ts'
import { hostState } from '../../host-state/host-state.ts'
import type { Item } from '../../host-state/item.ts'
import { removeTable } from '../../host-state/nftables.ts'
import { firewallFor, tableName } from './firewall.ts'
import { Paths } from './paths.ts'
import type { FromTunnel, Peer, Plan, Ports, Reach, Setup } from './plan.ts'
import { leftAddress, localBlocks, networkFor, removeRoutes } from './routing.ts'
import { WireGuard } from './wireguard.ts'

const tickMs = 1000
const ticksPerRetry = 3
const relaysKept = 2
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

/** A saved ruleset could bring the table back, and it would close ports that are in use. */
export async function keepRemoved(suffix: string): Promise<void> {
  const name = itemName('rules', suffix)
  await hostState
    .set(name, { kind: 'nftables', table: tableName(suffix), content: null })
    .catch(() => hostState.release(name))
}

export function releaseItems(suffix: string): Promise<void> {
  return hostState.releaseAll(itemName('', suffix))
}

export class Tunnel {
  readonly setup: Setup
  readonly #name: string
  readonly #device: WireGuard | undefined
  readonly #suffix: string
  readonly #paths: Paths
  readonly #tell: (message: FromTunnel) => void
  readonly #peers = new Map<MemberId, Peer>()
  /** The peers that have changed since the last plan was applied. */
  readonly #changed = new Set<MemberId>()
  /** All blocks that were in use. Connections to a node that is gone must not continue by the default route. */
  readonly #blocks = new Set<string>()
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
    this.#device = setup.kind === 'wireguard' ? new WireGuard(this.#name, setup) : undefined
    this.#suffix = suffix
    this.#paths = new Paths(setup, this.#device)
    this.#tell = tell
    this.#controller.enqueue('leftovers')
    this.take(plan)
  }

  /** The plan must have the same setup. */
  take(plan: Plan): void {
    this.#plan = { ...plan, reach: withFormerRelays(plan.reach, this.#plan.reach) }
    const members = [...Object.keys(plan.peers), ...(plan.isWhole ? this.#peers.keys() : [])]
    for (const member of members) {
      this.#changed.add(member)
      const peer = plan.peers[member]
      if (peer) this.#peers.set(member, withFormerRelays(peer, this.#peers.get(member)))
      else this.#peers.delete(member)
    }
    this.#controller.enqueue('plan')
  }

  async paths(measures: boolean): Promise<MeshPath[]> {
    if (measures) await within(this.#paths.measure(), measureMs, () => undefined)
    return await this.#paths.show().catch(() => [])
  }

  /** Closes its sockets, and leaves the interface and the rules. Resolves when no command of it runs. */
  async close(): Promise<void> {
    this.#controller.stop()
    this.#paths.close()
    await Promise.all([releaseItems(this.#suffix), this.#controller.idle()])
    this.#paths.close()
  }

  /** WireGuard sends no events, so it is compared when the paths read its counters. */
  async #tick(): Promise<void> {
    const isRetryDue = ++this.#ticks % ticksPerRetry === 0
    if (this.#trouble === undefined ? this.#isStale : isRetryDue) await this.#apply()
    if (this.#isStale) return
    try {
      for (const path of await this.#paths.tick()) this.#tell({ type: 'path-changed', path })
    } catch {
      if (this.#controller.isStopped) return
      this.#isStale = true
      await this.#apply()
      if (!this.#isStale) hostState.report('wireguard', `WireGuard interface ${this.#name}`)
    }
  }

  /** The node has lost its block while no process looked after the tunnel. */
  async #removeOtherBlock(): Promise<void> {
    const left = await leftAddress()
    if (left !== undefined && left !== nodeAddressIn(this.setup.block)) removeRoutes(this.#name)
  }

  async #apply(): Promise<void> {
    const { number, ports, reach } = this.#plan
    const changed = new Map([...this.#changed].map((member) => [member, this.#peers.get(member)]))
    this.#changed.clear()
    const isWhole = this.#isStale
    this.#isStale = true
    try {
      const { block } = this.setup
      const local = localBlocks()
      if (local.has(block) && this.#serves === undefined) throw collision(block)
      const all = [...this.#peers.values()]
      const peers = all.filter((peer) => !local.has(peer.block))
      for (const each of local) this.#blocks.delete(each)
      await this.#guard(ports, peers)
      if (isWhole) await this.#build()
      else await this.#paths.change(changed)
      const skipped = all.find((peer) => local.has(peer.block))
      if (isWhole || changed.size > 0 || skipped || this.#trouble !== undefined)
        await this.#set('routes', networkFor(this.setup, this.#name, peers, [...this.#blocks]))
      this.#isStale = false
      this.#serves = block
      await this.#paths.open(reach)
      this.#trouble = skipped && collision(skipped.block).message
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

  async #guard(ports: Ports, peers: readonly Peer[]): Promise<void> {
    const blocks = [this.setup, ...peers].map(({ block }) => block)
    for (const block of blocks) this.#blocks.add(block)
    const content = firewallFor(this.setup, ports, blocks)
    await this.#set('rules', { kind: 'nftables', table: tableName(this.#suffix), content })
    const to = nodeAddressIn(this.setup.block)
    const udp = ports.forwarded.filter(({ protocol }) => protocol === 'udp')
    const forwards = Object.fromEntries(udp.map(({ port }) => [port, { to }]))
    this.#set('flows', { kind: 'flows', forwards }).catch(() => undefined)
  }

  async #build(): Promise<void> {
    await this.#device?.open()
    await this.#paths.change(this.#peers, (await this.#device?.stats()) ?? new Map())
  }

  async #set(part: string, item: Item): Promise<void> {
    if (!this.#controller.isStopped) await hostState.set(itemName(part, this.#suffix), item)
  }
}

/** Agents give up a relay whose agent is down, but it still passes packets on. So it stays until it is replaced. */
function withFormerRelays<T extends Reach>(now: T, before: Reach | undefined): T {
  if (now.relays === undefined || now.relays.length >= relaysKept) return now
  const relays = [...new Set([...now.relays, ...(before?.relays ?? [])])]
  return { ...now, relays: relays.slice(0, relaysKept) }
}

function collision(block: string): Error {
  return new Error(
    `the block ${block} is not routed, because this machine has its own address in it`,
  )
}

function itemName(part: string, suffix: string): string {
  return `${part}-of-mesh-${suffix}`
}
