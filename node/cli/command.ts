/** What all commands that talk to an agent have in common: its address, the token, and the form of the output. */
import { type Command, InvalidArgumentError } from 'commander'
import { localAccessTo } from '../api/auth/local-token.ts'
import { Client, defaultApi } from '../client/client.ts'

export interface CommonOptions {
  api?: string
  token?: string
  json?: boolean
}

/** A command that talks to an agent. `form` is the verb with its arguments, such as `logs <target>`. */
export function talking(program: Command, form: string, description: string): Command {
  return program
    .command(form)
    .description(description)
    .option('--api <url>', `the agent's address (default: STARLING_API, or ${defaultApi})`)
    .option('--token <token>', 'the access token (default: STARLING_TOKEN)')
}

export function reading(program: Command, form: string, description: string): Command {
  return talking(program, form, description).option('--json', 'print JSON')
}

/** The options may stand after the verb or before it; without them the environment tells the address and the token. */
export function clientOf(options: CommonOptions, command: Command): Client {
  const before = (command.parent?.opts() ?? {}) as CommonOptions
  const api = options.api ?? before.api ?? process.env.STARLING_API
  const token = options.token ?? before.token ?? process.env.STARLING_TOKEN
  const address = addressOf(api || defaultApi)
  // A command that was to print a token has failed. Root's own token must not stand in for it.
  if (token === '' && localAccessTo(address) !== undefined)
    throw new InvalidArgumentError('the token is empty: give one, or unset STARLING_TOKEN')
  const client = new Client(address, token || undefined)
  client.onWarning = (text) => {
    client.onWarning = undefined
    process.stderr.write(`warning: ${text}\n`)
  }
  return client
}

/** Takes a URL, or just `host:port`. */
function addressOf(api: string): URL {
  const url = /^https?:\/\//.test(api) ? api : `http://${api}`
  if (URL.canParse(url)) return new URL(url.endsWith('/') ? url : `${url}/`)
  throw new InvalidArgumentError(`${api} is not the address of an agent: HOST:PORT is expected`)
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
