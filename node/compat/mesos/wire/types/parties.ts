/** How a framework, an agent and a master describe themselves. */

import type { OfferFilters, Resource } from './resources.ts'
import type { Address, Attribute, DomainInfo, Id, Labels } from './values.ts'

export interface FrameworkInfo {
  user: string
  name: string
  id?: Id
  failover_timeout?: number
  checkpoint?: boolean
  role?: string
  roles?: string[]
  hostname?: string
  principal?: string
  webui_url?: string
  capabilities?: {
    type?:
      | 'UNKNOWN'
      | 'REVOCABLE_RESOURCES'
      | 'TASK_KILLING_STATE'
      | 'GPU_RESOURCES'
      | 'SHARED_RESOURCES'
      | 'PARTITION_AWARE'
      | 'MULTI_ROLE'
      | 'RESERVATION_REFINEMENT'
      | 'REGION_AWARE'
  }[]
  labels?: Labels
  offer_filters?: { [name: string]: OfferFilters }
}

export interface AgentInfo {
  hostname: string
  port?: number
  resources?: Resource[]
  attributes?: Attribute[]
  id?: Id
  domain?: DomainInfo
}

export interface MasterInfo {
  id: string
  ip: number
  port: number
  pid?: string
  hostname?: string
  version?: string
  address?: Address
  domain?: DomainInfo
  capabilities?: { type?: 'UNKNOWN' | 'AGENT_UPDATE' | 'AGENT_DRAINING' }[]
}
