/** A job without a file: one task, made from the options and the words of a command line. */
import { InvalidArgumentError } from 'commander'

export interface QuickOptions {
  id?: string
  type?: string
  count?: number
  attempts?: number
  docker?: string
  cpu?: number
  memory?: number
  env?: string[]
  secret?: string[]
  port?: string[]
}

/** The options that a job in a file does not take. */
export const quickOptions = [
  ...(['type', 'attempts', 'docker', 'cpu', 'memory', 'env', 'secret', 'port'] as const),
]

/** A job of one task, made from the options and the words of a command line. */
export function quickJob(
  words: readonly string[],
  options: QuickOptions,
): { [field: string]: unknown } {
  const { id, type, count, attempts, docker, cpu, memory, port } = options
  const run =
    docker === undefined
      ? { process: { command: words } }
      : { docker: { image: docker, ...(words.length > 0 && { args: words }) } }
  const resources = { ...(cpu !== undefined && { cpu }), ...(memory !== undefined && { memory }) }
  const env = readVariables(options)
  const task = {
    name: 'main',
    ...run,
    ...(env.length > 0 && { env: Object.fromEntries(env) }),
    ...(Object.keys(resources).length > 0 && { resources }),
    ...(port && { ports: port.map(readPort) }),
  }
  const restart = attempts !== undefined && { restart: { attempts } }
  const counted = count !== undefined && { count }
  return { id, ...(type && { type }), ...counted, ...restart, tasks: [task] }
}

function readVariables({ env = [], secret = [] }: QuickOptions): [string, unknown][] {
  const plain = env.map((given) => splitPair(given, '--env', 'NAME=value'))
  const secrets = secret.map((given) => splitPair(given, '--secret', 'NAME=secret'))
  const twice = secrets.find(([name]) => plain.some(([other]) => other === name))
  if (twice !== undefined)
    throw new InvalidArgumentError(`${twice[0]} is given by --env and by --secret: leave one out`)
  return [...plain, ...secrets.map(([name, from]): [string, unknown] => [name, { secret: from }])]
}

export function splitPair(given: string, option: string, form: string): [string, string] {
  const at = given.indexOf('=')
  if (at <= 0) throw new InvalidArgumentError(`${option} ${given}: must be ${form}`)
  return [given.slice(0, at), given.slice(at + 1)]
}

/** Reads `http`, or `http:80`, where 80 is the port inside the container. */
function readPort(given: string): object {
  const [name, container] = given.split(':')
  return { name, ...(container !== undefined && { container: Number(container) }) }
}
