/** All names and addresses of the cluster, as an agent sees them. */

import type { HostPort } from '../../cluster/network/wire/address.ts'
import type { Demand } from '../../tasks/services/resolver/resolution.ts'
import type { Metered } from '../autoscale/traffic/metered.ts'

/** Where one instance is reached. */
export interface Instance {
  /** The id of its node. It is empty for an address outside the cluster. */
  readonly node: string
  readonly host: string
  readonly port: number
  /** The name that its job gives to the port. */
  readonly portName?: string | undefined
  /** Its share of the connections beside those of the others: 1 if it is left out. */
  readonly weight?: number | undefined
  /** It gets a connection only if none of the others answers. */
  readonly isSpare?: boolean
}

export interface NamedService {
  /** With the folder of its jobs: `shop/db`. */
  readonly name: string
  readonly address: string
  /** By the port at the address: the healthy instances. */
  readonly ports: InstancesByPort
  /** The same for UDP. */
  readonly udpPorts?: InstancesByPort
  /** Connections of one client go to the same instance. */
  readonly isSticky?: boolean
  /** It is set if the count of a job follows these requests. */
  readonly metered?: Metered | undefined
  /** By the ports that each node has for it: the ports at its address. */
  readonly nodePorts?: { readonly [nodePort: string]: number }
  /** More names with a dot, for the tasks of its folder. */
  readonly aliases?: readonly string[]
  /** If it has these, its name leads to them in place of its address. They are by names such as `pg-0`. */
  readonly members?: { readonly [name: string]: NamedMember }
}

/** A slot with an address of its own, as a part of a service. */
export interface NamedMember {
  readonly address: string
  readonly isHealthy: boolean
}

export interface InstancesByPort {
  readonly [port: string]: readonly Instance[]
}

export interface NamedNode {
  readonly name: string
  readonly host: string
  /** Its mesh address, if it holds a block. */
  readonly meshHost?: string | undefined
  /** Its label `zone`. */
  readonly zone?: string | undefined
  /** Its label `site`. */
  readonly site?: string | undefined
  /** Its agent cannot be dialled, so its address may be a stranger's here. */
  readonly isRelayed?: boolean
  /** Where other machines reach the API of its agent, if they can. */
  readonly apiPort?: number | undefined
  /** Where other agents reach its agent. */
  readonly agent?: HostPort | undefined
  /** Where services have their addresses there. Left out if that is the usual range. */
  readonly serviceCidr?: string | undefined
  /** It may be dead: some of those who watch it get no answer. */
  readonly isSuspect?: boolean
}

/** What runs in a slot. */
export interface NamedSlot {
  /** The id of its node. It is empty for a slot that does not run, which is only there if it has an address. */
  readonly node: string
  /** The host ports, by the names that the job gives to them. */
  readonly ports: { readonly [name: string]: number }
  /** The mesh address at which these are reached. Without one that is the address of the node. */
  readonly host?: string | undefined
  /** The slot's own, which stays while the slot moves. */
  readonly address?: string | undefined
}

export interface NameTable {
  /** The id of the node whose agent has made this. */
  readonly self?: string | undefined
  /** The range of all addresses, such as `10.96.0.0/12`, which is the one if it is left out. */
  readonly cidr?: string | undefined
  /** The protocol setting of that agent. */
  readonly sitePatienceMs?: number
  /** The agent has not caught up, so what is missing here may exist. */
  readonly isPartial?: boolean
  readonly services: readonly NamedService[]
  /**
   * The API of this node's agent. Only the proxy may pass these connections on, since the agent tells by their source
   * that they come from somewhere else.
   */
  readonly api?: NamedService | undefined
  /** The ingress of this node may listen from the first to the last port of each of these pairs. */
  readonly ingressPorts?: readonly (readonly [number, number])[] | undefined
  /** The addresses of the folders' resolvers. The folder of jobs that are in none is an empty text. */
  readonly resolvers: { readonly [folder: string]: string }
  /** By names such as `shop/db`: the other names that they stand for. */
  readonly aliases?: { readonly [name: string]: string }
  /** By the name of a sharded service, or the `jobKey` of a sharded job: those whose use the agent has to hear of. */
  readonly demands?: { readonly [subject: string]: Demand }
  /** The nodes that are there, by id. */
  readonly nodes: { readonly [id: string]: NamedNode }
  /** The slots that have addresses of their own, such as `shop/kafka#0`. Their instances need not be healthy. */
  readonly slots: readonly NamedService[]
  /** By job and slot: what runs. */
  readonly jobs: { readonly [job: string]: { readonly [slot: string]: NamedSlot } }
}
