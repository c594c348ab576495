/** Affinity and anti-affinity between the instances of jobs in one folder. */

import { limits } from '../../base/limits.ts'
import {
  choice,
  described,
  dictionary,
  type Infer,
  integer,
  join,
  object,
  optional,
  refine,
  text,
  withDefault,
} from '../../base/schema.ts'
import { requirementsSchema } from './network.ts'

export const neighbourRuleSchema = refine(
  object({
    keep: described(
      'Where a new instance goes, relative to the instances of the selected jobs.',
      choice({
        apart:
          'to a domain that has none. If required, it also keeps them out of the domains of this job',
        together:
          'to a domain that has one. A job that selects itself may start the first one anywhere',
        spread: 'to a domain that has the fewest, within `maxSkew`',
      }),
    ),
    labels: described(
      'Selects the jobs of the same folder that have all of these labels, including this job. The label ' +
        '`starling/job` is the name of a job without its folder.',
      optional(dictionary(text({ max: 256 }), 64)),
      { cluster: 'orders' },
    ),
    match: described('Selects them by conditions on their labels.', optional(requirementsSchema), [
      { key: 'tier', operator: 'in', values: ['web', 'api'] },
    ]),
    attribute: described(
      'Nodes with the same value of this attribute are one domain, as with `label.zone`.',
      withDefault(text({ min: 1, max: 128 }), 'node.id'),
    ),
    weight: described(
      'Makes the rule a preference of this strength. Without it, the rule is required.',
      optional(integer(1, 100)),
      50,
    ),
    maxSkew: described(
      'For a required `spread`: the largest difference to the emptiest domain. Default: 1.',
      optional(integer(1, limits.slotsPerJob)),
      2,
    ),
  }),
  ({ keep, labels, match, weight, maxSkew }, path, complain) => {
    if (labels === undefined && match === undefined) complain(path, 'must have labels or match')
    if (maxSkew !== undefined && (keep !== 'spread' || weight !== undefined))
      complain(join(path, 'maxSkew'), 'is only for keep: spread without a weight')
  },
)

export type NeighbourRule = Infer<typeof neighbourRuleSchema>

/** Such a rule also binds the jobs that it selects. */
export function excludes({ keep, weight }: NeighbourRule): boolean {
  return keep === 'apart' && weight === undefined
}
