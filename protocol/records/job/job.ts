/**
 * A job as its user writes it. This is the only definition. The type, the check of a submission with the path of each
 * wrong field, and the JSON Schema of the API all come from it. Each part of a job has a file of its own.
 */

import type { Stamp } from '../../base/id.ts'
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
  omittable,
  optional,
  refine,
  text,
  withDefault,
} from '../../base/schema.ts'
import { autoscaleSchema } from './autoscale.ts'
import { batchSchema } from './batch.ts'
import { affinitySchema, constraintSchema, spreadSchema } from './constraint.ts'
import { afterSchema, needsSchema } from './dependencies.ts'
import { duration } from './duration.ts'
import type { Images } from './images.ts'
import { jobIdSchema } from './job-id.ts'
import { type Parameters, parametersSchema, runSchema } from './parameters.ts'
import { part } from './part.ts'
import { checkReservations, reservationFields, withReservations } from './reservation.ts'
import { add, greatest, noResources, type Resources, takenByTask, withShare } from './resources.ts'
import { restartSchema } from './restart.ts'
import { isBeside, roleOf } from './role.ts'
import { scheduleSchema } from './schedule.ts'
import { serviceSchema, slotsWithAddress } from './service.ts'
import { checkDevices, gpuShareOf, taskSchema } from './task.ts'
import { updateSchema } from './update.ts'
import { checkVolumes, hasKeptVolumes, volumeSchema } from './volume.ts'

/** How many slots a job has. */
export const slotCount = integer(0, limits.slotsPerJob)

export const jobSchema = refine(
  part({
    id: described(
      'The name of the job. It may begin with folders: `shop/cart` is the job `cart` in the folder `shop`.',
      jobIdSchema,
      'shop/cart',
    ),
    type: described(
      'How the job runs.',
      withDefault(
        choice({
          service: 'its instances run until the job is stopped',
          batch: 'its instances run to their end',
          system: 'one instance runs on each node that the constraints allow',
        }),
        'service',
      ),
    ),
    count: described(
      'How many instances run. A batch is complete when so many of them have ended with success; each finds its ' +
        'number, from 0 on, in `$STARLING_SLOT`. Whoever changes a job and leaves this out keeps the count that it ' +
        'has, such as that of the last `starling scale`. It means nothing for a system job.',
      withDefault(slotCount, 1),
    ),
    autoscale: described(
      'Lets the count follow the load. `count` is then only its first value, and `starling scale` is refused.',
      optional(autoscaleSchema),
      { min: 1, max: 10, cpu: 70 },
    ),
    fixedCount: described(
      'Says what to do instead of `starling scale`, which is then refused. It is for programs that another number of ' +
        'instances would break. The job can still be submitted with another `count`.',
      optional(text({ min: 1, max: 256 })),
      'add a replica with the option replicas',
    ),
    priority: described(
      'While there is not enough room, jobs with a higher priority are placed first. After `starling preemption on` ' +
        'they also stop instances that have a lower one, as far as their `update.minHealthy` allows.',
      withDefault(integer(0, 100), 50),
    ),
    preempt: described('With false, nothing is ever stopped for this job.', optional(boolean())),
    labels: described(
      'Notes for you and your tools. Starling uses only those that begin with `package`, and its ingress those ' +
        'of Traefik and marathon-lb.',
      withDefault(dictionary(text({ max: 256 }), 64), {}),
      { team: 'checkout' },
    ),
    tasks: described(
      'The programs of one instance. They run on the same node, and at the same time unless they have a `role`. An ' +
        'instance of a batch has ended when all of them have, except those with `role: sidecar`.',
      list(taskSchema, limits.tasksPerJob, 1),
      [{ name: 'server', docker: { image: 'nginx:1.27' } }],
    ),
    volumes: described(
      'Directories that stay when an instance ends. A slot with one runs only where its volume is, and only one ' +
        'instance of a slot runs at a time.',
      optional(list(volumeSchema, limits.volumesPerJob)),
      [{ name: 'data', size: 10_240 }],
    ),
    ...reservationFields,
    singleton: described(
      'No slot of the job ever runs twice at once, not even while the network is cut or a machine does not answer. ' +
        'For that it runs only where more than half of all nodes can be reached, and if its node is lost it starts ' +
        'elsewhere after 45 s. `count: 1` alone promises none of this.',
      optional(boolean()),
      true,
    ),
    services: described(
      'Names under which others find the ports of healthy instances.',
      withDefault(list(serviceSchema, 32), []),
      [{ name: 'web', port: 'http' }],
    ),
    slotAddresses: described(
      'Gives each slot an IP address of its own, which stays while its instance moves: `{starling.address}` in an ' +
        'argument, `$STARLING_ADDRESS` in the environment, and `0.kafka.job.starling` in DNS. Each port is there by ' +
        `the number on which the program listens. Such a service has at most ${slotsWithAddress} instances.`,
      optional(boolean()),
      true,
    ),
    constraints: described(
      'What has to be true for a node to get an instance. All of them have to be. An instance moves if its node no ' +
        'longer fits, and the others stay.',
      withDefault(list(constraintSchema, 32), []),
      [{ attribute: 'label.zone', operator: '=', value: 'eu-1' }],
    ),
    spread: described(
      'The instances are spread evenly over the values of these attributes, as far as there is room.',
      withDefault(list(spreadSchema, 4), []),
      [{ attribute: 'label.zone' }],
    ),
    affinities: described(
      'Which nodes are better than others, if there is a choice.',
      withDefault(list(affinitySchema, 16), []),
      [{ attribute: 'label.disk', value: 'ssd' }],
    ),
    restart: described('What happens when a task fails.', omittable(restartSchema), {
      attempts: 0,
    }),
    batch: described('How a batch is worked off.', optional(batchSchema), {
      parallelism: 10,
      deadline: '2h',
    }),
    parameters: described(
      'A batch with parameters does not run by itself. Each `starling dispatch` starts a run of it. The job stays ' +
        'until it is deleted.',
      optional(parametersSchema),
      { required: ['date'] },
    ),
    schedule: described(
      'A batch with a schedule runs at its times. Each time is a run of its own. The job stays until it is deleted.',
      optional(scheduleSchema),
      { cron: '0 3 * * *', timezone: 'Europe/Berlin' },
    ),
    run: described(
      'What a run was given. `starling dispatch` writes it, and nobody else.',
      optional(runSchema),
      { job: 'backup', parameters: { date: '2026-12-18' } },
    ),
    needs: described(
      'Jobs that must have a healthy instance before this one begins. Later it does not depend on them.',
      optional(needsSchema),
      ['db'],
    ),
    after: described(
      'Batches that must have ended before this job begins.',
      optional(afterSchema),
      { jobs: ['import'] },
    ),
    firstStart: described(
      'How the instances of a new job begin. It means nothing once the job has been healthy, or if it has a volume ' +
        'that was in use. If it is left out, it is `together`.',
      optional(
        choice({
          together: 'at the same time',
          'slot-0-first': 'slot 0 begins alone, and the others once it has been healthy',
        }),
      ),
      'slot-0-first',
    ),
    update: described('How a new version replaces the running one.', omittable(updateSchema), {
      parallel: 2,
      minHealthyTime: '30s',
    }),
    onHeal: described(
      'While a cluster is cut in two, an instance can run on both sides. This is the one that stays.',
      withDefault(
        choice({
          'keep-original': 'the older one',
          'keep-replacement': 'the younger one',
          'longest-running': 'the one that has run for the longest time',
          'best-score': 'the one whose node is filled best',
        }),
        'keep-original',
      ),
    ),
    lostAfter: described(
      'How long a node has to be gone before its instances are started elsewhere.',
      withDefault(duration, '0s'),
    ),
  }),
  (job, path, complain) => {
    const names = new Set(job.tasks.map((task) => task.name))
    if (names.size < job.tasks.length) complain(join(path, 'tasks'), 'must have different names')
    checkRoles(job, path, complain)
    checkDevices(job.tasks, join(path, 'tasks'), complain)
    if (job.batch !== undefined && job.type !== 'batch')
      complain(join(path, 'batch'), 'is only for a job with type: batch')
    if (job.parameters !== undefined && job.type !== 'batch')
      complain(join(path, 'parameters'), 'is only for a job with type: batch')
    for (const field of ['needs', 'after'] as const)
      if (job[field] !== undefined && job.type === 'system')
        complain(join(path, field), 'is not for a system job, which each node starts by itself')
    if (job.slotAddresses && job.type !== 'service')
      complain(join(path, 'slotAddresses'), 'is only for a job with type: service')
    if (job.slotAddresses && job.count > slotsWithAddress)
      complain(join(path, 'count'), `must be at most ${slotsWithAddress} with slotAddresses`)
    job.tasks.forEach((task, i) => {
      const stable = task.ports.findIndex((port) => port.stable)
      if (stable >= 0 && job.type !== 'service')
        complain(join(path, `tasks[${i}].ports[${stable}].stable`), 'is only for a service')
    })
    if (job.firstStart !== undefined && job.type !== 'service')
      complain(join(path, 'firstStart'), 'is only for a job with type: service')
    if (job.singleton && (job.type === 'system' || hasOnlyRuns(job)))
      complain(join(path, 'singleton'), 'is only for services, and for batches without runs')
    if (job.schedule !== undefined) checkSchedulable(job, path, complain)
    const volumes = (job.volumes ?? []).map((volume) => volume.name)
    if (new Set(volumes).size < volumes.length)
      complain(join(path, 'volumes'), 'must have different names')
    checkVolumes(job, join(path, 'volumes'), complain)
    checkReservations(job, tasksResources(job), path, complain)
    if (hasOnlyRuns(job) && hasKeptVolumes(job))
      complain(
        join(path, 'volumes'),
        'must have keep: none, since each run is a job of its own: send results to a service with a volume',
      )
    const ports = job.tasks.flatMap((task) => task.ports.map((port) => port.name))
    if (new Set(ports).size < ports.length)
      complain(join(path, 'tasks'), 'must not use a port name twice')
    job.services.forEach((service, i) => {
      if (!ports.includes(service.port))
        complain(join(path, `services[${i}].port`), 'names no port of the tasks')
    })
  },
)

export type JobSpec = Infer<typeof jobSchema>

function checkRoles(
  job: Pick<JobSpec, 'tasks' | 'volumes'>,
  path: string,
  complain: (path: string, message: string) => void,
): void {
  if (!job.tasks.some((task) => roleOf(task) === 'main'))
    complain(join(path, 'tasks'), 'must have a main task: one without a role')
  const prepares = job.tasks.findIndex(({ role }) => role === 'prepare')
  if (prepares >= 0 && !hasKeptVolumes(job))
    complain(
      join(path, `tasks[${prepares}].role`),
      'needs a volume that stays: add one to `volumes`, or write `init` for what every new instance needs',
    )
}

function checkSchedulable(
  { type, parameters }: { readonly type: string; readonly parameters?: Parameters | undefined },
  path: string,
  complain: (path: string, message: string) => void,
): void {
  if (type !== 'batch') complain(join(path, 'schedule'), 'is only for a job with type: batch')
  if ((parameters?.required ?? []).length > 0 || parameters?.payload === 'required')
    complain(join(path, 'parameters'), 'must all be optional: nobody gives them to a scheduled run')
}

/** A job with parameters or a schedule runs nothing itself. Only its runs do. */
export function hasOnlyRuns({
  parameters,
  schedule,
}: Partial<Pick<JobSpec, 'parameters' | 'schedule'>>): boolean {
  return parameters !== undefined || schedule !== undefined
}

/** The body of the record with the spec of a job. */
export interface JobBody {
  /** The previous generation + 1. Concurrent edits can have the same one, so a version has a fingerprint, too. */
  generation: number
  /**
   * When the job was first submitted, or submitted again after it had been deleted. Older allocations are not part of
   * it.
   */
  born: Stamp
  /** Instances that are older than this are replaced, although nothing else has changed. */
  restarted?: Stamp
  spec: JobSpec
  /**
   * The hash of what runs in a slot, if this version has it from an earlier one whose type and tasks are the same.
   * Otherwise it is computed from the spec.
   */
  runs?: string
  /** Left out if no tag was resolved to a digest. */
  images?: Images
  /** The version that was healthy before, if somebody has gone back to it with this one. */
  returnsTo?: string
  /** By name: the addresses that are not the hash of the name (discovery/service-addresses.ts). */
  addresses?: { [name: string]: string }
  /** By host or port of its routes: since when its folder has asked for that (routing/claims.ts). */
  claims?: { [place: string]: Stamp }
}

/**
 * What the tasks of one slot take together. What runs before and after the main tasks takes their room, but the files
 * of all tasks stay until the instance is forgotten.
 */
function tasksResources({ tasks }: Pick<JobSpec, 'tasks'>): Resources {
  const sum = (of: JobSpec['tasks']) =>
    of.reduce((total, task) => add(total, takenByTask(task.resources)), noResources)
  const alone = tasks.filter((task) => !isBeside(task))
  if (alone.length === 0) return withShare(sum(tasks), gpuShareOf(tasks))
  const most = alone.map((task) => sum([task])).reduce(greatest, sum(tasks.filter(isBeside)))
  return withShare({ ...most, disk: sum(tasks).disk }, gpuShareOf(tasks))
}

/** What one slot takes of the free room of its node. */
export function slotResources(spec: Pick<JobSpec, 'tasks' | 'reservation' | 'reserved'>) {
  return withReservations(tasksResources(spec), spec)
}

/** The host ports that one slot asks for by number. */
export function fixedPorts(spec: JobSpec): number[] {
  const own = spec.tasks.flatMap((task) => task.ports.flatMap(({ host }) => host ?? []))
  return own.concat(spec.reservation?.ports ?? [])
}

/** The names of the ports whose numbers stay with the slot. */
export function stablePortNames({ tasks }: JobSpec): string[] {
  return tasks.flatMap(({ ports }) => ports.flatMap(({ name, stable }) => (stable ? [name] : [])))
}

/** The body of a command that scales a job. */
export const countSchema = object({ count: slotCount })
