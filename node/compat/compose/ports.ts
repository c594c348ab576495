/** The ports that a service declares: those that it publishes on its node, and those that it only exposes. */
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
}

interface Written {
  readonly address?: string | undefined
  readonly published?: string | undefined
  readonly target?: string | undefined
  readonly protocol?: string | undefined
}

/** `[[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]` */
const shortForm =
  /^(?:(?:(?<address>.+):)?(?<published>[\d-]*):)?(?<target>[\d-]+)(?:\/(?<protocol>\w+))?$/
const allAddresses = ['', '0.0.0.0', '::', '[::]']

export function declaredPorts(service: Service): Port[] {
  const [published = [], exposed = []] = ['ports', 'expose'].map((it) =>
    service.field.get(it)?.items(),
  )
  return [...published, ...exposed].flatMap((item) => {
    const written = item.isMap ? longForm(item) : item.as('a port such as 8080:80', readShortForm)
    if (written === undefined) return []
    checkAddress(service, item, written)
    const isPublished = published.includes(item)
    return portsOf(item, written)?.map((port) => ({ ...port, isPublished })) ?? []
  })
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

function checkAddress({ stack }: Service, item: Field, { address = '' }: Written): void {
  const isLoopback = /^(127\.|\[?::1\]?$)/.test(address)
  if (allAddresses.includes(address) || (isLoopback && stack.isLoopback)) return
  const what =
    `The port cannot be restricted to ${address}, ` +
    'since a node opens all ports at its address in the cluster.'
  unenforced(stack, item, what, `Leave out ${address}`)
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

/** Keeps each port of the container once for each number on the node, or once if it has no such number. */
export function distinctPorts(ports: readonly Port[]): Port[] {
  return ports.filter(
    (port, i) =>
      !ports.some((other, k) => {
        if (other.container !== port.container || other.protocol !== port.protocol) return false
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
  }))
  const reached = named.filter((_, i) => isFirst(ports[i]!, i))
  return {
    ports: named,
    services: names.flatMap((name) => reached.map((port) => ({ name, port: port.name }))),
  }
}
