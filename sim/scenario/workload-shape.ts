/**
 * The schema of what users do in a scenario. They submit many jobs at once (`jobs`) or one after the other
 * (`arrivals`), and change existing ones (`scale`, `edit`, `delete`). Sizes and lifetimes are drawn from the seed.
 * Clients call a service that scales by itself (`traffic`), and a cloud has machines for pools (`machines`). With
 * `--trace` the jobs of a recorded cluster replace all this.
 */

import { mebibytes, millicores, withUnit } from '../../protocol/base/quantity.ts'
import {
  anything,
  boolean,
  dictionary,
  type Infer,
  integer,
  list,
  literal,
  object,
  optional,
  refine,
  text,
  union,
  withDefault,
} from '../../protocol/base/schema.ts'
import { rangeProblem } from '../../protocol/mesh/range.ts'
import { poolsFields } from '../../protocol/placement/pools/pool.ts'
import { autoscaleSchema } from '../../protocol/records/job/autoscale.ts'
import { deviceCounts } from '../../protocol/records/job/device-amounts.ts'
import { shortName } from '../../protocol/records/job/job-id.ts'
import { meshDefaults } from '../../protocol/records/mesh.ts'
import { intervalSchema, optionFields } from '../../protocol/records/rebalance.ts'
import { scenarioLimits as limits } from '../base/limits.ts'
import { counts, duration, durationRange, share } from '../base/quantity.ts'
import { usualSizes } from '../workload/job.ts'

/** `even`: each value is as likely. `heavy`: most are small and a few are large (a bounded Pareto distribution). */
const spreadKind = withDefault(literal('even', 'heavy'), 'even')

/** Each task cuts the power of its machine so long `after` its start. The machine stays off `for` that long. */
const takesMachineDown = optional(
  object({
    after: duration,
    for: duration,
    /** The share of the submitted versions that do this. */
    share: withDefault(share, '100%'),
  }),
)

/** The number of slots of a job, and what each one needs. */
const sizeFields = {
  type: withDefault(literal('service', 'batch'), usualSizes.type),
  count: withDefault(counts(0, 10_000), usualSizes.count),
  cpu: withDefault(withUnit('millicores', counts(1, 1_000_000)), usualSizes.cpu),
  memory: withDefault(withUnit('MiB', counts(1, 16_777_216)), usualSizes.memory),
  /** Each slot takes whole GPUs or thousandths of one, and devices by kind, as in a job. */
  gpu: optional(counts(0, 1024)),
  gpuShare: optional(counts(1, 999)),
  cores: optional(counts(1, 1000)),
  devices: optional(deviceCounts(1)),
  sizes: spreadKind,
  /** The share of jobs that ask for a port. */
  ports: withDefault(share, usualSizes.ports),
  /** The share of jobs that offer a service with their own name. They all have a port. */
  services: optional(share),
  constraints: withDefault(
    list(object({ attribute: text({ min: 1, max: 128 }), value: text({ max: 256 }) }), 4),
    [],
  ),
  /** After this time a service is deleted, and a batch task ends. Left out, they run on. */
  runs: optional(durationRange),
  lifetimes: spreadKind,
  folder: optional(text({ min: 1, max: 63 })),
  priority: optional(integer(0, 100)),
  /** As `update.minHealthy` of a job, such as `50%`. */
  minHealthy: optional(text({ max: 4, pattern: /^(100|[1-9]?[0-9])%$/, hint: 'must be a share' })),
  /** The tasks have this `stopGrace`, and take all of it to stop. */
  stopGrace: optional(duration),
  /** The tasks have a `handoff` command, which succeeds so long after its first run. */
  handoff: optional(duration),
  /** The tasks are containers with `inPlace`, and each edit gives them a new image. */
  inPlace: optional(boolean()),
  /** Each such container leaves a result that is longer than the limit. */
  results: optional(boolean()),
  /** The tasks ask for addresses of their own, which they get while the mesh is on. */
  ownAddress: optional(boolean()),
  /** The slots of the jobs are strict: see `singleton` in a job. */
  singleton: optional(boolean()),
  /** The slots only keep their CPU and memory from others: see `reservation` in a job. */
  reserves: optional(boolean()),
  /** The slots of the jobs have volumes, with this `onLost`. */
  onLost: optional(literal('wait', 'copy', 'new')),
  /** With `onLost`: each version of a job has some of the volumes with these names. */
  volumeNames: optional(list(shortName, 4)),
  /** In this share of a job's versions, all its instances share the volume `data`. */
  sharesVolume: optional(share),
  takesMachineDown,
  /** The tasks have a health check, which passes so long after their agent has begun to run it. */
  healthyAfter: optional(durationRange),
  /** A file of each task has the variable or the secret that `commands` sets. A new value is rolled out. */
  setting: optional(literal('variable', 'secret')),
  /** More fields of the jobs, as in a job file, such as `schedule` or `update`. */
  fields: optional(dictionary(anything(), 32)),
  /** `arrivals` with a group change only the jobs of that group. */
  group: optional(shortName),
}

const jobsSchema = object({
  load: literal('jobs'),
  at: withDefault(duration, '0s'),
  /** The jobs are submitted evenly over this time. */
  within: withDefault(duration, '1s'),
  /** The number of jobs, or the share of the cluster's CPU or memory that they fill. With both, the smaller counts. */
  jobs: optional(integer(1, limits.jobs)),
  fill: optional(share),
  ...sizeFields,
})

const arrivalsSchema = object({
  load: literal('arrivals'),
  at: withDefault(duration, '0s'),
  until: optional(duration),
  /** The mean interval between two arrivals, which are a Poisson process. */
  mean: duration,
  /** If given, the rate falls to the share `low` and rises again once in each period. */
  period: optional(duration),
  low: withDefault(share, '20%'),
  /** The weights of what users do. All but `submit` change a job that exists. */
  acts: withDefault(
    object({
      submit: withDefault(integer(0, 100), 4),
      scale: withDefault(integer(0, 100), 3),
      edit: withDefault(integer(0, 100), 2),
      delete: withDefault(integer(0, 100), 1),
    }),
    { submit: 1, scale: 0, edit: 0, delete: 0 },
  ),
  ...sizeFields,
})

const actSchema = object({
  load: literal('scale', 'edit', 'delete'),
  at: duration,
  within: withDefault(duration, '1s'),
  /** The share of the existing jobs. */
  share: withDefault(share, '100%'),
  /** For `scale`: the factor for the count. */
  times: optional(integer(1, 1000)),
  /** For `edit`: the new versions are bad ones. */
  takesMachineDown,
})

const trafficSchema = object({
  load: literal('traffic'),
  at: withDefault(duration, '0s'),
  /** The service that is submitted then, with the field `autoscale` of a job, and what one instance asks for. */
  job: withDefault(shortName, 'web'),
  autoscale: autoscaleSchema,
  cpu: withDefault(millicores(1, 1_000_000), 100),
  memory: withDefault(mebibytes(1, 16_777_216), 128),
  /** How many requests an instance can answer in a second. */
  serves: integer(1, 1_000_000),
  /** The first so many machines take the requests. */
  ingresses: withDefault(integer(1, 10_000), 2),
  /** From each time on, which counts from `at`, so many requests come in a second. Each takes a draw. */
  rates: list(object({ at: duration, rate: integer(0, 100_000) }), 1000, 1),
})

/** It has the fields of the file of `--pools`. */
const machinesSchema = object({
  load: literal('machines'),
  at: withDefault(duration, '0s'),
  ...poolsFields,
  /** A machine joins so long after it was asked for. */
  comeAfter: withDefault(duration, '1m'),
})

/** It has the options of `POST /v1/rebalance`. */
const rebalanceSchema = object({
  load: literal('rebalance'),
  at: duration,
  /** The cluster then rebalances by itself, and looks so often. */
  every: optional(intervalSchema),
  ...optionFields,
})

/** An operator gives commands about the volumes that there are, at random moments. */
const volumeCommandsSchema = object({
  load: literal('volume-commands'),
  at: withDefault(duration, '0s'),
  until: optional(duration),
  /** The mean interval between two commands. One for which no volume is suitable is left out. */
  mean: duration,
  /**
   * The weights of the commands. `pause` scales a job to 0 and back, so that its volumes are free for a while. A
   * `restore` of a volume in use does that, too. `grow` asks every agent for one more slot, so that both sides of a
   * network partition start it. `wipe` pauses a job and deletes a volume that was in use.
   */
  acts: withDefault(
    object({
      recover: withDefault(integer(0, 100), 0),
      move: withDefault(integer(0, 100), 0),
      restore: withDefault(integer(0, 100), 0),
      delete: withDefault(integer(0, 100), 0),
      give: withDefault(integer(0, 100), 0),
      wipe: withDefault(integer(0, 100), 0),
      pause: withDefault(integer(0, 100), 0),
      grow: withDefault(integer(0, 100), 0),
    }),
    { recover: 6, move: 2, restore: 2, delete: 1, give: 1, pause: 1, grow: 0, wipe: 0 },
  ),
  pauses: withDefault(durationRange, '5s..60s'),
})

const operatorActs = literal(
  'pause',
  'promote',
  'restart',
  'rollback',
  'cancel',
  'dispatch',
  'make-singleton',
  'end-singleton',
  'scale-together',
  'stop-instance',
  'cordon',
  'label',
  'forget',
  'variable',
  'secret',
  'quota',
  'preemption',
  'isolate',
  'network-policy',
  'rebalance',
  'cancel-rebalance',
  'conditional-scale',
  'conditional-document',
  'quorum-write',
  'quorum-read',
  'conflict',
  'mesh',
  'revoke',
  'write-service',
  'relabel',
  'resolve-rollback',
  'shards',
)

/** An operator gives commands about the jobs and nodes that there are, at random moments (workload/operator.ts). */
const commandsSchema = object({
  load: literal('commands'),
  at: withDefault(duration, '0s'),
  until: optional(duration),
  /** The mean interval between two commands. */
  mean: duration,
  acts: list(operatorActs, 100, 1),
})

/** Checked clients: `writes` of objects (workload/writer.ts), or quorum `locks` (workload/locks.ts). */
const clientsSchema = object({
  load: literal('writes', 'locks', 'lookups'),
  at: withDefault(duration, '0s'),
  until: optional(duration),
  /** The mean interval between two requests. */
  mean: duration,
})

/** An admin switches the mesh on, as with `starling mesh on --force`. The act `mesh` then switches it off and on. */
const meshSchema = object({
  load: literal('mesh'),
  at: withDefault(duration, '0s'),
  cidr: withDefault(
    refine(text({ max: 18 }), (cidr, path, complain) => {
      const problem = rangeProblem(cidr)
      if (problem !== undefined) complain(path, problem)
    }),
    meshDefaults.cidr,
  ),
  /** The share of the machines that cannot run the mesh. */
  unable: withDefault(share, '0%'),
})

/** A client fills the first node's share of the replicated state (workload/state-filler.ts). */
const fillStateSchema = object({
  load: literal('fill-state'),
  at: withDefault(duration, '0s'),
  /** Each node's share in MiB. The default is 2. */
  share: optional(integer(2, 16)),
})

/** A framework of Mesos, which subscribes at any agent. */
const frameworkSchema = object({
  load: literal('framework'),
  at: withDefault(duration, '0s'),
  name: withDefault(shortName, 'framework'),
  /** Its own folder is within this one. */
  folder: withDefault(shortName, 'mesos'),
  /** It launches so many tasks in all, and has `atOnce` of them at a time. */
  tasks: integer(1, 100_000),
  atOnce: withDefault(integer(1, 10_000), 10),
  cpu: withDefault(millicores(1, 1_000_000), 100),
  memory: withDefault(mebibytes(1, 16_777_216), 128),
  runs: durationRange,
  /** The share of the tasks that it kills once they run. */
  kills: withDefault(share, '0%'),
  /** These are as in its FrameworkInfo. */
  checkpoint: withDefault(boolean(), false),
  partitionAware: withDefault(boolean(), false),
})

export const workloadSchema = refine(
  union('load', {
    jobs: jobsSchema,
    arrivals: arrivalsSchema,
    scale: actSchema,
    edit: actSchema,
    delete: actSchema,
    traffic: trafficSchema,
    machines: machinesSchema,
    rebalance: rebalanceSchema,
    framework: frameworkSchema,
    'volume-commands': volumeCommandsSchema,
    commands: commandsSchema,
    writes: clientsSchema,
    locks: clientsSchema,
    lookups: clientsSchema,
    mesh: meshSchema,
    'fill-state': fillStateSchema,
  }),
  (entry, path, complain) => {
    if (entry.load === 'jobs' && entry.jobs === undefined && entry.fill === undefined)
      complain(path, 'must have jobs or fill')
    if (entry.load === 'scale' && entry.times === undefined)
      complain(`${path}.times`, 'is required')
  },
)

export type WorkloadShape = Infer<typeof workloadSchema>
export type JobsShape = Infer<typeof jobsSchema>
export type ArrivalsShape = Infer<typeof arrivalsSchema>
export type TrafficShape = Infer<typeof trafficSchema>
export type MachinesShape = Infer<typeof machinesSchema>
export type RebalanceShape = Infer<typeof rebalanceSchema>
export type VolumeCommandsShape = Infer<typeof volumeCommandsSchema>
export type CommandsShape = Infer<typeof commandsSchema>
export type ClientsShape = Infer<typeof clientsSchema>
export type MeshShape = Infer<typeof meshSchema>
export type OperatorAct = Infer<typeof operatorActs>
export type FrameworkShape = Infer<typeof frameworkSchema>
export type ActShape = Infer<typeof actSchema>
