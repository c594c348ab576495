/** The agent follows only the sharded services and jobs that its clients use, and marks the others in its table. */
import type { Demand } from '../../../tasks/services/resolver/resolution.ts'
import type { NameTable } from '../table.ts'

/** Resolves when the table has what can be learned about a service or a `jobKey`. Never rejects. */
export type LookUp = (subject: string) => Promise<void>

export function demandIn(
  { demands }: Pick<NameTable, 'demands'>,
  subject: string,
): Demand | undefined {
  return demands !== undefined && Object.hasOwn(demands, subject) ? demands[subject] : undefined
}
