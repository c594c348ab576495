/** Makes the report of a run. It also works for a run that was interrupted. */
import { weightOf } from '../../protocol/base/memory.ts'
import { remembered } from '../../protocol/base/remembered.ts'
import type { Value } from '../../protocol/base/value.ts'
import { measureAutoscaling } from '../autoscale/measures.ts'
import { conditions } from '../base/condition.ts'
import { promiseOf } from '../fuzz/finding.ts'
import { type Expectation, judge, parseExpectation } from '../scenario/expectation.ts'
import { type Measured, measureNames } from '../scenario/measure.ts'
import type { Run } from '../scenario/run.ts'
import {
  type Report,
  type ReportedDeath,
  type ReportedExpectation,
  type ReportedMap,
  type ReportedPromise,
  reportFormat,
} from './report.ts'

/** More findings of one promise, and more deaths, than this nobody reads. */
const findingsMax = 20
const deathsMax = 1000

export interface Circumstances {
  readonly command: string
  readonly wallMs: number
  readonly credit: string | null
}

export function summarise(run: Run, { command, wallMs, credit }: Circumstances): Report {
  const { scenario, simulator, nemesis } = run
  const { metrics } = simulator
  const outcome = run.outcome()
  const measured = measure(run)
  const expectations = judged(scenario.expect, measured)
  const promises = promisesOf(run)
  const isSound =
    (outcome.idle.length === 0 || scenario.idleKnobs === 'tell') &&
    expectations.every(({ passed }) => passed) &&
    promises.every(({ state }) => state === 'kept')
  return {
    format: reportFormat,
    command,
    scenario,
    credit,
    verdict: run.phase !== 'over' ? 'interrupted' : isSound ? 'passed' : 'failed',
    simulatedUs: simulator.nowUs,
    wallMs: Math.round(wallMs),
    events: simulator.events,
    traceHash: outcome.traceHash,
    phases: { bootUs: run.bootUs ?? null, healedUs: run.healedUs ?? null },
    measured: Object.fromEntries(
      measureNames.map((name) => [name, measured[name] ?? null]),
    ) as Report['measured'],
    expectations,
    promises,
    idle: outcome.idle,
    faults: nemesis.tallies.map((tally) => ({ ...tally })),
    network: { ...simulator.network.counts, ...gossipCounts(run) },
    work: metrics.work,
    series: seriesOf(run),
    histograms: {
      detection: metrics.deaths.detection.filled(),
      delivery: metrics.delivery.filled(),
      placement: metrics.placement.filled(),
    },
    deaths: deathsOf(run),
    map: mapOf(run),
  }
}

function seriesOf({ sampler: { series } }: Run): Report['series'] {
  const values = series.names.map((name) => [name, series.values(name)] as const)
  return { binUs: series.binUs, values: Object.fromEntries(values) }
}

function judged(lines: readonly string[], measured: Measured): ReportedExpectation[] {
  return lines
    .map(parseExpectation)
    .filter((each): each is Expectation => !('reason' in each))
    .map((each) => {
      const { measured: value, ...rest } = judge(each, measured)
      return { ...rest, measured: value ?? null }
    })
}

export function measure(run: Run): Measured {
  const { simulator, sampler, workload, scenario } = run
  const { metrics, network, nowUs, machines } = simulator
  const { copies, delivered } = simulator.gossip.counts
  const { detection, falseDeaths, all, dropped } = metrics.deaths
  const memberSeconds = Math.max(1, (machines.length * nowUs) / 1_000_000)
  const wantsWork = scenario.workload.length > 0 || workload.ledger.wanted.size > 0
  return {
    boot: run.bootUs,
    converged: run.convergedUs,
    deaths: all.length + dropped,
    'detection.p50': detection.quantile(500_000),
    'detection.p99': detection.quantile(990_000),
    'detection.max': detection.quantile(1_000_000),
    falseDeaths,
    'delivery.p50': metrics.delivery.quantile(500_000),
    'delivery.p99': metrics.delivery.quantile(990_000),
    'delivery.max': metrics.delivery.quantile(1_000_000),
    'placement.p50': metrics.placement.quantile(500_000),
    'placement.p99': metrics.placement.quantile(990_000),
    'placement.rate': scenario.cpuCost ? metrics.placementRate() : undefined,
    'agent.cpu': scenario.cpuCost ? metrics.agentCpu.usedPpm : undefined,
    'agent.wait': scenario.cpuCost ? metrics.agentCpu.waitUs : undefined,
    'urgent.p99': metrics.urgent.quantile(990_000),
    preemptions: scenario.preemption || scenario.quotas ? metrics.preemptions : undefined,
    running: wantsWork ? runningPpm(run) : undefined,
    'running.least': sampler.runningLeastPpm,
    'running.beforeRepair': sampler.recovery.beforeRepairPpm,
    recovery: sampler.recovery.longestUs,
    acknowledged: workload.ledger.acknowledged.length,
    refused: workload.ledger.refused,
    starts: metrics.starts.tasks,
    'starts.aborted': machines.reduce((sum, { runtime }) => sum + runtime.counts.unknown, 0),
    moves: metrics.starts.moved,
    ...measureAutoscaling(workload.traffic, workload.providers),
    ...workload.rebalances.measures(),
    ...workload.frameworks.measures(),
    copies: delivered === 0 ? undefined : copies / delivered,
    messages: network.counts.sent / memberSeconds,
    bytes: (network.counts.bytes + metrics.bytesWeighed) / memberSeconds,
    'utilisation.cpu': sampler.most.cpu,
    'utilisation.memory': sampler.most.memory,
    'utilisation.gpu': sampler.most.gpu,
    ...workload.lookups.measures(),
    'agent.time': scenario.cpuCost ? metrics.agentCpu.totalUs / machines.length : undefined,
    'agent.state': scenario.cpuCost ? meanStateBytes(run) : undefined,
  }
}

/** The records as a replica weighs them, without its indexes. */
function meanStateBytes({ simulator }: Run): number {
  const weigh = remembered((record: object) => weightOf(record as Value))
  const up = simulator.up()
  let bytes = 0
  for (const { core } of up) for (const record of core.view().records()) bytes += weigh(record)
  return Math.round(bytes / Math.max(1, up.length))
}

/**
 * The share of the wanted slots that run. What is wanted is taken from a member and not from the ledger: if two users
 * changed a job at the same time, each of them knows only his own change.
 */
function runningPpm({ simulator }: Run): number {
  const { runningOfJob } = simulator.metrics
  const witness = simulator.up()[0]
  let wanted = 0
  let running = 0
  for (const { id, count, spec } of witness?.core.view().jobs() ?? []) {
    if (spec.type !== 'service') continue
    wanted += count
    running += Math.min(count, runningOfJob.get(id) ?? 0)
  }
  return wanted === 0 ? 1_000_000 : Math.floor((running * 1_000_000) / wanted)
}

function gossipCounts({ simulator: { gossip } }: Run): { [name: string]: number } {
  const { published, delivered, copies, ihave, iwant } = gossip.counts
  return {
    'gossip published': published,
    'gossip delivered': delivered,
    'gossip copies': copies,
    'gossip IHAVE': ihave,
    'gossip IWANT': iwant,
  }
}

/**
 * Sorts the violations by promise. Whether all members see each other is listed as well, as the others depend on it.
 */
function promisesOf({ scenario, violations, phase }: Run): ReportedPromise[] {
  const hasFramework = scenario.workload.some(({ load }) => load === 'framework')
  const listed = ['members', ...scenario.promises, ...(hasFramework ? ['Mesos'] : [])]
  const nameOf = (text: string) => (text.startsWith('boot:') ? 'members' : promiseOf(text))
  // What is broken is shown under its own name, also if the scenario does not list it.
  const names = [...new Set([...listed, ...violations.map(nameOf)])]
  return names.map((name) => {
    const findings = violations.filter((text) => nameOf(text) === name)
    const isOpen = phase !== 'over' && name !== 'S1' && name !== 'S5'
    const state = findings.length > 0 ? 'broken' : isOpen ? 'open' : 'kept'
    return { name, state, findings: findings.slice(0, findingsMax) }
  })
}

function deathsOf({ simulator }: Run): ReportedDeath[] {
  return simulator.metrics.deaths.all.slice(0, deathsMax).map((death) => ({
    host: simulator.machines[death.machine]!.name,
    atUs: death.atUs,
    firstKnewUs: death.firstKnewUs === undefined ? null : death.firstKnewUs - death.atUs,
    lastKnewUs: death.lastKnewUs === undefined ? null : death.lastKnewUs - death.atUs,
    knew: death.knew,
    others: death.others,
  }))
}

function mapOf({ topology, simulator }: Run): ReportedMap {
  const regionOf = (name: string) => topology.regions.findIndex((region) => region.name === name)
  const machinesOfRack: number[][] = topology.rackNames.map(() => [])
  for (const { index } of simulator.machines) machinesOfRack[topology.rackOf(index)]!.push(index)
  const racks = topology.rackNames.map((name, rack) => ({
    name,
    region: topology.regions[topology.regionOfRack[rack]!]!.name,
    hosts: machinesOfRack[rack]!,
  }))
  racks.sort((a, b) => regionOf(a.region) - regionOf(b.region))
  return { racks, conditions, marks: simulator.metrics.marks }
}
