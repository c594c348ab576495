/** The status of a task, in the words of Mesos. */
import { fingerprint } from '../base/hash.ts'
import type { Millis } from '../base/id.ts'

const terminalStates = [
  'TASK_FINISHED',
  'TASK_FAILED',
  'TASK_KILLED',
  'TASK_ERROR',
  'TASK_LOST',
  'TASK_DROPPED',
  'TASK_GONE',
  'TASK_GONE_BY_OPERATOR',
] as const

export type TaskState =
  | (typeof terminalStates)[number]
  | 'TASK_STAGING'
  | 'TASK_STARTING'
  | 'TASK_RUNNING'
  | 'TASK_KILLING'
  | 'TASK_UNREACHABLE'
  | 'TASK_UNKNOWN'

export interface Status {
  readonly state: TaskState
  readonly source: 'SOURCE_MASTER' | 'SOURCE_AGENT' | 'SOURCE_EXECUTOR'
  readonly at: Millis
  /** It has 32 hexadecimal digits. A status without one is sent once, and is not acknowledged. */
  readonly uuid?: string | undefined
  /** The name of Mesos, such as `REASON_RECONCILIATION`. */
  readonly reason?: string | undefined
  readonly message?: string | undefined
  readonly healthy?: boolean | undefined
  /** Further fields of the TaskStatus of an executor, such as `data`. The door passes them on as they are. */
  readonly more?: object | undefined
}

export function isTerminal(state: TaskState): boolean {
  return (terminalStates as readonly string[]).includes(state)
}

/** Returns the same uuid for the same text. It has the form of version 4, because some clients check that. */
export function uuidOf(text: string): string {
  const digits = fingerprint(text) + fingerprint(`${text}'`)
  return `${digits.slice(0, 12)}4${digits.slice(13, 16)}8${digits.slice(17)}`
}

const partitionStates: readonly TaskState[] = [
  'TASK_DROPPED',
  'TASK_GONE',
  'TASK_GONE_BY_OPERATOR',
  'TASK_UNREACHABLE',
  'TASK_UNKNOWN',
]

/** A framework without the capability `PARTITION_AWARE` has one word for all of those states. */
export function stateFor(capabilities: readonly string[], state: TaskState): TaskState {
  const isKnown = capabilities.includes('PARTITION_AWARE') || !partitionStates.includes(state)
  return isKnown ? state : 'TASK_LOST'
}
