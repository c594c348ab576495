/** What a steward and its parts are made from. */
import type { BigMaps } from '../../base/big-map.ts'
import type { Config } from '../../base/config.ts'
import type { JobId, MemberId } from '../../base/id.ts'
import type { Random } from '../../base/random.ts'
import type { Quarantines } from '../quarantine/quarantines.ts'
import type { Availability } from '../state/availability.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory } from '../state/inventory.ts'
import type { Isolation } from '../state/isolation.ts'
import type { PlacementMessage } from '../state/message.ts'
import type { ReconnectedMembers } from '../state/reconnected-members.ts'

export interface StewardHooks {
  /** The latest availability that is known of the member. */
  availability(member: MemberId): Availability | undefined
  /** The records that describe the job, to attach to a request for a slot. */
  records(job: JobId): readonly unknown[]
  /** Sends a request to this member itself. An effect never does that. */
  askSelf(request: PlacementMessage): void
}

export interface StewardInit {
  readonly config: Config
  readonly context: PlacementContext
  readonly inventory: Inventory
  readonly reconnected?: ReconnectedMembers
  readonly quarantines: Quarantines
  readonly isolation: Isolation
  readonly random: Random
  readonly maps?: BigMaps | undefined
  readonly hooks: StewardHooks
}
