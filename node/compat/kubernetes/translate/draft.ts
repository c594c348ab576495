/** A job as somebody would write it, while it is put together. Its schema fills in the rest, and checks it. */
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import type { TaskSpec } from '../../../../protocol/records/job/task.ts'

/** Each field may be left out or undefined, at any depth. */
export type Draft<T> = T extends readonly (infer Item)[]
  ? Draft<Item>[]
  : T extends object
    ? { [Name in keyof T]?: Draft<T[Name]> | undefined }
    : T

export type JobDraft = Draft<JobSpec>
export type TaskDraft = Draft<TaskSpec>
export type DockerDraft = NonNullable<TaskDraft['docker']>

/** Kubernetes waits without an end where Starling has a limit. This is ten years. */
export const forEver = '87600h'

export function seconds(count: number | undefined): string | undefined {
  return count === undefined ? undefined : `${Math.min(count, 999_999_999)}s`
}

export function unlessEmpty<T extends object>(value: T): T | undefined {
  return Object.keys(value).length === 0 ? undefined : value
}
