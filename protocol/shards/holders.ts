/** Chooses the holders of a job: its steward, the next nodes in other failure domains, and one in each site. */
import type { JobId, MemberId } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { keyOfJob, type PlacementRing } from '../placement/state/placement-ring.ts'
import { type NodeBody, siteOf } from '../records/node.ts'

export interface HolderFacts {
  readonly ring: PlacementRing
  readonly count: number
  /** How many sites the members of the ring are in. */
  readonly sites: number
  nodeOf(member: MemberId): NodeBody | undefined
}

/** The steward comes first. */
export function chooseHolders(job: JobId, steward: MemberId, facts: HolderFacts): MemberId[] {
  const { ring, count, sites, nodeOf } = facts
  const bySite = new Map([[siteOf(nodeOf(steward)), steward]])
  const near: MemberId[] = []
  for (const member of ring.walk(keyOfJob(job))) {
    const site = siteOf(nodeOf(member))
    if (!bySite.has(site)) bySite.set(site, member)
    if (near.length < limits.holderCandidates) near.push(member)
    else if (bySite.size >= sites) break
  }
  const holders = [...bySite.values()]
  const zoneOf = (member: MemberId): string =>
    `${siteOf(nodeOf(member))} ${nodeOf(member)?.labels.zone}`
  const rackOf = (member: MemberId): string => `${zoneOf(member)} ${nodeOf(member)?.labels.rack}`
  for (const domainOf of [zoneOf, rackOf, (member: MemberId): string => member])
    for (const member of near) {
      if (holders.length >= count) return holders
      if (!holders.map(domainOf).includes(domainOf(member))) holders.push(member)
    }
  return holders
}
