/**
 * Estimates what a run will take. Every member applies every record and every change of a member, so the cost is mostly
 * the product of the members and the changes. The factors are fitted to the built-in scenarios on a virtual machine.
 */
import { durationUs } from '../base/quantity.ts'
import type { Topology } from '../network/topology.ts'
import { type PlannedWork, plannedBursts, workUntil } from './planned-work.ts'
import type { Scenario } from './shape.ts'

export interface Estimate {
  readonly cpuMs: number
  readonly memoryMiB: number
}

/** A part of a run. */
export interface Work extends PlannedWork {
  /** The share of the boot. */
  readonly boot: number
  readonly seconds: number
}

const cpuMs = {
  start: 3,
  changeAtMember: 1.1,
  recordAtMember: 0.04,
  broadcastAtMember: 0.3,
  secondAtMember: 0.03,
  bootAtMember: 5,
  joinAtMember: 1,
}
const memoryMiB = { least: 300, member: 0.25, instance: 0.01 }
const bytesOfRecordAtMember = 50

export function estimate(scenario: Scenario, topology: Topology): Estimate {
  const members = scenario.members.count
  const work = workUntil(plannedBursts(scenario, topology), Infinity)
  const { starts, records } = work
  const seconds = durationUs(scenario.durations.safety) / 1_000_000
  const held = records * holderShare(scenario) + (scenario.start === 'cold' ? members : 0)
  const atMemberMiB = memoryMiB.member + (held * bytesOfRecordAtMember) / 2 ** 20
  return {
    cpuMs: cpuMsOf({ ...work, boot: 1, seconds }, scenario),
    memoryMiB: memoryMiB.least + members * atMemberMiB + starts * memoryMiB.instance,
  }
}

/** The share of the members that apply the record of an allocation. */
export function holderShare({ shardHolders, members }: Scenario): number {
  return shardHolders === undefined ? 1 : Math.min(1, (shardHolders + 1) / members.count)
}

export function cpuMsOf(work: Work, scenario: Scenario): number {
  const members = scenario.members.count
  const joins = scenario.start === 'cold' ? members : 0
  const atMemberMs =
    work.boot * (cpuMs.bootAtMember + joins * cpuMs.joinAtMember) +
    work.records * holderShare(scenario) * cpuMs.recordAtMember +
    work.changes * cpuMs.changeAtMember +
    work.broadcasts * cpuMs.broadcastAtMember +
    work.seconds * cpuMs.secondAtMember
  return members * atMemberMs + work.starts * cpuMs.start
}
