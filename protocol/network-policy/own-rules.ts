/** Finds the jobs that have a `network` of their own. */
import type { ClusterView } from '../contract/view.ts'
import { byTerms } from '../placement/state/job-index.ts'
import { kinds } from '../records/kinds.ts'

/** It is the only term of the index. */
export const ownRulesTerm = 'network'

export const withOwnRules = byTerms(({ spec }) =>
  spec.network === undefined ? [] : [ownRulesTerm],
)

/** Whether anything in the cluster is under a policy. */
export function hasRestrictions(view: ClusterView): boolean {
  return (
    view.keys(kinds.isolation.prefix).length > 0 ||
    view.keys(kinds.networkPolicy.prefix).length > 0 ||
    view.index(withOwnRules).countWith(ownRulesTerm) > 0
  )
}
