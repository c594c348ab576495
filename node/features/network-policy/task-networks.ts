/**
 * Keeps the networks of this node's tasks in line with the cluster's records: the nftables table, Docker's bridge and
 * the namespaces of processes. All of it stays while the agent is down, and goes when nothing needs it.
 */

import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { setImmediate } from 'node:timers/promises'
import PQueue from 'p-queue'
import type { Scope } from '../../../protocol/contract/shards.ts'
import type { AddressRange } from '../../../protocol/discovery/address-range.ts'
import { resolverOf } from '../../../protocol/discovery/service-addresses.ts'
import { compileInSteps } from '../../../protocol/network-policy/filter.ts'
import type { Folder, Instance } from '../../../protocol/network-policy/workload.ts'
import { isEnded } from '../../../protocol/records/allocation.ts'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import type { MeshBody } from '../../../protocol/records/mesh.ts'
import { blockAround, nodeAddressIn, parseRange } from '../../../protocol/records/mesh-range.ts'
import type { Context } from '../../api/feature.ts'
import { succeeds } from '../../base/attempt.ts'
import { Controller, type Result } from '../../base/controller/controller.ts'
import { restMs } from '../../base/rest.ts'
import { run } from '../../base/run.ts'
import { forEachInSlices } from '../../base/slices.ts'
import { within } from '../../base/within.ts'
import { scopesOfJobs } from '../../cluster/checked-view.ts'
import { RuntimeFailure, type TaskNetwork, type TaskStart } from '../../tasks/runtime/runtime.ts'
import { footprintOf } from '../discovery/footprint.ts'
import type { Host, Item } from '../host-state/item.ts'
import type { NftTable } from '../host-state/nft-table.ts'
import { conditions } from './conditions.ts'
import {
  bridgeFilter,
  enginePortsOf,
  exceptionsFor,
  linksFor,
  sysctlsFor,
  udpForwardsOf,
} from './host-items.ts'
import { Names } from './names.ts'
import { addNamespace, namespaceAddresses, namespaceFile, removeNamespace } from './namespaces.ts'
import { tableFor } from './rules.ts'
import { type FolderLabels, Workloads } from './workloads.ts'

export interface Abilities {
  readonly hasAddresses: boolean
  readonly enforcesPolicy: boolean
}

const noAbilities: Abilities = { hasAddresses: false, enforcesPolicy: false }

export interface TaskNetworksInit
  extends Pick<Context, 'self' | 'view' | 'backend' | 'runtimes' | 'logger' | 'onChanged'> {
  services(): AddressRange
  readonly host: Host
  loadFolderLabels(): Promise<FolderLabels>
}

const resyncMs = 2000
/** The machine's abilities and the engine's networks are checked less often. */
const tidyMs = 30_000
/** In a large cluster, the node rests so many times as long as it took to compile its rules. A start does not wait. */
const restFactor = 10
const engineMs = 5000
/** A task waits so long for the jobs that its rules select. Those that are still unknown are denied. */
const selectedMs = 2000
const noBridge =
  'the container engine has no Docker bridge, as with Podman or a rootless engine: ' +
  'instances get no mesh address of their own, and jobs under a network policy are refused'

const parts = ['rules', 'exceptions', 'ports', 'flows', 'links', 'sysctls'] as const
type Part = (typeof parts)[number]

interface Setup {
  readonly mesh: MeshBody
  readonly services: AddressRange
  readonly block: string
  readonly probePort: number | undefined
}

export class TaskNetworks {
  readonly #init: TaskNetworksInit
  readonly #names: Names
  readonly #workloads: Workloads
  readonly controller = new Controller({
    name: 'task-networks',
    resyncMs,
    reconcile: () => this.#updateIfRested(),
  })
  #abilities: Abilities | undefined
  /** What the node can do once its rules are in place. */
  #possible = noAbilities
  #isEngineHere = false
  /** Undefined while nothing needs the table. */
  #setup: Setup | undefined
  /** Whether the kernel has the rules for the current records. */
  #isApplied = false
  /** The local instances that have their own address. */
  #instances: ReadonlyMap<string, Instance> = new Map()
  /** The small items as they were last set, in JSON. */
  readonly #sent = new Map<Part, string>()
  #unenforced: readonly string[] = []
  /** The sharded jobs whose instances the rules need. */
  #selected: readonly Scope[] = []
  #failure: string | undefined
  #restUntil = 0
  #retryAt = 0
  #tidyAt = 0
  #isClosed = false
  #isRemoved = false
  #hasEngine = false
  /** The blocks that have a bridge, or had one until somebody deleted it. */
  #bridged: readonly string[] = []
  /** The block whose bridge the engine is creating. */
  #opening: string | undefined
  /** Changes of links have their own queue, so that a busy engine does not hold up the rules. */
  readonly #rules = new PQueue({ concurrency: 1 })
  readonly #links = new PQueue({ concurrency: 1 })

  constructor(init: TaskNetworksInit) {
    this.#init = init
    this.#names = new Names(init.self)
    this.#workloads = new Workloads(init.view(), init.loadFolderLabels)
  }

  get abilities(): Abilities | undefined {
    return this.#abilities
  }

  conditions(): Condition[] {
    const jobs = this.#unenforced.slice(0, 3).join(', ')
    const lacksAddresses =
      this.#setup?.mesh.isOn && this.#hasEngine && this.#abilities && !this.#possible.hasAddresses
    return [
      ...(lacksAddresses ? [raise(conditions.noAddresses, noBridge)] : []),
      ...(this.#failure === undefined ? [] : [raise(conditions.rulesFailed, this.#failure)]),
      ...(jobs === ''
        ? []
        : [
            raise(
              conditions.unenforced,
              `the node cannot fully enforce the network policy of ${jobs}`,
            ),
          ]),
    ]
  }

  async #updateIfRested(): Promise<Result> {
    const remainingMs = this.#restUntil - performance.now()
    if (remainingMs > 0) return { requeueAfterMs: remainingMs }
    await this.#rules.add(() => this.#update())
  }

  /** Resolves when the rules for the task are in place, and its network is ready. */
  async prepare({ job, mesh, spec }: TaskStart): Promise<TaskNetwork> {
    const address = spec.docker?.network === 'none' ? undefined : mesh?.address
    if (address === undefined) return {}
    try {
      await this.#awaitSelected()
      await this.#rules.add(async () => {
        this.#retryAt = 0
        await this.#update()
        if (!this.#isApplied || !this.#instances.has(address))
          throw new Error(this.#failure ?? `this node has no rules for ${address}`)
        if (!this.#possible.enforcesPolicy && this.#unenforced.includes(job))
          throw new Error("this node cannot enforce the job's network policy")
      })
      const network = await this.#links.add(() => this.#connect(address, spec.docker !== undefined))
      await this.#rules.add(() => {
        // The engine may have replaced its bridge.
        this.#sent.delete('links')
        this.#sent.delete('sysctls')
        return this.#attach(this.#setup!)
      })
      return network
    } catch (error) {
      if (error instanceof RuntimeFailure) throw error
      const message = `the task's network could not be set up: ${(error as Error).message}`
      throw new RuntimeFailure('network-failed', message, true, error)
    }
  }

  async #awaitSelected(): Promise<void> {
    if (this.#init.view().shards().holders === null) return
    await this.#rules.add(() => this.#update())
    await this.#init.backend.interests.load(this.#selected, selectedMs)
  }

  async #connect(address: string, isContainer: boolean): Promise<TaskNetwork> {
    const { mtu } = this.#setup!.mesh
    if (!isContainer) {
      await this.#rules.add(() => addNamespace(this.#names, address))
      return { namespace: namespaceFile(this.#names, address) }
    }
    const block = blockAround(address)
    const bridge = this.#names.bridgeOf(block)
    if (!hasLink(bridge)) this.#opening = block
    try {
      const network = await this.#init.runtimes.engine?.openBridge({ block, bridge, mtu })
      return network === undefined ? {} : { bridge: { ...network, address } }
    } finally {
      this.#opening = undefined
    }
  }

  /** Without tasks, it ends the repairs, so that mesh/teardown.ts can remove everything. */
  async close(keepsTasks: boolean): Promise<void> {
    await this.#rules
      .add(async () => {
        this.#isClosed = true
        this.#workloads.close()
        if (!keepsTasks) for (const part of parts) await this.#set(part, undefined)
      })
      .catch(() => undefined)
  }

  /** Never rejects. */
  async #update(): Promise<void> {
    if (this.#isClosed) return
    const before = JSON.stringify([this.#abilities, this.conditions()])
    try {
      if (process.getuid?.() === 0) await this.#reconcile()
      else this.#abilities = noAbilities
    } catch (error) {
      this.#isApplied = false
      this.#abilities ??= noAbilities
      const isNeeded = this.#abilities.hasAddresses || this.#instances.size > 0
      this.#retryAt = performance.now() + (isNeeded ? resyncMs : tidyMs)
      if (!isNeeded) await this.#set('rules', undefined)
      const failure = `the firewall rules for tasks cannot be updated: ${firstLineOf(error)}`
      // A node that has never had the rules only reports that it lacks the abilities.
      if (isNeeded) this.#failure = failure
      else this.#init.logger.debug(failure)
    }
    if (before !== JSON.stringify([this.#abilities, this.conditions()])) this.#init.onChanged()
  }

  async #reconcile(): Promise<void> {
    const hasChanged = await this.#workloads.update()
    const setup = this.#setupNow(hasChanged)
    const isNew = JSON.stringify(setup) !== JSON.stringify(this.#setup)
    const isDue = isNew || performance.now() >= this.#tidyAt
    this.#setup = setup
    if (hasChanged || isNew) this.#isApplied = false
    if (isDue) this.#tidyAt = performance.now() + tidyMs
    if (hasChanged || isDue) {
      this.#selected = scopesOfJobs(await this.#workloads.selected())
      this.#init.backend.interests.knows(...this.#selected)
    }
    if (setup === undefined) {
      if (isDue && !this.#isRemoved) await this.#removeAll()
      return
    }
    this.#isRemoved = false
    if (isDue || this.#hasEngine !== this.#init.runtimes.kinds().includes('docker'))
      await this.#probe()
    if (this.#isApplied ? !isDue : !isNew && performance.now() < this.#retryAt) return
    if (!this.#isApplied) await this.#apply(setup)
    await this.#tidy(setup, isDue).catch((error) =>
      this.#init.logger.warn(`the networks of tasks could not be updated: ${firstLineOf(error)}`),
    )
  }

  #setupNow(hasChanged: boolean): Setup | undefined {
    const view = this.#init.view()
    const mesh = view.meshSetting()
    if (mesh === undefined || parseRange(mesh.cidr) === undefined) return undefined
    const services = this.#init.services()
    const held = view.blockOf(view.self)
    const probePort = view.nodeBody(view.self)?.mesh?.relayPort
    if (mesh.isOn && held !== undefined) return { mesh, services, block: held, probePort }
    if (!hasChanged && this.#setup === undefined) return undefined
    // After `mesh off`, this node may still pass connections on to instances that have not moved yet.
    const block = this.#ownBlocks()[0] ?? (view.meshUse().meshed > 0 ? held : undefined)
    return block === undefined ? undefined : { mesh, services, block, probePort }
  }

  #ownBlocks(): string[] {
    const view = this.#init.view()
    return view
      .allocations({ member: view.self })
      .flatMap(({ body }) => (body.host && !isEnded(body.state) ? [blockAround(body.host)] : []))
  }

  /** Finds out what the machine can do. */
  async #probe(): Promise<void> {
    const { runtimes } = this.#init
    const before = this.#possible.enforcesPolicy
    this.#hasEngine = runtimes.kinds().includes('docker')
    if (this.#hasEngine && !this.#isEngineHere) {
      const asking = runtimes.engine!.bridge().catch(() => undefined)
      const { name = '' } = (await within(asking, engineMs, () => undefined)) ?? {}
      // A rootless or remote engine has its bridges in another network namespace.
      const devices = await readFile('/proc/net/dev', 'latin1')
      this.#isEngineHere = name !== '' && devices.includes(`${name}:`)
    }
    const hasAddresses = !this.#hasEngine || this.#isEngineHere
    const enforcesPolicy = hasAddresses && (!this.#hasEngine || (await canFilterBridges()))
    this.#possible = { hasAddresses, enforcesPolicy }
    if (before !== enforcesPolicy) this.#isApplied = false
  }

  async #compile({ mesh, services, block, probePort }: Setup): Promise<NftTable> {
    const { view } = this.#init
    const folders = this.#workloads.folders()
    const withLocal = folders.filter((folder) => localInstancesOf(folder).length > 0)
    const addressed = withLocal.flatMap(localInstancesOf).filter(({ address }) => address)
    this.#instances = new Map(addressed.map((each) => [each.address!, each]))
    this.#unenforced = withLocal
      .flatMap(({ workloads }) => workloads)
      .filter(({ restrictions: { ingress, egress } }) => ingress.length + egress.length > 0)
      .filter(({ instances }) => instances.some((each) => !this.#canProtect(each)))
      .map(({ id }) => id)
    const { filter, steps } = compileInSteps(folders)
    await forEachInSlices(steps, () => undefined)
    await setImmediate()
    return tableFor({
      mesh,
      block,
      blocks: this.#workloads.blocks.all(),
      services,
      links: this.#names.links,
      probePort,
      isRestricting: this.#workloads.isRestricting,
      filter,
      resolvers: [...new Set(['', ...withLocal.map(({ name }) => name)])].flatMap(
        (name) => view().address(resolverOf(name)) ?? [],
      ),
      processes: addressed.filter(({ isProcess }) => isProcess),
    })
  }

  #canProtect({ isLocal, address, hasNetwork }: Instance): boolean {
    return !isLocal || !hasNetwork || (address !== undefined && this.#possible.enforcesPolicy)
  }

  async #apply(setup: Setup): Promise<void> {
    const began = performance.now()
    const content = await this.#compile(setup)
    const now = performance.now()
    this.#restUntil = now + restMs(now - began, restFactor, resyncMs)
    await setImmediate()
    await this.#set('rules', { kind: 'nftables', table: this.#names.table, content })
    this.#isApplied = true
    this.#abilities = this.#possible
    this.#failure = undefined
  }

  /** Updates all besides the table, and removes what ended instances have left. `isThorough` includes the engine. */
  async #tidy(setup: Setup, isThorough: boolean): Promise<void> {
    const { mesh, block } = setup
    const instances = [...this.#instances.keys()]
    const processes = [...this.#instances.values()].filter(({ isProcess }) => isProcess)
    // To read the flows can take long, and the controller retries by itself.
    this.#setIfChanged('flows', {
      kind: 'flows',
      instances,
      forwards: udpForwardsOf(processes, nodeAddressIn(block)),
      ranges: { mesh: mesh.cidr, services: setup.services.cidr },
      recheck: this.#workloads.isRestricting ? this.#names.table : undefined,
    }).catch(() => undefined)
    if (this.#isEngineHere) this.#setPorts(block).catch(() => undefined)
    await this.#attach(setup)
    await this.#removeNamespaces()
    if (isThorough) void this.#removeBridges([block, ...instances.map(blockAround)])
    await this.#setIfChanged('exceptions', exceptionsFor(this.#names, mesh.cidr))
  }

  /** Connects the namespaces and bridges that instances use to the machine. */
  async #attach({ mesh, services }: Setup): Promise<void> {
    const names = this.#names
    const blocks = new Set([...this.#instances.keys()].map(blockAround))
    const isBridged = (block: string): boolean =>
      this.#bridged.includes(block) || hasLink(names.bridgeOf(block))
    this.#bridged = [...blocks].filter((block) => block !== this.#opening && isBridged(block))
    const attached = {
      processes: namespaceAddresses(names).filter((address) => this.#instances.has(address)),
      bridged: this.#bridged,
      filtersBridges: this.#possible.enforcesPolicy,
    }
    const others = [names.tunnel, footprintOf(services).link]
    await this.#setIfChanged('links', linksFor(names, mesh, attached))
    await this.#setIfChanged('sysctls', sysctlsFor(names, attached, others))
  }

  #setPorts(block: string): Promise<void> {
    return this.#setIfChanged('ports', enginePortsOf(this.#instances.values(), block))
  }

  /** Undefined releases the part. */
  #set(part: Part, item: Item | undefined): Promise<void> {
    const name = `${part}-of-${this.#names.tag}`
    this.#sent.delete(part)
    return item === undefined ? this.#init.host.release(name) : this.#init.host.set(name, item)
  }

  async #setIfChanged(part: Part, item: Item): Promise<void> {
    const text = JSON.stringify(item)
    if (this.#sent.get(part) === text) return
    const setting = this.#set(part, item)
    this.#sent.set(part, text)
    await setting.catch((error) => {
      this.#sent.delete(part)
      throw error
    })
  }

  async #removeNamespaces(): Promise<void> {
    for (const address of namespaceAddresses(this.#names))
      if (!this.#instances.has(address)) await removeNamespace(this.#names, address)
  }

  /** Resolves with false if that has to be tried again. */
  async #removeBridges(kept: readonly string[]): Promise<boolean> {
    const { runtimes } = this.#init
    if (!runtimes.kinds().includes('docker')) return true
    const removing = succeeds(this.#links.add(() => runtimes.engine!.removeBridges(kept)))
    return await within(removing, engineMs, () => false)
  }

  async #removeAll(): Promise<void> {
    this.#isApplied = false
    this.#failure = undefined
    this.#instances = new Map()
    this.#unenforced = []
    for (const part of ['flows', 'links', 'sysctls'] as const) await this.#set(part, undefined)
    await this.#removeNamespaces()
    const areBridgesGone = await this.#removeBridges([])
    const block = this.#init.view().blockOf(this.#init.self)
    if (this.#isEngineHere && block !== undefined) await this.#setPorts(block)
    await this.#set('exceptions', exceptionsFor(this.#names, undefined))
    const removal = { kind: 'nftables', table: this.#names.table, content: null } as const
    await this.#set('rules', removal).catch(() => this.#set('rules', undefined))
    this.#isRemoved = areBridgesGone
  }
}

function hasLink(name: string): boolean {
  return existsSync(`/proc/sys/net/ipv4/conf/${name}`)
}

async function canFilterBridges(): Promise<boolean> {
  const isLoaded = (): boolean => existsSync(`/proc/sys/${bridgeFilter}`)
  if (!isLoaded()) await run(['modprobe', 'br_netfilter']).catch(() => undefined)
  return isLoaded()
}

function localInstancesOf({ workloads }: Folder): Instance[] {
  return workloads.flatMap(({ instances }) => instances.filter(({ isLocal }) => isLocal))
}

function firstLineOf(error: unknown): string {
  return (error as Error).message.split('\n', 1)[0]!.slice(0, 300)
}
