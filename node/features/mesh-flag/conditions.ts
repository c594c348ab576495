/** The conditions of `--mesh`. */
import type { ConditionKind } from '../../../protocol/records/condition.ts'

export const conditions = {
  refused: {
    code: 'mesh-refused',
    severity: 'problem',
    meaning:
      'The agent was started with `--mesh`, but cannot switch the mesh on, so it starts no task.',
    remedy:
      'Fix that cause, run `starling mesh on` with other options, or restart the agent with another --mesh-cidr.',
  },
} as const satisfies { readonly [name: string]: ConditionKind }
