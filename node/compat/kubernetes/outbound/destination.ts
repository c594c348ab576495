/** Where a webhook or an extension API is reached, and where an agent never sends a request. */
import { isIP, SocketAddress } from 'node:net'
import { specialUseOf } from '../../../../protocol/discovery/external-address.ts'
import type { Fields, Named } from '../objects/object.ts'
import type { Remark } from '../translate/fields.ts'

export interface ServiceName extends Named {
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

/** Unspecified, link-local, the metadata service of a cloud, and multicast. */
const forbiddenInIpv6 = /^(::$|fe[89ab].:|fd00:ec2:|ff..:)/

/** Loopback is allowed, since only an admin names a URL, and a webhook may run beside each agent. */
export function isForbiddenAddress(text: string): boolean {
  if (isIP(text) === 0) return false
  const { address } = new SocketAddress({
    address: text,
    family: isIP(text) === 4 ? 'ipv4' : 'ipv6',
  })
  const plain = address.replace(/^::ffff:(?=\d+\.)/, '')
  if (isIP(plain) === 6) return forbiddenInIpv6.test(plain)
  return !plain.startsWith('127.') && specialUseOf(plain) !== undefined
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
