/** Which nodes a job may run on, and which it would rather have. */
import {
  choice,
  described,
  type Infer,
  integer,
  object,
  optional,
  refine,
  text,
  withDefault,
} from '../../base/schema.ts'

const attribute = described(
  '`node.name`, `node.id`, `node.address`, `node.platform` (such as `linux/arm64`) or a node label.',
  text({ min: 1, max: 128 }),
  'label.zone',
)

export const constraintSchema = refine(
  object({
    attribute,
    operator: described(
      'The condition on the attribute.',
      choice({
        '=': 'equals `value`',
        '!=': 'does not equal `value`',
        like: 'matches `value`, a glob such as `eu-*|us-?`',
        unlike: 'does not match `value`',
        unique: 'is different for each instance',
        'max-per': 'is shared by at most `value` instances',
        cluster: 'is the same for all instances, and equals `value` if that is set',
        'group-by':
          'groups the nodes. No group gets a second instance until each has one. `value` is the expected number of ' +
          'groups',
      }),
    ),
    value: described(
      'Required for `=`, `!=`, `like`, `unlike` and `max-per`. Quote numbers.',
      optional(text({ max: 256 })),
      'eu-1',
    ),
  }),
  (value, path, complain) => {
    const needsValue =
      value.operator !== 'unique' && value.operator !== 'cluster' && value.operator !== 'group-by'
    if (needsValue && value.value === undefined) complain(`${path}.value`, 'is required')
    if (value.operator === 'max-per' && !/^[1-9][0-9]{0,5}$/.test(value.value ?? ''))
      complain(`${path}.value`, 'must be a number of at least 1')
    if (
      (value.operator === 'like' || value.operator === 'unlike') &&
      !isSafePattern(value.value ?? '')
    )
      complain(`${path}.value`, 'must be a pattern of literals, *, ? and |')
  },
)

/** `like` takes globs with alternatives. Regular expressions are not allowed, because some run for hours. */
function isSafePattern(pattern: string): boolean {
  return pattern.length <= 256 && /^[\w./:@ *?|-]*$/.test(pattern)
}

export const spreadSchema = object({ attribute })

export const affinitySchema = object({
  attribute,
  value: described('The preferred value.', text({ max: 256 }), 'ssd'),
  weight: described(
    'The strength of the preference. A negative weight avoids matching nodes. 100 outweighs the penalty for one ' +
      'instance of the job already on the node.',
    withDefault(integer(-100, 100), 50),
  ),
})

export type Constraint = Infer<typeof constraintSchema>
