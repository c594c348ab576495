/**
 * The schema of scenarios: the members, their links and clocks, what users do, what breaks, and what is expected. The
 * type, the check of scenario files and the fuzzer all use this one definition. Texts such as `5ms` and `30%` are read
 * by base/quantity.ts.
 *
 * The seed is not part of a scenario, because the same scenario runs with many seeds.
 */

import { defaultConfig } from '../../protocol/base/config.ts'
import { limits as protocolLimits } from '../../protocol/base/limits.ts'
import { mebibytes, millicores } from '../../protocol/base/quantity.ts'
import {
  boolean,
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
} from '../../protocol/base/schema.ts'
import { deviceCounts } from '../../protocol/records/job/device-amounts.ts'
import { submittedQuotaSchema } from '../../protocol/records/quota.ts'
import { scenarioLimits as limits } from '../base/limits.ts'
import { bandwidth, duration, durationRange, share } from '../base/quantity.ts'
import { faultSchema } from './fault-shape.ts'
import { workloadSchema } from './workload-shape.ts'

const namePattern = /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/
const name = text({
  min: 1,
  max: 40,
  pattern: namePattern,
  hint: 'must be lower-case letters, digits and dashes',
})

/** Machines of one size. The classes share the members in proportion to their weights. */
const classSchema = object({
  name,
  weight: withDefault(integer(1, 1000), 1),
  /** As in a job: millicores, MiB of memory and of disk, and whole GPUs. */
  cpu: withDefault(millicores(1, 1_000_000), 4000),
  memory: withDefault(mebibytes(1, 16_777_216), 8192),
  disk: withDefault(mebibytes(0, 1_073_741_824), 100_000),
  gpu: withDefault(integer(0, 1024), 0),
  /** By kind. `cores` are those that tasks can have to themselves. */
  devices: optional(deviceCounts(1)),
  labels: withDefault(dictionary(text({ max: 64 }), 16), {}),
})

/**
 * A region has `racks` racks, or as many as its members need at `rackSize` each. They are named `<region>/1` and so on.
 */
const regionSchema = refine(
  object({
    name,
    weight: withDefault(integer(1, 1000), 1),
    racks: optional(integer(1, limits.racksPerRegion)),
    rackSize: optional(integer(1, 10_000)),
    /** Its members cannot be dialled from other regions. */
    nat: optional(boolean()),
    /** Its members get its name as their label `site`. */
    site: optional(boolean()),
  }),
  (region, path, complain) => {
    if (region.racks !== undefined && region.rackSize !== undefined)
      complain(`${path}.rackSize`, 'cannot be given together with racks')
  },
)

/** The machines of a scenario without classes. */
export const usualClass: Infer<typeof classSchema> = {
  name: 'usual',
  weight: 1,
  cpu: 4000,
  memory: 8192,
  disk: 100_000,
  gpu: 0,
  labels: {},
}
const membersSchema = refine(
  object({
    /** The option `--members` replaces it. */
    count: integer(1, limits.members),
    classes: withDefault(list(classSchema, limits.classes, 1), [usualClass]),
    regions: withDefault(list(regionSchema, limits.regions, 1), [{ name: 'one', weight: 1 }]),
  }),
  ({ classes, regions }, path, complain) => {
    if (regions.length > 1 && regions.every(({ nat }) => nat))
      complain(`${path}.regions`, 'are all behind NAT, so none can relay: remove `nat` from one')
    for (const [field, items] of Object.entries({ classes, regions })) {
      const names = items.map((each) => each.name)
      names.forEach((each, i) => {
        if (names.indexOf(each) < i)
          complain(`${path}.${field}[${i}].name`, `${each} is there already`)
      })
    }
  },
)

/** A link between two members. Each message takes the latency of the pair, and up to `jitter` more. */
const linkSchema = object({
  latency: durationRange,
  jitter: withDefault(duration, '0s'),
  /** What the port of one member sends. Left out, there is no limit. */
  bandwidth: optional(bandwidth),
  /** The share of packets that are lost. TCP sends them again, so messages come late. */
  loss: withDefault(share, '0%'),
  /** The share of datagrams that arrive twice. Agents use TCP; only the SWIM baseline sends datagrams. */
  duplication: withDefault(share, '0%'),
})

/** If a kind of link is left out, the one above it is used. */
const linksSchema = object({
  sameRack: linkSchema,
  sameRegion: optional(linkSchema),
  betweenRegions: optional(linkSchema),
})

/** Each clock is ahead or behind by up to `skew`, and runs too fast or too slow by up to `driftPpm` millionths. */
const clocksSchema = object({
  skew: withDefault(duration, '0s'),
  driftPpm: withDefault(integer(0, 10_000), 0),
})

/** An interval of 0 would never let simulated time pass, so a setting may be 0 only if that is its default. */
const protocolSchema = object(
  Object.fromEntries(
    Object.entries(defaultConfig).map(([setting, usual]) => [
      setting,
      optional(integer(Math.min(1, usual), limits.skippedUs / 1000)),
    ]),
  ),
)

const usualLink = { latency: '200us..5ms', jitter: '0s', loss: '0%', duplication: '0%' }

/**
 * The safety phase takes its whole time. The boot ends when all members see each other, and the liveness phase when the
 * cluster is at rest; these two times are limits.
 */
const durationsSchema = object({
  boot: withDefault(duration, '60s'),
  /** The agents start spread over this time. */
  bootSpread: withDefault(duration, '1s'),
  safety: withDefault(duration, '30s'),
  liveness: withDefault(duration, '90s'),
})

/**
 * The promises that a run can check. The expectation `moves = 0` checks S7; S8 has a test of its own.
 * S9, `quotas` and `returns` are checked only if the scenario names them.
 */
export const promises = [
  'S1',
  'S2',
  'S3',
  'S4',
  'S5',
  'S6',
  'S9',
  'S11',
  'S12',
  'S13',
  'quotas',
  'returns',
] as const

/** For example `detection.p99 <= 3.5s`. The measures are in measure.ts. */
const expectation: Schema<string> = text({ min: 1, max: 120 })

export const scenarioSchema = object({
  name,
  /** One line that `starling sim list` shows. */
  about: text({ min: 1, max: 160 }),
  members: membersSchema,
  links: withDefault(linksSchema, { sameRack: usualLink }),
  clocks: withDefault(clocksSchema, { skew: '0s', driftPpm: 0 }),
  /** As `protocol` in the settings file of each agent. */
  protocol: optional(protocolSchema),
  /** As after `starling preemption on`. */
  preemption: optional(boolean()),
  /** So many nodes hold the allocations of a service. Left out, all do, as in a cluster of real agents. */
  shardHolders: optional(integer(2, protocolLimits.shardHolders)),
  /** By folder, as `PUT /v1/quotas/FOLDER` takes them. */
  quotas: optional(dictionary(submittedQuotaSchema, 64)),
  workload: withDefault(list(workloadSchema, limits.workloads), []),
  faults: withDefault(list(faultSchema, limits.faults), []),
  /** `warm` starts with members that know each other already (simulator/warm-start.ts). */
  start: withDefault(literal('cold', 'warm'), 'cold'),
  durations: withDefault(durationsSchema, {
    boot: '60s',
    bootSpread: '1s',
    safety: '30s',
    liveness: '90s',
  }),
  expect: withDefault(list(expectation, limits.expectations), []),
  /** Whether a run fails, or only says so, if a fault or another knob had no effect. */
  idleKnobs: withDefault(literal('fail', 'tell'), 'fail'),
  /** True if users may want more than the cluster has. Then a slot that fits on no machine does not break S4. */
  mayBeFull: optional(boolean()),
  promises: withDefault(list(literal(...promises), promises.length), ['S1', 'S2', 'S3', 'S4']),
  /** True if each agent has one core, and its steps take the CPU time that they take a real one. */
  cpuCost: optional(boolean()),
  /** True to encode and decode every message, as agents do. The trace is the same either way. */
  encode: withDefault(boolean(), false),
})

export type Scenario = Infer<typeof scenarioSchema>
export type MembersShape = Scenario['members']
export type ClassShape = MembersShape['classes'][number]
export type RegionShape = MembersShape['regions'][number]
export type LinksShape = Scenario['links']
export type LinkShape = LinksShape['sameRack']
export type ClocksShape = Scenario['clocks']
