/**
 * Finds out whether a new version of a job leaves its instances as they are. Then it has the hash of an earlier version
 * (see placement/job/spec-hash.ts).
 */

import { isSameContent, type Value } from '../base/value.ts'
import { rulesAboutSlots } from '../placement/fit/allowed-places.ts'
import { newestVersionOf } from '../placement/job/deployment.ts'
import { areSameImages } from '../placement/job/images.ts'
import type { Job } from '../placement/job/job.ts'
import { hashesOf, isSameWork, specHashOf, withoutSettings } from '../placement/job/spec-hash.ts'
import type { Images } from '../records/job/images.ts'
import type { JobSpec } from '../records/job/job.ts'
import { kinds } from '../records/kinds.ts'
import type { Facts } from './command.ts'

/** Returns undefined if the version needs no other hash than its own. `job` is what it replaces. */
export function inheritedHash(
  spec: JobSpec,
  job: Job | undefined,
  facts: Pick<Facts, 'versions' | 'allowsPlacesOf'>,
  images?: Images,
): string | undefined {
  if (job === undefined) return undefined
  const kept = facts.versions(kinds.spec.key(job.id)).flatMap(({ body }) => {
    const known = kinds.spec.read(body)
    return known === undefined
      ? []
      : [{ spec: known.spec, images: known.images, ...hashesOf(known) }]
  })
  const earlier = [newestVersionOf(job), ...(job.proven ? [job.proven] : []), ...kept]
  const same = earlier.find(
    (each) => isSameWork(each.spec, spec) && areSameImages(each.images, images),
  )
  if (same === undefined) return undefined
  // The hash of the settings is added when the version is read.
  const hash = withoutSettings(same.specHash)
  if (hash === specHashOf(spec)) return undefined
  const mayStay = spec.type !== 'service' || isAlikeAboutSlots(same.spec, spec)
  return mayStay || facts.allowsPlacesOf(spec) ? hash : undefined
}

function isAlikeAboutSlots(a: JobSpec, b: JobSpec): boolean {
  return isSameContent(rulesAboutSlots(a) as Value, rulesAboutSlots(b) as Value)
}
