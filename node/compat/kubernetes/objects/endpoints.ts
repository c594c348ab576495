/** Reads and checks the addresses that a client lists in Endpoints or in an EndpointSlice. */
import { BlockList, isIP } from 'node:net'
import { specialUseOf } from '../../../../protocol/discovery/external-address.ts'
import { isEqual } from '../../shared/json.ts'
import type { Remark } from '../translate/fields.ts'
import type { Fields, KubeObject } from './object.ts'

export const serviceNameLabel = 'kubernetes.io/service-name'

export interface ListedAddress {
  /** The field that has the address. */
  readonly path: string
  readonly ip: string
  readonly isReady: boolean
  /** It may have `hostname`, `nodeName` and `targetRef`. */
  readonly about: Fields
  readonly ports: readonly Fields[]
}

/** Returns the name of the Service that the object lists addresses for, if any. */
export function serviceListedBy({ kind, metadata }: KubeObject): string | undefined {
  return kind === 'Endpoints' ? metadata.name : metadata.labels?.[serviceNameLabel]
}

export function listedAddresses(object: KubeObject): ListedAddress[] {
  return object.kind === 'Endpoints' ? inSubsets(object.subsets ?? []) : inSlice(object)
}

function inSubsets(subsets: readonly Fields[]): ListedAddress[] {
  return subsets.flatMap((subset, i) =>
    ['addresses', 'notReadyAddresses'].flatMap((field) =>
      ((subset[field] ?? []) as Fields[]).map(({ ip = '', ...about }, k) => ({
        path: `subsets[${i}].${field}[${k}].ip`,
        ip,
        isReady: field === 'addresses',
        about,
        ports: subset.ports ?? [],
      })),
    ),
  )
}

/** Only the first address of an endpoint has a meaning. */
function inSlice({ endpoints, ports, addressType }: KubeObject): ListedAddress[] {
  if (addressType === 'FQDN') return []
  return ((endpoints ?? []) as Fields[]).map(({ addresses, conditions, ...about }, i) => ({
    path: `endpoints[${i}].addresses[0]`,
    ip: addresses?.[0] ?? '',
    isReady: conditions?.ready !== false,
    about,
    ports: ports ?? [],
  }))
}

const specialIpv6 = new BlockList()
specialIpv6.addSubnet('::', 127, 'ipv6')
specialIpv6.addSubnet('::ffff:0:0', 96, 'ipv6')
specialIpv6.addSubnet('fe80::', 10, 'ipv6')
specialIpv6.addSubnet('ff00::', 8, 'ipv6')

/** The limit of Kubernetes for one slice. */
const sliceEndpointsMax = 1000

/** Computed subsets may have the loopback address of a node, and a client that annotates them sends them back. */
export function checkEndpoints({ subsets = [] }: KubeObject, live?: KubeObject): Remark[] {
  if (isEqual(subsets, live?.subsets)) return []
  const ofSubsets = (subsets as Fields[]).flatMap(({ addresses, notReadyAddresses, ports }, i) => [
    ...(addresses?.length || notReadyAddresses?.length
      ? []
      : [required(`subsets[${i}]`, 'must specify `addresses` or `notReadyAddresses`')]),
    ...checkPorts(ports ?? [], `subsets[${i}].ports`, true),
  ])
  return [...ofSubsets, ...inSubsets(subsets).flatMap((each) => checkAddress(each))]
}

export function checkSlice(slice: KubeObject): Remark[] {
  const { addressType, endpoints, ports } = slice
  if (!addressType) return [required('addressType')]
  if (!['IPv4', 'IPv6', 'FQDN'].includes(addressType)) {
    const message = `Unsupported value: "${addressType}": supported values: "FQDN", "IPv4", "IPv6"`
    return [{ path: 'addressType', message }]
  }
  if (endpoints?.length > sliceEndpointsMax)
    return [
      { path: 'endpoints', message: `Too many: must have at most ${sliceEndpointsMax} items` },
    ]
  const family = addressType === 'IPv4' ? 4 : 6
  return [
    ...inSlice(slice).flatMap((each) => checkAddress(each, family)),
    ...checkPorts(ports ?? [], 'ports', false),
  ]
}

function checkAddress({ path, ip, about }: ListedAddress, family?: number): Remark[] {
  const version = ip.includes('%') ? 0 : isIP(ip)
  if (version === 0 || version !== (family ?? version))
    return [wrong(path, ip, `must be a valid ${family ? `IPv${family}` : 'IP'} address`)]
  const isSpecialIpv6 = version === 6 && specialIpv6.check(ip, 'ipv6')
  const use = isSpecialIpv6
    ? 'a loopback, link-local, mapped or multicast address'
    : specialUseOf(ip)
  if (use !== undefined) return [wrong(path, ip, `may not be ${use}`)]
  if (!about.hostname || /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(about.hostname)) return []
  const at = `${path.slice(0, path.lastIndexOf('.') + 1)}hostname`
  return [wrong(at, about.hostname, 'must be a lowercase RFC 1123 label')]
}

/** The port of a slice may have no number, which means all. */
function checkPorts(ports: readonly Fields[], path: string, needsNumber: boolean): Remark[] {
  const names = new Set<string>()
  return ports.flatMap(({ name = '', port = needsNumber ? 0 : 1, protocol }, i): Remark[] => {
    const at = `${path}[${i}]`
    if (port < 1 || port > 65_535)
      return [wrong(`${at}.port`, port, 'must be between 1 and 65535, inclusive')]
    if (!['TCP', 'UDP', 'SCTP'].includes(protocol))
      return [wrong(`${at}.protocol`, protocol, 'must be TCP, UDP or SCTP')]
    if (needsNumber && name === '' && ports.length > 1) return [required(`${at}.name`)]
    const isNew = names.size < names.add(name).size
    return isNew ? [] : [{ path: `${at}.name`, message: `Duplicate value: "${name}"` }]
  })
}

function required(path: string, hint?: string): Remark {
  return { path, message: hint === undefined ? 'Required value' : `Required value: ${hint}` }
}

function wrong(path: string, value: unknown, hint: string): Remark {
  return { path, message: `Invalid value: ${JSON.stringify(value)}: ${hint}` }
}
