/** Runs a command: one of those that run and set up an agent, or one that asks an agent over HTTP. */

import { AgentError } from '../base/errors.ts'
import { agentVerbFile } from './agent-verb-file.ts'
import { createCli, runCli } from './program.ts'

export async function main(words: string[]): Promise<void> {
  try {
    process.exitCode = await runCli(await createCli(words, [agentVerbFile]), words)
  } catch (error) {
    if (!(error instanceof AgentError)) throw error
    process.stderr.write(`error: ${error.message}\n`)
    process.exitCode = error.exitCode
  }
}
