/** The checks of a task, which say whether it is healthy. */
import {
  boolean,
  choice,
  described,
  dictionary,
  type Infer,
  integer,
  list,
  literal,
  object,
  optional,
  refine,
  type Schema,
  text,
  withDefault,
} from '../../base/schema.ts'
import { duration, durationMs } from './duration.ts'
import { shortName } from './job-id.ts'
import { argument } from './placeholder.ts'

const status = integer(100, 599)
const statusRange = text({
  max: 7,
  pattern: /^[1-5][0-9]{2}-[1-5][0-9]{2}$/,
  hint: 'must be a status, or a range such as 200-299',
})

const oneOrMoreStatuses: Schema<number | string> = {
  json: { title: 'status or range', anyOf: [status.json, statusRange.json] },
  read(value, path, issues) {
    const schema = typeof value === 'number' ? status : statusRange
    return schema.read(value, path, issues)
  },
}

const headerValue = text({
  max: 1024,
  pattern: /^[ -~]*$/,
  hint: 'must have printable ASCII characters only',
})

export const checkSchema = refine(
  object({
    type: described(
      'The kind of health check.',
      choice({
        http: 'the response matches `status` and `body`',
        tcp: 'the port accepts a connection and keeps it open',
        command: 'a command exits with 0',
        grpc: '`grpc.health.v1.Health/Check` returns `SERVING`',
        image: "the image's `HEALTHCHECK` command exits with 0, using this check's timing",
      }),
    ),
    // Fields without a default in the schema came later (see update.ts).
    for: described(
      'What the check controls. Default: both readiness and liveness.',
      optional(
        choice({
          startup:
            'delays the other checks until it passes once. The task restarts if it does not pass within `grace`',
          readiness: 'controls traffic, and never restarts the task',
          liveness: 'restarts the task, and does not affect traffic',
          service:
            'selects the instances that get service traffic, such as a database primary. The others stay healthy ' +
            'as standbys',
          alert:
            'reports a problem of the service, such as missing replicas. It affects neither traffic nor restarts',
        }),
      ),
    ),
    port: described(
      'The name of a port of this task or its network group. Required for `http`, `tcp` and `grpc`.',
      optional(shortName),
      'http',
    ),
    loopback: described(
      "Connects to 127.0.0.1 instead of the node's address, for a task on the host network.",
      optional(boolean()),
    ),
    path: described('The HTTP path.', withDefault(text({ min: 1, max: 2048 }), '/'), '/healthz'),
    method: described(
      'The HTTP method. Default: `GET`.',
      optional(literal('GET', 'HEAD', 'POST')),
      'HEAD',
    ),
    headers: described(
      'HTTP request headers, visible to anyone who can read the job.',
      optional(dictionary(headerValue, 32, /^[A-Za-z0-9_-]{1,64}$/)),
      { host: 'shop.example' },
    ),
    status: described(
      'The accepted HTTP status or range. Default: `200-399`.',
      optional(oneOrMoreStatuses),
      '200-299',
    ),
    body: described(
      'A string that must appear in the first 64 KiB of the HTTP response.',
      optional(text({ min: 1, max: 1024 })),
      '"status":"ok"',
    ),
    tls: described('Uses HTTPS, without verifying the certificate.', optional(boolean())),
    service: described(
      'The gRPC service to check. Default: the whole server.',
      optional(text({ max: 255 })),
      'shop.Cart',
    ),
    command: described(
      "The command of a `command` check. It runs in the task's container or directory.",
      optional(list(argument, 64, 1)),
      ['pg_isready', '-p', '{starling.port.db}'],
    ),
    interval: described(
      'The time between checks, at least `100ms`. A starting task is checked more often.',
      withDefault(duration, '5s'),
    ),
    delay: described(
      'The delay before the first check. It counts towards `grace`.',
      optional(duration),
      '10s',
    ),
    timeout: described('A check that takes longer fails.', withDefault(duration, '2s')),
    grace: described(
      'The startup period, in which failures are ignored until the check first passes. For the other checks, it ' +
        'begins once a `startup` check has passed. `update.healthyDeadline` still applies to a service.',
      withDefault(duration, '30s'),
    ),
    failures: described(
      'How many consecutive failures fail the check. The task then restarts, unless the check is for `readiness`, ' +
        '`service` or `alert`.',
      withDefault(integer(1, 100), 3),
    ),
  }),
  (value, path, complain) => {
    if (value.type === 'command' && !value.command) complain(`${path}.command`, 'is required')
    if (value.type === 'image') {
      for (const field of ['command', 'port'] as const)
        if (value[field])
          complain(`${path}.${field}`, 'must be left out: the image defines the health check')
    } else if (value.type !== 'command' && !value.port) complain(`${path}.port`, 'is required')
    if (durationMs(value.interval) < 100) complain(`${path}.interval`, 'must be at least 100ms')
    for (const [field, type] of onlyFor)
      if (value[field] !== undefined && value.type !== type)
        complain(`${path}.${field}`, `is only for a check of type ${type}`)
    if (value.method === 'HEAD' && value.body !== undefined)
      complain(`${path}.body`, 'cannot be used with HEAD, whose response has no body')
    const { from, to } = goodStatuses(value.status)
    if (from > to) complain(`${path}.status`, 'must begin with the smaller status')
  },
)

const onlyFor = [
  ['method', 'http'],
  ['headers', 'http'],
  ['status', 'http'],
  ['body', 'http'],
  ['tls', 'http'],
  ['service', 'grpc'],
] as const

/** The first and the last of the statuses that are good. */
export function goodStatuses(status: number | string = '200-399'): { from: number; to: number } {
  const [from = 0, to = from] = String(status).split('-').map(Number)
  return { from, to }
}

export type CheckSpec = Infer<typeof checkSchema>

export function hasAlertCheck({ checks }: { readonly checks: readonly CheckSpec[] }): boolean {
  return checks.some((check) => check.for === 'alert')
}

export function hasServiceCheck({ checks }: { readonly checks: readonly CheckSpec[] }): boolean {
  return checks.some((check) => check.for === 'service')
}
