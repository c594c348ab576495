/** What lets a running instance stay on its node, but would keep it from starting there again. */

import type { JobId, MemberId, Millis } from '../base/id.ts'
import { isMisplaced, isTooSmallFor, portIsTaken } from './fit/feasibility.ts'
import { Occupancy } from './fit/occupancy.ts'
import { missingDocument } from './job/documents.ts'
import { securityViolation } from './job/security-level.ts'
import { neighbourhoodOf } from './neighbours/neighbourhood.ts'
import type { PlacementContext } from './state/context.ts'
import type { Inventory } from './state/inventory.ts'
import { portOfOtherJob } from './state/numbered-ports.ts'

interface Sources {
  readonly inventory: Inventory
  readonly context: Pick<PlacementContext, 'read' | 'versions' | 'present' | 'stateOf'>
  readonly now: Millis
}

/** The result is for a person. It assumes that all instances of the job have stopped. */
export function startObstacle(id: JobId, member: MemberId, sources: Sources): string | undefined {
  const { inventory, context } = sources
  const job = inventory.job(id)
  if (job === undefined) return undefined
  if (isMisplaced(job.spec, member, inventory.node(member)))
    return 'the node does not meet its constraints'
  if (isTooSmallFor(job.spec, inventory.node(member)))
    return 'the node is too small for its current version'
  const port = portOfOtherJob(job.spec, member, inventory)
  if (port !== undefined) return portIsTaken(port).message
  const none = new Occupancy(job.spec, (each) => inventory.node(each))
  const reason =
    securityViolation(job, context) ??
    missingDocument(job, context) ??
    neighbourhoodOf({ ...sources, job })?.refusalOf(member, none)
  return reason?.message
}
