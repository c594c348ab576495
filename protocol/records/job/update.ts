/** How a new version takes the place of the running one. */
import type { Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import {
  boolean,
  choice,
  described,
  integer,
  object,
  optional,
  type Schema,
  text,
  withDefault,
} from '../../base/schema.ts'
import { duration, durationMs } from './duration.ts'
import type { JobSpec } from './job.ts'

const slots = integer(0, limits.slotsPerJob)
const share = text({
  max: 4,
  pattern: /^(100|[1-9]?[0-9])%$/,
  hint: 'must be a number, or a share such as 90%',
})

const countOrShare: Schema<number | string> = {
  json: { title: 'integer or share', anyOf: [slots.json, share.json] },
  read(value, path, issues) {
    const schema = typeof value === 'number' ? slots : share
    return schema.read(value, path, issues)
  },
}

export const updateSchema = object({
  parallel: described(
    'How many instances are replaced at the same time.',
    withDefault(integer(1, 1000), 1),
  ),
  order: described(
    'What comes first when an instance is replaced.',
    withDefault(
      choice({
        'start-first':
          'the new one starts, and the old one stops when the new one has proved itself',
        'stop-first': 'the old one stops, so two of them never run at the same time',
        'stop-all-first':
          'the same, and no new one starts while any old one is being stopped. With `parallel` as high as ' +
          '`count`, two versions never run at the same time',
      }),
      'start-first',
    ),
  ),
  // Fields without a default in the schema came later. Agents that do not know them would refuse every job.
  minHealthyTime: described(
    'How long a new instance has to be healthy, without a restart, before it replaces another one. If it is left ' +
      'out, it is `10s`. Make it longer than a bad version takes to fail.',
    optional(duration),
    '30s',
  ),
  healthyDeadline: described(
    'How long a new instance may take until it has been healthy for `minHealthyTime`. If it takes longer, it has ' +
      'failed.',
    withDefault(duration, '5m'),
  ),
  minHealthy: described(
    'So many instances, or such a share of them, are always healthy while others are replaced, moved or preempted. ' +
      'If it is left out, all are, or `parallel` fewer where the old instance has to stop first: with ' +
      '`order: stop-first`, or with a fixed host port. Where there is no room for one more instance, the roll-out ' +
      'waits. A batch that leaves it out can be preempted as a whole.',
    optional(countOrShare),
    '80%',
  ),
  progressDeadline: described(
    'The new version has failed if no further instance has become healthy for this long. If it is left out, it is ' +
      '`10m`.',
    optional(duration),
    '20m',
  ),
  canary: described(
    'So many instances of a new version run next to the old ones, until somebody promotes it (`starling promote`). ' +
      'If it is left out, there are none. With the full `count` this is a blue/green deployment.',
    optional(slots),
    1,
  ),
  autoPromote: described(
    'Whether a new version is promoted by itself when all its canaries have been healthy for `minHealthyTime`. If ' +
      'it is left out, it is not.',
    optional(boolean()),
  ),
  autoRevert: described(
    'Whether the job goes back to the last healthy version when a new one has failed. If it is left out, it does.',
    optional(boolean()),
  ),
  rebalance: described(
    'Whether `starling rebalance` may move instances of the job. If it is left out, it may. A drain moves them anyway.',
    optional(boolean()),
    false,
  ),
  keepsTrying: described(
    'Whether a new version is tried until it works, as a first one is. It then never counts as failed, and no ' +
      'earlier version is started again. With `canary` this has no effect.',
    optional(boolean()),
  ),
})

export const minHealthyDefault = '10s'

/** With the default of 10 s, an allocation has to be healthy for at most 320 s. */
const doublingsMax = 5

/**
 * How long an allocation has to be healthy before it counts. Each failure of its slot in a row doubles that time
 * (placement/host/proof.ts). A batch proves itself by its end.
 */
export function minHealthyMs(
  { type, update }: Pick<JobSpec, 'type' | 'update'>,
  failures = 0,
): Millis {
  if (type === 'batch') return 0
  return (
    durationMs(update.minHealthyTime ?? minHealthyDefault) * 2 ** Math.min(failures, doublingsMax)
  )
}
