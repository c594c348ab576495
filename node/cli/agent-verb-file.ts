/** Loads the commands of agent-verbs.ts only when one of them is needed. */
import type { VerbFile } from './verbs.ts'

export const agentVerbFile: VerbFile = {
  verbs: ['agent', 'init', 'version'],
  load: async () => (await import('./agent-verbs.ts')).agentVerbs,
}
