/** What can be read of a service: its address, and where its instances are reached. */
import type { AllocationId, JobId, MemberId, Millis } from '../base/id.ts'
import type { PortMapping } from '../records/service-documents.ts'

export interface ServiceView {
  /** With the folder of its jobs, such as `shop/db`. */
  name: string
  /** It stays while instances move. Undefined if no job says at which port it is to be reached there. */
  address: string | undefined
  /** The ports at that address for TCP, and those for UDP. */
  ports: number[]
  udpPorts: number[]
  /** Connections of one client go to the same instance. */
  isSticky: boolean
  endpoints: EndpointView[]
  /** By the ports that each node has for it: the ports at its address. Left out if it has none. */
  nodePorts?: { readonly [nodePort: string]: number }
  /** More names for the tasks of its folder. Left out if it has none. */
  aliases?: readonly string[]
  /** By job: how its slots are called below the name of the service. Left out if no job says so. */
  slotNames?: { readonly [job: JobId]: string }
  /**
   * These are its jobs whose counts follow their requests. Each has the time for which a request waits for an instance,
   * which is 0 unless the job may sleep. Left out if there are none.
   */
  scaled?: { readonly [job: JobId]: Millis }
  /** Addresses outside the cluster that it routes to, too. Left out if it has none. */
  external?: ExternalEndpoint[]
  /** By the names below its own: what its name resolves to, besides its slots. Left out unless it is headless. */
  hosts?: { readonly [name: string]: ServiceHost }
}

export interface ExternalEndpoint {
  host: string
  port: number
  listen: number
  isUdp: boolean
  healthy: boolean
}

export interface ServiceHost {
  readonly address: string
  readonly isHealthy: boolean
}

/** The tag of an endpoint that is a target in the document of its service. */
export const writtenTag = 'written-endpoint'

/** A port by which a service routes to an instance whose job does not say so. */
export interface WrittenPort extends PortMapping {
  readonly service: string
  /** Undefined if the job does not declare the port. */
  readonly portName: string | undefined
}

/** A slot with an address of its own. `healthy` says that it takes connections, which it does as soon as it runs. */
export interface SlotView extends ServiceView {
  job: JobId
  slot: number
}

export interface EndpointView {
  allocation: AllocationId
  job: JobId
  member: MemberId
  host: string
  port: number
  /** The name that the job gives to the port. Agents of older releases do not tell it. */
  portName?: string | undefined
  /** The port at the address of the service. */
  listen?: number | undefined
  isUdp?: boolean
  /** Services lead to it. */
  healthy: boolean
  /** It is unhealthy, but gets the connections to the service's address while no instance is healthy. */
  isLastResort?: boolean
  /** It is as healthy as the others, and services do not lead to it now. */
  isStandby?: boolean
  /** Its share of the connections beside those of the others. */
  weight: number
  tags: readonly string[]
}
