/** One simulation: the jobs start on a number of nodes, and then a failure domain loses power. */

import type { SizingQuestion } from '../../protocol/contract/sizing.ts'
import { isMisplaced, requirementsOf } from '../../protocol/placement/fit/feasibility.ts'
import { durationMs } from '../../protocol/records/job/duration.ts'
import type { JobSpec } from '../../protocol/records/job/job.ts'
import { add, noResources, type Resources } from '../../protocol/records/job/resources.ts'
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { perform } from '../what-if/act.ts'
import { waitingOf } from '../what-if/predict.ts'
import { waitingSlots } from '../what-if/rest.ts'
import { startCluster, worstDomain } from './cluster.ts'
import { isTiedToNode, pinnedNodeOf, standInsFor } from './stand-ins.ts'

export interface Trial {
  readonly nodes: number
  readonly seed: number
}

export interface Shortage {
  readonly instances: number
  /** What those instances reserve. */
  readonly resources: Resources
  readonly reasons: readonly { readonly job: string; readonly reason: string }[]
}

export interface TrialResult extends Trial {
  /** From the loss until all instances run again. Null if they do not. */
  readonly recoveryMs: number | null
  readonly shortage: Shortage | null
}

interface Missing {
  readonly job: JobSpec
  readonly slot: number
}

const stepUs = 100_000
/** A declined instance is tried again within this time. */
const settleUs = 10_000_000
/** Longer than a minority waits before it acts, and than a lease lasts. */
const patienceUs = 600_000_000
/** By then the voters are elected, the instances are stable, and each volume has a snapshot. */
const stableUs = 60_000_000

export function runTrial(question: SizingQuestion, { nodes, seed }: Trial): TrialResult {
  const jobs = standInsFor(question.jobs)
  const simulator = startCluster(question, nodes, seed)
  simulator.run(settleUs)
  // Other jobs could take the room of those that have no choice of node.
  const hasChoice = (job: JobSpec): boolean =>
    job.type !== 'system' && pinnedNodeOf(job) === undefined
  for (const spec of jobs) if (!hasChoice(spec)) perform({ type: 'deploy', spec }, simulator)
  simulator.run(settleUs)
  for (const spec of jobs) if (hasChoice(spec)) perform({ type: 'deploy', spec }, simulator)
  settle(simulator, jobs, new Set(), patienceUs)
  simulator.run(stableUs)
  const lost = worstDomain(question, simulator)
  const tied = instancesOn(lost, jobs.filter(isTiedToNode))
  for (const machine of lost) machine.powerOff()
  const lostAtUs = simulator.nowUs
  const lostAfterMs = Math.max(0, ...jobs.map(({ lostAfter }) => durationMs(lostAfter)))
  const missing = settle(simulator, jobs, tied, patienceUs + lostAfterMs * 1000)
  if (missing.length > 0)
    return { nodes, seed, recoveryMs: null, shortage: shortageOf(missing, simulator) }
  return { nodes, seed, recoveryMs: (simulator.nowUs - lostAtUs) / 1000, shortage: null }
}

/** Runs until all instances but the `tied` ones run, or the rest fit nowhere. Returns those that do not run. */
function settle(
  simulator: Simulator,
  jobs: readonly JobSpec[],
  tied: ReadonlySet<string>,
  withinUs: number,
): Missing[] {
  const endUs = simulator.nowUs + withinUs
  let last = { count: Number.POSITIVE_INFINITY, atUs: simulator.nowUs }
  for (;;) {
    const missing = missingIn(simulator, jobs, tied)
    if (missing.length === 0 || simulator.nowUs >= endUs) return missing
    const isStalled = simulator.nowUs >= last.atUs + settleUs
    if (isStalled && fitNowhere(missing, simulator)) return missing
    if (isStalled || missing.length !== last.count)
      last = { count: missing.length, atUs: simulator.nowUs }
    simulator.run(stepUs)
  }
}

function instancesOn(machines: readonly Machine[], jobs: readonly JobSpec[]): Set<string> {
  const ids = new Set(jobs.map(({ id }) => id))
  const tasks = machines.flatMap(({ runtime }) => runtime.running())
  return new Set(tasks.filter(({ job }) => ids.has(job)).map(({ job, slot }) => `${job} ${slot}`))
}

/** It goes by what runs on the machines, because the agents notice a loss only later. */
function missingIn(
  simulator: Simulator,
  jobs: readonly JobSpec[],
  tied: ReadonlySet<string>,
): Missing[] {
  const up = simulator.up()
  const running = instancesOn(up, jobs)
  return jobs.flatMap((job) => {
    if (job.type === 'batch') return []
    if (job.type === 'system')
      return up.filter((machine) => lacksSystemJob(machine, job)).map(() => ({ job, slot: 0 }))
    return Array.from({ length: job.count }, (_, slot) => ({ job, slot })).filter(
      ({ slot }) => !running.has(`${job.id} ${slot}`) && !tied.has(`${job.id} ${slot}`),
    )
  })
}

function lacksSystemJob(machine: Machine, job: JobSpec): boolean {
  return !isMisplaced(job, machine.id, machine.node) && instancesOn([machine], [job]).size === 0
}

/** False if an instance waits for something that time may bring, such as the end of a lease. */
function fitNowhere(missing: readonly Missing[], simulator: Simulator): boolean {
  const view = simulator.up()[0]!.core.view()
  return [...Map.groupBy(missing, ({ job }) => job)].every(([job, { length }]) => {
    if (job.type === 'system') return true
    const seen = view.job(job.id)
    const refused = (seen ? waitingSlots(seen, simulator) : []).filter(
      ({ state, cause }) => state === 'waiting' && (!cause || cause.code === 'no-node-fits'),
    )
    return refused.length >= length
  })
}

function shortageOf(missing: readonly Missing[], simulator: Simulator): Shortage {
  const view = simulator.up()[0]!.core.view()
  const waiting = waitingOf(simulator)
  const slots = new Map(missing.map(({ job, slot }) => [job.id, slot]))
  return {
    instances: missing.length,
    resources: missing.reduce((sum, { job }) => add(sum, requirementsOf(job).need), noResources),
    reasons: [...slots].map(([job, slot]) => ({
      job,
      reason:
        waiting.find((each) => each.job === job && each.slots.includes(slot))?.because ??
        view.why(job, slot)?.slots[0]?.reason ??
        'no node has room for it',
    })),
  }
}
