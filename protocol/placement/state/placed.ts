/** An allocation together with the member that has it. */

import type { MemberId, Stamp } from '../../base/id.ts'
import { internedIfShared } from '../../base/interned.ts'
import { type AllocationBody, isEnded } from '../../records/allocation.ts'
import { noResources, type Resources } from '../../records/job/resources.ts'
import { kinds } from '../../records/kinds.ts'
import type { Written } from './context.ts'

export interface Placed {
  readonly member: MemberId
  /** The stamp of the allocation's record. */
  readonly stamp: Stamp
  readonly body: AllocationBody
  /** Only the holders of its job are sure to have the record. */
  readonly isSharded?: boolean
}

/** Records never change, so each is read once. In a simulator, members share what was read. */
const readOf = new WeakMap<Written, Placed>()
export function readPlaced(key: string, written: Written): Placed | undefined {
  const known = readOf.get(written)
  if (known !== undefined) return known
  const [member, id] = kinds.allocation.idsOf(key)
  const body = kinds.allocation.read(written.body)
  if (body === undefined || body.id !== id) return undefined
  const placed = {
    member: internedIfShared(member),
    stamp: written.stamp,
    body,
    ...(written.shard !== undefined && { isSharded: true }),
  }
  readOf.set(written, placed)
  return placed
}

export function keyOfPlaced({ member, body }: Placed): string {
  return kinds.allocation.key(member, body.id)
}

/** An allocation that is gone or has ended takes nothing. */
export function takenBy(placed: Placed | undefined): Resources {
  return placed === undefined || isEnded(placed.body.state) ? noResources : placed.body.resources
}
