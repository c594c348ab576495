/** `forward`: ports of this machine that lead to a job, wherever its instances run. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { type Command, InvalidArgumentError } from 'commander'
import { CommandFailure } from '../../client/failure.ts'
import { tunnel } from '../../http/tunnel.ts'
import { type CommonOptions, print, readNumber, talking } from '../command.ts'
import { Destination, isPassing } from './destination.ts'

interface ForwardOptions extends CommonOptions {
  address: string
  slot?: number
}

interface Mapping {
  /** The system chooses a free port if this is 0. */
  readonly local: number
  readonly remote: string
}

const examples = `
More examples:
  starling port-forward web 8080:http       127.0.0.1:8080 forwards to the job's port http
  starling port-forward web http            the same from a free port, which is printed
  starling port-forward db 5432 9187        two ports, with the same numbers here and in the task
  starling port-forward db 5432 --slot 1    only to this instance

The target is a job, a service or an allocation. Connections go to one healthy instance for as long as it is there, and
then to another. Those that are open end with their instance. Ctrl-C ends the command.`

export function addForward(program: Command): void {
  talking(program, 'forward <target> <ports...>', 'Forward local TCP ports to a job')
    .alias('port-forward')
    .usage('[options] <job, service or allocation> [local:]port...')
    .option('--slot <number>', 'only the instance with this index', readNumber)
    .option('--address <host>', 'the address to listen on; its clients need no token', '127.0.0.1')
    .addHelpText('after', examples)
    .act(async (client, target: string, ports: string[], options: ForwardOptions) => {
      const mappings = ports.map(readMapping)
      const destination = new Destination(client, target, options.slot, tell)
      for (const { remote } of mappings) await destination.check(remote)
      await forward(destination, mappings, options.address)
    })
}

function readMapping(text: string): Mapping {
  const [, given, remote] = /^(?:([0-9]{0,5}):)?([\w-]+)$/.exec(text) ?? []
  const local = Number(given ?? (/^[0-9]+$/.test(remote ?? '') ? remote : 0))
  if (remote !== undefined && local < 65_536) return { local, remote }
  throw new InvalidArgumentError(`${text} is not a port: write 8080:http, 8080:80, 8080 or http`)
}

function tell(text: string): void {
  process.stderr.write(`${text}\n`)
}

/** Goes on until the agent refuses in a way that will not pass, as when the token is revoked. */
async function forward(destination: Destination, mappings: readonly Mapping[], host: string) {
  const failed = Promise.withResolvers<never>()
  const servers: Server[] = []
  const connections = new Set<Socket>()
  failed.promise.catch(() => undefined)
  try {
    for (const { local, remote } of mappings) {
      const server = createServer({ allowHalfOpen: true, noDelay: true }, (connection) => {
        connections.add(connection.once('close', () => connections.delete(connection)))
        pass(connection, destination, remote).catch(failed.reject)
      })
      servers.push(server)
      print(
        `${await listen(server, host, local)} forwards to port ${remote} of ${destination.name}\n`,
      )
    }
    await failed.promise
  } finally {
    for (const server of servers) server.close()
    for (const connection of connections) connection.destroy()
  }
}

/** Resolves with the address, as HOST:PORT. */
async function listen(server: Server, host: string, port: number): Promise<string> {
  await once(server.listen(port, host), 'listening').catch(({ code }: NodeJS.ErrnoException) => {
    const why = code === 'EADDRINUSE' ? 'address already in use' : code
    throw new CommandFailure(`cannot listen on ${host}:${port}: ${why}. Choose another local port`)
  })
  const { address, port: chosen } = server.address() as AddressInfo
  return `${address.includes(':') ? `[${address}]` : address}:${chosen}`
}

async function pass(connection: Socket, destination: Destination, port: string): Promise<void> {
  connection.on('error', () => undefined)
  try {
    tunnel(await destination.open(port, () => !connection.destroyed), connection)
  } catch (error) {
    if (!connection.destroyed) connection.resetAndDestroy()
    if (!isPassing(error)) throw error
    tell(`a connection to port ${port} failed: ${error.message}`)
  }
}
