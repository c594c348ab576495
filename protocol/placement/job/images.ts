/** A version is one image: these rules say which digests a new version gets, and find instances that differ. */
import { fingerprint } from '../../base/hash.ts'
import { isSameContent } from '../../base/value.ts'
import { isLive } from '../../records/allocation.ts'
import { digestOf, hasTag, type Images, type ResolvedImages } from '../../records/job/images.ts'
import type { JobSpec } from '../../records/job/job.ts'
import type { Placed } from '../state/placed.ts'
import { isCurrent, type Job } from './job.ts'
import type { JobVersion } from './proven-version.ts'
import { specHashOf, withoutSettings } from './spec-hash.ts'

/** A task whose registry has not answered keeps the digest that the same image had in the earlier version. */
export function imagesFor(
  spec: JobSpec,
  resolved: ResolvedImages | undefined,
  earlier: Pick<JobVersion, 'spec' | 'images'> | undefined,
): Images | undefined {
  const entries = spec.tasks.flatMap(({ name, docker }) => {
    if (!hasTag(docker)) return []
    const before = earlier?.spec.tasks.find((task) => task.name === name)?.docker
    const kept = before?.image === docker.image ? digestOf(earlier?.images, name) : undefined
    const answer = digestOf(resolved, name)
    const digest = answer === undefined ? kept : answer
    return digest ? [[name, digest]] : []
  })
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}

export function areSameImages(a: Images | undefined, b: Images | undefined): boolean {
  return isSameContent(a ?? null, b ?? null)
}

/** The hash of what runs in a slot. It is stored as `runs`, so agents that know no digests agree on it. */
export function hashWithImages(spec: JobSpec, images: Images): string {
  const digests = spec.tasks.map(({ name }) => digestOf(images, name) ?? '')
  return fingerprint([specHashOf(spec), ...digests].join(' '))
}

/**
 * Whether instances that began without digests may run other images than these. Their hash is valid for every version
 * of the same spec, so only a restart replaces them.
 */
export function mayRunOthers(spec: JobSpec, images: Images, placed: readonly Placed[]): boolean {
  return placed.some(
    ({ body }) =>
      isLive(body.state) &&
      withoutSettings(body.specHash) === specHashOf(spec) &&
      body.tasks.some(({ name, image }) => (digestOf(images, name) ?? image) !== image),
  )
}

const placesMax = 4

/** Says which images the instances of one version run, if those differ. `present` has no lost allocations. */
export function describeMixedImages(
  job: Job,
  present: readonly Placed[],
  nameOf: (member: string) => string,
): string | undefined {
  for (const { name, docker } of job.spec.tasks) {
    if (docker === undefined) continue
    const members = new Map<string, string>()
    for (const { member, body } of present) {
      const image = body.tasks.find((task) => task.name === name)?.image
      if (image !== undefined && isLive(body.state) && isCurrent(job, body))
        members.set(image, members.get(image) ?? member)
    }
    if (members.size < 2) continue
    const places = [...members]
      .slice(0, placesMax)
      .map(([image, member]) => `${image.slice(0, 19)} on ${nameOf(member)}`)
    return `instances of one version run different images as ${docker.image}: ${places.join(', ')}`
  }
  return undefined
}
