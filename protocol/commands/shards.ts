/** Sets how many nodes hold the allocations of a job. */
import { check } from '../base/schema.ts'
import { kinds } from '../records/kinds.ts'
import { shardsKey } from '../shards/setting.ts'
import { type CommandOf, type Facts, type Outcome, type Rules, refusal } from './command.ts'

export const shardRules: Rules<'set-shard-holders'> = {
  'set-shard-holders': { decide: setHolders, keysOf: () => [shardsKey] },
}

function setHolders({ holders }: CommandOf<'set-shard-holders'>, facts: Facts): Outcome {
  const checked = check(kinds.shards.schema, { holders })
  if (!checked.ok) {
    const problem = refusal('invalid', 'the number of holders is not valid')
    return { problem: { ...problem, issues: checked.issues } }
  }
  const unable = holders === null ? [] : unableNodes(facts).slice(0, 5)
  if (unable.length > 0)
    return {
      problem: refusal(
        'invalid',
        `some agents do not support shards: upgrade or forget ${unable.join(', ')}`,
      ),
    }
  return {
    writes: [{ key: shardsKey, body: { holders } }],
    accepted: () => ({ created: false, id: 'shards', version: null }),
  }
}

/** As a steward, such a node would take missing records for missing instances. One that is down may return. */
function unableNodes(facts: Facts): string[] {
  return facts.keys(kinds.node.prefix).flatMap((key) => {
    const node = kinds.node.read(facts.record(key)!.body)
    const [member] = kinds.node.idsOf(key)
    const isForgotten = facts.record(kinds.forgotten.key(member))?.body && !facts.isPresent(member)
    return node === undefined || node.holdsShards || isForgotten ? [] : node.name
  })
}
