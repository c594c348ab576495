/** The newest rebalance as the records tell of it, and those of its moves that may be made now. */
import type { JobId, MemberId, Stamp } from '../../base/id.ts'
import { remembered } from '../../base/remembered.ts'
import type { RecordKind } from '../../records/kind.ts'
import { kinds } from '../../records/kinds.ts'
import {
  type Move,
  marks,
  movesOf,
  type RebalanceBody,
  type RebalancePolicy,
  type Succession,
  theRebalance,
} from '../../records/rebalance.ts'
import type { PlacementContext } from './context.ts'

type Records = Pick<PlacementContext, 'read' | 'versions'>

export interface Rebalance {
  readonly plan: RebalanceBody
  /** When it began. */
  readonly stamp: Stamp
  readonly isAutomatic: boolean
  readonly isCancelled: boolean
  /** There is one character for each move. */
  readonly marks: string
  /** No move waits, and none is under way. */
  readonly isOver: boolean
}

export interface OpenMove extends Move {
  readonly succeeds: Succession
}

/** Returns the newer one of the last rebalance that people have begun, and the last that began by itself. */
export function readRebalance({ read, versions }: Records): Rebalance | undefined {
  const [newest] = [kinds.rebalance, kinds.automaticRebalance]
    .flatMap((kind) => {
      const written = read(kind.key(theRebalance))
      const plan = kind.read(written?.body ?? null)
      return plan ? { plan, stamp: written!.stamp, isAutomatic: kind !== kinds.rebalance } : []
    })
    .sort((a, b) => b.stamp - a.stamp)
  if (newest === undefined) return undefined
  const { id, moves } = newest.plan
  // A steward with old news may have written about an earlier rebalance since.
  const noted = [...(versions?.(kinds.rebalanceProgress.key(theRebalance)) ?? [])]
    .map(({ body }) => kinds.rebalanceProgress.read(body))
    .find((progress) => progress?.id === id && progress.marks.length === moves.length)
  const all = noted?.marks ?? marks.waiting.repeat(moves.length)
  const cancelled = read(kinds.rebalanceCancellation.key(theRebalance))?.body ?? null
  return {
    ...newest,
    isCancelled: kinds.rebalanceCancellation.read(cancelled)?.id === id,
    marks: all,
    isOver: !all.includes(marks.waiting) && !all.includes(marks.moving),
  }
}

const ownKinds: readonly unknown[] = [
  ...[kinds.rebalance, kinds.automaticRebalance, kinds.rebalanceProgress],
  ...[kinds.rebalanceCancellation, kinds.rebalancePolicy],
]

type ByJob = ReadonlyMap<JobId, readonly OpenMove[]>

const noJobs: ByJob = new Map()
const noMoves: readonly OpenMove[] = []

export class RebalanceRecords {
  newest: Rebalance | undefined
  policy: RebalancePolicy | undefined
  readonly #records: Records
  #open = noJobs

  static has(kind: RecordKind): boolean {
    return ownKinds.includes(kind)
  }

  constructor(records: Records) {
    this.#records = records
  }

  adopt(other: RebalanceRecords): void {
    this.newest = other.newest
    this.policy = other.policy
    this.#open = other.#open
  }

  /** Reads the records again. Returns the jobs of which other moves may be made now. */
  refresh(): JobId[] {
    const policy = this.#records.read(kinds.rebalancePolicy.key(theRebalance))
    this.policy = kinds.rebalancePolicy.read(policy?.body ?? null)
    this.newest = readRebalance(this.#records)
    const before = this.#open
    this.#open = this.newest ? openMoves(this.newest.plan, this.newest.marks) : noJobs
    const named = (of: ByJob, job: JobId) => of.get(job)?.map(nameOf).join()
    const jobs = [...before.keys(), ...this.#open.keys()]
    return jobs.filter((job) => named(before, job) !== named(this.#open, job))
  }

  /** Whether a rebalance goes on, or may begin by itself. */
  get isActive(): boolean {
    return this.policy !== undefined || this.newest?.isOver === false
  }

  movesOf(job: JobId): readonly OpenMove[] {
    return this.#open.get(job) ?? noMoves
  }

  /** Returns where the volumes of the slot are to go now. */
  volumeTargetOf(job: JobId, slot: number): MemberId | undefined {
    if (!this.newest?.plan.moveVolumes) return undefined
    return this.movesOf(job).find((move) => move.slot === slot)?.to
  }
}

function nameOf({ succeeds }: OpenMove): string {
  return `${succeeds.rebalance} ${succeeds.allocation}`
}

const openMoves = remembered((plan: RebalanceBody, all: string): ByJob => {
  const moving = movesOf(plan).flatMap((move, i) => {
    const succeeds = { allocation: move.allocation, rebalance: plan.id }
    return all[i] === marks.moving ? { ...move, succeeds } : []
  })
  return Map.groupBy(moving, ({ job }) => job)
})
