/**
 * One run of a scenario. The cluster boots; the safety phase brings faults and load; then everything is repaired, and
 * in the liveness phase the cluster has a limited time to come to rest. Broken promises are returned as texts.
 *
 * A run goes in short steps, so that the caller can show its progress and react to keys in between. The length of the
 * steps does not change what happens.
 */

import { Random } from '../../protocol/base/random.ts'
import { add, type Resources } from '../../protocol/records/job/resources.ts'
import { durationUs, sharePpm } from '../base/quantity.ts'
import { BlastRadius } from '../checker/blast-radius.ts'
import { Calm } from '../checker/calm.ts'
import {
  divergences,
  doMembersAgree,
  findingsMax,
  isConverged,
  type MayWait,
} from '../checker/convergence.ts'
import { ConversionChecker } from '../checker/conversions.ts'
import { lostWrites } from '../checker/durability.ts'
import { HandoffChecker } from '../checker/handoffs.ts'
import { MeshChecker } from '../checker/mesh.ts'
import { MinHealthyChecker } from '../checker/min-healthy.ts'
import { NeighbourChecker } from '../checker/neighbours.ts'
import { QuotaChecker } from '../checker/quotas.ts'
import { ReturnChecker } from '../checker/returns.ts'
import { RoutingChecker } from '../checker/routing.ts'
import { shardFindings } from '../checker/shards.ts'
import { watchStarts } from '../checker/starts.ts'
import { doAllAgree } from '../checker/volume-facts.ts'
import { VolumeChecker } from '../checker/volumes.ts'
import { Waiting } from '../checker/waiting.ts'
import { Tunnels } from '../machine/tunnels.ts'
import { Sampler, sampleUs } from '../metrics/sample.ts'
import { Nemesis } from '../nemesis/nemesis.ts'
import { Topology } from '../network/topology.ts'
import { Simulator, type SimulatorOptions } from '../simulator/simulator.ts'
import { startWarm } from '../simulator/warm-start.ts'
import type { ArrivalSource } from '../workload/arrival.ts'
import { shareWeightOf } from '../workload/state-filler.ts'
import { Workload } from '../workload/workload.ts'
import type { SeededScenario } from './draw.ts'
import type { FaultShape } from './fault-shape.ts'
import { idleKnobs } from './idle.ts'
import { writtenShortage } from './measure.ts'
import { clockPlan, networkPlan } from './plan.ts'

export { drawScenario, type SeededScenario } from './draw.ts'

export type Phase = 'boot' | 'safety' | 'liveness' | 'over'

export interface RunOptions {
  /** Called with each line of the trace. */
  readonly trace?: (line: string) => void
  /** Jobs to submit instead of the scenario's workload. */
  readonly arrivals?: ArrivalSource
  /** Machines to use instead of the scenario's classes. */
  readonly machines?: Pick<SimulatorOptions, 'capacity' | 'labels'>
  /** See `SimulatorOptions`. */
  readonly fullCoresOnly?: boolean
}

export interface Outcome {
  readonly seed: number
  readonly violations: readonly string[]
  readonly traceHash: string
  readonly events: number
  readonly simulatedUs: number
  /** How often each fault has struck. */
  readonly faults: { readonly [fault: string]: number }
  readonly network: Simulator['network']['counts']
  readonly acknowledged: number
  readonly refused: number
  readonly bootUs: number
  readonly convergedUs: number
  /** Knobs of the scenario that had no effect. */
  readonly idle: readonly string[]
}

/** How often convergence is checked in the liveness phase, and at the boot of a large cluster. */
const checkUs = 1_000_000
/** The operator tidies up at every so many of these checks. */
const tidyRounds = 10
const agreeWithinUs = 3_000_000
const agreePairs = 1024

export class Run {
  readonly scenario: SeededScenario
  readonly simulator: Simulator
  readonly topology: Topology
  readonly workload: Workload
  readonly nemesis: Nemesis
  readonly sampler: Sampler
  readonly volumes: VolumeChecker
  readonly violations: string[] = []
  readonly blastRadius: BlastRadius
  readonly minHealthy: MinHealthyChecker
  readonly quotas: QuotaChecker
  readonly waiting: Waiting
  /** Both are undefined unless the scenario has the mesh. */
  readonly tunnels: Tunnels | undefined
  readonly mesh: MeshChecker | undefined
  /** Undefined unless an operator writes services or labels of instances. */
  readonly routing: RoutingChecker | undefined
  phase: Phase = 'boot'
  bootUs: number | undefined
  healedUs: number | undefined
  convergedUs: number | undefined
  /** The simulated time of one step. The caller may change it between two steps. */
  stepUs = sampleUs
  readonly #arrivals: ArrivalSource | undefined
  /** Undefined unless a checker needs it. */
  readonly #calm: Calm | undefined

  constructor(scenario: SeededScenario, options: RunOptions = {}) {
    const { seed } = scenario
    this.scenario = scenario
    this.topology = new Topology(scenario.members)
    this.simulator = new Simulator(simulatorOptions(scenario, this.topology, options))
    this.blastRadius = new BlastRadius(this.simulator, this.violations)
    this.simulator.harmListener = this.blastRadius
    this.workload = new Workload(this.simulator, new Random(seed + 1))
    this.nemesis = new Nemesis(this.simulator, this.topology, new Random(seed + 2))
    this.sampler = new Sampler(this.simulator, this.workload.ledger)
    this.volumes = new VolumeChecker(this.simulator, this.violations)
    this.#arrivals = options.arrivals
    const { simulator, violations } = this
    const { ledger } = this.workload
    const { promises, workload, mayBeFull = false } = scenario
    const calm = new Calm(simulator, this.nemesis)
    const mesh = workload.find((entry) => entry.load === 'mesh')
    this.tunnels = mesh && new Tunnels(simulator, new Random(seed + 4), sharePpm(mesh.unable))
    this.waiting = new Waiting(simulator, mayBeFull, this.tunnels)
    this.mesh = this.tunnels && new MeshChecker(simulator, this.tunnels, this.waiting.isRight)
    const acts = workload.flatMap((entry) => (entry.load === 'commands' ? entry.acts : []))
    const isRouted = acts.includes('write-service') || acts.includes('relabel')
    this.routing = isRouted ? new RoutingChecker(simulator, this.tunnels) : undefined
    this.minHealthy = new MinHealthyChecker(calm, ledger, violations, simulator.config.leaseMs)
    this.quotas = new QuotaChecker(simulator, calm, ledger, violations)
    if (promises.includes('S9')) simulator.taskWatchers.push(this.minHealthy)
    if (promises.includes('quotas')) simulator.taskWatchers.push(this.quotas)
    if (simulator.taskWatchers.length > 0) this.#calm = calm
    // The mesh, deleted pods and wrong clocks also decide which of two instances stays.
    if (promises.includes('returns') && !mesh && !isRouted && !scenario.faults.some(setsClocks))
      simulator.taskWatchers.push(new ReturnChecker(violations))
    if (this.mesh !== undefined) simulator.taskWatchers.push(this.mesh)
    if (promises.includes('S5') || workload.some((load) => 'singleton' in load || 'onLost' in load))
      simulator.taskWatchers.push(new ConversionChecker(violations))
    if (workload.some((load) => 'handoff' in load))
      simulator.taskWatchers.push(new HandoffChecker(simulator, violations))
    if (workload.some((load) => 'fields' in load && Object(load.fields).neighbours))
      simulator.taskWatchers.push(new NeighbourChecker(simulator, violations))
  }

  /** Runs the scenario and yields after each step. */
  *steps(): Generator<void> {
    const { durations, workload, faults } = this.scenario
    watchStarts(this.simulator, this.violations)
    if (this.scenario.start === 'warm') startWarm(this.simulator)
    else startAll(this.simulator, durationUs(durations.bootSpread))
    if (!(yield* this.#untilRest(durationUs(durations.boot))))
      this.violations.push(...divergences(this.simulator).map((text) => `boot: ${text}`))
    this.bootUs = this.simulator.nowUs
    this.phase = 'safety'
    const safetyUs = durationUs(durations.safety)
    this.workload.setRules(this.scenario)
    // Drawing reorders the lists of a load. That must not affect another load or a later run.
    const loads = workload.map((load) => structuredClone(load))
    if (this.#arrivals === undefined) this.workload.play(loads, safetyUs)
    else this.workload.follow(this.#arrivals)
    this.nemesis.start(faults)
    yield* this.#advance(safetyUs)
    this.workload.stop()
    this.nemesis.heal()
    this.violations.push(...this.nemesis.violations)
    this.phase = 'liveness'
    this.healedUs = this.simulator.nowUs
    if (yield* this.#untilRest(durationUs(durations.liveness)))
      this.convergedUs = this.simulator.nowUs - this.healedUs
    else yield* this.#reportUnrest()
    this.volumes.rollbacks.look()
    this.violations.push(...lostWrites(this.simulator, this.workload.ledger))
    this.violations.push(...this.workload.writer.violations(), ...this.workload.locks.violations)
    this.violations.push(...this.workload.frameworks.violations())
    this.violations.push(...this.workload.room.violations)
    this.phase = 'over'
  }

  outcome(): Outcome {
    const { simulator, nemesis, workload } = this
    const { nowUs } = simulator
    const faults: { [fault: string]: number } = {}
    for (const { fault, strikes } of nemesis.tallies) faults[fault] = (faults[fault] ?? 0) + strikes
    return {
      seed: this.scenario.seed,
      violations: this.violations,
      traceHash: simulator.traceHash(),
      events: simulator.events,
      simulatedUs: nowUs,
      faults,
      network: simulator.network.counts,
      acknowledged: workload.ledger.acknowledged.length,
      refused: workload.ledger.refused,
      bootUs: this.bootUs ?? nowUs,
      convergedUs: this.convergedUs ?? nowUs - (this.healedUs ?? nowUs),
      idle: this.phase === 'over' ? idleKnobs(this) : [],
    }
  }

  /** Runs until the cluster has converged. Returns false if it has not within the time. */
  *#untilRest(withinUs: number): Generator<void, boolean> {
    const endUs = this.simulator.nowUs + withinUs
    const isBoot = this.phase === 'boot'
    const everyUs = isBoot && this.simulator.machines.length <= 1000 ? sampleUs : checkUs
    const isCold = isBoot && this.scenario.start === 'cold'
    const startedUs = isCold ? durationUs(this.scenario.durations.bootSpread) : 0
    for (let rounds = 0; ;) {
      const mayRest = this.simulator.nowUs > startedUs && this.workload.frameworks.isAtRest
      if (this.phase === 'liveness' && rounds++ % tidyRounds === 0) this.workload.tidyUp()
      // A task may have taken a machine down, which can have the only copy of a write until it is back.
      const areAllUp = () => this.simulator.machines.every((each) => each.isUp || each.isDestroyed)
      const isQuiet = mayRest && areAllUp() && isConverged(this.simulator, this.waiting.isRight)
      if (isQuiet && this.#findingsAtRest().length === 0) return true
      if (this.simulator.nowUs >= endUs) return false
      yield* this.#advance(Math.min(everyUs, endUs - this.simulator.nowUs))
    }
  }

  /** Replicas differ for a moment after each write, so they get some seconds in which to be equal once. */
  *#reportUnrest(): Generator<void> {
    const { simulator } = this
    const endUs = simulator.nowUs + agreeWithinUs
    while (simulator.nowUs < endUs && !doMembersAgree(simulator, agreePairs))
      yield* this.#advance(sampleUs / 10)
    const shortage = this.waiting.shortage()
    const mayWait: MayWait = (job, slot) => shortage.has(job) || this.waiting.isRight(job, slot)
    this.violations.push(...divergences(simulator, findingsMax, mayWait))
    const needs = [...shortage.values()].flat()
    if (needs.length > 0)
      this.violations.push(
        `capacity: no node has room for ${writtenShortage(needs.length, needs.reduce(add))}. ` +
          'Add nodes, or accept that with `mayBeFull: true`',
      )
    this.violations.push(...this.#findingsAtRest().slice(0, findingsMax))
  }

  #noteAgreement(): void {
    const { simulator, scenario } = this
    if (!scenario.faults.some(losesDisk) || simulator.up().length < 2) return
    if (doAllAgree(simulator.machines)) simulator.diskLosses.noteAgreement(simulator.nowUs)
  }

  #findingsAtRest(): string[] {
    const findings = [this.mesh, this.routing].flatMap((checker) => checker?.findings() ?? [])
    return [...shardFindings(this.simulator), ...findings]
  }

  /** Lets simulated time pass in steps, and takes the samples that are due. */
  *#advance(us: number): Generator<void> {
    const { simulator, sampler } = this
    const endUs = simulator.nowUs + us
    while (simulator.nowUs < endUs) {
      const toSampleUs = sampleUs - (simulator.nowUs % sampleUs)
      const stepUs = Math.max(1, Math.floor(this.stepUs))
      simulator.run(Math.min(stepUs, toSampleUs, endUs - simulator.nowUs))
      watchStarts(simulator, this.violations)
      if (simulator.nowUs % sampleUs === 0) sampler.take()
      if (simulator.nowUs % checkUs === 0) this.#noteAgreement()
      this.volumes.look()
      this.#calm?.look()
      yield
    }
  }
}

export function runScenario(scenario: SeededScenario, trace?: (line: string) => void): Outcome {
  const run = new Run(scenario, trace === undefined ? {} : { trace })
  for (const _ of run.steps());
  return run.outcome()
}

/** A time in 2021, so that clocks can be years behind and still be after 1970. */
const afterYearsMs = 1_630_000_000_000

function losesDisk({ fault }: FaultShape): boolean {
  return fault === 'destroy' || fault === 'replace' || fault === 'roll-back-disk'
}

function setsClocks(fault: FaultShape): boolean {
  return fault.fault === 'jump-clock' || (fault.fault === 'add-members' && fault.skew !== undefined)
}

function simulatorOptions(
  { seed, members, links, clocks, faults, workload, encode, cpuCost, protocol }: SeededScenario,
  topology: Topology,
  { trace, machines, fullCoresOnly = false }: RunOptions,
): SimulatorOptions {
  const { skewUs, driftPpm } = clockPlan(clocks)
  const fill = workload.find((entry) => entry.load === 'fill-state')
  return {
    seed,
    members: members.count,
    ...(protocol && { config: protocol }),
    geography: { topology, plan: networkPlan(links) },
    clockSkewMs: Math.floor(skewUs / 1000),
    clockDriftPpm: driftPpm,
    ...(faults.some(setsClocks) && { epochMs: afterYearsMs }),
    encode,
    ...(fill && { shareWeight: shareWeightOf(fill) }),
    ...(cpuCost && { cpuCost }),
    // The rows of quiet members would go on without the agent, and doors and tunnels read the time of its core.
    fullCoresOnly:
      fullCoresOnly ||
      cpuCost === true ||
      faults.some(({ fault }) => fault === 'freeze' || fault === 'skip-time') ||
      workload.some(({ load }) => load === 'framework' || load === 'mesh'),
    hasDocker: workload.some((load) => 'inPlace' in load && load.inPlace),
    capacity: (machine) => capacityOf(topology, machine),
    labels: (machine) => labelsOf(topology, machine),
    ...machines,
    ...(trace && { trace }),
  }
}

function capacityOf(topology: Topology, machine: number): Resources {
  const { cpu, memory, disk, gpu, devices } = topology.classes[topology.classOf(machine)]!
  return { cpu, memory, disk, gpu, ...(devices && { devices }) }
}

function labelsOf(topology: Topology, machine: number): { readonly [key: string]: string } {
  const { name: region, site } = topology.regions[topology.regionOf(machine)]!
  const rack = topology.rackNames[topology.rackOf(machine)]!
  const { name, labels } = topology.classes[topology.classOf(machine)]!
  return { region, zone: region, rack, class: name, ...(site && { site: region }), ...labels }
}

/** Starts all agents, spread over this time. Each joins the first two. */
function startAll(simulator: Simulator, spreadUs: number): void {
  const random = new Random(simulator.options.seed + 3)
  const seeds = simulator.machines.slice(0, 2)
  for (const machine of simulator.machines) {
    const place = { destination: machine.index, source: machine.index }
    simulator.schedule(random.below(spreadUs), 'fault', place, () => machine.start(seeds))
  }
}

/** Boots a simulator that runs without a scenario, until all members see each other. Returns the time that it took. */
export function boot(simulator: Simulator, violations: string[]): number {
  const spreadUs = 1_000_000
  startAll(simulator, spreadUs)
  const isWhole = () => simulator.nowUs > spreadUs && isConverged(simulator)
  if (!simulator.runUntil(isWhole, 60_000_000))
    violations.push(...divergences(simulator).map((text) => `boot: ${text}`))
  return simulator.nowUs
}
