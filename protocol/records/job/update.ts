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
  hint: 'must be a number, or a percentage such as 90%',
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
    'How many instances are replaced at a time.',
    withDefault(integer(1, 1000), 1),
  ),
  order: described(
    'The order of replacement.',
    withDefault(
      choice({
        'start-first': 'the old instance stops once the new one is stable',
        'stop-first': 'the old instance stops first, so the two never overlap',
        'stop-all-first':
          'like `stop-first`, but no new instance starts while any old instance is stopping. If `parallel` equals ' +
          '`count`, versions never overlap',
      }),
      'start-first',
    ),
  ),
  // Fields without a default in the schema came later. Agents that do not know them would refuse every job.
  minHealthyTime: described(
    'How long a new instance must be healthy, without a restart, to be stable. Set it longer than a bad version ' +
      'takes to fail. Default: `10s`.',
    optional(duration),
    '30s',
  ),
  healthyDeadline: described(
    'A new instance fails if it is not stable within this time.',
    withDefault(duration, '5m'),
  ),
  readyDeadline: described(
    'The new version fails at once if one of its instances runs this long without ever passing its health checks. ' +
      'Pulls and downloads do not count. It applies only while there is a healthy version to return to.',
    optional(duration),
    '30s',
  ),
  minHealthy: described(
    'The number or percentage of instances that stay healthy during updates, moves and preemption. Default: all, ' +
      'or `parallel` fewer with `order: stop-first`, a fixed or stable host port, a volume or `singleton`. An ' +
      'update waits if there is no capacity for an extra instance. A batch job without it can be preempted ' +
      'entirely.',
    optional(countOrShare),
    '80%',
  ),
  progressDeadline: described(
    'The new version fails if no further instance becomes healthy for this long. Default: `10m`.',
    optional(duration),
    '20m',
  ),
  canary: described(
    'How many new instances run beside the old ones until `starling promote`. The full `count` gives a blue/green ' +
      'deployment. Default: 0.',
    optional(slots),
    1,
  ),
  autoPromote: described(
    'Promotes the new version once all canaries are stable. Default: false.',
    optional(boolean()),
  ),
  autoRevert: described(
    'Rolls back to the last healthy version if the new one fails. Default: true.',
    optional(boolean()),
  ),
  rebalance: described(
    'Lets `starling rebalance` move the instances. A drain moves them regardless. Default: true.',
    optional(boolean()),
    false,
  ),
  manual: described(
    'A new version replaces no running instance. An instance gets it when you stop that instance, or when it has to ' +
      'move or is lost. Nothing is rolled back. Default: false.',
    optional(boolean()),
    true,
  ),
  partition: described(
    'Only the instances from this index on get a new version. The others keep the last healthy one, also when they ' +
      'are replaced. Lower it to continue. Default: 0.',
    optional(slots),
    2,
  ),
  keepsTrying: described(
    'Retries a new version indefinitely, instead of failing it or rolling back. It is ignored with `canary`.',
    optional(boolean()),
  ),
})

export function checkUpdate(
  { type, update: { manual, partition, canary } }: Pick<JobSpec, 'type' | 'update'>,
  path: string,
  complain: (path: string, message: string) => void,
): void {
  if (manual && type === 'batch') complain(`${path}.manual`, 'is not for a batch job')
  if (partition && type !== 'service')
    complain(`${path}.partition`, 'is only for a job with type: service')
  if ([manual, partition, canary].filter(Boolean).length > 1)
    complain(path, 'may have only one of manual, partition and canary')
}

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
