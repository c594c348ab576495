/** `context`: stores clusters under names, and selects the one that commands talk to. */
import { X509Certificate } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { Argument, type Command, InvalidArgumentError } from 'commander'
import type { ApiAccess } from '../../api/cluster/access.ts'
import { AgentCache } from '../../client/agent-cache.ts'
import { type Contexts, findContext, readContexts, updateContexts } from '../../client/contexts.ts'
import { CommandFailure } from '../../client/failure.ts'
import { clientFor, readAddresses } from '../../client/target.ts'
import { type CommonOptions, print, printJson } from '../command.ts'
import { table } from '../text/table.ts'

interface Options extends CommonOptions {
  readonly ca?: string
}

const caBytesMax = 16_384

export function addContext(program: Command): void {
  program
    .command('context')
    .description('Store clusters under names, and switch between them')
    .addArgument(
      new Argument('[action]').choices(['ls', 'set', 'use', 'unset', 'rm']).default('ls'),
    )
    .argument('[name]')
    .option('--api <url>', 'with set: the addresses of agents, separated by commas')
    .option('--token <token>', 'with set: the access token to store (default: STARLING_TOKEN)')
    .option('--ca <file>', 'with set: the output of `starling authority` (default: ask the agent)')
    .option('--json', 'with ls: print JSON')
    .action(async (action: string, name: string | undefined, options: Options) => {
      if (action === 'ls') return show(options)
      if (action === 'unset') return use(undefined)
      if (name === undefined) throw new InvalidArgumentError(`\`context ${action}\` needs a name`)
      if (action === 'set') return await set(name, { ...program.opts(), ...options })
      return action === 'use' ? use(name) : remove(name)
    })
}

function show({ json }: Options): void {
  const { current, contexts } = readContexts()
  const items = contexts.map(({ name, api, token }) => ({
    name,
    current: name === current,
    api,
    hasToken: token !== undefined,
  }))
  const rows = items.map((each) => [each.name, each.current ? '*' : '', each.api.join()])
  if (json) printJson(items)
  else if (items.length === 0)
    print('no contexts: add one with `starling context set NAME --api HOST:PORT`\n')
  else print(table(['NAME', 'CURRENT', 'API'], rows))
}

async function set(name: string, options: Options): Promise<void> {
  if (!/^\w[\w.-]{0,63}$/.test(name))
    throw new InvalidArgumentError('the name of a context has up to 64 letters, digits and . _ -')
  const old = readContexts().contexts.find((each) => each.name === name)
  const named = options.api ?? old?.api
  if (named === undefined) throw new InvalidArgumentError('a new context needs --api HOST:PORT')
  const addresses = readAddresses(named)
  const api = addresses.map(({ origin }) => origin)
  // Only the stored CA shows that new addresses are of the cluster of the stored token.
  const stored = (old?.ca && !options.ca) || options.api === undefined ? old?.token : undefined
  const token = options.token ?? process.env.STARLING_TOKEN ?? stored
  if (token === '') throw new InvalidArgumentError('the token is empty')
  const trusted = options.ca === undefined ? old?.ca : readCa(options.ca)
  if (trusted === undefined) await refuseExposure(token, addresses)
  const { authority } = await clientFor({
    api,
    token,
    ca: trusted,
    discover: false,
  }).get<ApiAccess>('/v1/cluster/access')
  // An https address has its own certificate, and may be a proxy.
  const isPinned = trusted !== undefined || addresses.some(({ protocol }) => protocol === 'http:')
  const ca = isPinned ? authority : undefined
  new AgentCache(addresses, token, ca).write(undefined)
  await clientFor({ api, token, ca, cache: true }).get('/v1/whoami')
  await updateContexts((all) => {
    const others = all.contexts.filter((each) => each.name !== name)
    return { ...all, contexts: [...others, { ...old, name, api, token, ca }] }
  })
  const hint =
    readContexts().current === name ? '' : `; \`starling context use ${name}\` selects it`
  print(`stored the context ${name}${hint}\n`)
}

/** A remote agent refuses an access token without TLS, but by then the network has seen it. */
async function refuseExposure(token: string | undefined, addresses: readonly URL[]): Promise<void> {
  if (!token?.startsWith('stl_')) return
  const { isOfThisMachine } = await import('../../client/wary-agent.ts')
  const remote = addresses.find((api) => api.protocol === 'http:' && !isOfThisMachine(api.hostname))
  if (remote !== undefined)
    throw new InvalidArgumentError(
      `the token was not sent, because ${remote.host} would get it without TLS: ` +
        'save the output of `starling authority` on a node, and give that file with --ca',
    )
}

function readCa(file: string): string {
  try {
    const stat = statSync(file)
    if (!stat.isFile() || stat.size > caBytesMax)
      throw new Error('it must be a file of at most 16 KiB')
    return new X509Certificate(readFileSync(file)).toString()
  } catch (error) {
    throw new CommandFailure(`cannot read a certificate from ${file}: ${(error as Error).message}`)
  }
}

async function use(name: string | undefined): Promise<void> {
  const select = (all: Contexts): Contexts => ({
    ...all,
    current: name === undefined ? undefined : findContext(all, name).name,
  })
  const before = readContexts()
  if (select(before).current !== before.current) await updateContexts(select)
  print(name === undefined ? 'no context is selected\n' : `selected the context ${name}\n`)
  for (const variable of ['STARLING_API', 'STARLING_CONTEXT', 'STARLING_TOKEN'])
    if (process.env[variable])
      process.stderr.write(`warning: ${variable} is set, and takes precedence\n`)
}

async function remove(name: string): Promise<void> {
  await updateContexts((all) => {
    const found = findContext(all, name)
    const current = all.current === name ? undefined : all.current
    return { ...all, current, contexts: all.contexts.filter((each) => each !== found) }
  })
  print(`removed the context ${name}\n`)
}
