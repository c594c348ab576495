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
      'What is checked.',
      choice({
        http: 'a request is answered with a good status, and with the wanted text',
        tcp: 'the port accepts a connection and keeps it open',
        command: 'a command exits with 0',
        grpc: 'the standard health service, `grpc.health.v1.Health/Check`, answers `SERVING`',
        image:
          "the command of the image's `HEALTHCHECK` exits with 0. The times are those of this check, and not those " +
          'of the image',
      }),
    ),
    // Fields without a default in the schema came later (see update.ts).
    for: described(
      'What the check decides. If it is left out, it decides about requests and restarts: the instance gets requests ' +
        'only while the check passes, and the task is restarted when it has failed.',
      optional(
        choice({
          startup:
            'whether a slow task is up. The other checks of the task begin when it has passed, and then it does not ' +
            'run again. The task is restarted if it has not passed when its `grace` is over',
          readiness:
            'whether the instance gets requests. The task is never restarted because of it',
          liveness: 'whether the task is restarted. It does not matter for requests',
          service:
            'whether the services of the job lead to this instance, as for the one instance of a database that takes ' +
            'writes. The others are as healthy, and stand by',
        }),
      ),
    ),
    port: described(
      'The name of the port that `http`, `tcp` and `grpc` connect to. They need it. It is one of this task, or of ' +
        'another one in its group.',
      optional(shortName),
      'http',
    ),
    loopback: described(
      "Whether it connects to 127.0.0.1, and not to the node's address. That is for a task in the network of its node.",
      optional(boolean()),
    ),
    path: described(
      'The path that `http` asks for.',
      withDefault(text({ min: 1, max: 2048 }), '/'),
      '/healthz',
    ),
    method: described(
      'The method of the request of `http`. If it is left out, it is `GET`.',
      optional(literal('GET', 'HEAD', 'POST')),
      'HEAD',
    ),
    headers: described(
      'Headers of the request of `http`. Everybody who may read the job sees them, so they are no place for secrets.',
      optional(dictionary(headerValue, 32, /^[A-Za-z0-9_-]{1,64}$/)),
      { host: 'shop.example' },
    ),
    status: described(
      'The good statuses of `http`: one, or a range. If it is left out, they are `200-399`.',
      optional(oneOrMoreStatuses),
      '200-299',
    ),
    body: described(
      'A text that has to be in the answer of `http`, within the first 64 KiB.',
      optional(text({ min: 1, max: 1024 })),
      '"status":"ok"',
    ),
    tls: described(
      'Whether `http` speaks HTTPS. Any certificate is accepted.',
      optional(boolean()),
    ),
    service: described(
      'The service that `grpc` asks about. If it is left out, the check is about the whole server.',
      optional(text({ max: 255 })),
      'shop.Cart',
    ),
    command: described(
      'The command of a `command` check. It runs where the task runs: in its container, or in its directory.',
      optional(list(argument, 64, 1)),
      ['pg_isready', '-p', '{starling.port.db}'],
    ),
    interval: described(
      'The time between two checks, at least `100ms`. While a task starts, it is checked more often.',
      withDefault(duration, '5s'),
    ),
    delay: described(
      'How long after the start of the task the check runs first. It is a part of `grace`.',
      optional(duration),
      '10s',
    ),
    timeout: described('A check that takes longer has failed.', withDefault(duration, '2s')),
    grace: described(
      'The time that the task has to start. Until then failures do not count, unless the check has passed before. ' +
        'After a `startup` check the time of the others begins when that has passed. A new instance of a service ' +
        'also has to be up within `update.healthyDeadline`.',
      withDefault(duration, '30s'),
    ),
    failures: described(
      'After this many failures in a row the check has failed. Then the task is restarted, unless the check is for ' +
        '`readiness` or `service`.',
      withDefault(integer(1, 100), 3),
    ),
  }),
  (value, path, complain) => {
    if (value.type === 'command' && !value.command) complain(`${path}.command`, 'is required')
    if (value.type === 'image') {
      for (const field of ['command', 'port'] as const)
        if (value[field])
          complain(`${path}.${field}`, 'must be left out: the image says what is checked')
    } else if (value.type !== 'command' && !value.port) complain(`${path}.port`, 'is required')
    if (durationMs(value.interval) < 100) complain(`${path}.interval`, 'must be at least 100ms')
    for (const [field, type] of onlyFor)
      if (value[field] !== undefined && value.type !== type)
        complain(`${path}.${field}`, `is only for a check of type ${type}`)
    if (value.method === 'HEAD' && value.body !== undefined)
      complain(`${path}.body`, 'is never in the answer to HEAD')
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
