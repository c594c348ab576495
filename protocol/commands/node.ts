/** Commands about a node. */
import type { MemberId } from '../base/id.ts'
import { check } from '../base/schema.ts'
import { isSameContent, type Value } from '../base/value.ts'
import { poolCordonOwner } from '../placement/pools/cordon.ts'
import { kinds } from '../records/kinds.ts'
import { labelChangesSchema } from '../records/node.ts'
import { type CommandOf, type Facts, type Outcome, type Rules, refusal } from './command.ts'

type NodeCommand = 'drain-node' | 'cordon-node' | 'label-node' | 'forget-node'

export const nodeRules: Rules<NodeCommand> = {
  'drain-node': { decide: drain, keysOf: ({ member }) => [kinds.drain.key(member)] },
  'cordon-node': { decide: cordon, keysOf: ({ member }) => [kinds.drain.key(member)] },
  'label-node': { decide: label, keysOf: ({ member }) => [kinds.labels.key(member)] },
  'forget-node': { decide: forget, keysOf: ({ member }) => [kinds.forgotten.key(member)] },
}

function drain(command: CommandOf<'drain-node'>, facts: Facts): Outcome {
  const { member, draining } = command
  const held = facts.record(kinds.drain.key(member))
  // Whoever drains the node again without a deadline leaves the one that somebody has set.
  const deadlineMs = command.deadlineMs ?? kinds.drain.read(held?.body ?? null)?.deadlineMs
  const { withVolumes = false } = command
  const options = {
    ...(deadlineMs !== undefined && { deadlineMs }),
    ...(withVolumes && { withVolumes }),
  }
  const body = draining ? { draining, ...options } : null
  return write(member, kinds.drain.key(member), body, facts)
}

/** A node that drains keeps from now on what it still runs. */
function cordon(command: CommandOf<'cordon-node'>, facts: Facts): Outcome {
  const { member, cordoned, pool } = command
  const key = kinds.drain.key(member)
  const held = facts.record(key)
  const before = kinds.drain.read(held?.body ?? null)
  const isInUse = !before?.draining && !before?.cordoned
  // Another agent may be removing the machine, and relies on its cordon.
  const poolMayWrite = cordoned ? isInUse : poolCordonOwner(held) === pool?.owner
  if (pool && !poolMayWrite) return { accepted: { created: false, id: member, version: null } }
  const body = cordoned
    ? { draining: false, cordoned, ...(pool && { removalMs: pool.removalMs }) }
    : null
  return write(member, key, body, facts)
}

function label({ member, labels }: CommandOf<'label-node'>, facts: Facts): Outcome {
  const key = kinds.labels.key(member)
  const held = kinds.labels.read(facts.record(key)?.body ?? null)?.labels
  const given = check(labelChangesSchema, labels)
  // All changes together have to fit into the record, or nobody could read it.
  const all = given.ok ? check(labelChangesSchema, { ...held, ...given.value }) : given
  if (!all.ok)
    return { problem: { ...refusal('invalid', 'the labels are not valid'), issues: all.issues } }
  return write(member, key, { labels: all.value }, facts)
}

/**
 * After a disaster nobody else can change the list of voters, because that takes more than half of them. Whoever
 * forgets a member that lives, but cannot be reached from here, lets strict slots run twice.
 */
function forget({ member }: CommandOf<'forget-node'>, facts: Facts): Outcome {
  if (facts.isPresent(member)) {
    const detail =
      'the node is alive, so it counts towards the quorum: ' +
      'stop its agent, and it is removed from the quorum automatically'
    return { problem: refusal('exists', detail) }
  }
  const accepted = { created: false, id: member, version: null }
  // It is written again each time, because it has to be newer than the node's own record.
  return { writes: [{ key: kinds.forgotten.key(member), body: {} }], accepted: () => accepted }
}

function write(member: MemberId, key: string, body: Value, facts: Facts): Outcome {
  if (!facts.isMember(member) && !facts.isMissing(member))
    return { problem: refusal('not-found', `no node ${member}`) }
  const accepted = { created: false, id: member, version: null }
  const held = facts.record(key)
  // Another agent may have been told to drain the node, and that news is still on its way here. So its end is written
  // also where there seems to be nothing to end.
  if (body === null || !isSameContent(held?.body ?? null, body))
    return { writes: [{ key, body }], accepted: () => accepted }
  return { accepted, confirm: [key] }
}
