/**
 * The last version of a service that has proved itself. Until a newer one has done so, too, a slot that loses its
 * allocation gets this version again. Otherwise a roll-out that hangs without doing harm would become an outage with
 * the next reboots.
 *
 * The steward writes the whole spec under a key of its own. So it is not forgotten, however many versions are tried
 * after it. The record holds nothing that only its author can know, so any steward that finds the same writes the same.
 * People never write it, so no steward can undo what a person did.
 */

import type { JobId, Stamp } from '../../base/id.ts'
import { remembered } from '../../base/remembered.ts'
import type { Value } from '../../base/value.ts'
import type { AllocationBody } from '../../records/allocation.ts'
import type { Settings } from '../../records/deployment.ts'
import type { Images } from '../../records/job/images.ts'
import type { JobSpec } from '../../records/job/job.ts'
import type { ServiceSpec } from '../../records/job/service.ts'
import { sharedVolumes } from '../../records/job/volume.ts'
import { kinds } from '../../records/kinds.ts'
import type { Written } from '../state/context.ts'
import type { Placed } from '../state/placed.ts'
import type { Job } from './job.ts'
import { hashesWith } from './settings.ts'
import { hashesOf, isHashOf, type SpecHashes, withoutSettings } from './spec-hash.ts'

/** One version of a job. */
export interface JobVersion extends SpecHashes {
  readonly version: string
  readonly spec: JobSpec
  readonly images?: Images | undefined
  readonly settings?: Settings | undefined
}

/** Names what a roll-out brings. The same spec comes again with each change of its settings. */
export function releaseOf({ version, settings }: Pick<JobVersion, 'version' | 'settings'>): string {
  return settings === undefined ? version : `${version}.${settings.change}`
}

/** `isPartial`: it is the first version of its job, and not yet all instances have proved themselves. */
export type ProvenVersion = JobVersion & { readonly isPartial?: boolean | undefined }

/** Returns the version that such a name begins with. */
export function versionOfRelease(release: string): string {
  return release.split('.', 1)[0]!
}

/** Whether a record says that what the job brings now has proved itself. If a setting is deleted, nothing new comes. */
export function isNotedAsProven({ version, settings, proven }: Job): boolean {
  if (proven?.version !== version) return false
  return settings === undefined || settings.change === proven.settings?.change
}

/** Returns undefined if no version has proved itself, or only one of an earlier job with the same name. */
export const provenFrom = remembered(
  (written: Written, job: JobId, born: Stamp): ProvenVersion | undefined => {
    const body = kinds.proven.read(written.body)
    if (body === undefined || body.spec.id !== job || body.born !== born) return undefined
    const { version, spec, images, isPartial, settings } = body
    return { version, spec, images, isPartial, settings, ...hashesWith(hashesOf(body), settings) }
  },
)

/** The body of the record that says that the job's current version has proved itself. */
export function provenBody(job: Job, proof: 'full' | 'partial'): Value {
  const { version, generation, born, spec, specHash, plainHash, settings } = job
  const inherited = plainHash !== undefined && { runs: withoutSettings(specHash) }
  const partial = proof === 'partial' && { isPartial: true }
  return {
    ...{ version, generation, born, spec },
    ...inherited,
    ...(job.images && { images: job.images }),
    ...partial,
    ...(settings && { settings }),
  } as unknown as Value
}

/**
 * Returns the job in the last version that has proved itself. Undefined if that is the current one, if there is
 * none, or if the job wants none.
 */
export const fallbackOf = remembered((job: Job): Job | undefined => {
  const { proven, spec } = job
  if (proven === undefined || runsSame(job, proven)) return undefined
  if (!wantsFallback(spec) || proven.spec.type !== 'service') return undefined
  if (sharesOtherVolume(proven.spec, spec)) return undefined
  const { isPartial: _, ...version } = proven
  return { ...job, ...version, images: proven.images }
})

/** The version that a rollback brings. Once the rollback has begun, that is the current one. */
export function rollbackTargetOf(job: Job): Job | undefined {
  const { proven, spec } = job
  if (proven === undefined || !runsSame(job, proven)) return fallbackOf(job)
  return wantsFallback(spec) ? job : undefined
}

function wantsFallback({ type, update }: JobSpec): boolean {
  const { keepsTrying, canary, partition, manual } = update
  return type === 'service' && !manual && !(keepsTrying && !canary && !partition)
}

/** The earlier volume has other data, or is gone. A slot might wait for ever for its owner to create it. */
function sharesOtherVolume(earlier: JobSpec, current: JobSpec): boolean {
  return sharedVolumes(earlier).some(({ name, sharedAs }) =>
    current.volumes?.some(
      (each) => each.name === name && (each.sharedAs ?? current.id) !== sharedAs,
    ),
  )
}

function runsSame({ specHash }: Job, proven: ProvenVersion): boolean {
  return isHashOf({ specHash }, proven.specHash)
}

/**
 * True if the current version of a service has failed and has never proved itself. If somebody submits it again, it is
 * tried again, because the cause may have been elsewhere.
 */
export function isFailing(job: Job, allocations: readonly Placed[]): boolean {
  if (job.spec.type !== 'service' || (job.proven && runsSame(job, job.proven))) return false
  return allocations.some(
    ({ body }) =>
      body.state === 'failed' && isHashOf(job, body.specHash) && body.createdStamp > job.stamp,
  )
}

/** Returns the job in the version with this hash, which is either the current one or the one that it falls back to. */
export function versionOf(job: Job | undefined, specHash: string): Job | undefined {
  if (job === undefined || isHashOf(job, specHash)) return job
  const fallback = fallbackOf(job)
  return fallback !== undefined && isHashOf(fallback, specHash) ? fallback : undefined
}

/**
 * Returns the port at which an instance serves a service of its job, also while a roll-out gives that port another
 * name. Undefined if the instance has no such port.
 */
export function servedPortOf(
  { spec, proven }: Pick<Job, 'spec' | 'proven'>,
  service: ServiceSpec,
  { ports }: Pick<AllocationBody, 'ports'>,
): number | undefined {
  if (Object.hasOwn(ports, service.port)) return ports[service.port]
  const [now, before] = [spec, proven?.spec].map((each) =>
    (each?.services ?? []).flatMap(({ name, port }) => (name === service.name ? port : [])),
  ) as [string[], string[]]
  const earlier = before[now.indexOf(service.port)]
  // A port that is still there has only moved, and the one in its place is new.
  const isKept = spec.tasks.some((task) => task.ports.some(({ name }) => name === earlier))
  return earlier === undefined || isKept ? undefined : ports[earlier]
}
