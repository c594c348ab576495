/**
 * The command line. The exit code is 0 when all is done, 1 when the command failed (the agent refused, did not
 * answer, or a wait took too long), and 2 when the command line itself was wrong. `--wait` for a batch that fails
 * ends with the exit code of the batch.
 */
import { Command, CommanderError, InvalidArgumentError } from 'commander'
import { version } from '../base/version.ts'
import { CommandFailure, Ended } from '../client/failure.ts'
import { addTargetOptions } from './command.ts'
import { addCompletion } from './completion.ts'
import { addHelp } from './help/help.ts'
import { filesFor, type VerbFile, verbFiles } from './verbs.ts'

/**
 * The program with the verbs that these words need. `own` are the commands that set an agent up.
 */
export async function createCli(
  words: readonly string[],
  own: readonly VerbFile[] = [],
): Promise<Command> {
  const program = addTargetOptions(new Command('starling'))
    .description('Starling is a masterless cluster orchestrator for containers and processes.')
    .version(version, '-V, --version', 'print the version of this program')
    .enablePositionalOptions()
    .exitOverride()
    .showHelpAfterError('(add --help for the options)')
  const files = filesFor([...own, ...verbFiles], words)
  for (const add of await Promise.all(files.map(({ load }) => load()))) add(program)
  addCompletion(program)
  addHelp(program)
  addHabit(program, words)
  return program
}

/** The verbs of other programs, and what to write instead. */
const insteadOf: { readonly [verb: string]: string } = {
  ...{ apply: 'run FILE', create: 'run FILE', deploy: 'run FILE', submit: 'run FILE' },
  ...{ delete: 'stop JOB', rm: 'stop JOB', kill: 'stop JOB' },
  ...{ get: 'jobs', list: 'jobs', ls: 'jobs', job: 'jobs', alloc: 'ps', node: 'nodes' },
  ...{ inspect: 'status JOB', rollout: 'deployments JOB' },
  var: 'vars',
  variables: 'vars',
  certificates: 'routes',
  ingress: 'routes',
}

/** A wrong verb is otherwise taken for the one that is spelt most like it. */
function addHabit(program: Command, words: readonly string[]): void {
  const verb = words.find((word) => !word.startsWith('-'))
  if (verb === undefined || !Object.hasOwn(insteadOf, verb)) return
  const complaint = `error: there is no \`starling ${verb}\`; write \`starling ${insteadOf[verb]}\``
  program
    .command(verb, { hidden: true })
    .allowUnknownOption()
    .allowExcessArguments()
    .action(() => program.error(complaint, { exitCode: 2 }))
}

/** Runs the words after `starling`. Resolves with the exit code, and rejects only where there is a bug of ours. */
export async function runCli(program: Command, words: readonly string[]): Promise<number> {
  process.stdout.on('error', onOutputError)
  try {
    await program.parseAsync(words, { from: 'user' })
    return 0
  } catch (error) {
    if (error instanceof InvalidArgumentError) return complain(2, error.message)
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : 2
    if (error instanceof Ended) return error.exitCode
    if (error instanceof CommandFailure)
      return complain(error.exitCode, error.message, error.details)
    throw error
  }
}

/** The reader of a pipe may have seen enough, as in `starling logs web | head`. */
function onOutputError({ code, message }: NodeJS.ErrnoException): void {
  process.exit(code === 'EPIPE' ? 0 : complain(1, `cannot write the output: ${message}`))
}

function complain(code: number, message: string, details: readonly string[] = []): number {
  const lines = [`error: ${message}`, ...details.map((detail) => `  ${detail}`)]
  process.stderr.write(`${lines.join('\n')}\n`)
  return code
}
