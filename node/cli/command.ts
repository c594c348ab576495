/** What all commands that talk to an agent have in common: its address, the token, and the form of the output. */
import { type Command, InvalidArgumentError } from 'commander'
import { type Client, defaultApi } from '../client/client.ts'
import { clientFor } from '../client/target.ts'

export interface CommonOptions {
  api?: string
  token?: string
  context?: string
  json?: boolean
}

export interface ClientCommand extends Command {
  /** Like `action`, but `run` gets the client first, then the arguments and the options. */
  act<A extends unknown[]>(run: (client: Client, ...given: A) => Promise<void> | void): void
}

/** A command that talks to an agent. `form` is the verb with its arguments, such as `logs <target>`. */
export function talking(program: Command, form: string, description: string): ClientCommand {
  const command = addTargetOptions(program.command(form).description(description)) as ClientCommand
  command.act = (run) =>
    command.action((...given) =>
      run(clientOf(command.opts(), command), ...(given.slice(0, -1) as never)),
    )
  return command
}

export function addTargetOptions(command: Command): Command {
  return command
    .option(
      '--api <url>',
      `addresses of agents, separated by commas (default: STARLING_API, or ${defaultApi})`,
    )
    .option('--token <token>', 'the access token (default: STARLING_TOKEN)')
    .option(
      '--context <name>',
      'the cluster, as stored by `starling context` (default: STARLING_CONTEXT)',
    )
}

export function reading(program: Command, form: string, description: string): ClientCommand {
  return talking(program, form, description).option('--json', 'print JSON')
}

/** The options may stand after the verb or before it; without them the environment tells the address and the token. */
export function clientOf(options: CommonOptions, command: Command): Client {
  const before = (command.parent?.optsWithGlobals() ?? {}) as CommonOptions
  const client = clientFor({
    api: options.api ?? before.api,
    token: options.token ?? before.token,
    context: options.context ?? before.context,
    cache: true,
  })
  client.onFailover = (from, to) =>
    process.stderr.write(`warning: ${from.host} is unavailable; using ${to.host}\n`)
  client.onStale = ({ host }) =>
    process.stderr.write(`warning: ${host} has not received your recent writes yet\n`)
  client.onWarning = (text) => {
    client.onWarning = undefined
    process.stderr.write(`warning: ${text}\n`)
  }
  return client
}

export function print(text: string): void {
  process.stdout.write(text)
}

export function printJson(value: unknown): void {
  print(`${JSON.stringify(value, null, 2)}\n`)
}

/** Reads the number of an option. Commander adds to the message which option it is. */
export function readNumber(text: string): number {
  if (/^[0-9]{1,9}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('must be a whole number.')
}

/** Reads a number among the arguments. */
export function readArgument(name: string, text: string): number {
  if (/^[0-9]{1,9}$/.test(text)) return Number(text)
  throw new InvalidArgumentError(`${name} must be a whole number, not ${text}`)
}

/** Gathers the values of an option that may be repeated. */
export function collect(value: string, earlier: readonly string[] = []): string[] {
  return [...earlier, value]
}
