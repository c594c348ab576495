/**
 * Checks that at rest each node routes each service to exactly the instances that belong to it. Those follow from the
 * tasks that run on the machines and from the stored documents, without any index of the core.
 */
import type { AllocationId, JobId } from '../../protocol/base/id.ts'
import type { EndpointView } from '../../protocol/contract/service.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { folderOf } from '../../protocol/records/job/job-id.ts'
import { serviceIn } from '../../protocol/records/job/service.ts'
import { blockAround } from '../../protocol/records/mesh-range.ts'
import {
  type InstanceDocument,
  instancePrefix,
  type ServiceDocument,
  servicePrefix,
  subjectOf,
} from '../../protocol/records/service-documents.ts'
import type { Machine } from '../machine/machine.ts'
import { follow } from '../machine/readers.ts'
import type { Tunnels } from '../machine/tunnels.ts'
import type { Simulator } from '../simulator/simulator.ts'

interface Instance {
  readonly allocation: AllocationId
  readonly job: JobId
}

export class RoutingChecker {
  /** How often the last check has met each case. */
  counts = { joined: 0, listed: 0, left: 0, foreign: 0 }
  readonly #simulator: Simulator
  readonly #tunnels: Tunnels | undefined

  constructor(simulator: Simulator, tunnels: Tunnels | undefined) {
    this.#simulator = simulator
    this.#tunnels = tunnels
  }

  /** Returns what is not as it must be at rest. */
  findings(): string[] {
    const up = this.#simulator.up()
    const first = up[0]?.core.view()
    if (first === undefined) return []
    const behind = up.filter((machine) => !follow(machine, first.jobIds()))
    if (behind.length > 0)
      return behind.map(({ name }) => `routing: ${name} has an incomplete view`)
    this.counts = { joined: 0, listed: 0, left: 0, foreign: 0 }
    const documents = new Map(first.documents().map(({ name, body }) => [name, body.text]))
    const read = <T>(name: string): T | undefined =>
      documents.has(name) ? JSON.parse(documents.get(name)!) : undefined
    const instances = this.#reachable(first)
    const written = [...documents.keys()].flatMap((name) => subjectOf(name, servicePrefix) ?? [])
    const names = [...written, ...up.flatMap(({ core }) => core.view().serviceNames())]
    return [...new Set(names)].flatMap((name) => {
      const service = read<ServiceDocument>(servicePrefix + name)
      const members = instances.filter((each) =>
        this.#belongs(first, each, name, service, read(instancePrefix + each.allocation)),
      )
      const hosts = service?.targets.flatMap(({ host }) => host ?? []) ?? []
      const expected = listOf([...members.map(({ allocation }) => allocation), ...hosts])
      const address = first.service(name)?.address
      return up.flatMap(({ name: node, core }) => {
        const { endpoints = [], external = [], address: own } = core.view().service(name) ?? {}
        // A listed instance of a node that is down may be the last resort, but never healthy.
        const isKept = ({ allocation, healthy }: EndpointView): boolean =>
          !healthy &&
          core.view().allocation(allocation)?.state === 'lost' &&
          service?.targets.some((each) => each.allocation === allocation && each.isReady) === true
        const actual = listOf([
          ...endpoints.filter((each) => !isKept(each)).map(({ allocation }) => allocation),
          ...external.map(({ host }) => host),
        ])
        if (actual !== expected)
          return `routing: ${node} routes ${name} to [${actual}] instead of [${expected}]`
        const isRight = own === address && (own !== undefined || service === undefined)
        return isRight ? [] : `routing: ${name} has the address ${own} on ${node}`
      })
    })
  }

  /** Nobody may connect to an instance whose node has lost the block of its address. */
  #reachable(view: ClusterView): Instance[] {
    return this.#simulator.machines.flatMap((machine) =>
      [...machine.runtime.running(), ...heldOn(machine, view)].filter(({ allocation }) => {
        const { state, host } = view.allocation(allocation)?.body ?? {}
        const isInBlock = !host || blockAround(host) === this.#tunnels?.blockOf(machine)
        return state === 'running' && isInBlock
      }),
    )
  }

  #belongs(
    view: ClusterView,
    { allocation, job }: Instance,
    name: string,
    service: ServiceDocument | undefined,
    labels: InstanceDocument | undefined,
  ): boolean {
    const isListed = service?.targets.some((each) => each.allocation === allocation) ?? false
    const hasJoined = service !== undefined && labels?.joins.some((each) => each.service === name)
    if (folderOf(job) !== folderOf(name)) {
      if (isListed || hasJoined) this.counts.foreign++
      return false
    }
    const offers = view.specs(job)?.activeSpec.services ?? []
    const { address, ports } = view.allocation(allocation)!.body
    const isOffered = offers
      .filter(
        ({ meshPort, port }) => meshPort === undefined || port in ports || address !== undefined,
      )
      .some((each) => serviceIn(job, each.name) === name)
    const hasLeft = isOffered && labels?.leaves.includes(name)
    if (isListed) this.counts.listed++
    if (hasJoined) this.counts.joined++
    if (hasLeft) this.counts.left++
    return isListed || hasJoined === true || (isOffered && !hasLeft)
  }
}

/** An instance whose restart waits for the end of a quarantine stays in its services, and must be unhealthy. */
function heldOn(machine: Machine, view: ClusterView): Instance[] {
  const running = new Set(machine.runtime.running().map(({ allocation }) => allocation))
  return (machine.isUp ? view.allocations({ member: machine.id }) : [])
    .filter(({ body }) => body.cause?.code === 'quarantined')
    .filter(({ body }) => !body.healthy && !running.has(body.id))
    .map(({ body }) => ({ allocation: body.id, job: body.job }))
}

function listOf(items: readonly string[]): string {
  return [...new Set(items)].sort().join(', ')
}
