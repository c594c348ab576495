/**
 * The records of a rebalance. Its plan is a fixed list of moves. Its steward notes how far each of them is, with one
 * character for each move. docs/operations/drain-and-rebalance.md describes a rebalance.
 */
import { hashText, hex32 } from '../base/hash.ts'
import type { AllocationId, JobId, MemberId, Stamp } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { remembered } from '../base/remembered.ts'
import {
  boolean,
  choice,
  described,
  type Infer,
  integer,
  list,
  natural,
  object,
  optional,
  refine,
  text,
  withDefault,
} from '../base/schema.ts'
import { duration, durationMs } from './job/duration.ts'
import { allocationIdOf, instanceOf } from './job/job-id.ts'

const open = { keepUnknown: true }

/** A cluster has one rebalance at a time, and its records have this id. */
export const theRebalance = 'cluster'

export const aimSchema = choice({
  spread: 'the instances of a job are spread over nodes, and over the values of its `spread`',
  affinity: 'instances go to nodes that their `affinities` prefer',
  load: 'all nodes are about equally full',
})

export type Aim = Infer<typeof aimSchema>

const moveCount = integer(1, limits.rebalanceMoves)

export const optionFields = {
  jobs: described(
    'Only these jobs move. A name that ends in `/` is a folder.',
    optional(list(text({ min: 1, max: limits.jobIdLength }), 64, 1)),
  ),
  only: described('Moves are made only for these goals.', optional(list(aimSchema, 3, 1))),
  tolerance: described(
    "A node may be this many percentage points above or below the cluster's load.",
    withDefault(integer(1, 100), limits.rebalanceTolerance),
  ),
  maxMoves: described(
    'The maximum number of instances to move. The default is all that a plan holds.',
    optional(moveCount),
  ),
  parallel: described(
    'How many instances move at the same time. The default is one for every ten nodes, and at least 4.',
    optional(integer(1, limits.rebalanceParallel)),
  ),
  stopFirst: described(
    'Also moves instances that have to stop before their replacement starts, such as those of a singleton.',
    withDefault(boolean(), false),
  ),
  moveVolumes: described(
    'Instances with volumes also move. Each of them stops while its data is copied.',
    withDefault(boolean(), false),
  ),
}

export const optionsSchema = object(optionFields)
export type RebalanceOptions = Infer<typeof optionsSchema>

export const intervalSchema = refine(duration, (given, path, complain) => {
  if (durationMs(given) < 10_000) complain(path, 'must be at least 10s')
})

export const automaticMoves = 50

export const policyFields = {
  every: described(
    'The interval between checks of the cluster. Only nodes that were present at the previous check get instances.',
    withDefault(intervalSchema, '5m'),
  ),
  ...optionFields,
  maxMoves: described(
    'The maximum number of instances to move each time.',
    withDefault(moveCount, automaticMoves),
  ),
}

/** Somebody wants the cluster to rebalance by itself. */
export const rebalancePolicySchema = object(policyFields, open)
export type RebalancePolicy = Infer<typeof rebalancePolicySchema>

const rebalanceId = text({ min: 1, max: 32 })

export function rebalanceIdOf(author: MemberId, stamp: Stamp): string {
  return hex32(hashText(`${author} ${stamp}`))
}

/** A move is a line of text, since the names of its fields would take half of the record. */
const movePattern = /^(\S+) (\d{1,4}) ([0-9a-f]{8}) (\d{1,4}) (spread|affinity|load) (.*)$/s

export const rebalanceSchema = refine(
  object(
    {
      id: rebalanceId,
      /** So many members were here when it was planned. It goes on only where more than half as many are. */
      members: natural,
      parallel: integer(1, limits.rebalanceParallel),
      stopFirst: boolean(),
      moveVolumes: boolean(),
      targets: list(text({ min: 1, max: limits.memberIdLength }), limits.rebalanceMoves),
      /** Each has the job, the slot, the instance, the index of the target, the aim and the name of the old node. */
      moves: list(text({ max: 512, pattern: movePattern }), limits.rebalanceMoves, 1),
    },
    open,
  ),
  ({ targets, moves }, path, complain) => {
    if (moves.some((line) => Number(movePattern.exec(line)?.[4]) >= targets.length))
      complain(path, 'must have a target for each move')
  },
)

export type RebalanceBody = Infer<typeof rebalanceSchema>

export const rebalanceCancellationSchema = object({ id: rebalanceId }, open)

export const rebalanceProgressSchema = object(
  { id: rebalanceId, marks: text({ max: limits.rebalanceMoves }) },
  open,
)

/** These are the characters in `marks`. All but the first two are final, also those of a later version. */
export const marks = {
  waiting: '.',
  moving: '>',
  done: '+',
  cancelled: 'c',
  gone: 'g',
  stays: 's',
  unsettled: 'u',
  targetGone: 't',
  targetFails: 'x',
  refused: 'r',
  notBegun: 'n',
  failed: 'f',
  notCopied: 'v',
  elsewhere: 'e',
} as const

export type Mark = keyof typeof marks

/** A new allocation names the one whose slot it takes over, and the rebalance that wants that. */
export const successionSchema = object(
  { allocation: text({ min: 1, max: limits.allocationIdLength }), rebalance: rebalanceId },
  open,
)

export type Succession = Infer<typeof successionSchema>

export interface Move {
  readonly job: JobId
  readonly slot: number
  /** The allocation that is replaced. */
  readonly allocation: AllocationId
  /** The name of its node, for a person. */
  readonly from: string
  readonly to: MemberId
  readonly aim: Aim
}

export function packMoves(moves: readonly Move[]): Pick<RebalanceBody, 'targets' | 'moves'> {
  const targets = [...new Set(moves.map(({ to }) => to))]
  const indexOf = new Map(targets.map((member, i) => [member, i]))
  return { targets, moves: moves.map((move) => lineOf(move, indexOf.get(move.to)!)) }
}

export function lineOf({ job, slot, allocation, aim, from }: Move, target: number): string {
  return `${job} ${slot} ${instanceOf(allocation)} ${target} ${aim} ${from}`
}

export const movesOf = remembered(({ targets, moves }: RebalanceBody): readonly Move[] =>
  moves.map((line) => {
    const [, job = '', slot, instance = '', target, aim, from = ''] = movePattern.exec(line)!
    const allocation = allocationIdOf(job, Number(slot), instance)
    const to = targets[Number(target)]!
    return { job, slot: Number(slot), allocation, from, to, aim: aim as Aim }
  }),
)
