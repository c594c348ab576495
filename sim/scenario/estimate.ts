/**
 * Estimates what a run will take. Every member applies every record and every change of a member, so the cost is mostly
 * the product of the members and the changes. The factors are fitted to the built-in scenarios on a virtual machine.
 */
import { durationUs } from '../base/quantity.ts'
import type { Topology } from '../network/topology.ts'
import { plannedWork } from './planned-work.ts'
import type { Scenario } from './shape.ts'

export interface Estimate {
  readonly cpuMs: number
  readonly memoryMiB: number
}

/** A part of a run. */
export interface Work {
  /** The share of the boot. */
  readonly boot: number
  readonly starts: number
  /** The records of allocations that each member applies. */
  readonly records: number
  readonly outages: number
  readonly seconds: number
}

const cpuMs = {
  start: 2,
  outageAtMember: 2,
  secondAtMember: 0.03,
  bootAtMember: 5,
  joinAtMember: 1,
}
/** Members with a CPU cost are for loads that come in large batches, which share the cost of a step. */
const cpuMsOfRecordAtMember = { usual: 0.12, batched: 0.06 }
const memoryMiB = { least: 300, member: 0.25, instance: 0.01 }
const bytesOfRecordAtMember = 50

export function estimate(scenario: Scenario, topology: Topology): Estimate {
  const members = scenario.members.count
  const { starts, ends, outages } = plannedWork(scenario, topology)
  const records = recordsOf(starts, ends)
  const seconds = durationUs(scenario.durations.safety) / 1_000_000
  const held = records + (scenario.start === 'cold' ? members : 0)
  const atMemberMiB = memoryMiB.member + (held * bytesOfRecordAtMember) / 2 ** 20
  return {
    cpuMs: cpuMsOf({ boot: 1, starts, records, outages, seconds }, scenario),
    memoryMiB: memoryMiB.least + members * atMemberMiB + starts * memoryMiB.instance,
  }
}

/** An allocation is broadcast when it runs, when it is stable, when it has ended, and often while it stops. */
export function recordsOf(starts: number, ends: number): number {
  return 2 * starts + 1.5 * ends
}

export function cpuMsOf(work: Work, scenario: Scenario): number {
  const members = scenario.members.count
  const joins = scenario.start === 'cold' ? members : 0
  const atMemberMs =
    work.boot * (cpuMs.bootAtMember + joins * cpuMs.joinAtMember) +
    work.records * cpuMsOfRecordAtMember[scenario.cpuCost ? 'batched' : 'usual'] +
    work.outages * cpuMs.outageAtMember +
    work.seconds * cpuMs.secondAtMember
  return members * atMemberMs + work.starts * cpuMs.start
}
