/** `exec`: a command or a shell in a running task, wherever that runs. */
import type { Command } from 'commander'
import type { Client } from '../../client/client.ts'
import { CommandFailure, Ended } from '../../client/failure.ts'
import { channelProtocol } from '../../http/channels.ts'
import { type CommonOptions, clientOf, talking } from '../command.ts'
import { pathOf } from '../names.ts'
import { findInstance } from './instance.ts'
import { talk } from './talk.ts'

interface ExecOptions extends CommonOptions {
  task?: string
  stdin?: boolean
  tty?: boolean
}

const examples = `
More examples:
  starling exec web                            a shell in the first healthy instance
  starling exec web 2 -- ls -l                 a command in instance 2
  starling exec web -- sh -c 'cat >new' <old   reads from a file or a pipe

The exit code is that of the command. As in a shell, it is 127 if there is no such program, and 126 if that is not
executable. If the connection ends, so does the command.`

export function addExec(program: Command): void {
  talking(program, 'exec <target> [words...]', 'Run a command or a shell in a running task')
    .usage('[options] <job or allocation> [slot] [-- command...]')
    .option('--task <name>', 'the task (default: the first one)')
    .option('-i, --stdin', 'forward standard input (default)')
    .option('--no-stdin', 'give the command an empty standard input')
    .option('-t, --tty', 'allocate a TTY (default in a terminal)')
    .option('--no-tty', 'do not allocate a TTY')
    .addHelpText('after', examples)
    .showHelpAfterError('(put the options of the command after --: starling exec web -- ls -l)')
    .action(async (target: string, words: string[], options: ExecOptions, command: Command) => {
      const { slot, words: wanted } = readWords(words, wordsAfterDashes(command))
      const client = clientOf(options, command)
      const { id } = await findInstance(client, target, slot)
      await runIn(client, id, wanted, options)
    })
}

/** Runs the command in an instance, and ends as it ends. */
export async function runIn(
  client: Client,
  allocation: string,
  words: readonly string[],
  { task, stdin = true, tty: isWanted }: Omit<ExecOptions, keyof CommonOptions>,
): Promise<never> {
  // A terminal on the other side is of no use without one here, whatever `-it` asks for.
  const tty = stdin && process.stdin.isTTY && process.stdout.isTTY && isWanted !== false
  const query = new URLSearchParams(words.map((word) => ['command', word]))
  if (task !== undefined) query.set('task', task)
  if (tty) query.set('tty', 'true')
  const path = `${pathOf('allocations', allocation)}/exec`
  const socket = await client.openWebSocket(path, query, channelProtocol)
  const outcome = await talk(socket, { stdin, tty })
  if ('failure' in outcome) throw new CommandFailure(outcome.failure)
  throw new Ended(outcome.exitCode)
}

/** How many words stand behind the first `--`, which the parser leaves out. */
function wordsAfterDashes(command: Command): number {
  const { rawArgs } = command.parent as Command & { readonly rawArgs: readonly string[] }
  const at = rawArgs.indexOf('--')
  return at < 0 ? 0 : rawArgs.length - at - 1
}

/** A number before the `--` is a slot. Those who are used to other programs leave the `--` out. */
function readWords(
  words: readonly string[],
  behind: number,
): { slot: number | undefined; words: readonly string[] } {
  const [first = ''] = words.slice(0, words.length - behind)
  if (!/^[0-9]{1,9}$/.test(first)) return { slot: undefined, words }
  return { slot: Number(first), words: words.slice(1) }
}
