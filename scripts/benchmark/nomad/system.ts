/** What the measures need from an orchestrator, and the settings that are the same for both. */
import type { Api, Headers } from './api.ts'
import type { Machine, Place } from './machine.ts'

export const clusterSize = 3

/** What each node offers. It is more than a small machine has, so that all instances fit. */
export const offered = { cpu: 20_000, memoryMiB: 16_000 }

export interface Job {
  readonly id: string
  readonly type: 'service' | 'batch'
  readonly count: number
  /** A shell script. It can read the variables in `System.variables`. */
  readonly script: string
  readonly cpu: number
  readonly memoryMiB: number
  /** Gives each instance a port, a service registration and an HTTP check. */
  readonly isChecked: boolean
}

export const checkIntervalSeconds = 5

export function jobOf(id: string, changes: Partial<Job> = {}): Job {
  const usual = { count: 1, script: 'exit 0', cpu: 20, memoryMiB: 32, isChecked: false }
  return { id, type: 'service', ...usual, ...changes }
}

export type SystemName = 'starling' | 'nomad'

/** One instance serves one cluster. */
export interface System {
  readonly program: string
  readonly apiPort: number
  readonly headers: Headers
  /** The names of a task's environment variables. */
  readonly variables: { readonly slot: string; readonly node: string; readonly port: string }
  readonly paths: {
    readonly health: string
    readonly firstPage: string
    readonly allJobs: string
    readonly metrics: string
  }
  readonly commands: { readonly [name in 'version' | 'list jobs' | 'list nodes']: string[] }

  agentCommand(place: Place): string[]
  cliEnv(place: Place): NodeJS.ProcessEnv
  /** The body for `POST /v1/jobs`. */
  bodyOf(job: Job): object
  /** Whether every node sees all nodes ready for work. */
  isReady(machines: readonly Machine[]): Promise<boolean>
  /** Shortens a start that is not measured. */
  hastenStart?(machines: readonly Machine[]): Promise<void>
  /** The node that answers a single request fastest. */
  leader(machines: readonly Machine[]): Promise<Machine>
  /** Whether the work that submissions have caused is done. */
  isSettled(machines: readonly Machine[]): Promise<boolean>
  healthyInstances(api: Api, id: string): Promise<number>
  completeJobs(api: Api): Promise<number>
  /** Whether the node's own state has all jobs. */
  hasJobs(api: Api, count: number, lastId: string): Promise<boolean>
  /** The control groups that the agents have created. */
  controlGroups(machines: readonly Machine[]): string[]
}
