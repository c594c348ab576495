/** `kubeconfig`: what kubectl, helm and the libraries of Kubernetes need to talk to the cluster. */

import { lookup } from 'node:dns/promises'
import type { Command } from 'commander'
import { stringify } from 'yaml'
import { localAccessTo } from '../../api/auth/local-token.ts'
import type { ApiAccess } from '../../api/cluster/access.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure, Unauthorized } from '../../client/failure.ts'
import { apiToken } from '../../cluster/identity/cluster-key.ts'
import { readKeyring } from '../../cluster/identity/keyring.ts'
import type { ShownCaller } from '../../features/access/tokens.ts'
import { hostName, isLoopback } from '../../http/auth.ts'
import { type CommonOptions, print, talking } from '../command.ts'

interface Options extends CommonOptions {
  readonly hosts?: boolean
  readonly direct?: boolean
}

export function addKubeconfig(program: Command): void {
  talking(program, 'kubeconfig', 'Print a kubeconfig for kubectl and helm')
    .option('--hosts', "print /etc/hosts entries, for a machine without Starling's DNS")
    .option('--direct', 'connect directly to this agent, without DNS')
    .act(async (client, options: Options) => {
      const access = await client.get<ApiAccess>('/v1/cluster/access')
      if (options.hosts) return print(await hostsLines(access))
      const isDirect = options.direct || agentsOnPort(access).length === 0 || isLocal(access)
      const server = isDirect ? client.api.host : `${access.name}:${portOf(access)}`
      const caller = await client.get<ShownCaller>('/v1/whoami')
      const user = { token: await lastingToken(client), namespace: namespaceOf(caller) }
      print(stringify(kubeconfig(access, server, user), { lineWidth: 0 }))
      if (user.token !== undefined) tellOfToken(caller, access)
      if (!isDirect) await warnOfGaps(access)
    })
}

/** The local token ends with its agent, so whoever has got in with it is given the cluster's. */
async function lastingToken(client: Client): Promise<string | undefined> {
  const { api, givenToken } = client
  const keyFile = givenToken === undefined ? localAccessTo(api)?.keyFile : undefined
  const keyring = keyFile === undefined ? undefined : await readKeyring(keyFile)
  if (keyring === undefined) return givenToken
  const token = apiToken(keyring.keys[0])
  await client
    .withToken(token)
    .get('/v1/whoami')
    .catch((error) => {
      const cure = 'add --token with one of `starling token --role`'
      throw error instanceof Unauthorized
        ? new CommandFailure(`this agent does not accept the cluster's token: ${cure}`)
        : error
    })
  return token
}

/** A token for one folder could do nothing in `default`. */
function namespaceOf({ folders }: ShownCaller): string | undefined {
  return folders?.length === 1 && !folders[0]!.includes('/') ? folders[0] : undefined
}

/** People pass this file on, and `sudo` drops the variable with the token that they meant to put into it. */
function tellOfToken({ id, name, role }: ShownCaller, access: ApiAccess): void {
  if (id === undefined)
    return warn(
      "this kubeconfig has the cluster's token, which allows everything. " +
        'For somebody else, add --token with one of `starling token --role`',
    )
  process.stderr.write(`This kubeconfig has the token ${id} of ${name}, with the role ${role}.\n`)
  if (isLocal(access))
    warn(
      'this kubeconfig works only on this machine. For others, give the agents the setting `api: 0.0.0.0:4600`',
    )
}

function warn(text: string): void {
  process.stderr.write(`warning: ${text}\n`)
}

function kubeconfig(
  { cluster: id, authority, name }: ApiAccess,
  server: string,
  { token, namespace }: { token: string | undefined; namespace: string | undefined },
) {
  const title = `starling-${id}`
  const cluster = {
    server: `https://${server}`,
    'certificate-authority-data': Buffer.from(authority).toString('base64'),
    // Behind NAT an agent does not know the address at which it is reached.
    ...(![name, 'localhost', '127.0.0.1'].includes(hostName(server)) && {
      'tls-server-name': name,
    }),
  }
  return {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: title, cluster }],
    // An agent on the loopback wants no token, but without one kubectl asks for a password.
    users: [{ name: title, user: { token: token ?? 'none' } }],
    contexts: [
      { name: title, context: { cluster: title, user: title, ...(namespace && { namespace }) } },
    ],
    'current-context': title,
  }
}

function portOf({ api }: ApiAccess): number {
  return Number(new URL(api).port || 80)
}

function isLocal({ api }: ApiAccess): boolean {
  return isLoopback(hostName(new URL(api).host))
}

/** A name has addresses and no ports, so only agents with the same port can stand in for each other. */
function agentsOnPort(access: ApiAccess): ApiAccess['agents'] {
  return access.agents.filter(({ port }) => port === portOf(access))
}

async function hostsLines(access: ApiAccess): Promise<string> {
  const agents = agentsOnPort(access)
  if (agents.length === 0)
    throw new CommandFailure(
      `other machines reach no agent at port ${portOf(access)}: start the agents with --api 0.0.0.0:4600. ` +
        'On this machine the kubeconfig works without a name',
    )
  const lines = agents.map(async ({ node, host }) => {
    const found = await lookup(host).catch(() => undefined)
    if (found === undefined) return `# this machine does not know ${host}, where ${node} is\n`
    return `${found.address} ${access.name} # ${node}\n`
  })
  return (await Promise.all(lines)).join('')
}

async function warnOfGaps(access: ApiAccess): Promise<void> {
  const others = access.agents.length - agentsOnPort(access).length
  if (others > 0)
    warn(`${others} of the agents have another port than ${portOf(access)}, and are not used`)
  await lookup(access.name).catch(() =>
    warn(
      `this machine does not know ${access.name}: add the lines of \`starling kubeconfig --hosts\` to /etc/hosts, ` +
        'or use --direct',
    ),
  )
}
