/** Tells whether a running task depends on an address that its node no longer uses. */
import { isIPv6 } from 'node:net'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import type { MachineAddresses } from '../../cluster/machine/addresses.ts'
import { isWildcard } from '../../cluster/machine/interfaces.ts'
import { hasHostNetwork } from '../../tasks/runtime/environment.ts'
import type { TaskFacts } from '../../tasks/runtime/runtime.ts'
import { addressIn, parseSockets, readSockets } from '../../tasks/runtime/sockets.ts'

type Machine = Pick<MachineAddresses, 'bind' | 'advertised' | 'has'>

const namesAddress = /\{starling\.(host|advertised|peers\.)|\b(HOST\b|STARLING_ADVERTISED|PEERS_)/

/** Resolves with that address. A task that listens on all addresses, and names none, depends on none. */
export async function staleAddressOf(
  specOf: () => TaskSpec | undefined,
  ports: { readonly [name: string]: number },
  { env, publishedAt }: TaskFacts,
  machine: Machine,
): Promise<string | undefined> {
  const { bind, advertised } = machine
  const covers = (address: string): boolean =>
    address === bind || (address === '0.0.0.0' && !isIPv6(bind))
  const published = publishedAt.find((address) => !covers(address))
  if (published !== undefined) return published
  const isOutdated = (address: string | undefined): address is string =>
    address !== undefined && address !== bind && address !== advertised
  if (!isOutdated(env.HOST) && !isOutdated(env.STARLING_ADVERTISED)) return undefined
  const spec = specOf()
  if (spec === undefined) return undefined
  const given = [Object.hasOwn(spec.env, 'HOST') ? undefined : env.HOST, env.STARLING_ADVERTISED]
  const outdated = given.filter(isOutdated)
  if (outdated.length === 0) return undefined
  // A file that follows changes gets the new address without a restart.
  const files = spec.files?.filter(({ onChange = 'restart' }) => onChange === 'restart')
  if (namesAddress.test(JSON.stringify({ ...spec, files, env: Object.values(spec.env) })))
    return outdated[0]
  if (!hasHostNetwork(spec)) return undefined
  const bound = await boundAddresses(spec.ports.flatMap(({ name }) => ports[name] ?? []))
  return bound.find(
    (address) => !isWildcard(address) && (outdated.includes(address) || !machine.has(address)),
  )
}

async function boundAddresses(ports: readonly number[]): Promise<string[]> {
  if (ports.length === 0) return []
  const tables = await Promise.all([readSockets('self', 'tcp'), readSockets('self', 'udp')])
  return parseSockets(tables.join('\n'), ports)
    .filter(({ state }) => state === 'listening')
    .map(({ address }) => addressIn(address).replace(/^::ffff:(?=\d+\.)/, ''))
}
