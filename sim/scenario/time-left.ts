/**
 * Estimates the rest of a run from its work. Simulated time is no measure, because one busy second can cost more than a
 * quiet minute. What is done is counted. What is left is still planned, or follows from what has begun.
 */
import { durationUs } from '../base/quantity.ts'
import { cpuMsOf, recordsOf, type Work } from './estimate.ts'
import { plannedWork } from './planned-work.ts'
import type { Run } from './run.ts'

/** Boot and liveness end when the cluster has converged, so their lengths are guesses. */
const guessedBootUs = 8_000_000
const guessedRestUs = 10_000_000
/** At first the estimate's speed counts, as if it had been measured on this share of the run. */
const priorShare = 0.1

export function timeLeftMs(run: Run, elapsedMs: number): number {
  const done = workDone(run)
  const doneMs = cpuMsOf(done, run.scenario)
  const leftMs = cpuMsOf(workLeft(run, done), run.scenario)
  const priorMs = priorShare * (doneMs + leftMs)
  return (leftMs * (elapsedMs + priorMs)) / (doneMs + priorMs)
}

/** The simulated time at which the run will end. */
export function expectedEndUs(run: Run): number {
  const { scenario, healedUs, phase, simulator } = run
  if (phase === 'over') return simulator.nowUs
  const repairUs = healedUs ?? bootEndUs(run) + durationUs(scenario.durations.safety)
  return Math.max(simulator.nowUs, repairUs + guessedRestUs)
}

function bootEndUs({ scenario, bootUs, simulator }: Run): number {
  if (scenario.start === 'warm') return bootUs ?? simulator.nowUs
  const guessedUs = durationUs(scenario.durations.bootSpread) + guessedBootUs
  return bootUs ?? Math.max(simulator.nowUs, guessedUs)
}

function workDone(run: Run): Work {
  const { metrics, machines, nowUs } = run.simulator
  return {
    boot: nowUs < bootEndUs(run) ? nowUs / bootEndUs(run) : 1,
    starts: metrics.starts.tasks,
    records: (metrics.work.records.allocation ?? 0) / machines.length,
    outages: Math.max(0, struck(run) - returnsLeft(run)),
    seconds: nowUs / 1_000_000,
  }
}

function workLeft(run: Run, done: Work): Work {
  const { scenario, topology, simulator, workload } = run
  const { metrics, nowUs } = simulator
  const planned = plannedWork(scenario, topology, nowUs - bootEndUs(run))
  let { starts, ends } = planned
  for (const [job, wanted] of workload.ledger.wanted) {
    const running = metrics.runningOfJob.get(job) ?? 0
    if (running < wanted) starts += wanted - running
    else if (wanted > 0) ends += running - wanted
  }
  const unapplied = Math.max(0, recordsOf(done.starts, metrics.starts.ended) - done.records)
  return {
    boot: 1 - done.boot,
    starts,
    records: unapplied + recordsOf(starts, ends),
    outages: planned.outages + returnsLeft(run),
    seconds: (expectedEndUs(run) - nowUs) / 1_000_000,
  }
}

/** The outages that have begun. */
function struck(run: Run): number {
  const { scenario, topology, simulator } = run
  const later = plannedWork(scenario, topology, simulator.nowUs - bootEndUs(run))
  return plannedWork(scenario, topology).outages - later.outages
}

/** Half the cost of an outage comes with the return of the node. */
function returnsLeft({ simulator, phase }: Run): number {
  if (phase === 'boot') return 0
  return simulator.machines.filter(({ isUp, isDestroyed }) => !isUp && !isDestroyed).length / 2
}
