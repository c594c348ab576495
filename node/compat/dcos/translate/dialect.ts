/** What each kind of definition has to bring: the way to a job, and the way back. */

import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import type { Notes } from '../../shared/conversion.ts'
import type { Json } from '../../shared/json.ts'
import type { Fetching } from '../../shared/mesos/program.ts'

/** The label whose value says as which kind a job was created here. */
export const markLabel = 'dcos.kind'

/** Whether the job is there, and was not created through this door. */
export function isNative(job: JobSpec | undefined): boolean {
  return job !== undefined && job.labels[markLabel] === undefined
}

export type Kind = 'app' | 'pod' | 'metronome' | 'chronos'

export interface Surroundings {
  readonly id: string
  /** What the job is now. It is undefined for a new one. */
  readonly held?: JobSpec | undefined
  /** The jobs that the dependencies stand for. */
  readonly needs: readonly string[]
  /** Returns the SHA-256 of what is at a URL, or undefined if nobody has looked yet. */
  digestOf(uri: string): string | undefined
  /** Marathon knows a node by its address, and a constraint of a job by its name. */
  nameOfHost(host: string): string
}

export function fetchingIn({ held, digestOf }: Surroundings): Fetching {
  return { isNative: isNative(held), digestOf }
}

export interface Dialect<T> {
  readonly kind: Kind
  /** Returns a job even if a note refuses it, because a change of a native job is the difference of two. */
  translate(definition: T, around: Surroundings, notes: Notes): object
  /** Returns those fields of a definition that the job tells. */
  picture(job: JobSpec): Partial<T>
  /** Returns the definition of a job that nobody has written in this dialect. */
  ofNative(job: JobSpec): T
  scaled?(definition: T, count: number): T
  urisOf(definition: T): string[]
}

export function fromJson<T>(value: Json | undefined): T {
  return value as T
}
