/**
 * The features that a mixed scenario can have. Each is drawn as a part of a scenario file. The loads are small, because
 * many small runs find more than a few large ones in the same time.
 */
import type { Random } from '../../protocol/base/random.ts'
import type { OperatorAct } from '../scenario/workload-shape.ts'

export interface Dice {
  readonly random: Random
  readonly members: number
  /** The fields that put a job into one of the folders with a quota, if there are any. */
  folder(): object
}

export interface Part {
  readonly workload: readonly object[]
  readonly acts?: readonly OperatorAct[]
  /** Faults that the feature needs, besides those that are drawn for every run. */
  readonly faults?: readonly object[]
  /** More fields of the scenario. */
  readonly rules?: object
}

/** Each machine has so many millicores. */
export const machineCpu = 4000

const changes = { submit: 1, scale: 2, edit: 4, delete: 1 }
const edits = { submit: 0, scale: 0, edit: 1, delete: 0 }

/** The `onLost` of the first jobs with volumes, and that of their edits and of later jobs. */
const onLostEdits = [
  ['wait', 'wait'],
  ['wait', 'wait'],
  ['wait', 'wait'],
  ['wait', 'copy'],
  ['copy', 'copy'],
  ['copy', 'wait'],
  ['new', 'new'],
  ['new', 'wait'],
] as const

function oneOf<T>({ random }: Dice, ...choices: T[]): T {
  return random.pick(choices)!
}

function seconds({ random }: Dice, least: number, most: number): string {
  return `${least + random.below(most - least + 1)}s`
}

/** A variable is written so often that both sides of a partition change it. */
const conflictingWrites = {
  load: 'commands',
  at: '20s',
  mean: '4s',
  acts: ['variable', 'conflict'],
}

/** Jobs that are there from the start, and users who change only these. */
function changing(dice: Dice, group: string, job: object, acts: object = changes): object[] {
  const shared = { group, cpu: '100..600', ...dice.folder(), ...job }
  return [
    { load: 'jobs', at: '1s', jobs: 1 + dice.random.below(2), ...shared },
    { load: 'arrivals', at: '5s', mean: seconds(dice, 15, 40), acts, ...shared },
  ]
}

/** The deadlines are shorter than by default, so that they are reached within a run. */
function update(dice: Dice, more: object = {}): object {
  return {
    parallel: oneOf(dice, 1, 1, 2),
    order: oneOf(dice, 'start-first', 'start-first', 'stop-first'),
    healthyDeadline: '60s',
    progressDeadline: '100s',
    ...oneOf<object>(dice, {}, {}, { minHealthy: '50%' }),
    ...more,
  }
}

/**
 * A slot gets a second volume in two ways. Both sides of a network partition start it, or its node is away for longer
 * than a lease and `onLost` lets it go on. The common faults rarely do either.
 */
function volumeFault(dice: Dice, onLost: string): object {
  if (onLost === 'wait' && dice.random.chance(3, 4))
    return { fault: 'cut', at: '15s', target: { count: '1..2' }, for: '20s..40s' }
  const fault = oneOf(dice, 'cut', 'power-off', 'kill-agent')
  return { fault, at: seconds(dice, 18, 35), target: { count: 1 }, for: '50s..75s' }
}

/** A volume can be recovered only while its node is away. */
function shortOutages(dice: Dice): object {
  const fault = oneOf(dice, 'cut', 'power-off', 'kill-agent')
  return { fault, at: '45s', mean: '40s', target: { count: 1 }, for: '5s..25s' }
}

/** A node is cut off before its slot has settled on one of two volumes. That is the case only for some seconds. */
function contestedOutages({ random }: Dice): object[] {
  const fault = { fault: 'cut', at: '35s', every: '2s', target: { contested: 1 }, for: '10s..30s' }
  return random.chance(1, 2) ? [fault] : []
}

/** Each run leaves some commands out. An operator who recovers or deletes at once would never let `onLost` act. */
function volumeActs({ random }: Dice): object {
  const weights = {
    recover: 4,
    move: 4,
    restore: 2,
    delete: 1,
    give: 1,
    pause: 1,
    grow: 3,
    wipe: 1,
  }
  return Object.fromEntries(Object.entries(weights).filter(() => random.chance(2, 3)))
}

/** An operator who recovers at once, in overlapping network partitions. Recoveries then race with returning nodes. */
function hastyRecoveries(dice: Dice): Required<Pick<Part, 'workload' | 'faults'>> {
  const cuts = { fault: 'cut', at: '20s', mean: '12s', target: { count: '1..2' }, for: '5s..45s' }
  const acts = { recover: 4, grow: 2 }
  const operator = { load: 'volume-commands', at: '20s', mean: '1s', acts }
  return dice.random.chance(1, 4)
    ? { workload: [operator], faults: [cuts] }
    : { workload: [], faults: [] }
}

/** The first jobs and their edits each draw an `update`, so a hold also begins and ends. */
export function heldUpdates(dice: Dice): object[] {
  const jobs = [0, 1].map((i) => {
    const hold = oneOf<object>(dice, { manual: true }, { partition: 1 }, { partition: 2 }, {})
    return changing(dice, 'held', { count: '2..4', fields: { update: update(dice, hold) } })[i]!
  })
  const acts = ['stop-instance', 'restart', 'rollback', 'pause']
  return [...jobs, { load: 'commands', at: '15s', mean: '15s', acts }]
}

/** Most edits keep the volume shared, and some give each instance its own. */
export function sharedVolumes(dice: Dice): object[] {
  const sharesVolume = oneOf(dice, '100%', '70%')
  const job = { count: '1..3', cpu: '50..200', onLost: 'wait', sharesVolume }
  const operator = { mean: seconds(dice, 4, 10), pauses: '3s..30s', acts: volumeActs(dice) }
  return [...changing(dice, 'sharing', job), { load: 'volume-commands', at: '20s', ...operator }]
}

export function handoffs(dice: Dice): object[] {
  const job = {
    count: '2..4',
    cpu: '20..80',
    handoff: seconds(dice, 0, 8),
    fields: { update: update(dice, { order: 'stop-first', parallel: 1 }) },
    ...oneOf<object>(dice, {}, { singleton: true }),
  }
  const scaled = changing(dice, 'handoffs', job, { submit: 0, scale: 3, edit: 1, delete: 0 })
  const withVolumes = scaled.map((load) => ({ ...load, onLost: 'wait' }))
  const onEachNode = { count: 1, cpu: job.cpu, handoff: job.handoff, fields: { type: 'system' } }
  return oneOf(dice, scaled, withVolumes, changing(dice, 'handoffs', onEachNode, edits))
}

/** Some jobs avoid each other. Others have only the label, so the rules of the first keep them away. */
export function neighbours(dice: Dice): object[] {
  const labels = { group: 'apart' }
  const rules = [{ keep: 'apart', labels }]
  const size = { count: '1..2', cpu: '20..80' }
  return [
    ...changing(dice, 'avoiding', { ...size, fields: { labels, neighbours: rules } }),
    ...changing(dice, 'avoided', { ...size, fields: { labels } }),
  ]
}

/** Most edits change only the image. The others also change the ports, and so start a rollout. */
export function inPlaceImages(dice: Dice): object[] {
  const job = {
    group: 'in-place',
    inPlace: true,
    results: true,
    count: '1..2',
    cpu: 50,
    memory: 64,
    ports: '90%',
  }
  return [
    { load: 'jobs', at: '1s', jobs: 2, ...job },
    {
      load: 'arrivals',
      at: '5s',
      mean: seconds(dice, 5, 12),
      acts: edits,
      ...job,
      fields: { values: { edited: 'yes' } },
    },
  ]
}

/** The limit leaves room for one job on all nodes, and for a part of the next. */
export function limitedSystemJobs(dice: Dice): Part {
  const job = { folder: 'daemons', count: 1, cpu: '20..80', fields: { type: 'system' } }
  return {
    workload: changing(dice, 'daemons', job, { ...changes, scale: 0 }),
    rules: { quotas: { daemons: { limit: { instances: dice.members + 1 } } } },
  }
}

export const features = {
  services: (dice) => ({
    workload: [
      conflictingWrites,
      ...changing(dice, 'services', {
        count: '1..4',
        ...oneOf<object>(dice, {}, { healthyAfter: '0s..5s' }, { stopGrace: seconds(dice, 1, 8) }),
        fields: { update: update(dice) },
      }),
    ],
    acts: ['restart', 'stop-instance', 'cordon', 'label', 'scale-together'],
  }),
  rollbacks: (dice) => ({
    workload: changing(
      dice,
      'releases',
      {
        count: '2..3',
        ...oneOf<object>(dice, {}, { setting: 'variable' }, { setting: 'secret' }),
        fields: { update: update(dice, oneOf<object>(dice, {}, { canary: 1 })) },
      },
      edits,
    ),
    acts: ['rollback', 'pause', 'promote', 'variable', 'secret'],
  }),
  'bad-releases': (dice) => {
    const harm = { after: seconds(dice, 1, 6), for: seconds(dice, 5, 50), share: '50%' }
    return { workload: changing(dice, 'bad', { count: '1..2', takesMachineDown: harm }) }
  },
  batches: (dice) => ({
    workload: [
      {
        load: 'arrivals',
        group: 'batches',
        mean: seconds(dice, 10, 30),
        acts: { submit: 4, scale: 1, edit: 1, delete: 1 },
        type: 'batch',
        count: '1..3',
        runs: '1s..30s',
        ...dice.folder(),
        fields: oneOf<object>(
          dice,
          {},
          { batch: { parallelism: 1 } },
          { restart: { attempts: 0 } },
          { restart: { attempts: 0 }, batch: { failFast: false, waitForImage: true } },
        ),
      },
    ],
    acts: ['cancel', 'stop-instance'],
  }),
  schedules: (dice) => {
    const concurrency = oneOf(dice, 'allow', 'forbid', 'replace')
    const schedule = { every: seconds(dice, 15, 40), concurrency }
    const job = { load: 'jobs', jobs: 1, group: 'runs', type: 'batch', count: 1, runs: '1s..25s' }
    const restart = { attempts: oneOf(dice, 0, 2) }
    return {
      workload: [
        { ...job, ...dice.folder(), fields: { schedule, restart } },
        { ...job, fields: { parameters: {} } },
      ],
      acts: ['dispatch', 'pause'],
    }
  },
  singletons: (dice) => ({
    workload: changing(dice, 'singletons', {
      count: '1..2',
      singleton: true,
      ...oneOf<object>(dice, {}, { stopGrace: seconds(dice, 1, 40) }),
    }),
  }),
  conversions: (dice) => ({
    workload: [
      { load: 'jobs', group: 'plain', jobs: 2, count: '1..2', ...dice.folder() },
      { load: 'commands', at: '12s', mean: '12s', acts: ['make-singleton', 'end-singleton'] },
    ],
  }),
  volumes: (dice) => {
    const [onLost, later] = dice.random.pick(onLostEdits)!
    const healthyAfter = oneOf(dice, '0s..3s', '0s..30s', '10s..40s')
    const several = dice.random.chance(1, 3) && { volumeNames: ['cache', 'data'] }
    const job = { count: '2..3', cpu: '50..200', onLost, healthyAfter, ...several }
    const [jobs, arrivals] = changing(dice, 'volumes', job)
    const changesAt = seconds(dice, 25, 65)
    const slowEdits = { mean: '10s', acts: edits, healthyAfter: '10s..60s' }
    const operator = { mean: seconds(dice, 2, 6), pauses: '3s..30s', acts: volumeActs(dice) }
    const hasty = hastyRecoveries(dice)
    return {
      workload: [
        jobs!,
        { ...arrivals, until: changesAt },
        { ...arrivals, at: changesAt, onLost: later, ...(later !== onLost && slowEdits) },
        { load: 'volume-commands', at: '20s', ...operator },
        ...hasty.workload,
      ],
      faults: [
        volumeFault(dice, onLost),
        shortOutages(dice),
        ...contestedOutages(dice),
        ...hasty.faults,
      ],
    }
  },
  quotas: (dice) => ({
    workload: changing(dice, 'tight', { folder: 'lab', count: '1..4', cpu: '200..700' }),
    acts: ['quota'],
    rules: {
      quotas: {
        lab: { limit: { cpu: 1000 + 500 * dice.random.below(6) } },
        data: { share: { cpu: 1000 * dice.members } },
      },
    },
  }),
  preemption: (dice) => {
    const filler = {
      load: 'jobs',
      group: 'filler',
      jobs: 1,
      count: dice.members,
      cpu: 2500,
      priority: 20,
    }
    const kind = oneOf<object>(dice, { type: 'batch', runs: '30s..90s' }, { minHealthy: '50%' })
    const urgent = {
      type: 'batch',
      count: '1..2',
      cpu: '1600..3000',
      runs: '3s..15s',
      priority: 90,
    }
    return {
      workload: [
        { ...filler, ...kind, stopGrace: '2s', ...oneOf<object>(dice, {}, { folder: 'data' }) },
        { load: 'arrivals', group: 'urgent', at: '12s', mean: '25s', ...urgent },
      ],
      acts: ['preemption'],
      rules: { preemption: true },
    }
  },
  autoscale: (dice) => ({
    workload: [
      {
        load: 'traffic',
        autoscale: { min: oneOf(dice, 1, 2), max: 4, requests: 2, cooldown: '5s' },
        serves: 10,
        rates: [
          { at: '5s', rate: 1 },
          { at: seconds(dice, 15, 35), rate: 7 },
          { at: seconds(dice, 45, 65), rate: 1 },
        ],
      },
    ],
  }),
  rebalance: (dice) => ({
    workload: [
      { load: 'jobs', group: 'movable', jobs: 3, count: '1..2', cpu: '200..900' },
      oneOf<object>(
        dice,
        { load: 'rebalance', at: seconds(dice, 20, 60), every: '15s', tolerance: 1 },
        { load: 'commands', at: '20s', mean: '15s', acts: ['rebalance'] },
        { load: 'commands', at: '20s', mean: '4s', acts: ['rebalance', 'cancel-rebalance'] },
      ),
    ],
    acts: ['cordon'],
  }),
  coordination: (dice) => ({
    workload: [
      ...changing(dice, 'guarded', { count: '1..3' }),
      {
        load: 'commands',
        at: '10s',
        mean: seconds(dice, 2, 6),
        acts: ['conditional-scale', 'conditional-document', 'quorum-write', 'quorum-read'],
      },
    ],
  }),
  frameworks: (dice) => ({
    workload: [
      {
        load: 'framework',
        tasks: 6,
        atOnce: 2,
        cpu: 300,
        runs: '1s..20s',
        kills: '20%',
        checkpoint: dice.random.chance(1, 2),
        partitionAware: dice.random.chance(1, 2),
      },
    ],
  }),
} satisfies { readonly [name: string]: (dice: Dice) => Part }

export type FeatureName = keyof typeof features
