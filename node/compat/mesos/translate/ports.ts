/** The ports of a task, and the health check that may ask one of them. */
import type { Task } from '../../../../protocol/frameworks/records.ts'
import { withoutPlaceholders } from '../../../../protocol/records/job/placeholder.ts'
import type { Notes } from '../../shared/conversion.ts'
import { durationOfSeconds, shell } from '../../shared/mesos/program.ts'
import type { CommandInfo, TaskInfo } from '../wire/messages.ts'

interface Port {
  readonly name: string
  readonly host?: number
  readonly container?: number
  readonly protocol?: 'udp' | undefined
}

type Given = Pick<TaskInfo, 'container' | 'health_check'>

/** `taken` are the ports among the resources. A check can ask only a port of the job, so its port is one, too. */
export function portsOf(taken: readonly number[], given: Given, network: string, notes: Notes) {
  const { docker, network_infos = [] } = given.container ?? {}
  const mappings = [docker, ...network_infos].flatMap((each) => each?.port_mappings ?? [])
  if (network !== 'bridge' && mappings.length > 0)
    notes.refuse(
      'container',
      'Port mappings are only supported for bridge and user-defined networks',
    )
  const ports = mappings.map(({ host_port: host, container_port: container, protocol }): Port => {
    if (!taken.includes(host)) notes.refuse('container', `Port [${host}] not included in resources`)
    const isUdp = protocol?.toLowerCase() === 'udp'
    return {
      name: `${isUdp ? 'udp' : 'tcp'}${host}`,
      host,
      container,
      protocol: isUdp ? 'udp' : undefined,
    }
  })
  for (const host of taken)
    if (!mappings.some(({ host_port }) => host_port === host))
      ports.push({ name: `tcp${host}`, host })
  const asked = askedPort(given)
  if (asked === undefined || portAt(ports, asked) !== undefined) return ports
  return [...ports, { name: 'health', [network === 'host' ? 'host' : 'container']: asked }]
}

function askedPort({ health_check }: Given): number | undefined {
  return (health_check?.http ?? health_check?.tcp)?.port
}

function portAt(ports: readonly Port[], number: number | undefined): string | undefined {
  return ports.find(({ host, container = host, protocol }) => container === number && !protocol)
    ?.name
}

interface Place {
  readonly network: string
  /** This comes before the line of a shell. */
  readonly prefix: string
}

/** Mesos tells of the first failure and kills after several, so the job's check only says whether it passes. */
export function healthOf({ health_check: check }: Given): Task['health'] {
  if (check === undefined) return undefined
  const { delay_seconds: delay = 15, grace_period_seconds: grace = 10 } = check
  const { interval_seconds: interval = 10, consecutive_failures: failures = 3 } = check
  const killAfterMs = failures === 0 ? undefined : Math.round(1000 * interval * (failures - 1))
  return { graceMs: Math.round(1000 * Math.max(grace, delay)), killAfterMs }
}

/** The defaults are those of Mesos. */
export function checksOf(
  given: Given,
  ports: readonly Port[],
  { network, prefix }: Place,
  notes: Notes,
): object[] {
  const { health_check: check } = given
  if (check === undefined) return []
  const { command, http, tcp } = check
  const { delay_seconds: delay = 15, grace_period_seconds: grace = 10 } = check
  // Mesos still takes checks from the time before they had a type.
  const type = check.type ?? (command ? 'COMMAND' : 'HTTP')
  const port = portAt(ports, askedPort(given))
  if (command?.environment)
    notes.warn('health_check.command.environment', 'A check has the environment of its task.')
  const asks = {
    COMMAND: command?.value !== undefined && { type: 'command', command: lineOf(command, prefix) },
    HTTP: http && { type: 'http', port, path: http.path || '/', tls: http.scheme === 'https' },
    TCP: tcp && { type: 'tcp', port },
    UNKNOWN: undefined,
  }[type]
  if (!asks) {
    const text = `Expecting '${type.toLowerCase()}' to be set for ${type} health check`
    return notes.refuse('health_check', text) ?? []
  }
  const times = {
    interval: durationOfSeconds(Math.max(0.1, check.interval_seconds ?? 10)),
    timeout: durationOfSeconds(check.timeout_seconds || 20),
    ...{ delay: durationOfSeconds(delay), grace: durationOfSeconds(Math.max(grace, delay)) },
  }
  const loopback = network === 'host' && type !== 'COMMAND' && { loopback: true }
  return [{ ...asks, ...loopback, ...times, for: 'readiness', failures: 1 }]
}

function lineOf(
  { shell: inShell = true, value = '', arguments: given = [] }: CommandInfo,
  prefix: string,
) {
  return (inShell ? [...shell, prefix + value] : [value, ...given.slice(1)]).map(
    withoutPlaceholders,
  )
}
