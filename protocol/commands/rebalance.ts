/** These commands begin and cancel a rebalance, and say whether the cluster rebalances by itself. */
import { canonicalLength } from '../base/bytes.ts'
import { limits } from '../base/limits.ts'
import { check } from '../base/schema.ts'
import type { Value } from '../base/value.ts'
import { type Rebalance, readRebalance } from '../placement/state/rebalance.ts'
import { parallelFor } from '../rebalance/plan.ts'
import { whyTooOld } from '../rebalance/sources.ts'
import { kinds } from '../records/kinds.ts'
import {
  packMoves,
  rebalanceIdOf,
  rebalancePolicySchema,
  rebalanceSchema,
  theRebalance,
} from '../records/rebalance.ts'
import { holdersIn, shardsKey } from '../shards/setting.ts'
import { type CommandOf, type Facts, type Outcome, type Rules, refusal } from './command.ts'

const planKey = kinds.rebalance.key(theRebalance)
const cancellationKey = kinds.rebalanceCancellation.key(theRebalance)
const policyKey = kinds.rebalancePolicy.key(theRebalance)

export const rebalanceRules: Rules<'begin-rebalance' | 'cancel-rebalance' | 'automate-rebalance'> =
  {
    'begin-rebalance': { decide: begin, keysOf: () => [planKey] },
    'cancel-rebalance': { decide: cancel, keysOf: () => [planKey, cancellationKey] },
    'automate-rebalance': { decide: automate, keysOf: () => [policyKey] },
  }

/** Whether a move is safe is not decided here, but when its turn comes. */
function begin({ moves, options }: CommandOf<'begin-rebalance'>, facts: Facts): Outcome {
  if (newestOf(facts)?.isOver === false) {
    const advice = '`starling rebalance --status` shows it, and --cancel cancels it'
    return { problem: refusal('exists', `a rebalance is in progress: ${advice}`) }
  }
  if (holdersIn(facts.record(shardsKey)) !== undefined)
    return {
      problem: refusal('invalid', 'a rebalance cannot run with shards: turn them off first'),
    }
  const nodes = presentNodes(facts)
  const tooOld = whyTooOld([...nodes.keys()], (member) => nodes.get(member))
  if (tooOld !== undefined) return { problem: refusal('exists', tooOld) }
  if (new Set(moves.map(({ job, slot }) => `${job} ${slot}`)).size < moves.length)
    return { problem: refusal('invalid', 'an instance can move only once in a rebalance') }
  const id = rebalanceIdOf(facts.self, facts.stamp())
  const { parallel = parallelFor(nodes.size), stopFirst, moveVolumes } = options
  const body = { id, members: nodes.size, parallel, stopFirst, moveVolumes, ...packMoves(moves) }
  const checked = check(rebalanceSchema, body)
  if (!checked.ok)
    return { problem: { ...refusal('invalid', 'the plan is not valid'), issues: checked.issues } }
  if (canonicalLength(body) > limits.recordBodyBytes)
    return { problem: refusal('invalid', 'the plan is too large: make it with fewer moves') }
  return write(planKey, body, id)
}

function cancel(_: CommandOf<'cancel-rebalance'>, facts: Facts): Outcome {
  const rebalance = newestOf(facts)
  if (rebalance === undefined || rebalance.isOver)
    return { problem: refusal('not-found', 'no rebalance is in progress') }
  const { id } = rebalance.plan
  return write(cancellationKey, { id }, id)
}

function automate({ policy }: CommandOf<'automate-rebalance'>): Outcome {
  if (policy === null) return write(policyKey, null, theRebalance)
  const body = check(rebalancePolicySchema, policy)
  if (body.ok) return write(policyKey, body.value as Value, theRebalance)
  return { problem: { ...refusal('invalid', 'the options are not valid'), issues: body.issues } }
}

function write(key: string, body: Value, id: string): Outcome {
  return { writes: [{ key, body }], accepted: () => ({ created: false, id, version: null }) }
}

function newestOf({ record, versions }: Facts): Rebalance | undefined {
  return readRebalance({ read: record, versions })
}

function presentNodes(facts: Facts) {
  const members = facts.keys(kinds.node.prefix).map((key) => kinds.node.idsOf(key)[0])
  const bodyOf = (member: string) =>
    kinds.node.read(facts.record(kinds.node.key(member))?.body ?? null)
  return new Map(members.filter(facts.isPresent).map((member) => [member, bodyOf(member)]))
}
