/** `deletions`: what controllers have deleted, and why. */
import { Argument, type Command } from 'commander'
import { CommandFailure } from '../client/failure.ts'
import { pathOf } from '../client/requests.ts'
import type { Deletions, ShownDeletion } from '../features/deletions/routes.ts'
import { type CommonOptions, print, printJson, reading } from './command.ts'
import { clockTime, table } from './text/table.ts'

const examples = `
  starling deletions                            the automatic deletions of the last day
  starling deletions restore 3fa9c2d1e07b5a64   create the object again
  starling deletions discard 3fa9c2d1e07b5a64   remove its copy now
`

export function addDeletions(program: Command): void {
  reading(program, 'deletions', 'List or restore what was deleted automatically')
    .addArgument(new Argument('[action]').choices(['ls', 'restore', 'discard']).default('ls'))
    .argument('[id]')
    .addHelpText('after', examples)
    .act(async (client, action: string, id: string | undefined, options: CommonOptions) => {
      if (action === 'ls') {
        const deletions = await client.get<Deletions>('/v1/deletions')
        return options.json ? printJson(deletions) : print(show(deletions))
      }
      if (!id) throw new CommandFailure(`usage: \`starling deletions ${action} ID\``)
      const isRestore = action === 'restore'
      const path = pathOf('deletions', id)
      const body = await (isRestore ? client.post(`${path}/restore`) : client.delete(path))
      const { kind, name } = body as ShownDeletion
      if (options.json) printJson(body)
      else print(`${isRestore ? 'restored' : 'discarded'}: ${kind} ${name}\n`)
    })
}

function show({ items, waiting }: Deletions): string {
  const rows = [
    ...waiting.map(({ kind, name, reason }) => ['-', 'waiting', '-', kind, name, reason]),
    ...items.map(({ id, at, restorable, kind, name, reason }) => [
      id,
      clockTime(at),
      restorable ? 'yes' : 'no',
      kind,
      name,
      reason,
    ]),
  ]
  if (rows.length === 0) return 'no automatic deletions\n'
  const causes = new Set(waiting.map(({ waitsFor }) => `→ waiting: ${waitsFor}\n`))
  return (
    table(['ID', 'DELETED', 'RESTORABLE', 'KIND', 'NAME', 'REASON'], rows) + [...causes].join('')
  )
}
