/** Runs a command: one of those that run and set up an agent, or one that asks an agent over HTTP. */

import { AgentError } from '../base/errors.ts'
import { createCli, runCli } from './program.ts'
import type { VerbFile } from './verbs.ts'

/** The commands of agent-verbs.ts load only when one of them is needed. */
export const agentVerbFile: VerbFile = {
  verbs: ['agent', 'init', 'version'],
  load: async () => (await import('./agent-verbs.ts')).agentVerbs,
}

export async function main(words: string[]): Promise<void> {
  try {
    process.exitCode = await runCli(await createCli(words, [agentVerbFile]), words)
  } catch (error) {
    if (!(error instanceof AgentError)) throw error
    process.stderr.write(`error: ${error.message}\n`)
    process.exitCode = error.exitCode
  }
}
