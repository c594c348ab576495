/**
 * The names and networks of a stack. All services of a cluster can reach each other and the world. So networks need
 * nothing as long as they only connect. Those that keep something apart become network policies, which need the mesh.
 */
import { check } from '../../../protocol/base/schema.ts'
import { jobNameLabel } from '../../../protocol/records/job/label-match.ts'
import type { NetworkRules, Peer } from '../../../protocol/records/job/network.ts'
import { aliasSchema } from '../../../protocol/records/job/service.ts'
import { childrenOf, type Entries, type Field, warnOf } from '../shared/field.ts'
import { toName } from '../shared/values.ts'
import { joinsAnother } from './network-owners.ts'
import { isLoopbackAddress } from './ports.ts'
import { type Service, type Stack, stackLabel, unenforced } from './stack.ts'

export function networkModeOf({ field }: Service): 'bridge' | 'host' | 'none' | 'group' {
  const mode = field.get('network_mode')
  const text = mode?.text() ?? 'bridge'
  if (text === 'host' || text === 'none') return text
  if (joinsAnother(field)) return 'group'
  if (text !== 'bridge' && text !== 'default')
    mode!.refuse('This must be bridge, host, none or service:NAME.')
  return 'bridge'
}

/** The names by which others call the service, as they write them. The first is its own. */
export function namesOf({ name, field, stack }: Service): string[] {
  const aliases = [...joinedBy(field).values()].flatMap(
    (each) => each?.get('aliases')?.items() ?? [],
  )
  const links = [...stack.services.values()].flatMap((other) => other.get('links')?.items() ?? [])
  const given = [field.get('container_name'), field.get('hostname'), ...aliases].flatMap((each) =>
    each ? [[each, each.text()] as const] : [],
  )
  const linked = links.flatMap((link) => {
    const [target, alias] = link.text()?.split(':') ?? []
    return target === name ? [[link, alias] as const] : []
  })
  const isUsable = ([source, text]: readonly [Field, string | undefined]) => {
    if (!text?.includes('.') || check(aliasSchema, text.toLowerCase()).ok) return Boolean(text)
    source.remark(`Other services do not find ${text}, since it is no DNS name.`)
    return false
  }
  const usable = [[field, name] as const, ...given, ...linked].filter(isUsable)
  return [...new Set([name, ...usable.map(([, text]) => text!)])]
}

function joinedBy(service: Field): ReadonlyMap<string, Field | undefined> {
  const joined = service.get('networks')?.entries()
  return joined?.size ? joined : new Map([['default', undefined]])
}

const ownAddress = 'The service gets another address. Let others call it by its name.'
const oneNetwork = 'Starling does not create networks, so this is ignored.'

export function checkNetworks(stack: Stack): void {
  const declared: Entries = stack.document.get('networks')?.entries() ?? new Map()
  const members = membersOf(stack)
  const used = new Set(members.flatMap(([, field]) => [...joinedBy(field).keys()]))
  for (const [name, network] of declared)
    if (used.has(name)) readNetwork(network)
    else network.accept()
  const internal = [...used].filter((name) => declared.get(name)?.get('internal')?.flag())
  for (const [name, field] of members) {
    const joined = joinedBy(field)
    for (const [network, settings] of joined) {
      if (network !== 'default' && !declared.has(network))
        settings!.refuse(`The file has no network ${network}. Add it to the networks at the top.`)
      if (settings) warnOf(settings, { ipv4_address: ownAddress, ipv6_address: ownAddress })
    }
    if (stack.hasMesh || [...joined.keys()].some((network) => !internal.includes(network))) continue
    const what = `Without the mesh, Starling cannot keep ${name} from reaching machines outside its internal network.`
    const source = declared.get([...joined.keys()][0]!)!.get('internal')!
    unenforced(stack, source, what, 'Run `starling mesh on`, leave out `internal`')
  }
  if (!stack.hasMesh) checkSeparation(stack, members)
}

function membersOf({ services }: Stack): [string, Field][] {
  return [...services].filter(([, field]) => !field.get('network_mode'))
}

function shareNetwork(a: Field, b: Field): boolean {
  return [...joinedBy(a).keys()].some((network) => joinedBy(b).has(network))
}

interface PublishedPort {
  readonly name: string
  readonly protocol?: string
  readonly bind?: string
}

/** A condition on a label has at most this many values. */
const valuesMax = 64

/**
 * Returns the policy of a service, or undefined if the networks of its stack keep nothing apart. `published` are the
 * ports that everybody may reach, or only the programs of the node if they are bound to its loopback.
 */
export function networkRulesOf(
  { field, stack }: Service,
  published: readonly PublishedPort[],
): NetworkRules | undefined {
  if (!stack.hasMesh || field.get('network_mode')) return undefined
  const members = membersOf(stack)
  const networksOf = (service: Field) =>
    [...joinedBy(service).keys()].map((name) => stack.document.get('networks')?.entries().get(name))
  const isInternal = (service: Field) =>
    networksOf(service).every((it) => it?.get('internal')?.flag())
  const isConfined = ([, service]: [string, Field]) =>
    isInternal(service) || members.some(([, other]) => !shareNetwork(service, other))
  if (!members.some(isConfined)) return undefined
  const names = members.flatMap(([name, other]) => (shareNetwork(field, other) ? toName(name) : []))
  const peers: Peer[] = []
  for (let at = 0; at < names.length; at += valuesMax)
    peers.push({
      match: [{ key: jobNameLabel, operator: 'in', values: names.slice(at, at + valuesMax) }],
    })
  if (isInternal(field)) return { ingress: [{ peers }], egress: [{ peers }] }
  if (networksOf(field).some((network) => network && isExternal(network)))
    peers.push({
      folder: '*',
      match: [{ key: stackLabel, operator: 'not-in', values: [stack.project.name] }],
    })
  const isLocal = ({ bind = '' }: PublishedPort): boolean => isLoopbackAddress(bind)
  const rulesFor = (some: readonly PublishedPort[], from: { peers?: Peer[] }) => {
    const ports = some.map(({ name, protocol }) => ({
      name,
      ...(protocol === 'udp' && { protocol: 'udp' as const }),
    }))
    return ports.length > 0 ? [{ ...from, ports }] : []
  }
  return {
    ingress: [
      { peers },
      ...rulesFor(
        published.filter((port) => !isLocal(port)),
        {},
      ),
      ...rulesFor(published.filter(isLocal), { peers: [{ cidr: '127.0.0.0/8' }] }),
    ],
  }
}

function isExternal(network: Field): boolean {
  const external = network.get('external')
  return external?.isMap || external?.flag() === true
}

function readNetwork(network: Field): void {
  for (const name of ['name', 'labels', 'attachable']) network.get(name)?.accept()
  warnOf(network, { ipam: oneNetwork, driver_opts: oneNetwork, enable_ipv6: oneNetwork })
  const driver = network.get('driver')
  if (driver && !['bridge', 'overlay'].includes(driver.text() ?? '')) driver.warn(oneNetwork)
  if (isExternal(network))
    network
      .get('external')!
      .warn(
        'The services do not join this Docker network. They find a service of another stack as SERVICE.STACK.',
      )
}

/** One pair is named, since all have the same remedy. */
function checkSeparation(stack: Stack, members: readonly [string, Field][]): void {
  for (const [name, field] of members) {
    const apart = members.find(([, other]) => !shareNetwork(field, other))
    const source = field.get('networks')
    if (apart === undefined || source === undefined || childrenOf(source).length === 0) continue
    const what = `Without the mesh, Starling cannot keep ${name} and ${apart[0]} apart, which share no network.`
    return unenforced(
      stack,
      source,
      what,
      'Run `starling mesh on`, put all services into one network',
    )
  }
}
