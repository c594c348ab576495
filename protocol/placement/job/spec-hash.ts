/**
 * The hash of what runs in a slot. An allocation has the hash of the version that it was started with, so a roll-out
 * compares these hashes and not versions. An edit of labels, services, or the policies of restart and update leaves the
 * hash as it is, because the members read all that from the job.
 *
 * The hash covers the constraints, too, as it did in the first agents. Another one would start all that runs again when
 * an agent is upgraded. But an edit of constraints must not restart instances that still satisfy them. So a version
 * whose type and tasks are those of an earlier one takes over its hash, in the field `runs` of its record.
 *
 * If the version has settings (settings.ts), their hash follows after a dot.
 */

import { fingerprint } from '../../base/hash.ts'
import { compareText } from '../../base/id.ts'
import { sortedEntries } from '../../base/order.ts'
import { remembered } from '../../base/remembered.ts'
import { isSameContent, type Value } from '../../base/value.ts'
import type { JobBody, JobSpec } from '../../records/job/job.ts'

export interface SpecHashes {
  readonly specHash: string
  /**
   * The hash that agents compute that do not know the field `runs`. They start allocations with it, which are up to
   * date as well. Undefined if it is the same.
   */
  readonly plainHash?: string | undefined
}

export function hashesOf({ runs, spec }: Pick<JobBody, 'runs' | 'spec'>): SpecHashes {
  const plainHash = specHashOf(spec)
  // Earlier releases wrote the hash of the settings into this field, too.
  const specHash = runs === undefined ? plainHash : withoutSettings(runs)
  return { specHash, plainHash: specHash === plainHash ? undefined : plainHash }
}

/** A version whose settings are not all set is the same whatever they were. */
export function isHashOf({ specHash, plainHash }: SpecHashes, hash: string): boolean {
  if (hash === specHash || hash === plainHash) return true
  const ofSpec = withoutSettings(hash)
  return ofSpec !== hash && (ofSpec === specHash || ofSpec === plainHash)
}

export function withoutSettings(hash: string): string {
  return hash.split('.', 1)[0]!
}

/** Whether the same runs in the slots of both. */
export function isSameWork(a: JobSpec, b: JobSpec): boolean {
  return (
    a.type === b.type &&
    hasGuards(a) === hasGuards(b) &&
    isSameContent(tasksOf(a) as Value, tasksOf(b) as Value) &&
    isSameContent(volumesOf(a) as Value, volumesOf(b) as Value)
  )
}

/** A spec never changes, and its job is put together anew whenever one of its records has changed. */
export const specHashOf = remembered((spec: JobSpec) => {
  const { type, constraints } = spec
  const tasks = tasksOf(spec)
  const volumes = spec.volumes && volumesOf(spec)
  return fingerprint(
    canonicalText({ type, tasks, volumes, constraints, singleton: hasGuards(spec) }),
  )
})

/** Leaves out the images that a running allocation can change. */
function tasksOf({ tasks }: JobSpec): JobSpec['tasks'] {
  return tasks.map((task) =>
    task.docker?.inPlace ? { ...task, docker: { ...task.docker, image: '' } } : task,
  )
}

/** The guard of a task in a strict slot begins with the task. Undefined if no field but `volumes` asks for one. */
function hasGuards({ singleton }: Pick<JobSpec, 'singleton'>): true | undefined {
  return singleton || undefined
}

/** How volumes are copied does not matter to the tasks that use them. */
function volumesOf({ volumes = [] }: Pick<JobSpec, 'volumes'>) {
  return volumes.map(({ copies: _, every: __, snapshot: ___, ...volume }) => volume)
}

/** JSON with sorted keys, so the order in which a client wrote `env` makes no difference. */
function canonicalText(value: unknown): string {
  return JSON.stringify(value, (_, field: unknown) =>
    typeof field !== 'object' || field === null || Array.isArray(field) || hasSortedKeys(field)
      ? field
      : Object.fromEntries(sortedEntries(new Map(Object.entries(field)))),
  )
}

function hasSortedKeys(map: object): boolean {
  return Object.keys(map).every((key, i, keys) => i === 0 || compareText(keys[i - 1]!, key) < 0)
}
