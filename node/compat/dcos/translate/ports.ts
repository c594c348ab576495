/** The ports of a task, the services that lead to them, and the checks that ask them. */
import { folderOf } from '../../../../protocol/records/job/job-id.ts'
import type { Notes } from '../../shared/conversion.ts'
import { durationOfSeconds, shell } from '../../shared/mesos/program.ts'
import { toName } from '../../shared/values.ts'
import type { HealthCheck } from '../schema/app.ts'
import type { Labels } from '../schema/parts.ts'

export interface Port {
  /** Where the definition has it, for the notes. */
  readonly path: string
  readonly name: string
  /** Each of these three is 0 if any will do. */
  readonly host: number
  readonly container: number
  readonly service: number
  /** Marathon would give it no port of the node, so clients are not told of one. */
  readonly isInternal?: boolean
  readonly protocols: readonly string[]
  readonly labels: Labels
}

/** A port of Starling has one protocol, so one for both gets a second, behind all others. */
export function jobPortsOf(ports: readonly Port[], notes: Notes) {
  const one = ({ name, host, container }: Port, isUdp: boolean) => ({
    ...{ name, host: host || undefined, container: container || undefined },
    protocol: isUdp ? 'udp' : undefined,
  })
  const doubled = ports.filter(({ protocols }) => protocols.length > 1)
  for (const { path, host } of doubled)
    if (host === 0)
      notes.warn(path, 'UDP gets another port of the node than TCP. Name a fixed one.')
  return [
    ...ports.map((port) => one(port, !port.protocols.includes('tcp'))),
    ...doubled.map((port) => ({ ...one(port, true), name: `${port.name}-udp` })),
  ]
}

/** Each port is one of the service that has the name of the app. A label `VIP_0` gives a further service. */
export function servicesOf(id: string, ports: readonly Port[], notes: Notes) {
  const own = toName(id.slice(id.lastIndexOf('/') + 1))
  return ports.flatMap(({ path, name: port, service, container, labels }) => {
    const virtual = Object.entries(labels).flatMap(([label, address]) => {
      if (!/^vip(_?\d+)?$/i.test(label)) return []
      const [, given, listen] = /^\/?([\d_./-]*[a-z][\w./-]*):(\d{1,5})$/i.exec(address) ?? []
      const at = `${path}.labels.${label}`
      if (given === undefined)
        return notes.warn(at, `Starling chooses addresses by itself. Use the name ${own}.`) ?? []
      const name = toName(given.slice(given.lastIndexOf('/') + 1))
      const known = `${folderOf(id)}/${name}`.replaceAll('/', '')
      if (known !== given.replaceAll('/', ''))
        notes.warn(
          at,
          `Other groups reach this as ${known}.marathon.l4lb.thisdcos.directory, and this one as ${name}.`,
        )
      return [{ name, port, listen: Number(listen) }]
    })
    if (virtual.some(({ name }) => name === own)) return virtual
    return [{ name: own, port, listen: container || service || undefined }, ...virtual]
  })
}

type Times = Omit<HealthCheck, 'protocol' | 'command'>

/** `port` is the name of one. Marathon's own checks begin at once, and only those of Mesos have a delay. */
export function checkOf(
  protocol: HealthCheck['protocol'],
  { port, command }: { port?: string | undefined; command?: readonly string[] | undefined },
  times: Times,
) {
  const { path = '/', maxConsecutiveFailures: failures, delaySeconds, gracePeriodSeconds } = times
  const isDelayed = /^(MESOS_|COMMAND)/.test(protocol) && delaySeconds > 0
  const asks = protocol.includes('HTTP')
    ? { type: 'http', port, path: path.replace(/^\/?/, '/'), tls: /S$/.test(protocol) || undefined }
    : protocol === 'COMMAND'
      ? { type: 'command', command }
      : { type: 'tcp', port }
  return {
    ...asks,
    ...(failures === 0 ? { for: 'readiness' } : { failures }),
    interval: durationOfSeconds(Math.max(1, times.intervalSeconds)),
    timeout: durationOfSeconds(times.timeoutSeconds),
    grace: durationOfSeconds(Math.max(gracePeriodSeconds, isDelayed ? delaySeconds : 0)),
    delay: isDelayed ? durationOfSeconds(delaySeconds) : undefined,
  }
}

export function inShell(script: string | undefined): string[] | undefined {
  return script === undefined ? undefined : [...shell, script]
}
