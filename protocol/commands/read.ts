/** The command that updates this node's records of a key. It writes nothing, and the view is read afterwards. */
import type { Rules } from './command.ts'

export const readRules: Rules<'read-latest'> = {
  'read-latest': {
    decide: ({ key }) => ({ accepted: { created: false, id: key, version: null } }),
    keysOf: ({ key, related = [] }) => [key, ...related],
  },
}
