/** The entry of the program: the commands that run and set up an agent, and those that ask one over HTTP. */

import { AgentError } from './base/errors.ts'
import { agentVerbFile } from './cli/agent-verb-file.ts'
import { createCli, runCli } from './cli/program.ts'

const words = process.argv.slice(2)

try {
  process.exitCode = await runCli(await createCli(words, [agentVerbFile]), words)
} catch (error) {
  if (!(error instanceof AgentError)) throw error
  process.stderr.write(`error: ${error.message}\n`)
  process.exitCode = error.exitCode
}
