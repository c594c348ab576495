/**
 * What is replicated of the frameworks of Mesos. All of it is in documents, which older agents keep and pass on. A
 * task has two, so that each has one writer: the holder of the framework's stream writes the task, and the task's
 * member writes its report.
 */

import type { JobId, MemberId, Millis } from '../base/id.ts'
import { remembered } from '../base/remembered.ts'
import type { DocumentChange } from '../contract/request.ts'
import type { ClusterView } from '../contract/view.ts'
import type { DocumentBody } from '../records/document.ts'
import type { Resources } from '../records/job/resources.ts'
import { kinds } from '../records/kinds.ts'
import type { Lot } from './room.ts'
import { contentOf } from './shapes.ts'
import type { Status } from './status.ts'
import type { Stream } from './streams.ts'

export interface Framework {
  /** The id may be any text, so names of documents have its fingerprint. */
  readonly key: string
  readonly id: string
  /** All of its jobs are directly in this folder. */
  readonly folder: string
  readonly roles: readonly string[]
  /** The names of Mesos, such as `PARTITION_AWARE`. */
  readonly capabilities: readonly string[]
  readonly checkpoints: boolean
  readonly failoverMs: Millis
  /** Its FrameworkInfo, with the id. Only the door reads it. */
  readonly info: object
  /** The newest subscription. */
  readonly stream: Stream
  readonly registeredAt: Millis
  /** When that stream has ended. If its holder has died with it, this is written some seconds later. */
  readonly disconnectedAt?: Millis | undefined
  /** The stream has ended with its holder, and through no fault of the framework. */
  readonly wasCutOff?: boolean | undefined
  /** It was torn down, or has stayed away for too long. It can never subscribe again. */
  readonly removedAt?: Millis | undefined
}

export interface Task {
  /** The key of its framework. */
  readonly framework: string
  /** It names this launch, because a framework may use the id of an ended task again. */
  readonly key: string
  readonly id: string
  readonly member: MemberId
  readonly role: string
  readonly launchedAt: Millis
  /** The tasks of a group have the same job. */
  readonly job: JobId
  /** The name of the task within that job. */
  readonly part: string
  /** These three are its `Room`, so the first two have only what is not reserved. */
  readonly resources: Resources
  readonly ports: readonly number[]
  readonly reserved?: readonly Lot[] | undefined
  /** It has a health check. Failures count after `graceMs`, and it is killed when they have lasted `killAfterMs`. */
  readonly health?:
    | { readonly graceMs: Millis; readonly killAfterMs?: Millis | undefined }
    | undefined
  /** The stream in which it was launched. */
  readonly stream?: string | undefined
  /** Its `max_completion_time`, which counts from its start. */
  readonly deadlineMs?: Millis | undefined
  /** An executor without a job is the default one. One with a job says itself when the task runs and ends. */
  readonly executor?: TaskExecutor | undefined
  /** Its TaskInfo. Only the door reads it. */
  readonly info: object
  /** The framework has asked for its end. */
  readonly kill?: { readonly at: Millis; readonly graceMs?: Millis | undefined } | undefined
  /** So many statuses of its report are acknowledged. */
  readonly acknowledged: number
  /** Its member is gone, so the holder has ended it. This follows the acknowledged statuses, and nothing else does. */
  readonly verdict?: Status | undefined
  /** When its terminal status was acknowledged. */
  readonly completedAt?: Millis | undefined
}

export interface TaskExecutor {
  readonly id: string
  readonly job?: JobId | undefined
  /** An executor with a job gets a task group as a whole, in its order. */
  readonly group?: { readonly size: number; readonly place: number } | undefined
}

/** The statuses of a task, in their order. Those before `first` were acknowledged and are cut off. */
export interface Report {
  readonly first: number
  readonly statuses: readonly Status[]
}

export type Documents = Pick<ClusterView, 'record' | 'documents'>
type Launch = Pick<Task, 'framework' | 'key'>

/** This document is written with the first framework. Until then an agent looks for nothing else. */
export const usedName = 'mesos:used'
export const frameworkName = (key: string): string => `mesos:framework:${key}`
export const taskName = ({ framework, key }: Launch): string => `mesos:task:${framework}:${key}`
export const reportName = ({ framework, key }: Launch): string => `mesos:report:${framework}:${key}`

const parsed = remembered(({ text }: DocumentBody, name: string) => contentOf(name, text))

/** The result is the same object for as long as the document stays the same. */
export function stored<T>(view: Documents, name: string): T | undefined {
  const body = kinds.document.read(view.record(kinds.document.key(name))?.body ?? null)
  return body && (parsed(body, name) as T | undefined)
}

/** This looks at all keys. */
export function storedUnder<T>(view: Documents, prefix: string): T[] {
  return view
    .documents(prefix)
    .flatMap(({ name, body }) => (parsed(body, name) as T | undefined) ?? [])
}

/** Returns the change that writes the content as JSON. With null it deletes the document. */
export function put(name: string, content: object | null): DocumentChange {
  return { name, body: content && { text: asciiJson(content) } }
}

function asciiJson(content: object): string {
  const escaped = (sign: string) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`
  return JSON.stringify(content).replace(/[^ -~]/g, escaped)
}

export function isUsed(view: Documents): boolean {
  return stored(view, usedName) !== undefined
}

export function frameworkOf(view: Documents, key: string): Framework | undefined {
  return stored(view, frameworkName(key))
}

export function frameworksIn(view: Documents): Framework[] {
  return storedUnder(view, frameworkName(''))
}

/** Returns the tasks of the framework with this key, or those of all. The completed ones are among them. */
export function tasksIn(view: Documents, framework?: string): Task[] {
  return storedUnder(view, framework ? taskName({ framework, key: '' }) : 'mesos:task:')
}

const noReport: Report = { first: 0, statuses: [] }

export function reportOf(view: Documents, task: Launch): Report {
  return stored(view, reportName(task)) ?? noReport
}
