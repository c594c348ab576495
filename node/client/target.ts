/** Chooses the cluster to talk to: by the options, then by the environment, then by the current context. */
import { localAccessTo } from '../api/auth/local-token.ts'
import { AgentCache } from './agent-cache.ts'
import { Client, defaultApi } from './client.ts'
import { addressesMax, findContext, type NamedContext, readContexts } from './contexts.ts'
import { CommandFailure } from './failure.ts'
import type { ConnectOptions } from './public-types.ts'
import { WriteCache } from './write-cache.ts'

const notInHeader = /[^\t\x20-\x7e\x80-\xff]/

export function clientFor(options: ConnectOptions): Client {
  const { env } = process
  const context = contextFor(options)
  const addresses = readAddresses(context?.api ?? ((options.api ?? env.STARLING_API) || defaultApi))
  // A token that stands beside STARLING_API is meant for that cluster.
  const inherited = context && env.STARLING_API ? undefined : env.STARLING_TOKEN
  const chosen = options.context === undefined ? undefined : context?.token
  const given = options.token ?? chosen ?? inherited ?? context?.token
  // A command that was to print a token has failed. A stored token must not stand in for it.
  if (given === '' && (context?.token !== undefined || addresses.some((api) => localAccessTo(api))))
    throw usage('the token is empty: give one, or unset STARLING_TOKEN')
  const token = given || undefined
  if (token !== undefined && notInHeader.test(token))
    throw usage(
      'the token has a line break or another invalid character: give only the token itself',
    )
  const ca = options.ca ?? context?.ca
  // Node.js would use its public CAs instead.
  if (ca === '') throw usage('the CA certificate is empty')
  const learns = options.discover ?? env.STARLING_DISCOVER !== 'off'
  const cache = learns && options.cache ? new AgentCache(addresses, token, ca) : undefined
  const writeCache = cache && new WriteCache()
  const others = addresses.slice(1)
  return new Client(addresses[0]!, token, { others, ca, learns, cache, writeCache })
}

/** An address overrides the whole context, so the token of a context never goes to another address. */
function contextFor({ api, context }: ConnectOptions): NamedContext | undefined {
  const { STARLING_API, STARLING_CONTEXT } = process.env
  if (api !== undefined && context !== undefined) throw usage('give --api or --context, not both')
  if (api !== undefined) return undefined
  if (context === undefined && STARLING_API) {
    if (STARLING_CONTEXT) throw usage('set STARLING_API or STARLING_CONTEXT, not both')
    return undefined
  }
  const all = readContexts()
  const name = context ?? (STARLING_CONTEXT || all.current)
  return name === undefined ? undefined : findContext(all, name)
}

/** Takes URLs or `host:port`, as a list or separated by commas. */
export function readAddresses(given: string | readonly string[]): URL[] {
  const all = typeof given === 'string' ? given.split(',').map((each) => each.trim()) : given
  if (all.length === 0 || all.length > addressesMax)
    throw usage(`give from 1 to ${addressesMax} addresses`)
  return all.map((api) => {
    const url = api.includes('://') ? api : `http://${api}`
    if (/^https?:/.test(url) && URL.canParse(url))
      return new URL(url.endsWith('/') ? url : `${url}/`)
    throw usage(`${api || '""'} is not the address of an agent: HOST:PORT is expected`)
  })
}

function usage(message: string): CommandFailure {
  return new CommandFailure(message, [], 2)
}
