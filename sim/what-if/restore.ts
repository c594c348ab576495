/**
 * Makes the members of a snapshot again in a simulator. They have the same ids, and so the same rings; the same records
 * in the same versions; and on each machine the tasks that ran there. All agents start at the same moment, as if the
 * whole cluster was upgraded at once, and adopt their tasks. Their clocks begin at the time of the snapshot.
 */
import type { MemberId } from '../../protocol/base/id.ts'
import type { Value } from '../../protocol/base/value.ts'
import type { StoreWrite } from '../../protocol/contract/effect.ts'
import { type Snapshot, type SnapshotRecord, startsOf } from '../../protocol/contract/snapshot.ts'
import { epochWrite } from '../../protocol/epoch.ts'
import { memberWrite } from '../../protocol/member-journal.ts'
import { isEnded } from '../../protocol/records/allocation.ts'
import {
  add,
  noResources,
  type Resources,
  withDevices,
} from '../../protocol/records/job/resources.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import type { NodeBody } from '../../protocol/records/node.ts'
import { recordWrite } from '../../protocol/replication/journaled-records.ts'
import { signRecord } from '../../protocol/replication/store/signature.ts'
import { keepLoadsSteady } from '../autoscale/steady-load.ts'
import { FileProblem } from '../base/file-problem.ts'
import { toySeal } from '../base/seal.ts'
import type { FlightRecorder } from '../machine/flight-recorder.ts'
import type { Machine } from '../machine/machine.ts'
import { createTemplate } from '../quiet/initial-state.ts'
import { Simulator, type SimulatorOptions } from '../simulator/simulator.ts'
import { restoreTasks } from './tasks.ts'

/** Each seed has another latency, because the real one is not known, and it decides which of two stewards is faster. */
const latenciesMaxUs = [5000, 1000, 20_000, 50_000]

export interface RestoreOptions {
  readonly file: string
  readonly seed: number
  readonly recorders?: ReadonlyMap<number, FlightRecorder> | undefined
  /** Left out, the latency depends on the seed. */
  readonly network?: SimulatorOptions['network']
}

export function restoreCluster(
  snapshot: Snapshot,
  { file, seed, recorders = new Map(), network }: RestoreOptions,
): Simulator {
  const simulator = new Simulator({
    seed,
    members: 0,
    config: snapshot.config,
    epochMs: snapshot.at,
    network: network ?? { latencyMaxUs: latenciesMaxUs[seed % latenciesMaxUs.length]! },
  })
  for (const [machine, recorder] of recorders) simulator.recorders.set(machine, recorder)
  const starts = startsOf(snapshot)
  const bodies = nodeBodies(snapshot.records)
  for (const { id } of snapshot.nodes) {
    const node = bodies.get(id) ?? unknownNode(id)
    makeReliable(simulator.addMachine({ id, node, starts: starts.get(id) ?? 0 }))
  }
  const present = presentMachines(simulator, snapshot)
  const first = present.find(({ id }) => bodies.has(id))
  if (first === undefined) throw new FileProblem(file, 'no node of it is alive and known')
  startAll(simulator, present, first, { snapshot, starts })
  keepLoadsSteady(simulator)
  return simulator
}

/** Starts of tasks never fail by chance on this machine. Such failures cannot be predicted. */
export function makeReliable(machine: Machine): void {
  machine.runtime.failedPpm = 0
}

function presentMachines({ byId }: Simulator, { nodes }: Snapshot): Machine[] {
  const present = nodes.filter(({ state }) => state === 'alive' || state === 'suspect')
  return present.map(({ id }) => byId.get(id)!)
}

interface Lives {
  readonly snapshot: Snapshot
  readonly starts: ReadonlyMap<MemberId, number>
}

function startAll(
  { epochMs }: Simulator,
  present: readonly Machine[],
  first: Machine,
  { snapshot, starts }: Lives,
): void {
  const records = snapshot.records.filter((record) => !isOfShards(record))
  const writes = [...memberWrites(present, { snapshot, starts }), ...records.map(writeOf)]
  const teller = present.find((machine) => machine !== first)
  const init = first.cores.initWith([...writes, epochWrite(starts.get(first.id) ?? 0)])
  const template = createTemplate(init, epochMs, {
    from: teller?.id,
    incarnation: (starts.get(teller?.id ?? '') ?? 0) + 1,
    availability: availabilityOf(present, snapshot),
  })
  restoreTasks(present, snapshot)
  const journal = new Map(writes.map(({ key, value }) => [key, value]))
  for (const machine of present) {
    machine.disk.restore(journal)
    machine.start([], template)
  }
}

/** A snapshot has all allocations, and so has each restored member. */
function isOfShards({ key, body }: SnapshotRecord): boolean {
  if (kinds.shards.isKindOf(key)) return true
  return kinds.kept.isKindOf(key) && kinds.kept.read(body as Value)?.sharded !== undefined
}

/** The member records of a journal. Members that are present begin another life, and all others know that already. */
function memberWrites(present: readonly Machine[], { snapshot, starts }: Lives): StoreWrite[] {
  const here = new Set(present.map(({ id }) => id))
  return snapshot.nodes.map(({ id, incarnation, state }) =>
    here.has(id)
      ? memberWrite({ member: id, incarnation: (starts.get(id) ?? 0) + 1, state: 'alive' })
      : memberWrite({ member: id, incarnation, state }),
  )
}

function writeOf(record: SnapshotRecord): StoreWrite {
  const { key, author, counter, stamp, replaces, body } = record
  const fields = { key, author, counter, stamp, replaces, body: body as Value }
  const signed = signRecord(fields, toySeal(author))
  return recordWrite(signed)
}

function availabilityOf(present: readonly Machine[], { at, records }: Snapshot) {
  const committed = new Map<MemberId, Resources>()
  for (const { author, body } of newestOf(records, kinds.allocation.prefix)) {
    const allocation = kinds.allocation.read(body as Value)
    if (allocation === undefined || isEnded(allocation.state)) continue
    committed.set(author, add(committed.get(author) ?? noResources, allocation.resources))
  }
  return present.map(({ id, capacity }) => ({
    member: id,
    counter: at,
    capacity: withDevices(capacity, undefined),
    committed: withDevices(committed.get(id) ?? noResources, undefined),
    used: noResources,
  }))
}

/** The node records by their member. */
export function nodeBodies(records: readonly SnapshotRecord[]): Map<MemberId, NodeBody> {
  const bodies = new Map<MemberId, NodeBody>()
  for (const { author, body } of newestOf(records, kinds.node.prefix)) {
    const node = kinds.node.read(body as Value)
    if (node !== undefined) bodies.set(author, node)
  }
  return bodies
}

/** The records with this prefix that are not deleted. An owned key has only one version, written by its owner. */
function newestOf(records: readonly SnapshotRecord[], prefix: string): SnapshotRecord[] {
  return records.filter(({ key, body }) => key.startsWith(prefix) && body !== null)
}

/** Stands for a node whose record the snapshot does not have. Nothing can be placed on it. */
function unknownNode(id: MemberId): NodeBody {
  return {
    name: id,
    addresses: [],
    labels: {},
    capacity: noResources,
    runtimes: [],
    host: '',
    version: '',
    awayUntil: null,
  }
}
