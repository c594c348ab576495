/** What the API takes and tells about rebalances. */
import { limits } from '../../../protocol/base/limits.ts'
import {
  boolean,
  described,
  type Infer,
  list,
  literal,
  nullable,
  object,
  optional,
  text,
  withDefault,
} from '../../../protocol/base/schema.ts'
import type { RebalancePlan, RebalanceView } from '../../../protocol/contract/rebalance.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import {
  aimSchema,
  type Move,
  optionFields,
  policyFields,
} from '../../../protocol/records/rebalance.ts'
import { nodeName } from '../../api/find.ts'
import { anyText, memberId, whole } from '../../api/shapes.ts'

const wishedMove = object({
  allocation: text({ min: 1, max: limits.allocationIdLength }),
  to: described('The id or the name of a node.', text({ min: 1, max: 256 })),
  aim: withDefault(aimSchema, 'load'),
})

export const wishSchema = object({
  ...optionFields,
  moves: described(
    'Exactly these moves are made, such as those of a plan that was reviewed. Without them the agent makes a new plan.',
    optional(list(wishedMove, limits.rebalanceMoves, 1)),
  ),
})

export const policySchema = object(policyFields)

const moveFields = {
  ...{ allocation: anyText, job: anyText, slot: whole },
  ...{ from: anyText, to: anyText, toId: memberId, aim: aimSchema },
}

export const planSchema = object({
  moves: list(object(moveFields), limits.rebalanceMoves),
  parallel: whole,
  instances: described(
    'The number of instances on the nodes that take part, without system jobs.',
    whole,
  ),
  load: described('The percent of CPU or memory that is requested, whichever is higher.', whole),
  nodes: described(
    'These nodes take part. Each has its load before and after the moves.',
    list(object({ name: anyText, before: whole, after: whole }), limits.members),
  ),
  staying: described(
    'These instances were not considered.',
    list(
      object({ reason: anyText, instances: whole, jobs: list(anyText, limits.listedRecords) }),
      64,
    ),
  ),
  isPartial: described('A limit has ended the plan, so there may be more to do.', boolean()),
})

const rebalanceSchema = object({
  id: anyText,
  state: literal('running', 'cancelling', 'cancelled', 'complete', 'incomplete'),
  summary: anyText,
  begunAt: whole,
  isAutomatic: boolean(),
  parallel: whole,
  moves: list(
    object({
      ...moveFields,
      state: literal('waiting', 'moving', 'done', 'skipped', 'failed'),
      reason: described('What it waits for, or why it was not made.', optional(anyText)),
    }),
    limits.rebalanceMoves,
  ),
})

export const statusSchema = object({
  rebalance: described('The newest one.', nullable(rebalanceSchema)),
  automatic: described(
    'It is null unless the cluster rebalances automatically.',
    nullable(policySchema),
  ),
})

export type Plan = Infer<typeof planSchema>
export type Rebalance = Infer<typeof rebalanceSchema>
export type RebalanceStatus = Infer<typeof statusSchema>

export function toPlan(plan: RebalancePlan, view: ClusterView): Plan {
  return {
    ...plan,
    moves: plan.moves.map((move) => toMove(move, view)),
    nodes: plan.nodes.map(({ member, ...loads }) => ({ name: nodeName(view, member), ...loads })),
    staying: plan.staying.map((each) => ({ ...each, jobs: [...each.jobs] })),
  }
}

export function toStatus(view: ClusterView): RebalanceStatus {
  const rebalance = view.rebalance()
  return {
    rebalance: rebalance ? toRebalance(rebalance, view) : null,
    automatic: view.rebalancePolicy() ?? null,
  }
}

function toRebalance(rebalance: RebalanceView, view: ClusterView): Rebalance {
  const { standstill: _, moves, ...rest } = rebalance
  const shown = moves.map(({ reason, ...move }) => {
    return { ...toMove(move, view), ...(reason !== undefined && { reason }) }
  })
  return { ...rest, summary: summaryOf(rebalance), moves: shown }
}

function toMove<M extends Move>(move: M, view: ClusterView) {
  return { ...move, to: nodeName(view, move.to), toId: move.to }
}

function summaryOf({ state, moves, standstill }: RebalanceView): string {
  const count = (wanted: string) => moves.filter((move) => move.state === wanted).length
  const others = ['moving', 'failed', 'skipped'].filter((each) => count(each) > 0)
  const counts = others.map((each) => `, ${count(each)} ${each}`).join('')
  const heldUp = count('moving') > 0 ? undefined : moves.find((move) => move.state === 'waiting')
  const why = standstill ?? (heldUp?.reason && `${heldUp.job} is waiting: ${heldUp.reason}`)
  return `the rebalance is ${state}: ${count('done')} of ${moves.length} moved${counts}${why ? `; ${why}` : ''}`
}
