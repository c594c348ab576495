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
  vouchable,
  withDefault,
} from '../../base/schema.ts'
import { autoscaleSchema } from './autoscale.ts'
import { batchSchema } from './batch.ts'
import { affinitySchema, constraintSchema, spreadSchema } from './constraint.ts'
import { afterSchema, needsSchema } from './dependencies.ts'
import { duration } from './duration.ts'
import { checkHandoff } from './handoff.ts'
import type { Images } from './images.ts'
import { jobIdSchema } from './job-id.ts'
import { neighbourRuleSchema } from './neighbours.ts'
import { networkRulesSchema } from './network.ts'
import { type Parameters, parametersSchema, runSchema } from './parameters.ts'
import { part } from './part.ts'
import { checkReservations, reservationFields, withReservations } from './reservation.ts'
import { add, greatest, noResources, type Resources, takenByTask, withShare } from './resources.ts'
import { restartSchema } from './restart.ts'
import { isBeside, roleOf } from './role.ts'
import { scheduleSchema } from './schedule.ts'
import { serviceSchema, slotsWithAddress } from './service.ts'
import { checkDevices, gpuShareOf, taskSchema } from './task.ts'
import { checkUpdate, updateSchema } from './update.ts'
import { checkVolumes, hasKeptVolumes, volumeSchema } from './volume.ts'

/** How many slots a job has. */
export const slotCount = integer(0, limits.slotsPerJob)

export const jobSchema = refine(
  part({
    id: described(
      'The job name, optionally prefixed with folders (nested namespaces).',
      jobIdSchema,
      'shop/cart',
    ),
    type: described(
      'How the job runs.',
      withDefault(
        choice({
          service: 'instances run until the job is stopped',
          batch: 'instances run to completion',
          system: 'one instance runs on each node that matches the constraints',
        }),
        'service',
      ),
    ),
    count: described(
      'The number of instances. Each has an index from 0, called its slot, in `$STARLING_SLOT`. A batch job ' +
        'completes when this many have succeeded. An update that omits it keeps the current count. System jobs ' +
        'ignore it.',
      withDefault(slotCount, 1),
    ),
    autoscale: described(
      'Scales the job with its load. `count` is then only the initial value, and `starling scale` is rejected.',
      optional(autoscaleSchema),
      { min: 1, max: 10, cpu: 70 },
    ),
    fixedCount: described(
      'Rejects `starling scale` with this message, for programs that scaling would break. You can still submit a ' +
        'different `count`.',
      optional(text({ min: 1, max: 256 })),
      'add a replica with the option replicas',
    ),
    priority: described(
      'Higher-priority jobs are placed first when capacity is short. After `starling preemption on`, they also ' +
        "preempt lower-priority instances, subject to those jobs' `update.minHealthy`.",
      withDefault(integer(0, 100), 50),
    ),
    preempt: described('If false, this job never preempts others.', optional(boolean())),
    labels: described(
      'Free-form metadata. Starling reads only labels that start with `package`, and the ingress reads Traefik and ' +
        'marathon-lb labels.',
      withDefault(dictionary(text({ max: 256 }), 64), {}),
      { team: 'checkout' },
    ),
    values: described(
      "Texts for the files in a container's `directories`. An edit updates the files, and restarts nothing.",
      optional(dictionary(text({ max: 16_384 }), 64)),
      { mode: 'read-only' },
    ),
    tasks: described(
      'The processes and containers of one instance. They share a node, and run concurrently unless they have a ' +
        '`role`. A batch instance finishes when all but its sidecars have exited.',
      list(taskSchema, limits.tasksPerJob, 1),
      [{ name: 'server', docker: { image: 'nginx:1.27' } }],
    ),
    volumes: described(
      'Persistent volumes. An instance runs only on the node that has its volume, and never overlaps with its ' +
        'replacement.',
      optional(list(volumeSchema, limits.volumesPerJob)),
      [{ name: 'data', size: 10_240 }],
    ),
    ...reservationFields,
    singleton: described(
      'Guarantees at most one running instance per index, even during a network partition or node failure. It ' +
        'needs a quorum of nodes, and fails over after 45 s. `count: 1` alone does not guarantee this.',
      optional(boolean()),
      true,
    ),
    services: described(
      'Service discovery names for the ports of healthy instances.',
      withDefault(list(serviceSchema, 32), []),
      [{ name: 'web', port: 'http' }],
    ),
    slotAddresses: described(
      'Gives each instance index a virtual IP that follows it across nodes: `{starling.address}`, ' +
        '`$STARLING_ADDRESS`, or `0.kafka.job.starling` in DNS. It exposes the port numbers that the program listens ' +
        `on. The limit is ${slotsWithAddress} instances.`,
      optional(boolean()),
      true,
    ),
    network: described(
      'A network policy for this job. It needs the mesh. Editing it restarts only instances that have no address of ' +
        'their own yet.',
      optional(networkRulesSchema),
      { ingress: [{ peers: [{ labels: { tier: 'web' } }] }] },
    ),
    constraints: described(
      'Conditions that a node must all meet. An instance moves if its node stops matching.',
      withDefault(list(constraintSchema, 32), []),
      [{ attribute: 'label.zone', operator: '=', value: 'eu-1' }],
    ),
    spread: described(
      'Spreads instances evenly across the values of these node attributes, as capacity allows.',
      withDefault(list(spreadSchema, 4), []),
      [{ attribute: 'label.zone' }],
    ),
    affinities: described(
      'Soft preferences for nodes.',
      withDefault(list(affinitySchema, 16), []),
      [{ attribute: 'label.disk', value: 'ssd' }],
    ),
    neighbours: described(
      'Affinity and anti-affinity to other jobs. They apply when an instance is placed, and move none that runs.',
      optional(list(neighbourRuleSchema, 16, 1)),
      [{ keep: 'apart', labels: { cluster: 'orders' } }],
    ),
    restart: described('The restart policy for failed tasks.', omittable(restartSchema), {
      attempts: 0,
    }),
    batch: described('Settings for batch jobs.', optional(batchSchema), {
      parallelism: 10,
      deadline: '2h',
    }),
    parameters: described(
      'Makes a batch job run only on `starling dispatch`. The job stays until it is deleted.',
      optional(parametersSchema),
      { required: ['date'] },
    ),
    schedule: described(
      'Makes a batch job a cron job, which starts a separate run each time. The job stays until it is deleted.',
      optional(scheduleSchema),
      { cron: '0 3 * * *', timezone: 'Europe/Berlin' },
    ),
    run: described(
      'The inputs of a dispatched run. Only `starling dispatch` sets this.',
      optional(runSchema),
      { job: 'backup', parameters: { date: '2026-12-18' } },
    ),
    needs: described(
      'Jobs that must have a healthy instance before this job first starts. A name without a folder means the ' +
        'top-level job, or else the job in the same folder if that exists at submission.',
      optional(needsSchema),
      ['db'],
    ),
    after: described('Batch jobs that must finish before this job starts.', optional(afterSchema), {
      jobs: ['import'],
    }),
    firstStart: described(
      "The start order of a new job's instances. It is ignored once the job has been healthy, or if it has a " +
        'previously used volume. Default: `together`.',
      optional(
        choice({
          together: 'all start at once',
          'slot-0-first': 'instance 0 starts alone, and the others follow once it has been healthy',
        }),
      ),
      'slot-0-first',
    ),
    update: described('The rolling update strategy.', omittable(updateSchema), {
      parallel: 2,
      minHealthyTime: '30s',
    }),
    onHeal: described(
      'Which duplicate of an instance is kept when a network partition heals.',
      withDefault(
        choice({
          'keep-original': 'the older instance',
          'keep-replacement': 'the newer instance',
          'longest-running': 'the instance that has run longest',
          'best-score': 'the instance on the best-packed node',
        }),
        'keep-original',
      ),
    ),
    lostAfter: described(
      'How long a node must be down before its instances are rescheduled.',
      withDefault(duration, '0s'),
    ),
  }),
  (job, path, complain) => {
    const names = new Set(job.tasks.map((task) => task.name))
    if (names.size < job.tasks.length) complain(join(path, 'tasks'), 'must have different names')
    checkRoles(job, path, complain)
    checkHandoff(job, join(path, 'tasks'), complain)
    checkUpdate(job, join(path, 'update'), complain)
    if (
      job.tasks.some(({ process }) => process?.ownAddress) &&
      job.tasks.some(({ docker }) => docker)
    )
      complain(join(path, 'tasks'), 'must all be processes if one has ownAddress')
    checkDevices(job.tasks, join(path, 'tasks'), complain)
    if (job.batch !== undefined && job.type !== 'batch')
      complain(join(path, 'batch'), 'is only for a job with type: batch')
    if (job.parameters !== undefined && job.type !== 'batch')
      complain(join(path, 'parameters'), 'is only for a job with type: batch')
    for (const field of ['needs', 'after', 'neighbours'] as const)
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
      complain(
        join(path, 'singleton'),
        'is only for services, and for batch jobs without a schedule or parameters',
      )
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
      if (!ports.includes(service.port) && service.meshPort === undefined)
        complain(join(path, `services[${i}].port`), 'names no port of the tasks')
    })
  },
)

export type JobSpec = Infer<typeof jobSchema>

/** A job that was just checked as a submission is not checked again as a record. */
export const storedJobSchema = vouchable(jobSchema)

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
      'needs a persistent volume: add one to `volumes`, or write `init` for what every new instance needs',
    )
}

function checkSchedulable(
  { type, parameters }: { readonly type: string; readonly parameters?: Parameters | undefined },
  path: string,
  complain: (path: string, message: string) => void,
): void {
  if (type !== 'batch') complain(join(path, 'schedule'), 'is only for a job with type: batch')
  if ((parameters?.required ?? []).length > 0 || parameters?.payload === 'required')
    complain(join(path, 'parameters'), 'must all be optional: a scheduled run gets no parameters')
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
