/** The messages of the operator's API, as far as Starling reads and writes them. */
import type {
  AgentInfo,
  ExecutorInfo,
  FrameworkInfo,
  Id,
  Resource,
  Task,
  TaskState,
  TaskStatus,
  TimeInfo,
} from '../wire/messages.ts'

export interface OperatorCall {
  type?: string
  list_files?: { path: string }
  read_file?: { path: string; offset: number; length?: number }
  teardown?: { framework_id: Id }
}

export interface ListedAgent {
  agent_info: AgentInfo & { id: Id; port: number }
  active: boolean
  deactivated: boolean
  version: string
  pid: string
  total_resources: Resource[]
  allocated_resources: Resource[]
  drain_info?: { state: 'DRAINING' | 'DRAINED'; config: object }
}

export interface ListedFramework {
  framework_info: FrameworkInfo & { id: Id }
  active: boolean
  connected: boolean
  recovered: boolean
  registered_time?: TimeInfo
  reregistered_time?: TimeInfo
  unregistered_time?: TimeInfo
  allocated_resources: Resource[]
}

export interface ListedExecutor {
  executor_info: ExecutorInfo
  agent_id: Id
}

export type OperatorEvent =
  | { type: 'SUBSCRIBED'; subscribed: { get_state: object; heartbeat_interval_seconds: number } }
  | { type: 'HEARTBEAT' }
  | { type: 'TASK_ADDED'; task_added: { task: Task } }
  | {
      type: 'TASK_UPDATED'
      task_updated: { framework_id: Id; status: TaskStatus; state: TaskState }
    }
  | { type: 'AGENT_ADDED'; agent_added: { agent: ListedAgent } }
  | { type: 'AGENT_REMOVED'; agent_removed: { agent_id: Id } }
  | { type: 'FRAMEWORK_ADDED'; framework_added: { framework: ListedFramework } }
  | { type: 'FRAMEWORK_UPDATED'; framework_updated: { framework: ListedFramework } }
  | { type: 'FRAMEWORK_REMOVED'; framework_removed: { framework_info: FrameworkInfo } }
