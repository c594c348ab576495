/** Where a webhook or an extension API is reached, and where an agent never sends a request. */
import { BlockList, isIP } from 'node:net'
import type { Fields } from '../objects/object.ts'
import type { Remark } from '../translate/fields.ts'

export interface ServiceName {
  readonly namespace: string
  readonly name: string
  readonly port?: number
  readonly path?: string
}

/** The `clientConfig` of a webhook, or the `spec` of an APIService. */
export interface Destination {
  readonly url?: string
  readonly service?: ServiceName
  readonly caBundle?: string
  readonly insecureSkipTLSVerify?: boolean
}

/** Link-local addresses, the metadata services of clouds, and what is no single host. */
const forbiddenRanges = [
  '0.0.0.0/8',
  '169.254.0.0/16',
  '100.100.100.200/32',
  '224.0.0.0/3',
  '::/128',
  'fe80::/10',
  'fd00:ec2::/32',
  'ff00::/8',
]

export function isForbiddenAddress(address: string): boolean {
  const list = new BlockList()
  const familyOf = (text: string) => (text.includes(':') ? 'ipv6' : 'ipv4')
  for (const [network = '', bits] of forbiddenRanges.map((range) => range.split('/')))
    list.addSubnet(network, Number(bits), familyOf(network))
  return isIP(address) !== 0 && list.check(address, familyOf(address))
}

export function hostOf({ hostname }: URL): string {
  return hostname.replace(/[[\]]/g, '')
}

/** A URL may name a Service, too. Agents do not use the cluster's DNS, so they look it up themselves. */
export function serviceOf({ url, service }: Destination): ServiceName | undefined {
  if (url === undefined) return service
  const parsed = URL.parse(url)
  const [, name, namespace] =
    /^([^.]+)\.([^.]+)\.svc(?:\.cluster\.local)?$/.exec(parsed?.hostname ?? '') ?? []
  if (name === undefined) return undefined
  return { name, namespace: namespace!, port: Number(parsed!.port || 443), path: parsed!.pathname }
}

function faultOfUrl(text: string): string | undefined {
  const url = URL.parse(text)
  if (url?.protocol !== 'https:') return "'https' is the only allowed URL scheme"
  if (url.username || url.password || url.search || url.hash)
    return 'user information, query parameters and fragments are not permitted in the URL'
  return isForbiddenAddress(hostOf(url))
    ? 'agents send no requests to link-local and metadata addresses'
    : undefined
}

export function withDefaultPort<T extends Fields>(destination: T): T {
  const { service } = destination
  return service ? { ...destination, service: { port: 443, ...service } } : destination
}

export function checkDestination({ url, service }: Fields, path: string): Remark[] {
  if ((url === undefined) === (service === undefined))
    return [{ path, message: 'Required value: exactly one of url or service is required' }]
  const fault = url === undefined ? undefined : faultOfUrl(url)
  if (fault !== undefined) return [{ path: `${path}.url`, message: `Invalid value: ${fault}` }]
  if (service === undefined) return []
  const { name, namespace, port, path: below = '/' } = service
  const faults = {
    name: !name && 'Required value',
    namespace: !namespace && 'Required value',
    port: !(port > 0 && port < 65_536) && `Invalid value: ${port}: must be from 1 to 65535`,
    path:
      !/^(\/[\w./-]*)?$/.test(below) &&
      'Invalid value: must begin with / and have only letters, digits and -._/',
  }
  return Object.entries(faults).flatMap(([field, message]) =>
    message ? { path: `${path}.service.${field}`, message } : [],
  )
}
