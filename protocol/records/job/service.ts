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
import { accessSchema } from './route-access.ts'
import type { TaskSpec } from './task.ts'

const tlsSchema = refine(
  object({
    secret: described(
      'A secret with the PEM certificate, chain and key, or a Kubernetes Secret with `tls.crt` and `tls.key`. ' +
        'Without this or `acme`, the ingress uses its `--ingress-certificate`.',
      optional(jobIdSchema),
      'shop/certificate',
    ),
    acme: described(
      'Obtains and renews a certificate from the CA in `--ingress-acme`.',
      optional(boolean()),
      true,
    ),
    allowHttp: described(
      'Also serves plain HTTP, instead of redirecting it to HTTPS.',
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
    'The hostname to match. `*.example.com` matches one extra label. Default: all hosts without a route. A host ' +
      'belongs to the first folder that claims it.',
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
    'The path prefix: `/api` matches `/api/cart` but not `/apis`. The longest match wins. Default: `/`.',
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
  exact: described('Matches only the exact path.', optional(boolean()), true),
  stripPath: described(
    'Strips the path prefix, and sends it in the `X-Forwarded-Prefix` header.',
    optional(boolean()),
    true,
  ),
  weight: described(
    "This job's percentage of requests when several jobs share a host and path. Jobs without a weight share the " +
      'rest.',
    optional(integer(0, 100)),
    5,
  ),
  protocol: described(
    'The backend protocol. Clients may use either. Default: `http1`.',
    optional(
      choice({ http1: 'HTTP/1.1, including WebSockets', http2: 'cleartext HTTP/2, as for gRPC' }),
    ),
    'http2',
  ),
  timeout: described(
    'How long an instance may take to start its response. Default: `60s`.',
    optional(duration),
    '5m',
  ),
  maxBody: described(
    'The request body limit in MiB. Default: unlimited.',
    optional(integer(1, 1_048_576)),
    10,
  ),
  tls: described('Serves the host over HTTPS.', optional(tlsSchema), { acme: true }),
  access: described('Restricts who may use the route.', optional(accessSchema)),
  port: described(
    "Forwards this ingress port as TCP or UDP, following the service's port, instead of routing HTTP. It must be " +
      'in `--ingress-ports`, and belongs to the first folder that claims it.',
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

/** `starling up` gives this label to the jobs of a Compose stack. */
export const stackLabel = 'compose.project'

export const tagsMax = 64

export const aliasSchema = text({
  max: 253,
  pattern: /^[a-z0-9_-]{1,63}(\.[a-z0-9_-]{1,63})+$/,
  hint: 'must be a DNS name in lower case with a dot',
})

export const serviceSchema = object({
  name: described(
    'The service name. Several jobs in a folder may offer the same service.',
    text({
      min: 1,
      max: 63,
      pattern: /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/,
      hint: 'must be a DNS label',
    }),
    'web',
  ),
  port: described("The name of a task's port.", shortName, 'http'),
  meshPort: described(
    'Reaches instances that lack the named `port` at their own mesh IP. So a running job gets a new service ' +
      'port without a restart.',
    optional(
      object({
        number: described('The port in the container.', integer(1, 65_535), 8080),
        udp: described('Uses UDP instead of TCP.', optional(boolean()), true),
      }),
    ),
    { number: 8080 },
  ),
  listen: described(
    "The port on the service's virtual IP. The default is the `container` port, then 80 for a port named `http` or " +
      '443 for `https`, then the fixed `host` port. Without any of these, the service has no virtual IP.',
    optional(integer(1, 65_535)),
    5432,
  ),
  weight: described(
    "Each instance's relative share of connections when several jobs offer the service. Default: 1.",
    optional(integer(1, 65_535)),
    3,
  ),
  drainTimeout: described(
    'How long a stopping instance waits for open requests, at most its `stopGrace`. That is also the default. ' +
      'Of several services, the longest counts.',
    optional(duration),
    '5s',
  ),
  sessionAffinity: described(
    'Keeps a client on one instance. Default: least-connections load balancing.',
    optional(
      choice({
        'client-ip':
          'one source IP uses the same instance while it is healthy. All programs on a node count as one client',
      }),
    ),
    'client-ip',
  ),
  nodePort: described(
    'A TCP port for external clients, opened on the advertised address of every node that serves virtual IPs. Only ' +
      'one folder can use it. Teams and tokens without host access are limited to 30000 to 32767.',
    optional(integer(1024, 65_535)),
    30_080,
  ),
  routes: described(
    "Ingress routes to the job's healthy instances. Editing them restarts nothing.",
    optional(list(routeSchema, 16)),
    [{ host: 'shop.example.com', path: '/api' }],
  ),
  slot: described(
    'Sends traffic only to the instance with this index. Default: all instances.',
    optional(integer(0, limits.slotsPerJob)),
    0,
  ),
  revisions: described(
    'Sends traffic only to instances whose first task has one of these `revision` values. This can separate old ' +
      'and new instances during a rolling update.',
    optional(list(text({ max: 256 }), 16)),
    ['2026-12-18'],
  ),
  evenUnhealthy: described(
    'Also sends traffic to running instances that are unhealthy. In a Compose stack it does so only while none is ' +
      'healthy, and never from the ingress.',
    optional(boolean()),
  ),
  slotNames: described(
    "With `slotAddresses`, makes the service name resolve to the instances' virtual IPs, like a headless Service. " +
      'With `pg`, instance 0 of the service `db` is also `pg-0.db`, even when unhealthy.',
    optional(text({ min: 1, max: 63, pattern: /^[a-z0-9-]+$/, hint: 'must be a DNS label' })),
    'pg',
  ),
  hostname: described(
    'With `slotNames`, the DNS name of a single instance below its headless Kubernetes Service.',
    optional(text({ min: 1, max: 63, pattern: /^[a-z0-9-]+$/, hint: 'must be a DNS label' })),
    'primary',
  ),
  tags: described(
    'Tags for service discovery clients. The ingress reads those that start with `traefik.`. They can have the ' +
      'placeholders `slot`, `allocation`, `instance`, `node`, `port.NAME` and `label.NAME`.',
    withDefault(list(text({ min: 1, max: 512 }), tagsMax), []),
    ['v2'],
  ),
  aliases: described(
    "More DNS names with a dot, for the tasks of the job's folder. There they hide outside hosts of that name.",
    optional(list(aliasSchema, 16)),
    ['db.example.com'],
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

/** Returns the secrets that the job's routes name. */
export function secretsOfRoutes({ services }: Pick<JobSpec, 'services'>): string[] {
  return services.flatMap(({ routes = [] }) =>
    routes.flatMap(({ tls, access }) =>
      [tls?.secret ?? [], access?.basicAuth?.secret ?? []].flat(),
    ),
  )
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
  { port: name, listen, meshPort }: Pick<ServiceSpec, 'port' | 'listen' | 'meshPort'>,
): number | undefined {
  const port = tasks.flatMap(({ ports }) => ports).find((each) => each.name === name)
  return listen ?? port?.container ?? meshPort?.number ?? usualPorts[name] ?? port?.host
}

export function isUdp(
  tasks: readonly TaskSpec[],
  { port, meshPort }: Pick<ServiceSpec, 'port' | 'meshPort'>,
): boolean {
  if (meshPort?.udp) return true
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
