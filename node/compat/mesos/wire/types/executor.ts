/** The calls and events of `/api/v1/executor`. */

import type { AgentInfo, FrameworkInfo } from './parties.ts'
import type { ContainerId, TaskStatus } from './statuses.ts'
import type { ExecutorInfo, KillPolicy, TaskGroupInfo, TaskInfo } from './tasks.ts'
import type { Base64, Id } from './values.ts'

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
    | 'UNKNOWN'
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
    container_id?: ContainerId
  }
  acknowledged?: { task_id: Id; uuid: Base64 }
  launch?: { task: TaskInfo }
  launch_group?: { task_group: TaskGroupInfo }
  kill?: { task_id: Id; kill_policy?: KillPolicy }
  message?: { data: Base64 }
  error?: { message: string }
}
