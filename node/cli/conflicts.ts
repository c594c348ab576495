/** `conflicts`: the acknowledged changes that lost to concurrent ones. */
import { Argument, type Command } from 'commander'
import type { Client } from '../client/client.ts'
import { CommandFailure, ignoreStatus } from '../client/failure.ts'
import { pathOf } from '../client/requests.ts'
import type { Conflict } from '../features/conflicts/routes.ts'
import { type CommonOptions, print, printJson, reading } from './command.ts'
import { readConflicts, showConflicts } from './text/conflicts.ts'

const examples = `
  starling conflicts                            the lost changes of the last day
  starling conflicts show 3fa9c2d1e07b5a64      one of them as JSON, with the value that lost
  starling conflicts restore 3fa9c2d1e07b5a64   make the lost change again
  starling conflicts dismiss 3fa9c2d1e07b5a64   keep the change that won
`

export function addConflicts(program: Command): void {
  reading(program, 'conflicts', 'List, restore or dismiss changes that lost to concurrent ones')
    .addArgument(
      new Argument('[action]').choices(['ls', 'show', 'restore', 'dismiss']).default('ls'),
    )
    .argument('[id]')
    .addHelpText('after', examples)
    .act(async (client, action: string, id: string | undefined, options: CommonOptions) => {
      if (action === 'ls') return list(client, options)
      if (!id) throw new CommandFailure(`usage: \`starling conflicts ${action} ID\``)
      if (action === 'show') return show(client, id)
      const isRestore = action === 'restore'
      const path = isRestore ? pathOf('conflicts', id, 'restore') : pathOf('conflicts', id)
      const answer = await client.ask({ method: isRestore ? 'POST' : 'DELETE', path })
      if (options.json) printJson(answer.body)
      else print(isRestore ? 'lost change restored\n' : 'conflict dismissed\n')
    })
}

async function list(client: Client, { json }: CommonOptions): Promise<void> {
  const items = await readConflicts(client)
  if (json) printJson(items)
  else print(items.length === 0 ? 'no conflicts\n' : showConflicts(items))
}

async function show(client: Client, id: string): Promise<void> {
  // An agent of an earlier release has only the list.
  const conflict =
    (await client.get<Conflict>(pathOf('conflicts', id)).catch(ignoreStatus(404, 405))) ??
    (await readConflicts(client)).find((each) => each.id === id)
  if (conflict === undefined) throw new CommandFailure(`no conflict ${id}`)
  printJson(conflict)
}
