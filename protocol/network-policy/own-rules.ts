/** Finds the jobs that have a `network` of their own. */
import { byTerms } from '../placement/state/job-index.ts'

/** It is the only term of the index. */
export const ownRulesTerm = 'network'

export const withOwnRules = byTerms(({ spec }) =>
  spec.network === undefined ? [] : [ownRulesTerm],
)
