/** The names under which others find the ports of a job, and the routes that lead there from outside. */
import type { JobId } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import {
  boolean,
  choice,
  described,
  dictionary,
  type Infer,
  integer,
  join,
  list,
  object,
  optional,
  refine,
  text,
  withDefault,
} from '../../base/schema.ts'
import { duration, durationMs } from './duration.ts'
import type { JobSpec } from './job.ts'
import { folderOf, jobIdSchema, shortName } from './job-id.ts'
import type { TaskSpec } from './task.ts'

const tlsSchema = refine(
  object({
    secret: described(
      'The secret with the certificate, its chain and its key, all in PEM. A Secret of Kubernetes with `tls.crt` and ' +
        '`tls.key` will do, too. Without this and `acme` the ingress shows that of its `--ingress-certificate`.',
      optional(jobIdSchema),
      'shop/certificate',
    ),
    acme: described(
      'The ingress gets a certificate from the authority of its `--ingress-acme`, and renews it.',
      optional(boolean()),
      true,
    ),
    allowHttp: described(
      'Requests without TLS are served as well. If it is left out, they are redirected.',
      optional(boolean()),
      true,
    ),
  }),
  ({ secret, acme }, path, complain) => {
    if (acme && secret !== undefined)
      complain(join(path, 'acme'), 'cannot be used with a secret: leave one out')
  },
)

const routeFields = object({
  host: described(
    'The host that requests name. `*.example.com` stands for all that have one more label. If it is left out, the ' +
      'route is for all hosts without a route. A host belongs to the folder that has named it first.',
    optional(
      text({
        min: 1,
        max: 253,
        pattern: /^(\*\.)?[a-z0-9]+((\.|-+)[a-z0-9]+)*$/,
        hint: 'must be a name in lower case without a port, such as shop.example.com or *.example.com',
      }),
    ),
    'shop.example.com',
  ),
  path: described(
    'The route is for this path and all below it: `/api` is for `/api/cart`, and not for `/apis`. The longest one ' +
      'that fits counts. If it is left out, it is `/`.',
    optional(
      text({
        min: 1,
        max: 256,
        pattern: /^\/$|^(\/[\w.~@:=-]+)+\/?$/,
        hint: 'must be a path such as /api/v1, of letters, digits and . _ ~ @ : = -',
      }),
    ),
    '/api',
  ),
  exact: described(
    'The route is for the path itself, and for nothing below it.',
    optional(boolean()),
    true,
  ),
  stripPath: described(
    'The instance gets `/cart` for `/api/cart`, and `/api` in the header `X-Forwarded-Prefix`.',
    optional(boolean()),
    true,
  ),
  weight: described(
    'The percentage of the requests that this job gets, where several jobs have the same host and path. Those ' +
      'without a weight share the rest.',
    optional(integer(0, 100)),
    5,
  ),
  protocol: described(
    'What the instances speak. Clients may speak either. If it is left out, it is `http1`.',
    optional(
      choice({ http1: 'HTTP/1.1, also with WebSockets', http2: 'HTTP/2 without TLS, as for gRPC' }),
    ),
    'http2',
  ),
  timeout: described(
    'How long an instance may take to begin its answer. If it is left out, it is `60s`.',
    optional(duration),
    '5m',
  ),
  maxBody: described(
    'The MiB that the body of a request may have. If it is left out, there is no limit.',
    optional(integer(1, 1_048_576)),
    10,
  ),
  tls: described('The host is served with TLS.', optional(tlsSchema), { acme: true }),
  port: described(
    'In place of HTTP: the ingress passes on all that comes to this port, by TCP or UDP as the port of the service ' +
      'says. It has to be among its `--ingress-ports`, and belongs to the folder that has named it first.',
    optional(integer(1024, 65_535)),
    5432,
  ),
})

export const routeSchema = refine(routeFields, (route, path, complain) => {
  const { port, weight: _, ...ofHttp } = route
  for (const field of port === undefined ? [] : Object.keys(ofHttp))
    complain(join(path, field), 'is for HTTP, so leave it out of a route with a port')
  if (route.tls?.acme && !/^[^*]{1,64}$/.test(route.host ?? ''))
    complain(
      join(path, 'tls.acme'),
      'needs a host of at most 64 characters without *: name one, or give a secret',
    )
  const timeoutMs = durationMs(route.timeout ?? '1s')
  if (timeoutMs === 0 || timeoutMs > 86_400_000)
    complain(join(path, 'timeout'), 'must be from 1ms to 24h')
})

export type RouteSpec = Infer<typeof routeSchema>

export const serviceSchema = object({
  name: described(
    'The name of the service. Several jobs of a folder may offer the same one.',
    text({
      min: 1,
      max: 63,
      pattern: /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/,
      hint: 'must be a DNS label',
    }),
    'web',
  ),
  port: described('The name of a port of one of the tasks.', shortName, 'http'),
  listen: described(
    'The port at the address of the service, which stays while instances move. If it is left out, it is the ' +
      '`container` port; else 80 for a port called `http`, and 443 for `https`; else the fixed `host` port. Without ' +
      'any of these the service has no address.',
    optional(integer(1, 65_535)),
    5432,
  ),
  weight: described(
    'How many connections each instance gets beside those of other jobs that offer the same service: one with 3 ' +
      'gets three times as many as one with 1, which is the default.',
    optional(integer(1, 65_535)),
    3,
  ),
  sessionAffinity: described(
    'Whether a client keeps its instance. If it is left out, each connection goes to the instance that has the fewest.',
    optional(
      choice({
        'client-ip':
          'connections from one address go to the same instance while that is healthy. The programs of one node ' +
          'count as one client',
      }),
    ),
    'client-ip',
  ),
  nodePort: described(
    'A port for TCP at which each node takes connections for the service, for clients outside of the cluster. It is ' +
      'open at the address at which other nodes reach the node, if that serves the addresses of services. ' +
      'Only one folder can have it, and a team or a token without host access only those from 30000 to 32767.',
    optional(integer(1024, 65_535)),
    30_080,
  ),
  routes: described(
    'The ingress routes to the healthy instances of this job. An edit restarts nothing.',
    optional(list(routeSchema, 16)),
    [{ host: 'shop.example.com', path: '/api' }],
  ),
  slot: described(
    'The one slot to which the service leads. If it is left out, it leads to all.',
    optional(integer(0, limits.slotsPerJob)),
    0,
  ),
  revisions: described(
    'The service leads only to instances whose first task has one of these as its `revision`. So during a roll-out ' +
      'one service can have the old instances and another the new ones.',
    optional(list(text({ max: 256 }), 16)),
    ['2026-12-18'],
  ),
  evenUnhealthy: described(
    'Whether the service also leads to instances that run and are not healthy.',
    optional(boolean()),
  ),
  slotNames: described(
    'For a job with `slotAddresses`: in DNS the name of the service has the addresses of its slots, and not its own. ' +
      'With `slotNames: pg`, slot 0 of the service `db` is also `pg-0.db`, healthy or not.',
    optional(text({ min: 1, max: 63, pattern: /^[a-z0-9-]+$/, hint: 'must be a DNS label' })),
    'pg',
  ),
  tags: described(
    'Words for those who look the service up. The ingress reads those that begin with `traefik.`.',
    withDefault(list(text({ min: 1, max: 63 }), 16), []),
    ['v2'],
  ),
})

export type ServiceSpec = Infer<typeof serviceSchema>

/** Whether the service is meant for the instance. That need not be healthy, nor have the port. */
export function leadsTo(
  { slot, revisions }: ServiceSpec,
  instance: { readonly slot: number; readonly revision?: string | undefined },
): boolean {
  return (
    (slot ?? instance.slot) === instance.slot &&
    (revisions?.includes(instance.revision ?? '') ?? true)
  )
}

/** Returns the secrets that the routes of the job name. */
export function certificatesOf({ services }: Pick<JobSpec, 'services'>): string[] {
  return services.flatMap(({ routes = [] }) => routes.flatMap(({ tls }) => tls?.secret ?? []))
}

/** So many slots of a job can have addresses of their own. */
export const slotsWithAddress = 256

/** By name: the addresses of a job that are not the hash of the name. It has up to 32 services, a folder and slots. */
export const serviceAddresses = dictionary(
  text({
    max: 15,
    pattern: /^10\.(9[6-9]|10\d|11[01])(\.\d{1,3}){2}$/,
    hint: 'must be in 10.96.0.0/12',
  }),
  64,
)

const usualPorts: { readonly [name: string]: number } = { http: 80, https: 443 }

/** The port at the address of the service, or undefined if the service has no address. */
export function listenPortOf(
  tasks: readonly TaskSpec[],
  { port: name, listen }: Pick<ServiceSpec, 'port' | 'listen'>,
): number | undefined {
  const port = tasks.flatMap(({ ports }) => ports).find((each) => each.name === name)
  return listen ?? port?.container ?? usualPorts[name] ?? port?.host
}

export function isUdp(tasks: readonly TaskSpec[], { port }: Pick<ServiceSpec, 'port'>): boolean {
  return tasks.some(({ ports }) =>
    ports.some((each) => each.name === port && each.protocol === 'udp'),
  )
}

/** A port at the address of a slot, by the name that the job gives to it. */
export interface PortOfSlot {
  readonly listen: number
  readonly name: string
}

/**
 * Returns the ports at the address of a slot. Each is there by the number on which the program itself listens, as if
 * the slot were a machine, and those of services by `listen` as well. `ports` are the host ports.
 */
export function portsOfSlot(
  { tasks, services }: Pick<JobSpec, 'tasks' | 'services'>,
  ports: { readonly [name: string]: number },
): PortOfSlot[] {
  const ofServices = services.map((each) => [listenPortOf(tasks, each), each.port] as const)
  const own = tasks.flatMap((task) =>
    task.ports.map((port) => [portInside(task, port) ?? ports[port.name], port.name] as const),
  )
  const found = new Map([...ofServices, ...own].filter(([, name]) => ports[name] !== undefined))
  return [...found].flatMap(([listen, name]) => (listen === undefined ? [] : [{ listen, name }]))
}

/** The number that the port has in a container with a network of its own. */
export function portInside(
  { docker }: Pick<TaskSpec, 'docker'>,
  { container }: Pick<TaskSpec['ports'][number], 'container'>,
): number | undefined {
  return docker?.network === 'bridge' || docker?.network === 'group' ? container : undefined
}

/** The name of a service in the whole cluster: the `db` of the job `shop/cart` is `shop/db`. */
export function serviceIn(job: JobId, name: string): string {
  const folder = folderOf(job)
  return folder === '' ? name : `${folder}/${name}`
}
