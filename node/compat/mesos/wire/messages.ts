/**
 * The messages of Mesos' API v1, in the form that they have in JSON: an enum is its name, bytes are base64, and a
 * number of 64 bits is a number. A field that was not sent is absent, even if it is a list or has a default.
 * They name what Starling reads or writes. schema.json has all fields.
 */
import type { Status, TaskState } from '../../../../protocol/frameworks/status.ts'

// The small messages that all others are made of.

/** Frameworks, offers, agents, tasks, executors, containers and operations all have ids of this form. */
export interface Id {
  value: string
}

export type Base64 = string

/** A message whose fields Starling does not look at. */
export type Unread = { [field: string]: unknown }

export interface Uuid {
  value: Base64
}

export interface Scalar {
  value: number
}

export interface Ranges {
  range?: { begin: number; end: number }[]
}

export interface Labels {
  labels?: Label[]
}

export interface Label {
  key: string
  value?: string
}

export interface Parameter {
  key: string
  value: string
}

export interface DurationInfo {
  nanoseconds: number
}

export interface TimeInfo {
  nanoseconds: number
}

export interface Address {
  hostname?: string
  ip?: string
  port: number
}

export interface Url {
  scheme: string
  address: Address
  path?: string
}

export interface Attribute {
  name: string
  type: 'SCALAR' | 'RANGES' | 'SET' | 'TEXT'
  scalar?: Scalar
  ranges?: Ranges
  text?: { value: string }
}

export interface DomainInfo {
  fault_domain?: { region: { name: string }; zone: { name: string } }
}

export interface Secret {
  type?: 'UNKNOWN' | 'REFERENCE' | 'VALUE'
  reference?: { name: string; key?: string }
  value?: { data: Base64 }
}

export interface Image {
  type: 'APPC' | 'DOCKER'
  docker?: { name: string; credential?: Unread; config?: Secret }
  cached?: boolean
}

// How a framework, an agent and a master describe themselves.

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
  capabilities?: { type?: string }[]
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
}

// Resources, the offers of them, and what a framework does with an offer.

export interface Resource extends Omit<Attribute, 'text'> {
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
    docker_volume?: { driver?: string; name: string }
    host_path?: { path: string }
    sandbox_path?: { type?: 'UNKNOWN' | 'SELF' | 'PARENT'; path: string }
    secret?: Secret
  }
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
}

export interface Filters {
  refuse_seconds?: number
}

export interface OfferFilters {
  min_allocatable_resources?: { quantities?: { quantities?: { [name: string]: Scalar } }[] }
}

// What a framework asks to run.

/** The fields that a task has both in its launch and in the state. */
interface TaskFields {
  name: string
  task_id: Id
  agent_id: Id
  resources?: Resource[]
  container?: ContainerInfo
  health_check?: HealthCheck
  kill_policy?: KillPolicy
  labels?: Labels
  discovery?: Unread
  limits?: { [name: string]: Scalar }
}

export interface TaskInfo extends TaskFields {
  executor?: ExecutorInfo
  command?: CommandInfo
  check?: Unread
  data?: Base64
  max_completion_time?: DurationInfo
}

export interface TaskGroupInfo {
  tasks?: TaskInfo[]
}

export interface ExecutorInfo {
  type?: 'UNKNOWN' | 'DEFAULT' | 'CUSTOM'
  executor_id: Id
  framework_id?: Id
  command?: CommandInfo
  container?: ContainerInfo
  resources?: Resource[]
  name?: string
  data?: Base64
  discovery?: Unread
  shutdown_grace_period?: DurationInfo
  labels?: Labels
}

export interface CommandInfo {
  uris?: CommandUri[]
  environment?: Environment
  shell?: boolean
  value?: string
  arguments?: string[]
  user?: string
}

export interface CommandUri {
  value: string
  executable?: boolean
  extract?: boolean
  cache?: boolean
  output_file?: string
}

export interface Environment {
  variables?: Variable[]
}

export interface Variable {
  name: string
  type?: 'UNKNOWN' | 'VALUE' | 'SECRET'
  value?: string
  secret?: Secret
}

export interface ContainerInfo {
  type: 'DOCKER' | 'MESOS'
  volumes?: Volume[]
  hostname?: string
  docker?: DockerInfo
  mesos?: { image?: Image }
  network_infos?: NetworkInfo[]
  linux_info?: Unread
  rlimit_info?: Unread
  tty_info?: Unread
}

export interface DockerInfo {
  image: string
  network?: 'HOST' | 'BRIDGE' | 'NONE' | 'USER'
  port_mappings?: { host_port: number; container_port: number; protocol?: string }[]
  privileged?: boolean
  parameters?: Parameter[]
  force_pull_image?: boolean
  volume_driver?: string
}

export interface NetworkInfo {
  ip_addresses?: { protocol?: 'IPv4' | 'IPv6'; ip_address?: string }[]
  name?: string
  labels?: Labels
  port_mappings?: { host_port: number; container_port: number; protocol?: string }[]
}

export interface HealthCheck {
  delay_seconds?: number
  interval_seconds?: number
  timeout_seconds?: number
  consecutive_failures?: number
  grace_period_seconds?: number
  type?: 'UNKNOWN' | 'COMMAND' | 'HTTP' | 'TCP'
  command?: CommandInfo
  http?: {
    protocol?: 'IPv4' | 'IPv6'
    scheme?: string
    port: number
    path?: string
  }
  tcp?: { protocol?: 'IPv4' | 'IPv6'; port: number }
}

export interface KillPolicy {
  grace_period?: DurationInfo
}

// What has become of tasks and operations.

export interface TaskStatus {
  task_id: Id
  state: TaskState
  message?: string
  source?: Status['source']
  reason?: string
  data?: Base64
  agent_id?: Id
  executor_id?: Id
  timestamp?: number
  uuid?: Base64
  healthy?: boolean
  labels?: Labels
  container_status?: ContainerStatus
  unreachable_time?: TimeInfo
}

export type { TaskState }

export interface ContainerStatus {
  container_id?: Id
  network_infos?: NetworkInfo[]
}

export interface Task extends TaskFields {
  framework_id: Id
  executor_id?: Id
  state: TaskState
  statuses?: TaskStatus[]
  user?: string
}

export interface OperationStatus {
  operation_id?: Id
  state: OperationState
  message?: string
  converted_resources?: Resource[]
  uuid?: Uuid
  agent_id?: Id
}

export type OperationState =
  | 'OPERATION_PENDING'
  | 'OPERATION_FINISHED'
  | 'OPERATION_FAILED'
  | 'OPERATION_ERROR'
  | 'OPERATION_DROPPED'
  | 'OPERATION_UNREACHABLE'
  | 'OPERATION_GONE_BY_OPERATOR'
  | 'OPERATION_UNKNOWN'

export interface Operation {
  framework_id?: Id
  agent_id?: Id
  info: OfferOperation
  latest_status: OperationStatus
  uuid: Uuid
}

// The calls and events of `/api/v1/scheduler`.

export interface SchedulerCall {
  framework_id?: Id
  type?:
    | 'UNKNOWN'
    | 'SUBSCRIBE'
    | 'TEARDOWN'
    | 'ACCEPT'
    | 'DECLINE'
    | 'ACCEPT_INVERSE_OFFERS'
    | 'DECLINE_INVERSE_OFFERS'
    | 'REVIVE'
    | 'KILL'
    | 'SHUTDOWN'
    | 'ACKNOWLEDGE'
    | 'ACKNOWLEDGE_OPERATION_STATUS'
    | 'RECONCILE'
    | 'RECONCILE_OPERATIONS'
    | 'MESSAGE'
    | 'REQUEST'
    | 'SUPPRESS'
    | 'UPDATE_FRAMEWORK'
  subscribe?: {
    framework_info: FrameworkInfo
    suppressed_roles?: string[]
    offer_constraints?: {
      role_constraints?: {
        [name: string]: {
          groups?: {
            attribute_constraints?: {
              selector: {
                pseudoattribute_type?: 'UNKNOWN' | 'HOSTNAME' | 'REGION' | 'ZONE'
                attribute_name?: string
              }
              predicate: {
                exists?: Unread
                not_exists?: Unread
                text_equals?: { value: string }
                text_not_equals?: { value: string }
              }
            }[]
          }[]
        }
      }
    }
  }
  accept?: { offer_ids?: Id[]; operations?: OfferOperation[]; filters?: Filters }
  decline?: { offer_ids?: Id[]; filters?: Filters }
  revive?: { roles?: string[] }
  kill?: { task_id: Id; agent_id?: Id; kill_policy?: KillPolicy }
  shutdown?: { executor_id: Id; agent_id: Id }
  acknowledge?: { agent_id: Id; task_id: Id; uuid: Base64 }
  acknowledge_operation_status?: {
    agent_id?: Id
    uuid: Base64
    operation_id: Id
  }
  reconcile?: { tasks?: { task_id: Id; agent_id?: Id }[] }
  reconcile_operations?: {
    operations?: { operation_id: Id; agent_id?: Id }[]
  }
  message?: { agent_id: Id; executor_id: Id; data: Base64 }
  suppress?: { roles?: string[] }
  update_framework?: SchedulerCall['subscribe']
}

export interface SchedulerEvent {
  type?:
    | 'SUBSCRIBED'
    | 'OFFERS'
    | 'RESCIND'
    | 'UPDATE'
    | 'UPDATE_OPERATION_STATUS'
    | 'MESSAGE'
    | 'FAILURE'
    | 'ERROR'
    | 'HEARTBEAT'
  subscribed?: { framework_id: Id; heartbeat_interval_seconds?: number; master_info?: MasterInfo }
  offers?: { offers?: Offer[] }
  rescind?: { offer_id: Id }
  update?: { status: TaskStatus }
  update_operation_status?: { status: OperationStatus }
  message?: { agent_id: Id; executor_id: Id; data: Base64 }
  failure?: { agent_id?: Id; executor_id?: Id; status?: number }
  error?: { message: string }
}

// The calls and events of `/api/v1/executor`.

export interface ExecutorCall {
  executor_id: Id
  framework_id: Id
  type?: 'UNKNOWN' | 'SUBSCRIBE' | 'UPDATE' | 'MESSAGE' | 'HEARTBEAT'
  subscribe?: {
    unacknowledged_tasks?: TaskInfo[]
    unacknowledged_updates?: { status: TaskStatus }[]
  }
  update?: { status: TaskStatus }
  message?: { data: Base64 }
}

export interface ExecutorEvent {
  type?:
    | 'SUBSCRIBED'
    | 'LAUNCH'
    | 'LAUNCH_GROUP'
    | 'KILL'
    | 'ACKNOWLEDGED'
    | 'MESSAGE'
    | 'ERROR'
    | 'SHUTDOWN'
    | 'HEARTBEAT'
  subscribed?: {
    executor_info: ExecutorInfo
    framework_info: FrameworkInfo
    agent_info: AgentInfo
    container_id?: Id
  }
  acknowledged?: { task_id: Id; uuid: Base64 }
  launch?: { task: TaskInfo }
  launch_group?: { task_group: TaskGroupInfo }
  kill?: { task_id: Id; kill_policy?: KillPolicy }
  message?: { data: Base64 }
  error?: { message: string }
}
