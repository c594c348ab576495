/** `vars`: texts that jobs name, such as `{starling.var.shop/limits/requests}`. */
import { Argument, type Command } from 'commander'
import type { Written } from '../api/shapes.ts'
import type { Ask, Client } from '../client/client.ts'
import { CommandFailure } from '../client/failure.ts'
import { shownValue, withoutParts } from '../client/object-parts.ts'
import { nodeCount } from '../client/units.ts'
import type { Variable } from '../features/variables/routes.ts'
import { type CommonOptions, print, printJson, reading } from './command.ts'
import { readFolder, variablePath } from './names.ts'
import { type QuorumOptions, quorumOption, quorumQuery, refuseQuorum } from './quorum.ts'
import { clockTime, table } from './text/table.ts'

const examples = `
  starling vars ls shop/                          those in a folder, with their values
  starling vars get shop/limits/requests          one value, and nothing else
  starling vars set shop/limits requests=100 burst=20
  starling vars rm shop/limits/burst
  starling vars set shop/leader=a --check-version 0 --quorum
`

interface Options extends CommonOptions, QuorumOptions {
  readonly checkVersion?: string
}

type Action = (client: Client, words: readonly string[], options: Options) => Promise<void>

const actions: { readonly [action: string]: Action } = { ls: show, get, set, rm: remove }

export function addVariables(program: Command): void {
  reading(program, 'vars', 'List, get, set or delete variables')
    .addArgument(new Argument('[action]').choices(Object.keys(actions)).default('ls'))
    .argument('[names...]')
    .addOption(quorumOption())
    .option(
      '--check-version <version>',
      'change one variable only if it has this version; 0 for a new one',
    )
    .addHelpText('after', examples)
    .act(async (client, action: string, words: string[], options: Options) => {
      await actions[action]!(client, words, options)
    })
}

async function show(client: Client, [folder, ...others]: readonly string[], options: Options) {
  if (others.length > 0) throw new CommandFailure('name one folder')
  refuseQuorum(options, 'a list')
  const query = { folder: folder === undefined ? undefined : readFolder(folder) }
  const items = await client.list<Variable>('/v1/variables', query)
  if (options.json) return printJson({ items })
  const shown = withoutParts(items).map((each) => ({ ...each, value: shownValue(each) }))
  if (shown.length === 0) return print(`no variables${folder ? ` in ${folder}` : ''}\n`)
  const rows = shown.map(({ name, value, at, node }) => [
    name,
    value.length > 60 || value.includes('\n') ? `${value.split('\n')[0]!.slice(0, 60)}…` : value,
    clockTime(at),
    node,
  ])
  print(table(['VARIABLE', 'VALUE', 'UPDATED', 'NODE'], rows))
}

async function get(client: Client, [name = '', ...others]: readonly string[], options: Options) {
  if (others.length > 0) throw new CommandFailure('name one variable')
  if (name.endsWith('/')) return show(client, [name], options)
  const { body } = await client
    .ask({ method: 'GET', path: variablePath(name), query: quorumQuery(options) })
    .catch(async (error) => {
      if (error.answer?.status !== 404) throw error
      const within = await client.list<Variable>('/v1/variables', { folder: name }).catch(() => [])
      if (within.length === 0) throw error
      throw new CommandFailure(
        `${name} is a folder: \`starling vars get ${name}/\` lists what is in it`,
      )
    })
  if (options.json) printJson(body)
  else print(`${(body as Variable).value}\n`)
}

/** A first word without `=` is the folder of the others. */
async function set(client: Client, words: readonly string[], options: Options) {
  const [first = '', ...others] = words
  if (others.length === 1 && !words.some((word) => word.includes('=')))
    throw new CommandFailure(`write the name and the value as one word: ${first}=${others[0]}`)
  const folder = first.includes('=') ? '' : first.replace(/\/?$/, '/')
  const given = folder === '' ? words : others
  const changes = given.map((word) => {
    const at = word.indexOf('=')
    if (at > 0) return [folder + word.slice(0, at), word.slice(at + 1)]
    throw new CommandFailure(`${word} has no value: write ${word}=VALUE`)
  })
  if (changes.length === 0) throw new CommandFailure('usage: `starling vars set FOLDER NAME=VALUE`')
  await change(client, Object.fromEntries(changes), 'set', options)
}

async function remove(client: Client, words: readonly string[], options: Options) {
  if (words.length === 0) throw new CommandFailure('usage: `starling vars rm NAME`')
  await change(client, Object.fromEntries(words.map((name) => [name, null])), 'deleted', options)
}

async function change(client: Client, changes: object, what: string, options: Options) {
  const { body } = await client.ask({
    ...requestFor(changes, options),
    query: quorumQuery(options),
  })
  const { id, copies } = body as Written
  if (options.json) return printJson(body)
  print(`${id} ${what}, stored on ${nodeCount(copies)}\n`)
}

function requestFor(changes: object, { checkVersion }: Options): Ask {
  if (checkVersion === undefined) return { method: 'POST', path: '/v1/variables', body: changes }
  const [first, ...others] = Object.entries(changes)
  if (others.length > 0) throw new CommandFailure('--check-version is for one variable')
  if (!/^[\w.-]+$/.test(checkVersion))
    throw new CommandFailure(`${checkVersion} is not a version: see \`starling vars get --json\``)
  const [name, value] = first!
  const headers = checkVersion === '0' ? { 'if-none-match': '*' } : { 'if-match': checkVersion }
  const path = variablePath(name)
  return value === null
    ? { method: 'DELETE', path, headers }
    : { method: 'PUT', path, headers, body: { value } }
}
