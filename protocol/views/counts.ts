/** How many members, records and jobs this member knows, and how many messages it has dropped. */
import { compareText, type Millis } from '../base/id.ts'
import type { CountsView } from '../contract/view.ts'
import type { Membership } from '../membership/membership.ts'
import type { Placement } from '../placement/placement.ts'
import type { Replica } from '../replication/replica.ts'

interface Sources {
  readonly membership: Membership
  readonly replica: Replica
  readonly placement: Placement
  readonly rejections: ReadonlyMap<string, number>
  readonly now: () => Millis
}

export function viewCounts({
  membership,
  replica,
  placement,
  rejections,
  now,
}: Sources): CountsView {
  const members = membership.census.counts()
  members.down += membership.parts.unlisted.list(now()).length
  return {
    members,
    ...replica.size(),
    jobs: placement.inventory.jobCount,
    rejections: Object.fromEntries([...rejections].sort(([a], [b]) => compareText(a, b))),
    storageFailed: replica.storageFailed,
  }
}
