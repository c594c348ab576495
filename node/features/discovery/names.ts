/**
 * Serves the names and addresses of the cluster's services on this machine, if the agent may. The work is done by the
 * names process (process.ts). The agent finds it, or starts it at the first need, and tells it of every change.
 */

import { Resolver } from 'node:dns/promises'
import { connect, type Socket } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { isDeepStrictEqual } from 'node:util'
import type { JobId } from '../../../protocol/base/id.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { AddressRange } from '../../../protocol/discovery/address-range.ts'
import { resolverOf } from '../../../protocol/discovery/service-addresses.ts'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { folderOf } from '../../../protocol/records/job/job-id.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import { succeeds } from '../../base/attempt.ts'
import { Controller, type Result } from '../../base/controller/controller.ts'
import type { ControllerSet } from '../../base/controller/controller-set.ts'
import type { Logger } from '../../base/logger.ts'
import { version } from '../../base/version.ts'
import { within } from '../../base/within.ts'
import { localView } from '../../cluster/machine/local-view.ts'
import { defaultPath, requireProgram } from '../../tasks/runtime/command.ts'
import type { Resolver as ServiceResolver } from '../../tasks/services/resolver/resolver.ts'
import type { ServicePath } from '../../tasks/services/service-path.ts'
import type { HostClient } from '../host-state/client.ts'
import type { FromTunnel, ToTunnel } from '../mesh/tunnel/plan.ts'
import { dismiss, releaseNode } from './dismiss.ts'
import { footprintOf } from './footprint.ts'
import { knowsNodes } from './known-nodes.ts'
import {
  abilities,
  agentFile,
  type FromAgent,
  type HostNews,
  type Lookup,
  readMessages,
  type ToAgent,
  type TunnelNews,
  toLine,
} from './messages.ts'
import { nodeFlags } from './node-flags.ts'
import { otherRanges } from './other-ranges.ts'
import { readOwnParts } from './read-table.ts'
import { AlreadyServed, lacksPrivileges } from './service-network.ts'
import { Standby } from './standby.ts'
import type { NamedSlot, NameTable } from './table.ts'
import type { TableChanges } from './table-changes.ts'
import { TableReader } from './table-reader.ts'

export interface NamesInit {
  readonly isWanted: boolean
  /** The cluster is only on this machine. Then there may be others beside it, and it is no trouble to be the second. */
  readonly isLocal: () => boolean
  readonly cluster: string
  /** It may change while the node is new. `move` must be called then. */
  readonly range: AddressRange
  readonly view: () => ClusterView
  readonly resolver: ServiceResolver
  /** The URL at which the agent's API listens. */
  readonly api: () => string
  readonly ingressPorts?: NameTable['ingressPorts']
  readonly sitePatienceMs: number
  readonly host: Pick<HostClient, 'connect' | 'take'>
  readonly logger: Logger
  readonly controllers: ControllerSet
  /** Called when the conditions may have changed. */
  readonly onChanged: () => void
  /** Called with the requests that the proxy has counted. */
  readonly onTraffic: (traffic: NonNullable<ToAgent['traffic']>) => void
}

const program = fileURLToPath(new URL('./process.ts', import.meta.url))
/** The process starts within half a second, but not on a busy machine. */
const startMs = 5000
/** A task keeps the resolver and the addresses that it started with, so it waits for a slow boot. */
const bootMs = 120_000
const routedMs = 15_000
const lookMs = 25
const slowLookMs = 500
/** The process repairs routes, so it is started when one is missing. */
const routeCheckMs = 5000
/** A DNS query waits for this lookup. */
const resolveMs = 2000
const complaintMax = 1000
const noAddresses = 'services have no addresses on this machine'
/**
 * Without a resolver of its own, a task is started with that of the machine, and never finds a service by its name. On
 * a busy machine it takes seconds to open the socket of a new folder.
 */
const answerMs = 10_000
/** If it cannot start, something has to change on the machine before it can. */
const retryMs = 30_000
/** Changes come in groups. */
const gatherMs = 50
/** An agent meets the others within a second or two of its start. */
const acquaintanceMs = 10_000

export class Names {
  /** Is called with what the tunnel of the mesh says. */
  onTunnel: ((message: FromTunnel) => void) | undefined
  readonly #process = new Controller({ name: 'names-process', reconcile: () => this.#connect() })
  readonly #table = new Controller({ name: 'names-table', reconcile: () => this.#tell() })
  readonly #init: NamesInit
  #socket: Socket | undefined
  /** It is set while the agent holds the sockets, and no process runs. */
  #standby: Standby | undefined
  #isNeeded = false
  #state: ToAgent = { isServing: false }
  readonly #answered = Promise.withResolvers<void>()
  /** The process has opened the sockets for its first table, or will not serve. */
  readonly #settled = Promise.withResolvers<void>()
  #isStarted = false
  #isClosed = false
  /** Why this machine will have no addresses, whatever the process says. */
  #lack: string | undefined = 'the agent was started with `--service-discovery off`'
  #reader: TableReader | undefined
  /** Another agent has told the process what to serve. */
  #isTakenOver = false
  #knowsOthersBy = 0
  /** The process at the other end of the socket has had the whole table. */
  #hasTable = false
  /** As of the last reading of the table. */
  #isPartial = true
  /** The process hears after the next reading that these are resolved. */
  readonly #resolved = new Set<string>()
  #hostsTunnel = false
  #otherRanges: readonly string[] = []
  /** The resolvers that have answered. */
  readonly #answering = new Set<string>()

  constructor(init: NamesInit) {
    this.#init = init
  }

  get #command(): readonly string[] {
    return [process.execPath, ...nodeFlags, program, this.#init.range.cidr]
  }

  /** Each range has its own process. The next one is started when this one has closed the connection. */
  move(): void {
    this.#reader?.close()
    this.#reader = undefined
    this.#socket?.end(toLine({ type: 'goodbye' }))
    this.#socket = undefined
    if (this.#standby === undefined) return
    this.#standby.close()
    this.#standby = undefined
    this.#process.enqueue()
  }

  /** Resolves once it is known whether this machine serves names. */
  async open(): Promise<void> {
    if (!this.#init.isWanted) return
    this.#lack = await whyNot()
    if (this.#lack !== undefined) return this.#init.logger.info(`${noAddresses}: ${this.#lack}`)
    this.#init.controllers.run(this.#process)
    await within(this.#answered.promise, startMs, () => undefined)
    if (!this.#isTakenOver) await within(this.#answered.promise, bootMs, () => undefined)
  }

  /** The view must be there. */
  start(): void {
    this.#isStarted = true
    this.#init.resolver.listen((subject) => subject && this.#reader?.touch(subject))
    if (this.#isTakenOver) this.#knowsOthersBy = performance.now() + acquaintanceMs
    if (this.isExpected) this.#init.controllers.run(this.#table)
    this.follow()
  }

  /** Resolves when the resolver of a new network has its socket and its route. */
  async routed(): Promise<void> {
    if (this.#standby !== undefined) await within(this.#settled.promise, routedMs, () => undefined)
  }

  /** Whether the addresses on this machine are those of the agent's cluster. */
  get isServing(): boolean {
    return this.#state.isServing
  }

  /** Where tasks of this machine reach the API of the agent, if it serves names. */
  get apiAddress(): string | undefined {
    return this.isServing ? this.#init.range.api : undefined
  }

  /** How programs on this machine reach services. */
  get path(): ServicePath {
    const { isServing, usesKernel } = this.#state
    if (!isServing) return 'host-ports'
    return usesKernel ? 'nftables' : 'proxy'
  }

  /** Why services have no addresses on this machine, for a person. */
  get lack(): string | undefined {
    if (this.isServing) return undefined
    const { trouble = 'the service discovery process is starting' } = this.#state
    return this.#lack ?? trouble
  }

  /** Whether the process runs, or will be started when it is needed. */
  get isExpected(): boolean {
    return this.#lack === undefined
  }

  /** Stands for the connection to a process that can run the tunnel. It is another object after each reconnection. */
  get tunnelConnection(): object | undefined {
    return this.#hostsTunnel ? this.#socket : undefined
  }

  tellTunnel(message: ToTunnel): void {
    if (this.#hostsTunnel) this.#socket?.write(toLine({ type: 'tunnel', message }))
  }

  /** After a change of the agent's flags, a process that it no longer uses would go on restoring old rules. */
  takeOver(suffix: string): void {
    void releaseNode(suffix, this.isExpected ? this.#init.range.cidr : undefined)
  }

  /** Must be called when something in the cluster has changed. */
  follow(): void {
    // The process also runs the tunnel, and keeps the rules of network policies.
    if (this.#standby && this.#isStarted && this.#init.view().meshSetting()) this.#activate()
    if (this.#socket ?? this.#standby) this.#table.resync(gatherMs)
  }

  /**
   * Resolves with the address at which tasks of this job find their DNS resolver, once it answers. That takes a moment
   * for the first job of a folder. Undefined if there is none on this machine.
   */
  async resolverFor(job: JobId): Promise<string | undefined> {
    if (this.isExpected) await within(this.#settled.promise, bootMs, this.#settled.resolve)
    if (!this.#state.isServing) return undefined
    const folder = folderOf(job)
    const address = folder
      ? this.#init.view().address(resolverOf(folder))
      : this.#init.range.resolver
    this.#isNeeded = true
    if (this.#standby?.isBinding || this.#standby?.resolvers.has(address ?? '') === false) {
      this.#table.enqueue()
      await within(this.#table.idle(), answerMs, () => undefined)
    }
    this.#activate()
    if (address === undefined || this.#answering.has(address)) return address
    this.follow()
    if (await answers(address)) this.#answering.add(address)
    // If another resolver has answered, this one is only late.
    if (this.#answering.size > 0) return address
    this.#init.logger.warn(
      { job, address },
      "the cluster's DNS resolver does not answer, so the task gets the machine's resolver",
    )
    return undefined
  }

  conditions(): Condition[] {
    const trouble = this.#trouble()
    const own = trouble === undefined || this.#init.isLocal() ? [] : [trouble]
    return [
      ...own.map((each) => raise(nodeConditions.noServiceAddresses, each)),
      ...this.#otherRanges.map((each) => raise(nodeConditions.serviceRanges, each)),
    ]
  }

  /** With `keepsTasks` they still need the names until the next agent comes. */
  async close(keepsTasks: boolean): Promise<void> {
    this.#isClosed = true
    this.#settled.resolve()
    this.#reader?.close()
    this.#standby?.close()
    this.#standby = undefined
    if (!keepsTasks) this.#socket?.write(toLine({ type: 'goodbye' }))
    this.#socket?.end()
    if (!keepsTasks && this.#socket === undefined && this.#init.isWanted)
      await dismiss(this.#init.cluster)
  }

  #trouble(): string | undefined {
    const { trouble, isServing } = this.#state
    return trouble === undefined || isServing ? trouble : `${noAddresses}: ${trouble}`
  }

  async #tell(): Promise<void> {
    if (this.#socket === undefined && this.#standby === undefined) return
    if (!this.#knowsOthers()) return this.follow()
    const { resolver } = this.#init
    const [isPartial, resolved] = [resolver.isPartial, [...this.#resolved]]
    this.#reader ??= new TableReader(
      () => localView(resolver.routed()),
      (subject) => resolver.demandOf(subject),
    )
    const reader = this.#reader
    const changes = await reader.update(resolver.subscribed())
    if (this.#isClosed || reader !== this.#reader) return
    if (isPartial !== this.#isPartial) this.#hasTable = false
    this.#isPartial = isPartial
    if (Object.keys(changes?.nodes ?? {}).length > 0) this.#compareRanges(this.#reader.nodes)
    if (this.#standby !== undefined) return await this.#standBy(this.#standby, reader, changes)
    const message = this.#news(this.#reader, changes)
    if (this.#socket === undefined) return
    if (message !== undefined) this.#socket.write(toLine(message))
    this.#hasTable = true
    for (const service of resolved)
      if (this.#resolved.delete(service)) this.#socket.write(toLine({ type: 'resolved', service }))
  }

  async #lookUp(service: string, asker: Socket): Promise<void> {
    await this.#init.resolver.fetch(service, resolveMs)
    if (asker !== this.#socket) return
    this.#resolved.add(service)
    this.#reader?.touch(service)
    this.#table.enqueue()
  }

  async #standBy(standby: Standby, reader: TableReader, changes?: TableChanges): Promise<void> {
    if (changes !== undefined && needsProcess(changes, this.#init.view().self))
      this.#isNeeded = true
    if (standby.resolvers.size === 0 || Object.keys(changes?.resolvers ?? {}).length > 0) {
      // After a failure the process tries it again, and reports why it fails.
      if (await succeeds(standby.bind(this.#tableOf(reader)))) this.#settled.resolve()
      else this.#isNeeded = true
    }
    if (this.#isNeeded) this.#activate()
  }

  #compareRanges(nodes: NameTable['nodes']): void {
    const found = otherRanges(nodes, this.#init.range)
    if (isDeepStrictEqual(found, this.#otherRanges)) return
    this.#otherRanges = found
    this.#init.onChanged()
  }

  /** Undefined if the process knows all of it. */
  #news(reader: TableReader, changes: TableChanges | undefined): FromAgent | undefined {
    if (this.#hasTable && changes === undefined) return undefined
    if (this.#hasTable && changes && this.#state.takesChanges) return { type: 'changes', changes }
    return { type: 'table', table: this.#tableOf(reader) }
  }

  #tableOf(reader: TableReader): NameTable {
    const { view, api, range, ingressPorts, sitePatienceMs } = this.#init
    const own = readOwnParts(view().self, api(), range)
    return {
      ...own,
      ...reader.parts(),
      sitePatienceMs,
      ...(this.#isPartial && { isPartial: true }),
      ...(ingressPorts && { ingressPorts }),
    }
  }

  /** Until a restarted agent knows which nodes are down, the process keeps the previous agent's table. */
  #knowsOthers(): boolean {
    const view = this.#init.view()
    if (view.memberState(view.self) === undefined) return false
    if (this.#reader !== undefined || performance.now() > this.#knowsOthersBy) return true
    return knowsNodes(view, this.#init.resolver.completeness)
  }

  async #connect(): Promise<Result> {
    if (this.#standby !== undefined) {
      if (await this.#standby.isRouted()) return { requeueAfterMs: routeCheckMs }
      return this.#activate()
    }
    if (this.#socket !== undefined) return
    const { range } = this.#init
    const found = await findOrStandBy(range).catch((error: Error) => error)
    if (found instanceof Error) return this.#fail(found)
    if (found instanceof Standby) this.#hold(found)
    else {
      this.#isTakenOver ||= !this.#isStarted
      this.#talk(found)
    }
    if (range !== this.#init.range) this.move()
    if (this.#standby !== undefined) return { requeueAfterMs: routeCheckMs }
  }

  #fail(error: Error): Result {
    // An agent of root in a container may not, and then that is how it is meant to be.
    const isForbidden = lacksPrivileges(error)
    if (isForbidden) {
      this.#lack = error.message
      this.#init.logger.info(`${noAddresses}: ${error.message}`)
    }
    this.#note({ isServing: false, ...(!isForbidden && { trouble: error.message }) })
    if (!isForbidden) return { requeueAfterMs: retryMs }
  }

  #hold(standby: Standby): void {
    if (this.#isClosed) return standby.close()
    this.#standby = standby
    standby.onClient = () => this.#activate()
    this.#note({ isServing: true })
    if (this.#isNeeded) this.#activate()
    this.follow()
  }

  /** Spawns the process, and does not wait for it. While sockets are being bound, that happens right afterwards. */
  #activate(): void {
    this.#isNeeded = true
    const standby = this.#standby
    if (standby === undefined || standby.isBinding) return
    this.#standby = undefined
    const table = standby.resolvers.size > 0 ? this.#tableOf(this.#reader!) : undefined
    try {
      const child = standby.activate(this.#command, { cluster: this.#init.cluster, table })
      let complaint = ''
      const complain = (words: unknown): void => {
        complaint = `${complaint}${words}`.slice(0, complaintMax)
      }
      child.on('error', complain).unref()
      const socket = child.stdio[agentFile] as Socket
      child.stderr!.on('data', complain)
      socket.once('data', () => child.stderr!.destroy())
      this.#talk(socket, () => complaint.trim())
      for (const address of standby.resolvers) this.#answering.add(address)
    } catch (error) {
      this.#retryStart((error as Error).message)
    }
  }

  #retryStart(trouble: string): void {
    this.#note({ isServing: false, trouble })
    this.#process.enqueue('', retryMs)
  }

  /** A process that this agent has spawned has a `complaint`, which returns its error output. */
  #talk(socket: Socket, complaint?: () => string): void {
    this.#socket = socket
    this.#isNeeded = true
    this.#hasTable = false
    this.#hostsTunnel = false
    this.#answering.clear()
    this.#resolved.clear()
    socket.on('error', () => socket.destroy())
    const { host } = this.#init
    let keepsHostState = false
    const take = (news: ToAgent | TunnelNews | HostNews | Lookup): void => {
      if ('lookUp' in news) return void this.#lookUp(news.lookUp, socket)
      if ('tunnel' in news) return this.onTunnel?.(news.tunnel)
      if ('host' in news) return host.take(news.host)
      if (news.keepsHostState && !keepsHostState) {
        keepsHostState = true
        host.connect((message) => socket.write(toLine({ type: 'host', message })))
      }
      this.#note(news)
    }
    readMessages(socket, take)
    socket.write(
      toLine({ type: 'hello', cluster: this.#init.cluster, version, command: this.#command }),
    )
    if (complaint !== undefined) take({ isServing: true, ...abilities })
    this.follow()
    socket.once('close', () => {
      const hasMoved = this.#socket !== socket
      // After a move, the next process may be connected already.
      if (hasMoved && this.#socket !== undefined) return
      this.#socket = undefined
      if (keepsHostState && !this.#isClosed) host.connect(undefined)
      if (this.#process.isStopped) return
      if (complaint !== undefined && socket.bytesRead === 0 && !hasMoved)
        return this.#retryStart(complaint() || 'the service discovery process exited immediately')
      if (!hasMoved)
        this.#init.logger.warn('the service discovery process has exited, and is being restarted')
      this.#process.enqueue()
    })
  }

  #note({ traffic, ...state }: ToAgent): void {
    if (traffic !== undefined) this.#init.onTraffic(traffic)
    const isNews = state.trouble !== this.#state.trouble
    this.#state = state
    this.#hostsTunnel = state.hostsTunnel === true
    this.#answered.resolve()
    const isOpening = state.isServing && state.usesKernel === undefined && !state.trouble
    if (!isOpening) this.#settled.resolve()
    if (!isNews) return
    // Otherwise it is a condition, which is logged as such.
    if (state.trouble !== undefined && this.#init.isLocal()) this.#init.logger.warn(this.#trouble())
    this.#init.onChanged()
  }
}

/** Whether something has appeared that must be served while the agent is down: a service, or a task of this node. */
function needsProcess({ services, slots, jobs }: TableChanges, self: string): boolean {
  const running = Object.values(jobs).flatMap((job) => Object.values(job ?? {}) as NamedSlot[])
  return (
    Object.keys({ ...services, ...slots }).length > 0 || running.some(({ node }) => node === self)
  )
}

/** The link may be there without a socket, while another agent starts or the network of a dead process ends. */
async function findOrStandBy(range: AddressRange): Promise<Socket | Standby> {
  const footprint = footprintOf(range)
  const until = performance.now() + answerMs
  for (let waitMs = lookMs; ; waitMs = Math.min(2 * waitMs, slowLookMs)) {
    const isLast = performance.now() > until
    try {
      return (await reach(footprint.socket)) ?? (await Standby.open(footprint))
    } catch (error) {
      if (isLast || !(error instanceof AlreadyServed)) throw error
    }
    await pause(waitMs)
  }
}

/** Resolves with undefined if nobody listens. */
function reach(path: string): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = connect(path)
    socket.once('connect', () => resolve(socket))
    socket.once('error', () => resolve(undefined))
  })
}

async function answers(address: string): Promise<boolean> {
  const until = performance.now() + answerMs
  let timeout = 250
  while (performance.now() < until) {
    const resolver = new Resolver({ timeout, tries: 1 })
    resolver.setServers([address])
    const code = await resolver.resolve4('starling').catch((error) => error.code)
    // The name is there, and has no address.
    if (code === 'ENODATA') return true
    if (code === 'ETIMEOUT') timeout += 250
    await pause(lookMs)
  }
  return false
}

/** What this machine lacks, for a person. */
async function whyNot(): Promise<string | undefined> {
  if (process.platform !== 'linux') return 'service discovery needs Linux'
  if (process.getuid?.() !== 0) return 'service discovery needs an agent that runs as root'
  const path = process.env.PATH ?? defaultPath
  for (const name of ['ip', 'nsenter', 'unshare'])
    if (await requireProgram(name, path, '/').catch(() => true)) return `${name} is not installed`
  return undefined
}
