/** Follows the cluster's state, and tells this node's tunnel what has changed. */
import { isDeepStrictEqual } from 'node:util'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Follower } from '../../../protocol/contract/changes.ts'
import type { MeshPath } from '../../../protocol/contract/mesh.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { lacksFor, type NodeMesh } from '../../../protocol/records/mesh.ts'
import type { Context } from '../../api/feature.ts'
import { Controller } from '../../base/controller/controller.ts'
import { forEachInSlices } from '../../base/slices.ts'
import { within } from '../../base/within.ts'
import { formatHostPort } from '../../cluster/network/wire/address.ts'
import type { Names } from '../discovery/names.ts'
import { digestOf } from '../network-policy/names.ts'
import { type Credentials, credentialsOf } from './credentials.ts'
import { readPeer, readPorts } from './read-plan.ts'
import { isEndpoint } from './tunnel/endpoint.ts'
import type { FromTunnel, Peer, Plan, Reach, Setup, TunnelState } from './tunnel/plan.ts'
import { TunnelChannel } from './tunnel-channel.ts'

export interface PlannerInit {
  readonly context: Context
  readonly names: Names
  readonly listenHost: string
  lacks(): readonly string[]
}

const updateMs = 250
const answerMs = 8000

export class Planner {
  readonly controller = new Controller({
    name: 'mesh-plan',
    resyncMs: updateMs,
    reconcile: () => this.#update(),
  })
  readonly #init: PlannerInit
  readonly #suffix: string
  readonly #credentials: Credentials
  readonly #channel: TunnelChannel
  readonly #follower: Follower
  readonly #peers = new Map<MemberId, Peer>()
  readonly #questions = new Map<number, (paths: readonly MeshPath[]) => void>()
  /** What the tunnel was told last. null means that it was told to go. */
  #told: Plan | null | undefined
  #state: TunnelState | undefined
  /** Resolves when the next state comes. */
  #nextState = Promise.withResolvers<void>()
  /** After `mesh off` the tunnel stays until the last instance has left it. */
  #isInUse = false
  #held: Pick<Setup, 'cidr' | 'block'> | undefined
  #lastNumber = 0

  constructor(init: PlannerInit) {
    const { self, directory, view } = init.context
    this.#init = init
    this.#suffix = digestOf(self, 6)
    this.#credentials = credentialsOf(directory.identity.privateKey.raw)
    this.#channel = new TunnelChannel(init.names, (message) => this.#onMessage(message))
    init.names.takeOver(this.#suffix)
    this.#follower = view().follow()
  }

  /** The block for which the tunnel is set up. */
  get serves(): string | undefined {
    return this.#state?.serves
  }

  get trouble(): string | undefined {
    return this.#state?.trouble
  }

  /** Whether the tunnel has answered since this agent started, or has nothing to do. */
  get isKnown(): boolean {
    return this.#state !== undefined || this.#told === null
  }

  describe(): NodeMesh {
    const { key, certificate } = this.#credentials
    const { endpoints } = this.#reach()
    return { key, certificate, endpoints, relayPort: this.#ports().relayPort }
  }

  /** Resolves with whether the firewall has the ports of all allocations that the view has now. */
  async isApplied(): Promise<boolean> {
    const endsAt = performance.now() + answerMs
    let awaited: number | undefined
    while (performance.now() < endsAt && !this.controller.isStopped) {
      this.controller.enqueue()
      await this.controller.idle()
      // Later plans have the same ports, and on a busy node there is always a later one.
      awaited ??= this.#told?.number
      const state = this.#state
      if (awaited !== undefined && state !== undefined && state.number >= awaited)
        return state.isGuarded === true
      await within(this.#nextState.promise, answerMs / 16, () => undefined)
    }
    return false
  }

  async paths(measures: boolean): Promise<readonly MeshPath[]> {
    if (!this.#told) return []
    const id = ++this.#lastNumber
    const { promise, resolve } = Promise.withResolvers<readonly MeshPath[]>()
    this.#questions.set(id, resolve)
    this.#channel.send({ suffix: this.#suffix, type: 'paths', id, measures })
    return await within(promise, answerMs, () => []).finally(() => this.#questions.delete(id))
  }

  async stop(): Promise<void> {
    this.controller.stop()
    this.#follower.close()
    await this.#channel.close(this.#suffix)
  }

  async #update(): Promise<void> {
    const connection = await this.#channel.connect()
    if (this.controller.isStopped || connection === 'none') return
    const view = this.#init.context.view()
    if (connection === 'new') this.#told = undefined
    const changes = this.#follower.take()
    const changed = await this.#readPeers(view, changes?.members)
    if (changes === undefined || changes.jobs.size + changes.members.size > 0)
      this.#isInUse = view.meshSetting()!.isOn || view.meshUse().meshed > 0
    const setup = this.#isWanted(view) ? this.#setup(view) : undefined
    if (setup === undefined) return this.#remove()
    this.#noteBlock(setup)
    const told = this.#told
    const ports = told && changes?.jobs.size === 0 ? told.ports : readPorts(view)
    const reach = this.#reach()
    const isWhole = !told || !isDeepStrictEqual(told.setup, setup)
    const isSame = !isWhole && isDeepStrictEqual([told.reach, told.ports], [reach, ports])
    if (this.controller.isStopped || (isSame && changed.size === 0)) return
    const peers = Object.fromEntries(isWhole ? this.#peers : changed)
    this.#told = { type: 'plan', number: ++this.#lastNumber, setup, reach, ports, peers, isWhole }
    this.#channel.send({ suffix: this.#suffix, ...this.#told })
  }

  #isWanted(view: ClusterView): boolean {
    const { tunnel } = view.meshSetting()!
    return this.#isInUse && lacksFor({ lacks: this.#init.lacks() }, tunnel).length === 0
  }

  #noteBlock({ cidr, block }: Setup): void {
    const before = this.#held
    this.#held = { cidr, block }
    if (before?.cidr !== cidr || before.block === block) return
    const lost = `another node has an older claim to the mesh block ${before.block}`
    this.#init.context.logger.warn(
      `${lost}, so this node takes ${block}, and replaces its instances`,
    )
  }

  #remove(): void {
    if (this.#told === null) return
    this.#told = null
    this.#state = undefined
    this.#channel.send({ suffix: this.#suffix, type: 'remove' })
    this.#init.context.onChanged()
  }

  /** Returns the peers that have changed. Without `members`, any may have. */
  async #readPeers(
    view: ClusterView,
    members: Iterable<MemberId> | undefined,
  ): Promise<Map<MemberId, Peer | null>> {
    const changed = new Map<MemberId, Peer | null>()
    const recorded = (): MemberId[] =>
      view.keys(kinds.node.prefix).map((key) => kinds.node.idsOf(key)[0])
    await forEachInSlices(members ?? [...this.#peers.keys(), ...recorded()], (member) => {
      const peer = readPeer(view, member)
      if (isDeepStrictEqual(peer, this.#peers.get(member))) return
      if (peer === undefined) this.#peers.delete(member)
      else this.#peers.set(member, peer)
      changed.set(member, peer ?? null)
    })
    return changed
  }

  #setup(view: ClusterView): Setup | undefined {
    const { self } = view
    const block = view.blockOf(self)
    if (block === undefined) return undefined
    const { tunnel: kind, cidr, mtu } = view.meshSetting()!
    const { privateKey, tls } = this.#credentials
    const { listenHost } = this.#init
    return { self, kind, cidr, block, mtu, privateKey, tls, listenHost, ...this.#ports() }
  }

  #ports(): Pick<Setup, 'port' | 'relayPort'> {
    const port = this.#init.context.backend.peerPort!()!
    return { port, relayPort: port === 65_535 ? port - 1 : port + 1 }
  }

  #reach(): Reach {
    const { machine, network } = this.#init.context
    const { port } = this.#ports()
    const hosts = new Set([...machine.advertisedAddresses, machine.bind])
    const { relays, offersRelay = false } = network.relayState()
    const endpoints = [...hosts].map((host) => formatHostPort({ host, port })).filter(isEndpoint)
    return { endpoints: endpoints.slice(0, 4), ...(relays && { relays }), offersRelay }
  }

  #log({ node, kind, via }: MeshPath): void {
    const { view, logger } = this.#init.context
    const nameOf = (member: MemberId): string => view().nodeBody(member)?.name ?? member
    const tunnel = `the tunnel to ${nameOf(node)}`
    if (kind === 'none') logger.warn({ member: node }, `${tunnel} has no path`)
    else if (via === undefined) logger.info({ member: node }, `${tunnel} is direct`)
    else logger.info({ member: node, via }, `${tunnel} is relayed by ${nameOf(via)}`)
  }

  #onMessage(message: FromTunnel): void {
    if (message.type === 'paths') return this.#questions.get(message.id)?.(message.paths)
    if (message.type === 'path-changed') return this.#log(message.path)
    if (!this.#told) return
    this.#state = message
    this.#nextState.resolve()
    this.#nextState = Promise.withResolvers()
    this.#init.context.onChanged()
  }
}
