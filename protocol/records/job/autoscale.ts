/** How the count of a service follows its load. All fields came later, so none has a default here (see update.ts). */
import type { Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import {
  described,
  type Infer,
  integer,
  join,
  list,
  object,
  optional,
  refine,
  text,
} from '../../base/schema.ts'
import { duration, durationMs } from './duration.ts'
import type { JobSpec } from './job.ts'
import { jobIdSchema } from './job-id.ts'
import { slotsWithAddress } from './service.ts'
import { secretReference } from './variable.ts'

type Complain = (path: string, message: string) => void

const least = integer(0, limits.slotsPerJob)
const most = integer(1, limits.slotsPerJob)
/** In thousandths, and times 10,000 instances, a load stays far below 2^53. */
const target = integer(1, 100_000_000)
const percent = integer(1, 100_000, 'percent: write 70 for 70%')

const sourceFields = {
  target: described('The target value per instance.', target, 20),
  service: described(
    'The service to query, including its folder.',
    optional(jobIdSchema),
    'shop/broker',
  ),
  port: described(
    'The port name, if the service has several.',
    optional(text({ min: 1, max: 63 })),
    'http',
  ),
  url: described(
    'A server to query instead of a service. The submitting token needs `--host-access`.',
    optional(
      text({
        max: 512,
        pattern: /^(https?|redis):\/\/[^\s@?#/]+(\/[^\s?#]*)?$/,
        hint: 'must be an http, https or redis URL, without a password or a query',
      }),
    ),
    'https://metrics.example.com',
  ),
  user: described('The user name.', optional(text({ min: 1, max: 256 })), 'monitor'),
  password: described(
    'The password secret. Without `user`, HTTP sends it as a bearer token.',
    optional(secretReference),
    { secret: 'shop/monitor' },
  ),
}

const queueFields = object({
  ...sourceFields,
  list: described('The key of a Redis list.', optional(text({ min: 1, max: 256 })), 'orders'),
  path: described(
    'An HTTP path that returns the length as a number or in JSON.',
    optional(text({ max: 512, pattern: /^\/[!-~]*$/, hint: 'must be a path such as /length' })),
    '/api/queues/%2F/orders',
  ),
  field: described(
    'The dotted path to the length in that JSON.',
    optional(text({ min: 1, max: 256 })),
    'messages',
  ),
})

const queueSchema = refine(queueFields, (queue, path, complain) => {
  if ((queue.list === undefined) === (queue.path === undefined))
    complain(path, 'must have one of list and path')
  if (queue.field !== undefined && queue.path === undefined)
    complain(join(path, 'field'), 'is only for a queue with a path')
  checkSource(queue, queue.list === undefined ? 'http' : 'redis', path, complain)
})

const queryFields = object({
  promql: described(
    'A query that returns one number. An empty result prevents scaling down.',
    text({ min: 1, max: 2048 }),
    'sum(kafka_consumergroup_lag)',
  ),
  ...sourceFields,
})

const querySchema = refine(queryFields, (query, path, complain) =>
  checkSource(query, 'http', path, complain),
)

function checkSource(
  { service, url }: Pick<Source, 'service' | 'url'>,
  scheme: string,
  path: string,
  complain: Complain,
): void {
  if ((service === undefined) === (url === undefined))
    complain(path, 'must have one of service and url')
  if (url !== undefined && !url.startsWith(scheme))
    complain(join(path, 'url'), `must begin with ${scheme}`)
}

const periodSchema = object({
  cron: described(
    'The start time, as a cron expression.',
    text({ min: 1, max: 256 }),
    '0 8 * * 1-5',
  ),
  for: described('How long the period lasts.', duration, '10h'),
  timezone: described(
    'The time zone of `cron`. Default: `UTC`.',
    optional(text({ min: 1, max: 64 })),
    'Europe/Berlin',
  ),
  min: described('The minimum count in this period.', optional(least), 5),
  max: described('The maximum count in this period.', optional(most), 50),
})

const instead = new Map(
  Object.entries({
    min: 'minReplicas minReplicaCount minScale',
    max: 'maxReplicas maxReplicaCount maxScale',
    cooldown: 'cooldownPeriod stabilizationWindowSeconds downAfter',
    'cpu, memory, requests, concurrency, queue or query': 'metrics triggers target rps',
  }).flatMap(([ours, others]) => others.split(' ').map((name) => [name, `write ${ours}`] as const)),
)

const fields = {
  min: described(
    'The minimum instance count. With 0, an idle job scales to zero and a request wakes it.',
    least,
    1,
  ),
  max: described('The maximum instance count.', most, 10),
  cpu: described(
    'The target average CPU usage, in percent of `resources.cpu`.',
    optional(percent),
    70,
  ),
  memory: described(
    'The target average memory usage, in percent of `resources.memory`.',
    optional(percent),
    80,
  ),
  requests: described(
    'The target requests per second per instance, counted at the ingress and virtual IPs.',
    optional(target),
    100,
  ),
  concurrency: described(
    'The target in-flight requests or open connections per instance.',
    optional(target),
    50,
  ),
  queue: described('Scales on a queue length from Redis or HTTP.', optional(queueSchema), {
    service: 'shop/redis',
    list: 'orders',
    target: 20,
  }),
  query: described('Scales on a Prometheus query.', optional(querySchema), {
    service: 'prometheus',
    promql: 'sum(kafka_consumergroup_lag)',
    target: 1000,
  }),
  upAfter: described(
    'How long the load must stay high before scaling up. Default: `3s`.',
    optional(duration),
    '30s',
  ),
  cooldown: described(
    'How long the load must stay low before scaling down. Default: `1m`.',
    optional(duration),
    '5m',
  ),
  wakeTimeout: described(
    'How long a request waits for an instance when `min` is 0. Default: `1m`.',
    optional(duration),
    '2m',
  ),
  schedules: described(
    'Periods that override `min` or `max`. If they overlap, the highest values win.',
    optional(list(periodSchema, 16)),
    [{ cron: '0 8 * * 1-5', for: '10h', min: 5 }],
  ),
}

export const autoscaleSchema = refine(object(fields, { instead }), (policy, path, complain) => {
  if (policy.min > policy.max) complain(join(path, 'max'), 'must not be less than min')
  policy.schedules?.forEach(({ min, max, for: lasts }, i) => {
    const at = join(path, `schedules[${i}]`)
    if ((min ?? max) === undefined) complain(at, 'must have min or max')
    else if ((min ?? policy.min) > (max ?? policy.max))
      complain(at, `must have a min that is at most its max: give it both`)
    if (durationMs(lasts) < 1000) complain(join(at, 'for'), 'must be at least 1s')
  })
})

export type AutoscaleSpec = Infer<typeof autoscaleSchema>
export type Period = Infer<typeof periodSchema>
export type QueueSource = Infer<typeof queueSchema>
export type QuerySource = Infer<typeof querySchema>
export type Source = QueueSource | QuerySource

export function checkAutoscale(
  job: Pick<JobSpec, 'autoscale' | 'type' | 'fixedCount' | 'slotAddresses' | 'services'>,
  path: string,
  complain: Complain,
): void {
  const { autoscale: policy, services } = job
  if (policy === undefined) return
  if (job.type !== 'service') complain(path, 'is only for a job with type: service')
  if (job.fixedCount !== undefined) complain(path, `cannot be used: ${job.fixedCount}`)
  if (job.slotAddresses && widestBounds(policy).max > slotsWithAddress)
    complain(join(path, 'max'), `must be at most ${slotsWithAddress} with slotAddresses`)
  if (services.length > 0) return
  for (const field of ['requests', 'concurrency'] as const)
    if (policy[field] !== undefined)
      complain(
        join(path, field),
        'needs a service, where the requests are counted: add one to services',
      )
  const hasTimes = policy.schedules?.some(({ min = 0 }) => min > 0)
  if (policy.min === 0 && sourcesOf(policy).length === 0 && !hasTimes)
    complain(
      join(path, 'min'),
      'must be at least 1, since nothing could wake the job: or give it a service, a queue, a query or a schedule',
    )
}

export interface Bounds {
  readonly min: number
  readonly max: number
}

/** The count is between these at any time. */
export function widestBounds({ min, max, schedules = [] }: AutoscaleSpec): Bounds {
  return {
    min: Math.min(min, ...schedules.map((each) => each.min ?? min)),
    max: Math.max(max, ...schedules.map((each) => each.max ?? max)),
  }
}

export function sourcesOf(policy: AutoscaleSpec | undefined): Source[] {
  return [policy?.queue, policy?.query].filter((each) => each !== undefined)
}

export function passwordsOf(policy: AutoscaleSpec | undefined): string[] {
  return sourcesOf(policy).flatMap(({ password }) => password?.secret ?? [])
}

/** How long a request waits for an instance. It is 0 for a job that never sleeps. */
export function wakeTimeoutMs(policy: AutoscaleSpec): Millis {
  return widestBounds(policy).min > 0 ? 0 : durationMs(policy.wakeTimeout ?? '1m')
}

/** Whether the proxies have to count what goes to the job. */
export function countsTraffic(policy: AutoscaleSpec): boolean {
  return (policy.requests ?? policy.concurrency) !== undefined || widestBounds(policy).min === 0
}
