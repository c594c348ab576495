/** `alerts`: the current problems, and who is told about them. */
import { Argument, type Command } from 'commander'
import { printable } from '../base/printable.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure } from '../client/failure.ts'
import { pathOf } from '../client/requests.ts'
import type { Alerts } from '../features/alerts/routes.ts'
import { type CommonOptions, print, printJson, reading } from './command.ts'
import { readInput } from './job-file.ts'
import { table } from './text/table.ts'

interface AlertsOptions extends CommonOptions {
  readonly name?: string
}

const examples = `
  starling alerts                     the current problems and the receivers
  starling alerts add slack URL       also for Slack-compatible webhooks
  starling alerts add ntfy URL        the URL of a topic
  starling alerts add alertmanager -  read the URL from standard input
  starling alerts add heartbeat URL   a monitor that notices the loss of the whole cluster
  starling alerts rm slack
`

export function addAlerts(program: Command): void {
  reading(program, 'alerts', 'List current problems, or send alerts about them')
    .addArgument(new Argument('[action]').choices(['ls', 'add', 'rm']).default('ls'))
    .argument('[words...]')
    .option('--name <name>', 'the name of a new receiver (default: its type)')
    .addHelpText('after', examples)
    .act(async (client, action: string, words: string[], options: AlertsOptions) => {
      if (action === 'ls') {
        const alerts = await client.get<Alerts>('/v1/alerts')
        return options.json ? printJson(alerts) : print(show(alerts))
      }
      const isAdd = action === 'add'
      if (words.length !== (isAdd ? 2 : 1))
        throw new CommandFailure(`usage: \`starling alerts ${isAdd ? 'add TYPE URL' : 'rm NAME'}\``)
      if (words[0]!.includes('/'))
        throw new CommandFailure('the type or name comes first, not the URL')
      const name = (isAdd && options.name) || words[0]!
      const path = pathOf('alerts', 'receivers', name)
      const answer = await (isAdd ? add(client, path, words) : client.delete(path))
      if (options.json) printJson(answer)
      else print(`receiver ${name} ${isAdd ? 'set and tested' : 'removed'}\n`)
    })
}

async function add(client: Client, path: string, [type, url]: readonly string[]): Promise<unknown> {
  return await client.put(path, { type, url: url === '-' ? (await readInput('-')).trim() : url })
}

function show({ problems, receivers }: Alerts): string {
  const problemRows = problems.map(({ cause, say }) => [cause, printable(say)])
  const receiverRows = receivers.map(({ name, type, host }) => [name, type, host])
  return [
    problems.length === 0 ? 'no problems\n' : table(['PROBLEM', 'MESSAGE'], problemRows),
    receivers.length === 0
      ? 'no receivers: see `starling alerts --help`\n'
      : table(['RECEIVER', 'TYPE', 'HOST'], receiverRows),
  ].join('\n')
}
