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
  target: described('So much of it is for one instance.', target, 20),
  service: described(
    'The service of this cluster that is asked, with its folder.',
    optional(jobIdSchema),
    'shop/broker',
  ),
  port: described(
    'The name of the port, if the service has several.',
    optional(text({ min: 1, max: 63 })),
    'http',
  ),
  url: described(
    'A server that is asked in place of a service. A token needs `--host-access` for it.',
    optional(
      text({
        max: 512,
        pattern: /^(https?|redis):\/\/[^\s@?#/]+(\/[^\s?#]*)?$/,
        hint: 'must be a URL of http, https or redis, without a password or a query',
      }),
    ),
    'https://metrics.example.com',
  ),
  user: described('Who asks.', optional(text({ min: 1, max: 256 })), 'monitor'),
  password: described(
    'The secret with the password. HTTP gets it as a bearer token if there is no `user`.',
    optional(secretReference),
    { secret: 'shop/monitor' },
  ),
}

const queueFields = object({
  ...sourceFields,
  list: described(
    'The key of a list in Redis, whose length counts.',
    optional(text({ min: 1, max: 256 })),
    'orders',
  ),
  path: described(
    'A path of HTTP that answers with the length, as a number or in JSON.',
    optional(text({ max: 512, pattern: /^\/[!-~]*$/, hint: 'must be a path such as /length' })),
    '/api/queues/%2F/orders',
  ),
  field: described(
    'Where the length is in that JSON. Dots lead into objects and lists.',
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
    'The query. It has to give one number. While it gives none, no instance is stopped.',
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
  cron: described('When it begins, as in a crontab.', text({ min: 1, max: 256 }), '0 8 * * 1-5'),
  for: described('How long it lasts.', duration, '10h'),
  timezone: described(
    'The time zone of `cron`. If it is left out, it is `UTC`.',
    optional(text({ min: 1, max: 64 })),
    'Europe/Berlin',
  ),
  min: described('The fewest instances in that time.', optional(least), 5),
  max: described('The most instances in that time.', optional(most), 50),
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
    'The fewest instances. With 0 the last one stops when nobody uses it, and a request starts it again.',
    least,
    1,
  ),
  max: described('The most instances.', most, 10),
  cpu: described(
    'The instances are to use so many percent of their `resources.cpu`, on average.',
    optional(percent),
    70,
  ),
  memory: described('The same for `resources.memory`.', optional(percent), 80),
  requests: described(
    'So many requests a second are for one instance. The ingress and the addresses of services count them.',
    optional(target),
    100,
  ),
  concurrency: described(
    'So many requests that are under way, or open connections, are for one instance.',
    optional(target),
    50,
  ),
  queue: described('The length of a queue, in Redis or behind HTTP.', optional(queueSchema), {
    service: 'shop/redis',
    list: 'orders',
    target: 20,
  }),
  query: described('The result of a query to Prometheus.', optional(querySchema), {
    service: 'prometheus',
    promql: 'sum(kafka_consumergroup_lag)',
    target: 1000,
  }),
  upAfter: described(
    'Instances are added when there have been too few for so long. If it is left out, it is `3s`.',
    optional(duration),
    '30s',
  ),
  cooldown: described(
    'Instances are stopped when there have been too many for so long. If it is left out, it is `1m`.',
    optional(duration),
    '5m',
  ),
  wakeTimeout: described(
    'How long a request waits for an instance, where `min` is 0. If it is left out, it is `1m`.',
    optional(duration),
    '2m',
  ),
  schedules: described(
    'Times with another `min` or `max`. Where they overlap, the greatest numbers count.',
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
      complain(join(path, field), 'needs a service, at which they are counted: add one to services')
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
