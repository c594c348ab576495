/**
 * What every member of a warm cluster knows at the start: all members, the records of all nodes, the voters, and what
 * each node has free. It exists as a journal, and as a core that has read this journal.
 */

import {
  compareText,
  type MemberId,
  type Millis,
  numbersPerEpoch,
  stampsPerMs,
} from '../../protocol/base/id.ts'
import { limits } from '../../protocol/base/limits.ts'
import type { Value } from '../../protocol/base/value.ts'
import type { Persist, StoreWrite } from '../../protocol/contract/effect.ts'
import type { Message } from '../../protocol/contract/message.ts'
import type { MemberCore } from '../../protocol/core.ts'
import { memberForgetting, memberWrite } from '../../protocol/member-journal.ts'
import type { Availability } from '../../protocol/placement/state/availability.ts'
import { votersKey } from '../../protocol/placement/strict/voters.ts'
import { createFullCore, type SimulatedInit } from '../../protocol/quiet/quiet-core.ts'
import { noResources, withDevices } from '../../protocol/records/job/resources.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import { recordWrite } from '../../protocol/replication/journaled-records.ts'
import type { ReplicaRecord } from '../../protocol/replication/store/record.ts'
import { signRecord } from '../../protocol/replication/store/signature.ts'
import { toySeal } from '../base/seal.ts'
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'

export interface InitialState {
  readonly journal: ReadonlyMap<string, Value>
  /** The cores of all members begin with what this one knows. */
  readonly template: MemberCore
}

/** All agents have started once. */
export const warmIncarnation = 1
const firstCounter = warmIncarnation * numbersPerEpoch + 1
/** The records are this old at the start. */
const ageMs = 60_000

export function initialStateOf({ epochMs }: Simulator, machines: readonly Machine[]): InitialState {
  const thenMs = epochMs - ageMs
  const writes = machines.flatMap((machine) => writesOf(machine, thenMs))
  if (machines.length > 1) writes.push(recordWrite(voterListOf(machines, thenMs)))
  const init = machines[0]!.cores.initWith(writes)
  const template = createTemplate(init, thenMs + ageMs / 2, reportOf(machines, thenMs))
  return { journal: new Map(writes.map(({ key, value }) => [key, value])), template }
}

function writesOf(machine: Machine, thenMs: Millis): StoreWrite[] {
  const record = recordOf(machine, thenMs)
  return [
    memberWrite({ member: machine.id, incarnation: warmIncarnation, state: 'alive' }),
    recordWrite(record),
  ]
}

function recordOf(machine: Machine, thenMs: Millis): ReplicaRecord {
  const { id, index } = machine
  const stamp = thenMs * stampsPerMs + index
  const body = { ...machine.node } as unknown as Value
  const fields = {
    author: id,
    counter: firstCounter,
    key: kinds.node.key(id),
    stamp,
    replaces: null,
    body,
  }
  return signRecord(fields, toySeal(id))
}

function voterListOf(machines: readonly Machine[], thenMs: Millis): ReplicaRecord {
  const members = machines
    .map(({ id }) => id)
    .sort(compareText)
    .slice(0, limits.voters)
  const author = members[0]!
  const fields = {
    author,
    // No life of its author uses this counter.
    counter: 1,
    key: votersKey,
    stamp: thenMs * stampsPerMs,
    replaces: null,
    body: { generation: 1, members },
  }
  return signRecord(fields, toySeal(author))
}

function reportOf(machines: readonly Machine[], thenMs: Millis): AvailabilityReport {
  const counter = thenMs * stampsPerMs
  const availability = machines.map(({ id, capacity }) => {
    return {
      member: id,
      counter,
      capacity: withDevices(capacity, undefined),
      committed: noResources,
      used: noResources,
    }
  })
  return { from: machines[1]?.id, incarnation: warmIncarnation, availability }
}

/** One member tells what all have free. */
interface AvailabilityReport {
  /** Undefined if there is no other member. */
  readonly from: MemberId | undefined
  readonly incarnation: number
  readonly availability: readonly Availability[]
}

/** Creates a core that runs on no machine. It has read the journal of the init, and has got the report. */
export function createTemplate(
  init: SimulatedInit,
  now: Millis,
  report: AvailabilityReport,
): MemberCore {
  // A core would take its own entry for an earlier life, and begin with a higher incarnation than the others know.
  const ownKey = memberForgetting(init.self).key
  const journal = [...init.journal].filter(({ key }) => key !== ownKey)
  const core = createFullCore({ ...init, journal })
  const [persist] = core.step({ type: 'tick' }, now) as [Persist]
  core.step({ type: 'persisted', id: persist.id }, now)
  const { from, incarnation, availability: all } = report
  if (from === undefined) return core
  for (let i = 0; i < all.length; i += limits.availabilityPerExchange) {
    const availability = all.slice(i, i + limits.availabilityPerExchange)
    const exchange = { root: core.view().digest(), clock: now * stampsPerMs, availability }
    const message: Message = { type: 'ack', sequence: 0, incarnation, updates: [], exchange }
    core.step({ type: 'message-received', from, message }, now)
  }
  return core
}
