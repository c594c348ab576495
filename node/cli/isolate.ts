/** `isolate`: closes a folder to the jobs of other folders, and lists what restricts connections. */
import type { Command } from 'commander'
import type { Client } from '../client/client.ts'
import { CommandFailure } from '../client/failure.ts'
import { describeMatch, describeRules } from '../client/network-words.ts'
import { pathOf } from '../client/requests.ts'
import type { NetworkPolicies } from '../features/network-policy/routes.ts'
import { type CommonOptions, print, printJson, reading } from './command.ts'
import { readFolder } from './names.ts'
import { table } from './text/table.ts'

interface Options extends CommonOptions {
  allow?: string[]
  off?: boolean
}

const examples = `
  starling isolate                            the isolated folders and the network policies
  starling isolate shop                       only jobs within shop/ reach its unpublished ports
  starling isolate shop --allow monitoring    and those within monitoring/; this replaces the list
  starling isolate shop --off
`

function folderIn(text: string): string {
  return readFolder(text.trim()).replace(/\/$/, '')
}

export function addIsolate(program: Command): void {
  reading(program, 'isolate', 'Close a folder to other folders, or list the network policies')
    .argument('[folder]')
    .option(
      '--allow <folders>',
      'other folders that may connect, separated by commas',
      (text, earlier: string[] = []) => [...earlier, ...text.split(',')],
    )
    .option('--off', 'end the isolation')
    .addHelpText('after', examples)
    .act(async (client, name: string | undefined, options: Options) => {
      if (options.off && options.allow) throw new CommandFailure('write either --allow or --off')
      if (name !== undefined) return await set(client, folderIn(name), options)
      if (options.off || options.allow)
        throw new CommandFailure('name the folder, as in `starling isolate shop`')
      await show(client, options)
    })
}

async function set(client: Client, folder: string, options: Options): Promise<void> {
  const path = pathOf('isolation', folder)
  const allow = [...new Set((options.allow ?? []).map(folderIn))]
  const { body } = await client.ask(
    options.off ? { method: 'DELETE', path } : { method: 'PUT', path, body: { allow } },
  )
  if (options.json) return printJson(body)
  if (options.off) return print(`${folder}/ is no longer isolated\n`)
  const callers = [folder, ...allow].map((each) => `${each}/`).join(', ')
  print(`${folder}/ is isolated: only jobs within ${callers} reach its unpublished ports\n`)
}

async function show(client: Client, options: Options): Promise<void> {
  const answer = await client.get<NetworkPolicies>('/v1/network-policies')
  if (options.json) return printJson(answer)
  const { isolated, policies } = answer
  const folders = isolated.map(({ folder, allow }) => [folder, allow.join(', ') || '-'])
  print(folders.length > 0 ? table(['FOLDER', 'ALSO ALLOWS'], folders) : 'no folder is isolated\n')
  const rows = policies.map(({ folder, name, rules }) => [
    folder === '' ? name : `${folder}/${name}`,
    describeMatch(rules.match) || 'all',
    describeRules(rules.ingress),
    describeRules(rules.egress),
  ])
  if (rows.length > 0) print(`\n${table(['POLICY', 'JOBS', 'INGRESS', 'EGRESS'], rows)}`)
}
