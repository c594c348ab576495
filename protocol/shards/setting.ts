/** The record that says how many nodes hold the allocations of a job. */
import type { Value } from '../base/value.ts'
import { kinds } from '../records/kinds.ts'
import { wholeCluster } from '../records/trust.ts'

export const shardsKey = kinds.shards.key(wholeCluster)

/** Undefined means all nodes. */
export function holdersIn(setting: { readonly body: Value } | undefined): number | undefined {
  return kinds.shards.read(setting?.body ?? null)?.holders ?? undefined
}
