/** The ports that a service declares: those that it publishes on its node, and those that it only exposes. */
import { isIP } from 'node:net'
import { limits } from '../../../protocol/base/limits.ts'
import type { Field } from '../shared/field.ts'
import { type Service, unenforced } from './stack.ts'

export interface Port {
  readonly container: number
  readonly protocol: 'tcp' | 'udp'
  /** The number on the node. Any free one if it is left out. */
  readonly host?: number | undefined
  /** It is in `ports`, and so meant for clients outside of the stack. */
  readonly isPublished?: boolean
  /** The only address of the node at which it is open, and the field that says so. */
  readonly bound?: { readonly address: string; readonly field: Field } | undefined
}

interface Written {
  readonly address?: string | undefined
  readonly published?: string | undefined
  readonly target?: string | undefined
  readonly protocol?: string | undefined
}

/** `[[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]` */
const shortForm =
  /^(?:(?:(?<address>.*):)?(?<published>[\d-]*):)?(?<target>[\d-]+)(?:\/(?<protocol>\w+))?$/
const allAddresses = ['', '0.0.0.0', '::', '[::]']

export function declaredPorts(service: Service): Port[] {
  const [published = [], exposed = []] = ['ports', 'expose'].map((it) =>
    service.field.get(it)?.items(),
  )
  const ports = [...published, ...exposed].flatMap((item) => {
    const written = item.isMap ? longForm(item) : item.as('a port such as 8080:80', readShortForm)
    if (written === undefined) return []
    const address = addressOf(service, item, written)
    const bound = address === undefined ? undefined : { address, field: item }
    const isPublished = published.includes(item)
    return portsOf(item, written)?.map((port) => ({ ...port, isPublished, bound })) ?? []
  })
  const kept = distinctPorts(ports)
  for (const port of ports.filter((each) => each.isPublished && !kept.includes(each))) {
    const other = kept.find((each) => isSameInside(each, port))!
    const [lost, taken] = [port, other].map(({ bound }) => bound?.address ?? 'all addresses')
    const field = (port.bound ?? other.bound)?.field
    if (lost !== taken) field!.remark(`This port opens at ${taken}, and is left out for ${lost}.`)
  }
  return ports
}

function readShortForm(text: string): Written | undefined {
  return shortForm.exec(text)?.groups
}

function longForm(item: Field): Written {
  for (const name of ['name', 'app_protocol']) item.get(name)?.accept()
  const mode = item.get('mode')
  if (mode?.oneOf('host', 'ingress') === 'ingress')
    mode.warn('The port is open only on the nodes that run the service, and not on all of them.')
  const [address, published, target, protocol] = ['host_ip', 'published', 'target', 'protocol'].map(
    (name) => item.get(name)?.text(),
  )
  return { address, published, target, protocol }
}

/** Returns undefined if the port needs no restriction. */
function addressOf({ stack }: Service, item: Field, written: Written): string | undefined {
  if (allAddresses.includes(written.address ?? '')) return undefined
  const address = written.address!.replace(/^\[(.*)\]$/, '$1').toLowerCase()
  if (isIP(address) === 0) return item.refuse(`${address} must be an IP address.`)
  return isLoopbackAddress(address) && stack.isLoopback && !stack.hasMesh ? undefined : address
}

export function isLoopbackAddress(address: string): boolean {
  return address.startsWith('127.') || address === '::1'
}

/** Without the mesh, other services reach a port only at the address of its node. */
export function forOtherServices({ name, stack }: Service, port: Port): Port {
  const { bound, ...open } = port
  if (bound === undefined || stack.hasMesh) return port
  if (stack.isByHand) {
    bound.field.remark('Other services reach this port only with the mesh on.')
    return port
  }
  const what = `Without the mesh, the port cannot be restricted to ${bound.address}, since other services use ${name}.`
  unenforced(stack, bound.field, what, `Run \`starling mesh on\`, leave out ${bound.address}`)
  return open
}

function portsOf(item: Field, { published = '', target = '', protocol = 'tcp' }: Written) {
  const kind = (['tcp', 'udp'] as const).find((each) => each === protocol.toLowerCase())
  if (kind === undefined) return item.refuse('The protocol must be tcp or udp.')
  const [inside, outside] = [rangeOf(target), /^0?$/.test(published) ? [] : rangeOf(published)]
  if (inside === undefined || outside === undefined)
    return item.refuse('Ports must be numbers from 1 to 65535, or ranges such as 8000-8005.')
  if (inside.length > limits.portsPerTask)
    return item.refuse(
      `A service has at most ${limits.portsPerTask} ports. Write a smaller range, or use network_mode: host.`,
    )
  if (outside.length > 1 && inside.length === 1)
    item.remark(`The service gets the port ${outside[0]}, and no other one of the range.`)
  else if (outside.length > 0 && outside.length !== inside.length)
    return item.refuse('The two ranges must have the same length.')
  return inside.map((container, i): Port => ({ container, protocol: kind, host: outside[i] }))
}

function rangeOf(text: string): number[] | undefined {
  const [, from, to = from] = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(text) ?? []
  const [first, last] = [Number(from), Number(to)]
  if (!(first >= 1 && first <= last && last <= 65_535)) return undefined
  return Array.from({ length: last - first + 1 }, (_, i) => first + i)
}

export function isSameInside(a: Port, b: Port): boolean {
  return a.container === b.container && a.protocol === b.protocol
}

/** Keeps each port of the container once for each number on the node, or once if it has no such number. */
export function distinctPorts(ports: readonly Port[]): Port[] {
  return ports.filter(
    (port, i) =>
      !ports.some((other, k) => {
        if (!isSameInside(other, port)) return false
        return other.host === port.host ? k < i : port.host === undefined
      }),
  )
}

/** Returns the `ports` of a task, and the `services` that lead to them under each of the names. */
export function offered(ports: readonly Port[], names: readonly string[]) {
  const isFirst = ({ container, protocol }: Port, i: number) =>
    ports.findIndex((each) => each.container === container && each.protocol === protocol) === i
  const named = ports.map((port, i) => ({
    name: `${port.protocol}-${port.container}${isFirst(port, i) ? '' : `-at-${port.host}`}`,
    container: port.container,
    ...(port.host !== undefined && { host: port.host }),
    ...(port.protocol === 'udp' && { protocol: 'udp' }),
    ...(port.bound && { bind: port.bound.address }),
  }))
  const reached = named.filter((_, i) => isFirst(ports[i]!, i))
  return {
    ports: named,
    services: names.flatMap((name) => reached.map((port) => ({ name, port: port.name }))),
  }
}
