/** The conditions of `--mesh`. */
import type { ConditionKind } from '../../../protocol/records/condition.ts'

export const conditions = {
  refused: {
    code: 'mesh-refused',
    severity: 'problem',
    meaning: 'The agent was started with `--mesh`, but cannot switch the mesh on.',
    remedy: 'Fix that cause, or run `starling mesh on` with other options.',
  },
} as const satisfies { readonly [name: string]: ConditionKind }
