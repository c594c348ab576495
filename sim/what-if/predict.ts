/**
 * Predicts what happens to a cluster. The members of a snapshot first come to rest as they are. Then each what-if is
 * done, and they come to rest again. The result says what moved, how long it took, what fits nowhere, what is free, and
 * which promises are at risk.
 */

import { shownResources } from '../../protocol/contract/shown.ts'
import type { Snapshot } from '../../protocol/contract/snapshot.ts'
import type { JobView } from '../../protocol/contract/view.ts'
import {
  add,
  noResources,
  type Resources,
  withDevices,
} from '../../protocol/records/job/resources.ts'
import type { Reason } from '../../protocol/records/reasons.ts'
import { whatIfLimits as limits } from '../base/limits.ts'
import type { FlightRecorder } from '../machine/flight-recorder.ts'
import { type Shortfall, Uptime } from '../metrics/uptime.ts'
import { type Break, breakOf } from '../scenario/broken-run.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { type Loss, unabsorbed } from './absorb.ts'
import { type Act, describeAct, perform } from './act.ts'
import { type Move, movesBetween, type PlacedSlots, placedSlots } from './placements.ts'
import { runToRest, waitingSlots } from './rest.ts'
import { restoreCluster } from './restore.ts'
import { type Risk, risksOf } from './risks.ts'

export interface Prediction {
  readonly snapshot: { readonly at: number; readonly nodes: number; readonly jobs: number }
  readonly seed: number
  /** The first step has no what-if. It finishes what was under way when the snapshot was taken. */
  readonly steps: readonly PredictedStep[]
  /** All moves from the end of the first step to the end of the last. */
  readonly moves: readonly Move[]
  readonly waiting: readonly WaitingSlots[]
  readonly capacity: { readonly before: Room; readonly after: Room }
  /** The nodes whose loss the others could not absorb after that; null if it would take too long to find out. */
  readonly losses: readonly Loss[] | null
  readonly risks: readonly Risk[]
}

export interface PredictedStep {
  readonly what: string
  readonly moves: readonly Move[]
  /** Simulated milliseconds until the cluster was at rest; null if that took too long. */
  readonly convergedMs: number | null
  readonly shortfalls: readonly Shortfall[]
}

/** Slots of one job that run nowhere for one reason. */
export interface WaitingSlots {
  readonly job: string
  readonly slots: readonly number[]
  readonly because: string
}

/** What the living nodes have, and what is in use. */
export interface Room {
  readonly nodes: number
  readonly capacity: Resources
  readonly committed: Resources
}

export interface PredictOptions {
  readonly file: string
  readonly seed: number
  readonly restMs?: number | undefined
  /** Flight recorders by the position of the recorded node in the snapshot. */
  readonly recorders?: ReadonlyMap<number, FlightRecorder>
  /** Called again and again while it runs. */
  readonly onProgress?: ((at: StepProgress) => void) | undefined
}

export interface StepProgress {
  /** What is predicted now. */
  readonly what: string
  /** How many what-ifs are done. The state as it is counts as the first. */
  readonly step: number
  readonly steps: number
  /** For how long the members have gone on since then. */
  readonly simulatedMs: number
}

/** The name of the first step. */
const asItIs = 'as it is'

export function predict(
  snapshot: Snapshot,
  acts: readonly Act[],
  { file, seed, restMs = limits.restMs, recorders, onProgress }: PredictOptions,
): Prediction {
  onProgress?.({ what: asItIs, step: 0, steps: acts.length + 1, simulatedMs: 0 })
  const simulator = restoreCluster(snapshot, { file, seed, recorders })
  try {
    return predictOn(simulator, snapshot, acts, { seed, restMs, onProgress })
  } catch (error) {
    throw new PredictionBroke(breakOf(simulator, error), seed)
  }
}

/** The error if a core threw an exception in the simulation. */
export class PredictionBroke extends Error {
  readonly found: Break
  readonly seed: number

  constructor(found: Break, seed: number) {
    super(found.reason)
    this.found = found
    this.seed = seed
  }
}

function predictOn(
  simulator: Simulator,
  snapshot: Snapshot,
  acts: readonly Act[],
  { seed, restMs, onProgress }: Pick<PredictOptions, 'seed' | 'onProgress'> & { restMs: number },
): Prediction {
  const uptime = new Uptime(simulator)
  const steps: PredictedStep[] = []
  const takeStep = (what: string, act: () => void) => {
    const at = { what, step: steps.length, steps: acts.length + 1 }
    const startUs = simulator.nowUs
    const onLook = () =>
      onProgress?.({ ...at, simulatedMs: Math.round((simulator.nowUs - startUs) / 1000) })
    steps.push(stepOf(what, simulator, { uptime, restMs, onLook, act }))
  }
  takeStep(asItIs, () => {})
  const first = placedSlots(simulator)
  const before = roomOf(simulator)
  const jobs = jobsOf(simulator).length
  for (const act of acts) takeStep(describeAct(act), () => perform(act, simulator))
  const waiting = waitingOf(simulator)
  const losses = unabsorbed(simulator)
  return {
    snapshot: { at: snapshot.at, nodes: before.nodes, jobs },
    seed,
    steps,
    moves: movesBetween(first, placedSlots(simulator)),
    waiting,
    capacity: { before, after: roomOf(simulator) },
    losses,
    risks: risksOf(simulator, steps, waiting, losses ?? []),
  }
}

interface Step {
  readonly uptime: Uptime
  readonly restMs: number
  readonly onLook: () => void
  readonly act: () => void
}

function stepOf(
  what: string,
  simulator: Simulator,
  { uptime, restMs, onLook, act }: Step,
): PredictedStep {
  const before: PlacedSlots = placedSlots(simulator)
  const startUs = simulator.nowUs
  const services = jobsOf(simulator).filter(({ spec }) => spec.type === 'service')
  uptime.follow()
  uptime.begin(services.map(({ spec, count }) => ({ spec, wanted: count })))
  act()
  uptime.follow()
  const restUs = runToRest(simulator, restMs * 1000, onLook)
  const wanted = new Map(jobsOf(simulator).map(({ id, count }) => [id, count]))
  return {
    what,
    moves: movesBetween(before, placedSlots(simulator)),
    convergedMs: restUs === undefined ? null : Math.round((restUs - startUs) / 1000),
    // A job that was stopped or scaled down is not short of slots.
    shortfalls: uptime.shortfalls().filter((each) => (wanted.get(each.job) ?? 0) >= each.wanted),
  }
}

function jobsOf(simulator: Simulator): JobView[] {
  return simulator.up()[0]?.core.view().jobs() ?? []
}

export function waitingOf(simulator: Simulator): WaitingSlots[] {
  return jobsOf(simulator).flatMap((job) => {
    const byReason = new Map<string, number[]>()
    for (const { slot, reason, candidates } of waitingSlots(job, simulator)) {
      const because = reason ?? summaryOf(candidates.map(({ cause }) => cause))
      byReason.set(because, [...(byReason.get(because) ?? []), slot])
    }
    return [...byReason].map(([because, slots]) => ({ job: job.id, slots, because }))
  })
}

/** Writes why no node takes a slot, such as `cpu: needs 2000 (3 nodes); draining (1 node)`. */
function summaryOf(refusals: readonly (Reason | undefined)[]): string {
  const counts = new Map<string, number>()
  for (const refusal of refusals) {
    const kind = kindOf(refusal)
    counts.set(kind, (counts.get(kind) ?? 0) + 1)
  }
  const sorted = [...counts].sort(([a, m], [b, n]) => n - m || (a < b ? -1 : 1))
  const parts = sorted.map(([kind, n]) => `${kind} (${n} ${n === 1 ? 'node' : 'nodes'})`)
  return parts.join('; ') || 'no node is left'
}

/** Nodes that lack the same first resource count together, whatever each has free. */
function kindOf(refusal: Reason | undefined): string {
  if (refusal === undefined) return 'would fit'
  const first = refusal.code === 'insufficient-resources' ? refusal.shortages?.[0] : undefined
  return first === undefined ? refusal.message : `${first.resource}: needs ${first.needs}`
}

function roomOf(simulator: Simulator): Room {
  const up = simulator.up()
  const nodes = (up[0]?.core.view().nodes() ?? []).filter(({ state }) => state === 'alive')
  const capacity = sum(nodes.map(({ body }) => body && withDevices(body.capacity, body.devices)))
  return {
    nodes: nodes.length,
    capacity,
    committed: shownResources(sum(nodes.map((node) => node.committed))),
  }
}

function sum(amounts: readonly (Resources | undefined)[]): Resources {
  return amounts.reduce<Resources>((total, each) => add(total, each ?? noResources), noResources)
}
