/** The hosts and ports that jobs have asked for, and what a new version of a job may have of them. */

import type { JobId, Stamp } from '../base/id.ts'
import { remembered } from '../base/remembered.ts'
import type { Issue } from '../base/schema.ts'
import type { Facts } from '../commands/command.ts'
import type { Written } from '../placement/state/context.ts'
import { byTerms } from '../placement/state/job-index.ts'
import type { JobBody, JobSpec } from '../records/job/job.ts'
import { folderOf } from '../records/job/job-id.ts'
import { isUdp } from '../records/job/service.ts'
import { kinds } from '../records/kinds.ts'
import type { Replica } from '../replication/replica.ts'
import { type Claim, Owners, placeOf, stampIn, takenText, wildcardOver } from './claims.ts'
import { isWish, type Wish } from './wish.ts'
import { askedBy } from './wishes.ts'

interface Records {
  record(key: string): Written | undefined
}

type Claimed = Pick<Facts, 'record' | 'reservations' | 'index'>
type Known = Claimed & Pick<Facts, 'job' | 'stamp'>

/** Finds jobs by the hosts and ports that they claim. */
export const byPlace = byTerms(({ id }, records) =>
  claimsOfJob(id, { record: (key) => records.read(key) }).map(({ place }) => place),
)

export function placeOfWish({ tasks }: JobSpec, { route, service }: Wish): string {
  return placeOf(route, isUdp(tasks, service))
}

const placesOf = remembered((spec: JobSpec) =>
  askedBy(spec)
    .filter(isWish)
    .map((wish) => placeOfWish(spec, wish)),
)

/** An agent of an earlier release writes no stamps for the routes in labels. The time of its write counts then. */
export function claimsOfJob(id: JobId, records: Records): Claim[] {
  const record = records.record(kinds.spec.key(id))
  const body: Pick<JobBody, 'spec' | 'claims'> | undefined = kinds.spec.read(record?.body ?? null)
  if (body === undefined) return []
  const places = body.claims === undefined ? placesOf(body.spec) : Object.keys(body.claims)
  return places.map((place) => ({
    place,
    folder: folderOf(id),
    since: stampIn(body.claims, place) ?? record!.stamp,
  }))
}

/**
 * A stopped job keeps its places for as long as it can be started again. Otherwise another folder would get its
 * clients meanwhile, and the job could not come back.
 */
export function reservationsIn(replica: Replica): Claim[] {
  const record = (key: string) => replica.versions(key).find(({ body }) => body !== null)
  const hasClaims = (id: JobId) => (record(kinds.spec.key(id))?.body as JobBody | undefined)?.claims
  return replica
    .deletedKeys(kinds.spec.prefix)
    .filter((key) => kinds.spec.isKindOf(key))
    .map((key) => kinds.spec.idsOf(key)[0]!)
    .filter(hasClaims)
    .flatMap((id) => claimsOfJob(id, { record }))
}

/** The result is only right for these places. Who owns one depends on it and on the wildcard over it. */
function ownersOf(places: readonly string[], facts: Claimed): Owners {
  const index = facts.index(byPlace)
  const asked = [...places, ...places.map(wildcardOver)]
  const jobs = new Set(asked.flatMap((place) => index.idsWith(place)))
  return new Owners([...[...jobs].flatMap((id) => claimsOfJob(id, facts)), ...facts.reservations()])
}

/** Labels are not refused, since they may be meant for another proxy. They just give no route. */
export function takenRoutes(spec: JobSpec, facts: Claimed, withLabels = false): Issue[] {
  const written = askedBy(spec)
    .filter(isWish)
    .filter(({ route, service }) => withLabels || service.routes?.includes(route))
  if (written.length === 0) return []
  const owners = ownersOf(placesOf(spec), facts)
  return written
    .map((wish) => ({ path: wish.field, place: placeOfWish(spec, wish) }))
    .filter(({ place }) => !owners.allows(folderOf(spec.id), place))
    .map(({ path, place }) => ({ path, message: takenText(place) }))
}

/**
 * Returns the stamps for the record of a new version, or undefined if it needs none. The job keeps the places of its
 * last healthy version until the next edit, because it goes back to that if the new one fails.
 */
export function claimsToKeep(spec: JobSpec, facts: Known): { [place: string]: Stamp } | undefined {
  const held = new Map(claimsOfJob(spec.id, facts).map(({ place, since }) => [place, since]))
  const proven = facts.job(spec.id)?.proven?.spec
  const earlier = proven === undefined ? [] : placesOf(proven).filter((place) => held.has(place))
  const places = [...placesOf(spec), ...earlier]
  if (places.length === 0) return undefined
  const owners = ownersOf(places, facts)
  const sinceOf = (place: string) =>
    owners.since(folderOf(spec.id), place) ?? held.get(place) ?? facts.stamp()
  return Object.fromEntries(places.map((place) => [place, sinceOf(place)]))
}
