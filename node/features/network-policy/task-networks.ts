/**
 * Keeps the networks of this node's tasks in line with the cluster's records: the nftables table, Docker's bridge and
 * the namespaces of processes. All of it stays while the agent is down, and goes when nothing needs it.
 */
import { readFile } from 'node:fs/promises'
import { setImmediate } from 'node:timers/promises'
import PQueue from 'p-queue'
import type { AddressRange } from '../../../protocol/discovery/address-range.ts'
import { resolverOf } from '../../../protocol/discovery/service-addresses.ts'
import { compileInSteps } from '../../../protocol/network-policy/filter.ts'
import type { Folder, Instance } from '../../../protocol/network-policy/workload.ts'
import { isEnded } from '../../../protocol/records/allocation.ts'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import type { MeshBody } from '../../../protocol/records/mesh.ts'
import { blockAround, parseRange } from '../../../protocol/records/mesh-range.ts'
import type { Context } from '../../api/feature.ts'
import { succeeds } from '../../base/attempt.ts'
import { Controller, type Result } from '../../base/controller/controller.ts'
import { OwnedTable } from '../../base/nftables.ts'
import { run } from '../../base/run.ts'
import { forEachInSlices } from '../../base/slices.ts'
import { within } from '../../base/within.ts'
import { RuntimeFailure, type TaskNetwork, type TaskStart } from '../../tasks/runtime/runtime.ts'
import { conditions } from './conditions.ts'
import { canFilterBridges, enableForwarding, prepareBridge, setExceptions } from './forwarding.ts'
import { Names } from './names.ts'
import { openNamespace, removeNamespaces } from './namespaces.ts'
import { markerChain, tableFor } from './rules.ts'
import { commandsFor, type NftTable, removalOf } from './table.ts'
import { type FolderLabels, Workloads } from './workloads.ts'

export interface Abilities {
  readonly hasAddresses: boolean
  readonly enforcesPolicy: boolean
}

const noAbilities: Abilities = { hasAddresses: false, enforcesPolicy: false }

export interface TaskNetworksInit
  extends Pick<Context, 'self' | 'view' | 'runtimes' | 'logger' | 'onChanged'> {
  readonly services: AddressRange
  loadFolderLabels(): Promise<FolderLabels>
}

/** Other programs may flush the firewall, such as `systemctl restart nftables`. */
const verifyMs = 2000
/** What is outside of the table is checked less often, because that takes several programs. */
const tidyMs = 30_000
/** In a large cluster, the node rests so many times as long as it took to compile its rules. A start does not wait. */
const restFactor = 10
const engineMs = 5000

interface Setup {
  readonly mesh: MeshBody
  readonly block: string
  readonly probePort: number | undefined
}

export class TaskNetworks {
  readonly #init: TaskNetworksInit
  readonly #names: Names
  readonly #workloads: Workloads
  readonly controller = new Controller({
    name: 'task-networks',
    reconcile: () => this.#updateIfRested(),
  })
  #abilities: Abilities | undefined
  /** What the node can do once its rules are in place. */
  #possible = noAbilities
  #isEngineHere = false
  /** Undefined while nothing needs the table. */
  #setup: Setup | undefined
  /** Undefined if it has to be compiled again. */
  #wanted: NftTable | undefined
  readonly #table: OwnedTable<NftTable>
  /** The addresses of the local instances, and what they were when leftovers were last removed. */
  #addresses: ReadonlySet<string> = new Set()
  #tidied: ReadonlySet<string> | undefined
  #unenforced: readonly string[] = []
  #failure: string | undefined
  #restUntil = 0
  #verifyAt = 0
  #tidyAt = 0
  #isClosed = false
  #isRemoved = false
  #hasEngine = false
  /** Changes of links have their own queue, so that a busy engine does not hold up the rules. */
  readonly #rules = new PQueue({ concurrency: 1 })
  readonly #links = new PQueue({ concurrency: 1 })

  constructor(init: TaskNetworksInit) {
    this.#init = init
    this.#names = new Names(init.self)
    const { table } = this.#names
    this.#table = new OwnedTable(`inet ${table}`, commandsFor.bind(null, table))
    this.#workloads = new Workloads(init.view(), init.loadFolderLabels)
  }

  get abilities(): Abilities | undefined {
    return this.#abilities
  }

  conditions(): Condition[] {
    const jobs = this.#unenforced.slice(0, 3).join(', ')
    return [
      ...(this.#failure === undefined ? [] : [raise(conditions.rulesFailed, this.#failure)]),
      ...(jobs === ''
        ? []
        : [raise(conditions.unenforced, `it cannot fully enforce the network policy of ${jobs}`)]),
    ]
  }

  async #updateIfRested(): Promise<Result> {
    const restMs = this.#restUntil - performance.now()
    if (restMs > 0) return { requeueAfterMs: restMs }
    await this.#rules.add(() => this.#update())
    const leftMs = this.#verifyAt - performance.now()
    return { requeueAfterMs: leftMs > 0 ? Math.min(leftMs, verifyMs) : verifyMs }
  }

  /** Resolves when the rules for the task are in place, and its network is ready. */
  async prepare({ job, mesh, spec }: TaskStart): Promise<TaskNetwork> {
    const address = spec.docker?.network === 'none' ? undefined : mesh?.address
    if (address === undefined) return {}
    try {
      await this.#rules.add(async () => {
        this.#verifyAt = 0
        await this.#update()
        if (this.#table.applied === undefined || !this.#addresses.has(address))
          throw new Error(this.#failure ?? `this node has no rules for ${address}`)
        if (!this.#possible.enforcesPolicy && this.#unenforced.includes(job))
          throw new Error('this node cannot enforce its network policy')
      })
      return await this.#links.add(() => this.#connect(address, spec.docker !== undefined))
    } catch (error) {
      if (error instanceof RuntimeFailure) throw error
      const message = `its network could not be set up: ${(error as Error).message}`
      throw new RuntimeFailure('network-failed', message, true, error)
    }
  }

  async #connect(address: string, isContainer: boolean): Promise<TaskNetwork> {
    const { mtu } = this.#setup!.mesh
    await enableForwarding()
    if (!isContainer) return { namespace: await openNamespace(this.#names, address, mtu) }
    const block = blockAround(address)
    const bridge = this.#names.bridgeOf(block)
    const network = await this.#init.runtimes.engine?.openBridge({ block, bridge, mtu })
    if (network === undefined) return {}
    await prepareBridge(bridge, this.#possible.enforcesPolicy)
    return { bridge: { ...network, address } }
  }

  /** Leaves everything in place while an instance needs it, or while the service proxy goes on without the agent. */
  async close(keepsTasks: boolean): Promise<void> {
    await this.#rules
      .add(async () => {
        this.#isClosed = true
        this.#workloads.close()
        if (keepsTasks || this.#table.applied === undefined || this.#ownBlocks().length > 0) return
        await this.#removeAll()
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
      this.#table.applied = undefined
      this.#abilities ??= noAbilities
      const isNeeded = this.#abilities.hasAddresses || this.#addresses.size > 0
      this.#verifyAt = performance.now() + (isNeeded ? verifyMs : tidyMs)
      const failure = `the rules of its tasks cannot be updated: ${firstLineOf(error)}`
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
    if (hasChanged || isNew) this.#wanted = undefined
    if (isDue) this.#tidyAt = performance.now() + tidyMs
    if (setup === undefined) {
      if (isDue && !this.#isRemoved) await this.#removeAll()
      return
    }
    this.#isRemoved = false
    if (isDue || this.#hasEngine !== this.#init.runtimes.kinds().includes('docker'))
      await this.#probe()
    const wasLost = performance.now() >= this.#verifyAt && !(await this.#verify())
    // After a failure, the next attempt waits for the next check of the table.
    if (this.#table.applied === undefined && !wasLost && !isNew) return
    if (this.#wanted === undefined) {
      const began = performance.now()
      this.#wanted = await this.#compile(setup)
      const now = performance.now()
      this.#restUntil = now + Math.min(verifyMs, restFactor * (now - began))
    }
    await this.#apply(this.#wanted)
    await this.#tidy(setup, isDue || wasLost).catch((error) =>
      this.#init.logger.warn(`the networks of tasks could not be updated: ${firstLineOf(error)}`),
    )
  }

  #setupNow(hasChanged: boolean): Setup | undefined {
    const view = this.#init.view()
    const mesh = view.meshSetting()
    if (mesh === undefined || parseRange(mesh.cidr) === undefined) return undefined
    const held = view.blockOf(view.self)
    const probePort = view.nodeBody(view.self)?.mesh?.relayPort
    if (mesh.isOn && held !== undefined) return { mesh, block: held, probePort }
    if (!hasChanged && this.#setup === undefined) return undefined
    // After `mesh off`, this node may still pass connections on to instances that have not moved yet.
    const block = this.#ownBlocks()[0] ?? (view.meshUse().meshed > 0 ? held : undefined)
    return block === undefined ? undefined : { mesh, block, probePort }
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
    if (before !== enforcesPolicy) this.#wanted = undefined
  }

  async #compile({ mesh, block, probePort }: Setup): Promise<NftTable> {
    const { services, view } = this.#init
    const folders = this.#workloads.folders()
    const withLocal = folders.filter((folder) => localInstancesOf(folder).length > 0)
    const addressed = withLocal.flatMap(localInstancesOf).filter(({ address }) => address)
    this.#addresses = new Set(addressed.map(({ address }) => address!))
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

  /** Resolves with whether the table is as this agent has left it. Unlike `OwnedTable.verify`, it notices a flush. */
  async #verify(): Promise<boolean> {
    this.#verifyAt = performance.now() + verifyMs
    if (this.#table.applied === undefined) return false
    const command = ['nft', '--terse', 'list', 'chain', 'inet', this.#names.table, markerChain]
    if (!(await run(command).catch(() => '')).includes('return')) this.#table.applied = undefined
    return this.#table.applied !== undefined
  }

  async #apply(wanted: NftTable): Promise<void> {
    const { applied } = this.#table
    const load = (): Promise<void> => setImmediate().then(() => this.#table.apply(wanted))
    // An update fails if somebody has removed the table since it was checked.
    if (applied === undefined) await load()
    else if (applied !== wanted) await load().catch(load)
    this.#abilities = this.#possible
    this.#failure = undefined
  }

  /** Removes what ended instances have left. With `isThorough` it also checks iptables and the engine. */
  async #tidy({ mesh, block }: Setup, isThorough: boolean): Promise<void> {
    if (!isThorough && this.#tidied === this.#addresses) return
    this.#tidied = this.#addresses
    await removeNamespaces(this.#names, this.#addresses)
    if (!isThorough) return
    void this.#removeBridges([block, ...[...this.#addresses].map(blockAround)])
    await setExceptions(this.#names, mesh.cidr)
  }

  /** Resolves with false if that has to be tried again. */
  async #removeBridges(kept: readonly string[]): Promise<boolean> {
    const { runtimes } = this.#init
    if (!runtimes.kinds().includes('docker')) return true
    const removing = succeeds(this.#links.add(() => runtimes.engine!.removeBridges(kept)))
    return await within(removing, engineMs, () => false)
  }

  async #removeAll(): Promise<void> {
    this.#table.applied = undefined
    this.#failure = undefined
    this.#addresses = new Set()
    this.#unenforced = []
    await removeNamespaces(this.#names, this.#addresses)
    const areBridgesGone = await this.#removeBridges([])
    await setExceptions(this.#names, undefined)
    await run(['nft', '-f', '-'], removalOf(this.#names.table)).catch(() => undefined)
    this.#isRemoved = areBridgesGone
  }
}

function localInstancesOf({ workloads }: Folder): Instance[] {
  return workloads.flatMap(({ instances }) => instances.filter(({ isLocal }) => isLocal))
}

function firstLineOf(error: unknown): string {
  return (error as Error).message.split('\n', 1)[0]!.slice(0, 300)
}
