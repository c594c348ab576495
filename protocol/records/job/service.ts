/** The names under which others find the ports of a job. */
import type { JobId } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import {
  boolean,
  choice,
  described,
  dictionary,
  type Infer,
  integer,
  list,
  object,
  optional,
  text,
  withDefault,
} from '../../base/schema.ts'
import type { JobSpec } from './job.ts'
import { folderOf } from './job-id.ts'
import { shortName } from './name.ts'
import type { TaskSpec } from './task.ts'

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
      'Only one folder can have it, and a token without host access only those from 30000 to 32767.',
    optional(integer(1024, 65_535)),
    30_080,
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
    'Words for those who look the service up. Starling itself does not use them.',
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
