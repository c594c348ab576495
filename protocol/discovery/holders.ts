/**
 * Which nodes hold the endpoints of a service, and their keys in the DHT. A node that has caught up knows the jobs of
 * a service, and looks for the holders of one. Any other node looks for `allServices`.
 */
import { hashText } from '../base/hash.ts'
import { compareText, type JobId, type MemberId } from '../base/id.ts'

/** No service has this name. Older agents announce the names of services. */
export const allServices = '#all'
const jobPrefix = 'job:'

/** All announcements of a key go to the same few nodes, so their number must not grow with the cluster. */
const announcersMax = 5

/** No service has such a name. */
export function jobKey(job: JobId): string {
  return `${jobPrefix}${job}`
}

export function jobOfKey(key: string): JobId | undefined {
  return key.startsWith(jobPrefix) ? key.slice(jobPrefix.length) : undefined
}

/** Returns the nodes that announce `allServices`. */
export function announcersOf(present: readonly MemberId[]): MemberId[] {
  const seed = hashText(allServices)
  return present
    .map((member) => ({ member, rank: hashText(member, seed) }))
    .sort((a, b) => a.rank - b.rank || compareText(a.member, b.member))
    .slice(0, announcersMax)
    .map(({ member }) => member)
}
