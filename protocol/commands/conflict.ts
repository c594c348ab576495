/** The command that removes a conflict. To restore the lost change, a client writes both together. */
import { kinds } from '../records/kinds.ts'
import { conflictId } from '../replication/conflicts/subject.ts'
import { type CommandOf, type Facts, type Outcome, type Rules, refusal } from './command.ts'

export const conflictRules: Rules<'dismiss-conflict'> = {
  'dismiss-conflict': { decide: dismiss, keysOf: ({ keys }) => [...keys] },
}

function dismiss({ keys, id }: CommandOf<'dismiss-conflict'>, facts: Facts): Outcome {
  const held = keys.filter((key) => {
    const record = kinds.conflict.isKindOf(key) ? facts.record(key) : undefined
    const body = kinds.conflict.read(record?.body ?? null)
    return body !== undefined && conflictId(body) === id
  })
  if (held.length === 0) return { problem: refusal('not-found', `no conflict ${id}`) }
  return {
    writes: held.map((key) => ({ key, body: null })),
    accepted: () => ({ created: false, id, version: null }),
  }
}
