/** Records that nothing urgent waits for. In a large cluster they share broadcasts, even if little else is written. */
import type { Broadcast } from '../contract/message.ts'
import { kindOf, kinds } from '../records/kinds.ts'

const backgroundKinds: ReadonlySet<unknown> = new Set([kinds.kept, kinds.proven])

/** Also true of a bare report of free capacity. */
export function isBackground({ records }: Broadcast): boolean {
  return records.every(({ key }) => backgroundKinds.has(kindOf(key)))
}
