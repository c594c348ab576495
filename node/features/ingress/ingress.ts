/** The agent's side of its ingress. It reads the routing table, and tells its processes of each change. */

import { isDeepStrictEqual } from 'node:util'
import type { ServiceView } from '../../../protocol/contract/service.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import { shardedJobsOf } from '../../../protocol/views/sharded-service.ts'
import type { Context } from '../../api/feature.ts'
import { Controller, type Result } from '../../base/controller/controller.ts'
import { localView } from '../../cluster/machine/local-view.ts'
import { knowsNodes } from '../discovery/known-nodes.ts'
import { Orders } from './certificates/orders.ts'
import { StoredCertificates } from './certificates/stored.ts'
import { type IngressSettings, opensPort } from './settings.ts'
import { withoutGuardedRoutes } from './table/guards.ts'
import { type RouteSource, readRoutingTable } from './table/read.ts'
import type { RoutingTable } from './table/table.ts'
import { usersFor } from './users.ts'
import { Workers, type WorkersInit } from './workers.ts'

export interface IngressInit
  extends Pick<WorkersInit, 'onTraffic'>,
    Pick<Context, 'backend' | 'logger' | 'controllers' | 'resolver'> {
  readonly settings: IngressSettings
  readonly routeSource: RouteSource
}

/** Changes come in groups. To read the table takes at most a tenth of the time. */
const gatherMs = 20
const restFactor = 10
/** A certificate expires without a change of any record, and its host may have another one. */
const resyncMs = 60_000
/** An agent meets the others within a second or two of its start. */
const acquaintanceMs = 10_000

export class Ingress {
  readonly #controller = new Controller({
    name: 'ingress-routes',
    afterChangeMs: gatherMs,
    resyncMs,
    reconcile: () => this.#tell(),
  })
  readonly #init: IngressInit
  readonly #workers: Workers
  readonly #certificates: StoredCertificates
  readonly #orders: Orders | undefined
  #table: RoutingTable | undefined
  #notBefore = 0
  #knowsOthersBy = 0
  #closedPorts: readonly number[] = []

  constructor(init: IngressInit) {
    const { backend, settings, logger, onTraffic } = init
    this.#init = init
    this.#workers = new Workers({ settings, logger, onTraffic, data: backend.directory })
    this.#certificates = new StoredCertificates(backend)
    const hosts = () => this.#table?.secureHosts
    this.#orders =
      settings.acme === undefined
        ? undefined
        : new Orders({
            backend,
            logger,
            hosts,
            timers: init.controllers.timers,
            authority: settings.acme,
          })
  }

  /** Rejects with an AgentError if the ingress cannot have its addresses. */
  async open(): Promise<void> {
    await this.#workers.open()
  }

  /** Only the first one is told. The log has all. */
  conditions(): Condition[] {
    return this.#workers
      .troubles()
      .slice(0, 1)
      .map((trouble) => raise(nodeConditions.ingress, `the ingress: ${trouble}`))
  }

  /** Resolves when the processes have ended, unless they are to go on until the next agent comes. */
  async close(keepsTasks: boolean): Promise<void> {
    await this.#workers.close(keepsTasks)
  }

  /** The view must be there. */
  start(): void {
    const { backend, controllers } = this.#init
    if (this.#workers.hasPredecessors) this.#knowsOthersBy = performance.now() + acquaintanceMs
    backend.subscribe(() => this.#controller.resync(gatherMs))
    this.#init.resolver.listen(() => this.#controller.resync(gatherMs))
    controllers.run(this.#controller, this.#workers.controller)
    if (this.#orders) controllers.run(this.#orders.controller)
  }

  #tell(): Result {
    const restMs = this.#notBefore - performance.now()
    if (restMs > 0) return { requeueAfterMs: restMs }
    const view = this.#init.backend.view()
    const { resolver } = this.#init
    // Until a restarted agent knows which nodes are down, the earlier processes serve.
    const mayWait = this.#table === undefined && performance.now() < this.#knowsOthersBy
    if (mayWait && !knowsNodes(view, resolver.completeness)) return { requeueAfterMs: gatherMs }
    const before = cpuMs()
    const { routed, unknown } = this.#routedView()
    const table = this.#withOpenPorts(
      readRoutingTable(localView(routed), this.#init.routeSource(view)),
    )
    if (performance.now() < this.#knowsOthersBy && unknown.length > 0)
      return { requeueAfterMs: this.#knowsOthersBy - performance.now() }
    this.#table = table
    const served = this.#init.settings.proxy === 'haproxy' ? withoutGuardedRoutes(table) : table
    this.#workers.tell({
      users: usersFor(served.rules, (secret) => this.#certificates.valueOf(secret)),
      table: {
        ...served,
        sitePatienceMs: this.#init.backend.config.sitePatienceMs,
        ...(resolver.isPartial && { isPartial: true }),
      },
      ...this.#certificates.read(table.secureHosts, this.#init.settings.certificate),
    })
    this.#notBefore = performance.now() + restFactor * (cpuMs() - before)
  }

  /** Reading a service subscribes to it. `unknown` collects the sharded ones whose endpoints have not come yet. */
  #routedView(): { routed: ClusterView; unknown: readonly string[] } {
    const { resolver, backend, settings } = this.#init
    const [view, resolved] = [backend.view(), resolver.routed(true)]
    const unknown: string[] = []
    const service = (name: string): ServiceView | undefined => {
      // `withoutGuardedRoutes` compares the endpoints of services, so all must come from the same records.
      const jobs = settings.proxy === 'haproxy' ? shardedJobsOf(view, name) : []
      if (jobs.length > 0) {
        if (jobs.filter((job) => !resolver.knowsJob(job)).length > 0) unknown.push(name)
        return view.service(name)
      }
      const found = resolved.service(name)
      if (resolver.demandOf(name) === 'unknown') unknown.push(name)
      return found
    }
    return { routed: { ...view, service }, unknown }
  }

  #withOpenPorts(table: RoutingTable): RoutingTable {
    const isOpen = (port: number) => opensPort(this.#init.settings, port)
    const closed = table.streams.map(({ port }) => port).filter((port) => !isOpen(port))
    if (closed.length > 0 && !isDeepStrictEqual(closed, this.#closedPorts))
      this.#init.logger.warn(
        `these ports of routes stay closed, as they are not among the --ingress-ports: ${closed.join(', ')}`,
      )
    this.#closedPorts = closed
    return { ...table, streams: table.streams.filter(({ port }) => isOpen(port)) }
  }
}

/** Unlike the time, it does not grow while others have the processor. */
function cpuMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000
}
