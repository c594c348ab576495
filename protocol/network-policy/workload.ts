/** What network policies need to know about a job: its labels, its restrictions, and all ways to reach it. */
import type { JobId } from '../base/id.ts'
import type { Labels } from '../records/job/label-match.ts'
import type { Restrictions } from './restrictions.ts'

export type Protocol = 'tcp' | 'udp'

/** A port as rules see it, by whichever address it is reached. */
export interface TaskPort {
  readonly name: string
  readonly protocol: Protocol
  /** The number on which the program listens. Undefined for a service whose instances each have another one. */
  readonly inside: number | undefined
}

export interface InstancePort extends TaskPort {
  readonly inside: number
  readonly host: number
  readonly isPublished: boolean
  /** The engine opens it at one address of the node, besides the mesh address. */
  readonly isBound?: true
}

export interface Instance {
  readonly isLocal: boolean
  readonly isProcess: boolean
  /** False if all of its containers have `network: none`. */
  readonly hasNetwork: boolean
  /** Where its host ports are. Undefined if its node has lost its block, so that its addresses identify nobody. */
  readonly host: string | undefined
  readonly address: string | undefined
  readonly ports: readonly InstancePort[]
}

/** A port of the service proxy that leads to the job. */
export interface Entrance {
  /** The address of a service or a slot. Undefined for a node port. */
  readonly address: string | undefined
  readonly port: number
  readonly target: TaskPort
  /** The service also routes to addresses outside the cluster, which a rule about the job does not allow. */
  readonly leadsOutside?: boolean
}

export interface Workload {
  readonly id: JobId
  readonly labels: Labels
  readonly restrictions: Restrictions
  readonly instances: readonly Instance[]
  /** Shards keep some of its instances from this node. */
  readonly isPartial?: true
  readonly entrances: readonly Entrance[]
}

export interface ServicePort extends Pick<Entrance, 'address' | 'port'> {
  readonly protocol: Protocol
}

/** The jobs of one folder, without those of its subfolders. */
export interface Folder {
  readonly name: string
  readonly labels: Labels
  readonly workloads: readonly Workload[]
  /** The ports of its services that may get an instance at any moment, without a change of a job. */
  readonly openEnded?: readonly ServicePort[]
}
