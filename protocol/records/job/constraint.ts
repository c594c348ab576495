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
  'What to look at: `node.name`, `node.id`, `node.address`, or a label of the nodes, such as `label.zone`.',
  text({ min: 1, max: 128 }),
  'label.zone',
)

export const constraintSchema = refine(
  object({
    attribute,
    operator: described(
      'What has to be true of it.',
      choice({
        '=': 'it is `value`',
        '!=': 'it is not `value`',
        like: 'it matches `value`, a pattern such as `eu-*|us-?`',
        unlike: 'it does not match `value`',
        unique: 'each instance has another one',
        'max-per': 'at most `value` instances have the same one',
        cluster: 'all instances have the same one; with a `value`, that one',
        'group-by':
          'no group of nodes with the same one gets its second instance before each has its first; `value` says how ' +
          'many groups there must be for that',
      }),
    ),
    value: described(
      'A text, in quotes if it is a number. `=`, `!=`, `like`, `unlike` and `max-per` need it.',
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
  value: described('The value that the preferred nodes have.', text({ max: 256 }), 'ssd'),
  weight: described(
    'How much it counts. Below 0, such nodes are avoided. 100 counts more than an instance of the job on the node.',
    withDefault(integer(-100, 100), 50),
  ),
})

export type Constraint = Infer<typeof constraintSchema>
