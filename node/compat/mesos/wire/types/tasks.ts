/** What a framework asks to run. */

import type { Resource, Volume } from './resources.ts'
import type {
  Base64,
  DurationInfo,
  Id,
  Image,
  Labels,
  Parameter,
  Scalar,
  Secret,
  Unread,
} from './values.ts'

export interface TaskInfo {
  name: string
  task_id: Id
  agent_id: Id
  resources?: Resource[]
  executor?: ExecutorInfo
  command?: CommandInfo
  container?: ContainerInfo
  health_check?: HealthCheck
  check?: CheckInfo
  kill_policy?: KillPolicy
  data?: Base64
  labels?: Labels
  discovery?: DiscoveryInfo
  max_completion_time?: DurationInfo
  limits?: { [name: string]: Scalar }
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
  source?: string
  data?: Base64
  discovery?: DiscoveryInfo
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
  groups?: string[]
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
    statuses?: number[]
  }
  tcp?: { protocol?: 'IPv4' | 'IPv6'; port: number }
}

export interface CheckInfo {
  type?: 'UNKNOWN' | 'COMMAND' | 'HTTP' | 'TCP'
  command?: { command: CommandInfo }
  http?: { port: number; path?: string }
  tcp?: { port: number }
  delay_seconds?: number
  interval_seconds?: number
  timeout_seconds?: number
}

export interface KillPolicy {
  grace_period?: DurationInfo
}

export interface DiscoveryInfo {
  visibility: 'FRAMEWORK' | 'CLUSTER' | 'EXTERNAL'
  name?: string
  environment?: string
  location?: string
  version?: string
  ports?: Ports
  labels?: Labels
}

export interface Ports {
  ports?: Port[]
}

export interface Port {
  number: number
  name?: string
  protocol?: string
  visibility?: 'FRAMEWORK' | 'CLUSTER' | 'EXTERNAL'
  labels?: Labels
}
