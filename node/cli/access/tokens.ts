/** `token` and `login` give a token, `tokens` lists and revokes them, and `whoami` says what one allows. */

import { setTimeout as sleep } from 'node:timers/promises'
import { Argument, type Command, InvalidArgumentError, Option } from 'commander'
import { normalizeDuration } from '../../../protocol/base/quantity.ts'
import { accessRoles } from '../../../protocol/records/access-token.ts'
import { findKeyFile } from '../../api/auth/local-token.ts'
import type { Written } from '../../api/shapes.ts'
import { AgentError } from '../../base/errors.ts'
import { printable } from '../../base/printable.ts'
import type { Client } from '../../client/client.ts'
import { nodeCount } from '../../client/units.ts'
import { apiToken } from '../../cluster/identity/cluster-key.ts'
import { readKeyring } from '../../cluster/identity/keyring.ts'
import type { DeviceLogin, Waiting } from '../../features/access/login.ts'
import type { ListedToken, NewToken, ShownCaller } from '../../features/access/tokens.ts'
import { type CommonOptions, clientOf, collect, print, printJson, reading } from '../command.ts'
import { table, zonedTime } from '../text/table.ts'

const path = '/v1/tokens'

interface TokenOptions extends CommonOptions {
  role?: string
  folder?: string[]
  group?: string[]
  ttl?: string
  name?: string
  hostAccess?: boolean
  key?: string
  data?: string
}

const roleHelp = `
Without --role it prints the cluster's own token, which allows everything and needs the key file.

  none      may do only what Kubernetes role bindings grant to its --name and --group
  read      sees jobs, instances, logs, events and variables
  deploy    also builds, runs, changes and stops jobs, and sets secrets and variables
  submit    also deletes volumes and secrets, and writes through the compatibility APIs
  operate   also has exec, cp and the contents of volumes; for the whole cluster also drain and cordon
  admin     also creates and revokes tokens; for the whole cluster it may do everything`

export function addTokens(program: Command): void {
  reading(program, 'token', 'Create an access token with a role, or print the cluster token')
    .addOption(new Option('--role <role>', 'the role of the token').choices(accessRoles))
    .option(
      '--folder <folder>',
      'limit the token to this folder; may be repeated (default: all folders)',
      collect,
    )
    .option('--ttl <time>', 'how long it is valid, such as 8h or 90d (default: 30d)')
    .option(
      '--name <name>',
      'the user name, for the token list, the audit log and Kubernetes role bindings',
    )
    .option('--group <group>', 'a group for Kubernetes role bindings; may be repeated', collect)
    .option('--host-access', 'allow jobs with processes, host paths, devices and the host network')
    .option('--key <FILE>', "the cluster's key (default: cluster.key in the data directory)")
    .option('--data <DIR>', 'data directory of an agent (default: ~/.starling)')
    .addHelpText('after', roleHelp)
    .action((options: TokenOptions, command: Command) =>
      options.role === undefined ? printOwn(options) : create(clientOf(options, command), options),
    )
  reading(program, 'tokens', 'List or revoke access tokens')
    .addArgument(new Argument('[action]').choices(['ls', 'revoke']).default('ls'))
    .argument('[id]', 'the token to revoke: its id, or the whole token')
    .act((client, action: string, id: string | undefined, options: CommonOptions) => {
      return action === 'ls' ? show(client, options) : revoke(client, id, options)
    })
  reading(program, 'login', 'Log in with OpenID Connect, and print an access token')
    .addOption(
      new Option('--role <role>', 'request a lower role than your highest').choices(accessRoles),
    )
    .option('--host-access', 'only the folders in which you have host access')
    .act(logIn)
  reading(program, 'whoami', 'Show the permissions of your token').act(
    async (client, options: CommonOptions) => {
      const caller = await client.get<ShownCaller>('/v1/whoami')
      if (options.json) printJson(caller)
      else print(`${caller.name}: ${grantText(caller)}\n`)
    },
  )
}

async function printOwn(options: TokenOptions): Promise<void> {
  // Whoever asks for a token with limits must never get the one without any.
  if (
    (options.folder ?? options.group ?? options.ttl ?? options.name ?? options.hostAccess) !==
    undefined
  )
    throw new InvalidArgumentError(`add --role with one of ${accessRoles.join(', ')}`)
  const token = await clusterToken(options)
  print(`${options.json ? JSON.stringify({ token }) : token}\n`)
}

async function clusterToken(options: TokenOptions): Promise<string> {
  const file = findKeyFile(options)
  const found = await readKeyring(file)
  if (found === undefined)
    throw new AgentError('key-missing', `key file ${file} not found; specify it with --key`)
  return apiToken(found.keys[0])
}

async function create(asked: Client, options: TokenOptions): Promise<void> {
  const { role, name, hostAccess, key, data } = options
  const client = (key ?? data) ? asked.withToken(await clusterToken(options)) : asked
  const folders = options.folder?.map((folder) => folder.replace(/\/$/, ''))
  const ttl = options.ttl && normalizeDuration(options.ttl)
  const body = { role, folders, name, ttl, hostAccess, groups: options.group }
  printNew(await client.post<NewToken>(path, body), options)
}

/** RFC 8628 asks for this much more patience after each `slow_down`. */
const slowerMs = 5000

/** It asks until the provider says yes or no. The provider also ends a login that nobody answers. */
async function logIn(client: Client, { role, hostAccess, json }: TokenOptions): Promise<void> {
  let { url, userCode, deviceCode, everyMs } = await client.post<DeviceLogin>('/v1/login/device')
  process.stderr.write(`${printable(`Open ${url} and confirm the code ${userCode}`)}\n`)
  for (;;) {
    await sleep(everyMs)
    const poll = { deviceCode, role, hostAccess }
    const said = await client.post<NewToken | Waiting>('/v1/login/device/token', poll)
    if (!('waiting' in said)) return printNew(said, { json })
    if (said.waiting === 'slow_down') everyMs += slowerMs
  }
}

/** Only the token goes to standard output, so that a script can pass it on. */
function printNew(made: NewToken, { json }: { json?: boolean | undefined }): void {
  if (json) return printJson(made)
  print(`${made.token}\n`)
  process.stderr.write(
    `The token has the role ${grantText(made)}, until ${zonedTime(made.expiresAt)}. It is not shown again. ` +
      `\`starling tokens revoke ${made.id}\` revokes it.\n`,
  )
}

function foldersText({ folders }: ShownCaller): string {
  return folders?.map((folder) => `${folder}/`).join(', ') ?? 'all folders'
}

function grantText(grant: ShownCaller): string {
  return `${grant.role} in ${foldersText(grant)}${grant.hostAccess ? ', with host access' : ''}`
}

async function show(client: Client, { json }: CommonOptions): Promise<void> {
  const items = await client.list<ListedToken>(path, {})
  if (json) return printJson({ items })
  if (items.length === 0) return print('no tokens; `starling token --role ROLE` creates one\n')
  const rows = items.map((each) => [
    ...[each.id, each.name, each.role, foldersText(each), each.hostAccess ? 'yes' : 'no'],
    ...[each.state, zonedTime(each.expiresAt)],
  ])
  print(table(['TOKEN', 'NAME', 'ROLE', 'FOLDERS', 'HOST', 'STATE', 'EXPIRES'], rows))
}

async function revoke(client: Client, given: string | undefined, { json }: CommonOptions) {
  if (given === undefined) throw new InvalidArgumentError('usage: `starling tokens revoke ID`')
  // The id is the second part of a whole token.
  const id = given.split('_')[1] ?? given
  const named = (await client.list<ListedToken>(path, {})).filter(
    ({ name, state }) => name === given && state === 'valid',
  )
  if (named.length > 0 && !named.some((each) => each.id === id))
    throw new InvalidArgumentError(
      `give the id of the token; ${given} has ${named.map((each) => each.id).join(', ')}`,
    )
  const answer = await client.delete<Written>(`${path}/${encodeURIComponent(id)}`)
  if (json) return printJson(answer)
  print(`token ${id} revoked, stored on ${nodeCount(answer.copies)}\n`)
}
