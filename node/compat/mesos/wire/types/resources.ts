/** Resources, the offers of them, and what a framework does with an offer. */

import type { ExecutorInfo, TaskGroupInfo, TaskInfo } from './tasks.ts'
import type {
  Attribute,
  DomainInfo,
  Id,
  Image,
  Labels,
  Parameters,
  Ranges,
  Scalar,
  Secret,
  Unread,
  Url,
} from './values.ts'

export interface Resource {
  provider_id?: Id
  name: string
  type: 'SCALAR' | 'RANGES' | 'SET' | 'TEXT'
  scalar?: Scalar
  ranges?: Ranges
  set?: { item?: string[] }
  role?: string
  allocation_info?: AllocationInfo
  reservation?: ReservationInfo
  reservations?: ReservationInfo[]
  disk?: DiskInfo
  revocable?: Unread
  shared?: Unread
}

export interface AllocationInfo {
  role?: string
}

export interface ReservationInfo {
  type?: 'UNKNOWN' | 'STATIC' | 'DYNAMIC'
  role?: string
  principal?: string
  labels?: Labels
}

export interface DiskInfo {
  persistence?: { id: string; principal?: string }
  volume?: Volume
  source?: Unread
}

export interface Volume {
  mode: 'RW' | 'RO'
  container_path: string
  host_path?: string
  image?: Image
  source?: {
    type?: 'UNKNOWN' | 'DOCKER_VOLUME' | 'HOST_PATH' | 'SANDBOX_PATH' | 'SECRET' | 'CSI_VOLUME'
    docker_volume?: { driver?: string; name: string; driver_options?: Parameters }
    host_path?: { path: string; mount_propagation?: MountPropagation }
    sandbox_path?: { type?: 'UNKNOWN' | 'SELF' | 'PARENT'; path: string }
    secret?: Secret
    csi_volume?: Unread
  }
}

export interface MountPropagation {
  mode?: 'UNKNOWN' | 'HOST_TO_CONTAINER' | 'BIDIRECTIONAL'
}

export interface Offer {
  id: Id
  framework_id: Id
  agent_id: Id
  hostname: string
  url?: Url
  domain?: DomainInfo
  resources?: Resource[]
  attributes?: Attribute[]
  executor_ids?: Id[]
  unavailability?: Unread
  allocation_info?: AllocationInfo
}

export interface OfferOperation {
  type?:
    | 'UNKNOWN'
    | 'LAUNCH'
    | 'LAUNCH_GROUP'
    | 'RESERVE'
    | 'UNRESERVE'
    | 'CREATE'
    | 'DESTROY'
    | 'GROW_VOLUME'
    | 'SHRINK_VOLUME'
    | 'CREATE_DISK'
    | 'DESTROY_DISK'
  id?: Id
  launch?: { task_infos?: TaskInfo[] }
  launch_group?: { executor: ExecutorInfo; task_group: TaskGroupInfo }
  reserve?: { source?: Resource[]; resources?: Resource[] }
  unreserve?: { resources?: Resource[] }
  create?: { volumes?: Resource[] }
  destroy?: { volumes?: Resource[] }
  grow_volume?: { volume: Resource; addition: Resource }
  shrink_volume?: { volume: Resource; subtract: Scalar }
  create_disk?: Unread
  destroy_disk?: Unread
}

export interface Filters {
  refuse_seconds?: number
}

export interface OfferFilters {
  min_allocatable_resources?: { quantities?: { quantities?: { [name: string]: Scalar } }[] }
}

export interface Request {
  agent_id?: Id
  resources?: Resource[]
}
