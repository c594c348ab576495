/** What has become of tasks and operations. */

import type { OfferOperation, Resource } from './resources.ts'
import type { ContainerInfo, DiscoveryInfo, HealthCheck, KillPolicy, NetworkInfo } from './tasks.ts'
import type { Base64, Id, Labels, Scalar, TimeInfo, Unread, Uuid } from './values.ts'

export interface TaskStatus {
  task_id: Id
  state: TaskState
  message?: string
  source?: TaskSource
  reason?: TaskReason
  data?: Base64
  agent_id?: Id
  executor_id?: Id
  timestamp?: number
  uuid?: Base64
  healthy?: boolean
  check_status?: CheckStatusInfo
  labels?: Labels
  container_status?: ContainerStatus
  unreachable_time?: TimeInfo
  limitation?: TaskResourceLimitation
}

export type TaskState =
  | 'TASK_STAGING'
  | 'TASK_STARTING'
  | 'TASK_RUNNING'
  | 'TASK_KILLING'
  | 'TASK_FINISHED'
  | 'TASK_FAILED'
  | 'TASK_KILLED'
  | 'TASK_ERROR'
  | 'TASK_LOST'
  | 'TASK_DROPPED'
  | 'TASK_UNREACHABLE'
  | 'TASK_GONE'
  | 'TASK_GONE_BY_OPERATOR'
  | 'TASK_UNKNOWN'

export type TaskSource = 'SOURCE_MASTER' | 'SOURCE_AGENT' | 'SOURCE_EXECUTOR'

export type TaskReason =
  | 'REASON_COMMAND_EXECUTOR_FAILED'
  | 'REASON_CONTAINER_LAUNCH_FAILED'
  | 'REASON_CONTAINER_LIMITATION'
  | 'REASON_CONTAINER_LIMITATION_DISK'
  | 'REASON_CONTAINER_LIMITATION_MEMORY'
  | 'REASON_CONTAINER_PREEMPTED'
  | 'REASON_CONTAINER_UPDATE_FAILED'
  | 'REASON_MAX_COMPLETION_TIME_REACHED'
  | 'REASON_EXECUTOR_REGISTRATION_TIMEOUT'
  | 'REASON_EXECUTOR_REREGISTRATION_TIMEOUT'
  | 'REASON_EXECUTOR_TERMINATED'
  | 'REASON_EXECUTOR_UNREGISTERED'
  | 'REASON_FRAMEWORK_REMOVED'
  | 'REASON_GC_ERROR'
  | 'REASON_INVALID_FRAMEWORKID'
  | 'REASON_INVALID_OFFERS'
  | 'REASON_IO_SWITCHBOARD_EXITED'
  | 'REASON_MASTER_DISCONNECTED'
  | 'REASON_RECONCILIATION'
  | 'REASON_RESOURCES_UNKNOWN'
  | 'REASON_AGENT_DISCONNECTED'
  | 'REASON_AGENT_DRAINING'
  | 'REASON_AGENT_REMOVED'
  | 'REASON_AGENT_REMOVED_BY_OPERATOR'
  | 'REASON_AGENT_REREGISTERED'
  | 'REASON_AGENT_RESTARTED'
  | 'REASON_AGENT_UNKNOWN'
  | 'REASON_TASK_KILLED_DURING_LAUNCH'
  | 'REASON_TASK_CHECK_STATUS_UPDATED'
  | 'REASON_TASK_HEALTH_CHECK_STATUS_UPDATED'
  | 'REASON_TASK_GROUP_INVALID'
  | 'REASON_TASK_GROUP_UNAUTHORIZED'
  | 'REASON_TASK_INVALID'
  | 'REASON_TASK_UNAUTHORIZED'
  | 'REASON_TASK_UNKNOWN'

export interface CheckStatusInfo {
  type?: 'UNKNOWN' | 'COMMAND' | 'HTTP' | 'TCP'
  command?: { exit_code?: number }
  http?: { status_code?: number }
  tcp?: { succeeded?: boolean }
}

export interface ContainerStatus {
  container_id?: ContainerId
  network_infos?: NetworkInfo[]
  cgroup_info?: Unread
  executor_pid?: number
}

export interface ContainerId {
  value: string
  parent?: ContainerId
}

export interface TaskResourceLimitation {
  resources?: Resource[]
}

export interface Task {
  name: string
  task_id: Id
  framework_id: Id
  executor_id?: Id
  agent_id: Id
  state: TaskState
  resources?: Resource[]
  statuses?: TaskStatus[]
  status_update_state?: TaskState
  status_update_uuid?: Base64
  labels?: Labels
  discovery?: DiscoveryInfo
  container?: ContainerInfo
  health_check?: HealthCheck
  kill_policy?: KillPolicy
  user?: string
  limits?: { [name: string]: Scalar }
}

export interface OperationStatus {
  operation_id?: Id
  state: OperationState
  message?: string
  converted_resources?: Resource[]
  uuid?: Uuid
  agent_id?: Id
  resource_provider_id?: Id
}

export type OperationState =
  | 'OPERATION_UNSUPPORTED'
  | 'OPERATION_PENDING'
  | 'OPERATION_FINISHED'
  | 'OPERATION_FAILED'
  | 'OPERATION_ERROR'
  | 'OPERATION_DROPPED'
  | 'OPERATION_UNREACHABLE'
  | 'OPERATION_GONE_BY_OPERATOR'
  | 'OPERATION_RECOVERING'
  | 'OPERATION_UNKNOWN'

export interface Operation {
  framework_id?: Id
  agent_id?: Id
  info: OfferOperation
  latest_status: OperationStatus
  statuses?: OperationStatus[]
  uuid: Uuid
}
