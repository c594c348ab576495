/**
 * Estimates the rest of a run from its work. Simulated time is no measure, because one busy second can cost more than a
 * quiet minute. What is done is counted. What is left is still planned, or follows from what has begun.
 */
import { clamp } from '../../protocol/base/integer.ts'
import { durationUs } from '../base/quantity.ts'
import { cpuMsOf, holderShare, type Work } from './estimate.ts'
import {
  type Burst,
  type PlannedWork,
  plannedBursts,
  recordsOf,
  workUntil,
} from './planned-work.ts'
import type { Run } from './run.ts'

/** Boot and liveness end when the cluster has converged, so their lengths are guesses. */
const guessedBootUs = 8_000_000
const guessedRestUs = 10_000_000
/** Work is done between these times after it is due. */
const lagUs = { min: 2_000_000, max: 12_000_000 }
/** Members with a CPU cost start about so many instances a second. Only with shards do more members start more. */
const startsPerSecond = { all: 1500, eachWithShards: 30 }
/** At first the estimate's speed counts, as if it had been measured on this share of the run. */
const priorShare = 0.1

export function timeLeftMs(run: Run, elapsedMs: number): number {
  const { done, left } = splitWork(run)
  const doneMs = cpuMsOf(done, run.scenario)
  const leftMs = cpuMsOf(left, run.scenario)
  const priorMs = priorShare * (doneMs + leftMs)
  return (leftMs * (elapsedMs + priorMs)) / (doneMs + priorMs)
}

/** The simulated time at which the run will end. */
export function expectedEndUs(run: Run): number {
  const { scenario, healedUs, phase, simulator } = run
  if (phase === 'over') return simulator.nowUs
  const bootUs = bootEndUs(run)
  const repairUs = healedUs ?? bootUs + durationUs(scenario.durations.safety)
  const bursts = plannedBursts(scenario, run.topology)
  const lastUs = Math.max(0, ...bursts.map((it) => (it.starts || it.changes ? it.toUs : 0)))
  const busyUs = Math.min(repairUs, bootUs + lastUs) + backlogUs(run, bursts)
  // A cluster that is at rest before the repair needs no liveness phase.
  if (phase !== 'liveness' && busyUs + lagUs.min < repairUs) return repairUs
  return Math.max(simulator.nowUs, Math.max(repairUs, busyUs) + guessedRestUs)
}

function backlogUs({ scenario }: Run, bursts: readonly Burst[]): number {
  if (!scenario.cpuCost) return 0
  const { all, eachWithShards } = startsPerSecond
  const sharded = scenario.shardHolders === undefined ? 0 : eachWithShards * scenario.members.count
  const startUs = 1_000_000 / Math.max(all, sharded)
  return Math.max(0, ...bursts.map((it) => (it.starts ?? 0) * startUs - (it.toUs - it.fromUs)))
}

function bootEndUs({ scenario, bootUs, simulator }: Run): number {
  if (scenario.start === 'warm') return bootUs ?? simulator.nowUs
  const guessedUs = durationUs(scenario.durations.bootSpread) + guessedBootUs
  return bootUs ?? Math.max(simulator.nowUs, guessedUs)
}

function splitWork(run: Run): { done: Work; left: Work } {
  const { nowUs } = run.simulator
  const [bootUs, endUs] = [bootEndUs(run), expectedEndUs(run)]
  const bursts = plannedBursts(run.scenario, run.topology)
  const late = bursts.map((it) => ({
    ...it,
    fromUs: it.fromUs + lagUs.min,
    toUs: it.toUs + lagUs.max,
  }))
  const total = workUntil(bursts, endUs - bootUs)
  const due = workUntil(bursts, nowUs - bootUs)
  const overdue = workUntil(late, nowUs - bootUs - backlogUs(run, bursts))
  const done = countedWork(run)
  // The count shows how far a burst has come. The plan bounds it, so that an error does not carry over to later bursts.
  const leftOf = (kind: keyof PlannedWork): number =>
    total[kind] - clamp(done[kind], overdue[kind], due[kind])
  const missing = missingInstances(run)
  const afterEnd = workUntil(bursts, Infinity).records - total.records
  const caused = recordsOf(done.starts + missing, run.simulator.metrics.starts.ended) - afterEnd
  const left = {
    boot: 1 - done.boot,
    starts: Math.max(leftOf('starts'), missing),
    records: Math.max(leftOf('records'), caused - done.records),
    changes: leftOf('changes'),
    broadcasts: leftOf('broadcasts'),
    seconds: (endUs - nowUs) / 1_000_000,
  }
  return { done, left }
}

function countedWork({ scenario, simulator, phase }: Run): Work {
  const { metrics, machines, memberChanges, nowUs } = simulator
  const changes = memberChanges / machines.length
  const joins = scenario.start === 'cold' ? scenario.members.count : 0
  return {
    boot: phase === 'boot' && changes < joins ? changes / joins : 1,
    starts: metrics.starts.tasks,
    records: (metrics.work.records.allocation ?? 0) / (machines.length * holderShare(scenario)),
    broadcasts: metrics.work.broadcasts.records ?? 0,
    changes: Math.max(0, changes - joins),
    seconds: nowUs / 1_000_000,
  }
}

/** This also covers what no plan has, such as the jobs of a trace. */
function missingInstances({ simulator, workload }: Run): number {
  let missing = 0
  for (const [job, wanted] of workload.ledger.wanted)
    missing += Math.max(0, wanted - (simulator.metrics.runningOfJob.get(job) ?? 0))
  return missing
}
