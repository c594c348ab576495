/** The command line of the simulator: it finds the command, runs it, and reports errors. */

import { FileProblem } from './base/file-problem.ts'
import { BrokenRun } from './cli/broken.ts'
import { compareCommand } from './cli/compare.ts'
import { type Flags, parseFlags } from './cli/flags.ts'
import { listCommand, showCommand } from './cli/list.ts'
import { replayCommand } from './cli/replay.ts'
import { runCommand } from './cli/run.ts'
import { sizeCommand } from './cli/size.ts'
import { fullUsage, shortUsage, UsageError } from './cli/usage.ts'
import { whatIfCommand } from './cli/what-if.ts'
import { ScenarioProblem } from './scenario/file.ts'
import { BrokenTrace } from './trace/broken-trace.ts'

const commands: { readonly [word: string]: (flags: Flags) => number | Promise<number> } = {
  compare: compareCommand,
  list: listCommand,
  show: showCommand,
}

async function main(args: readonly string[]): Promise<number> {
  const [program, ...rest] = args
  if (program === 'replay') return replayCommand(rest)
  if (program === 'size') return sizeCommand(rest)
  if (program !== 'sim') throw new UsageError(`there is no command ${program ?? ''}`.trim())
  const flags = parseFlags(rest)
  if (flags.help) {
    process.stdout.write(fullUsage)
    return 0
  }
  const word = flags.words[0] ?? ''
  if (flags.from !== undefined) return whatIfCommand(flags)
  const command = Object.hasOwn(commands, word) ? commands[word]! : runCommand
  return command(flags)
}

/** Reports a user's mistake in one line and returns the exit code. Any other error is a bug and keeps its stack. */
function complain(error: unknown): number {
  if (error instanceof UsageError) {
    const program = process.argv[2] === 'replay' ? 'replay' : 'sim'
    process.stderr.write(`starling ${program}: ${error.message}\n${shortUsage[program]}`)
    return 2
  }
  if (hasNoReader(error)) return 0
  if (!(error instanceof FileProblem) && !(error instanceof BrokenRun)) throw error
  process.stderr.write(`${error.message}\n`)
  return error instanceof ScenarioProblem || error instanceof BrokenTrace ? 2 : 1
}

/** The reader of our output, such as `head`, may end first. */
function hasNoReader(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'EPIPE'
}

process.stdout.on('error', (error) => {
  if (!hasNoReader(error)) throw error
  process.exit(0)
})

process.exitCode = await main(process.argv.slice(2)).catch(complain)
