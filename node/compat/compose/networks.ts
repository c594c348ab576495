/**
 * The names and networks of a stack. All services of a cluster can reach each other and the world. So networks do no
 * harm as long as they only connect, and are refused where they keep something apart.
 */
import { childrenOf, type Entries, type Field, warnOf } from '../shared/field.ts'
import { toName } from '../shared/values.ts'
import { type Service, type Stack, unenforced } from './stack.ts'

export function networkModeOf({ field }: Service): 'bridge' | 'host' | 'none' {
  const mode = field.get('network_mode')
  const text = mode?.text() ?? 'bridge'
  if (text === 'host' || text === 'none') return text
  if (/^(service|container):/.test(text))
    mode!.refuse(
      'Two jobs cannot share a network. Let them call each other by name, or run `starling convert` and make them ' +
        'tasks of one job with `docker.network: group`.',
    )
  else if (text !== 'bridge' && text !== 'default')
    mode!.refuse('This must be bridge, host or none.')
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
    if (text?.includes('.'))
      source.remark(
        `Other services do not find ${text}, since it has a dot. They find ${toName(name)}.`,
      )
    return text !== undefined && text !== '' && !text.includes('.')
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
  const members = [...stack.services].filter(([, field]) => !field.get('network_mode'))
  const used = new Set(members.flatMap(([, field]) => [...joinedBy(field).keys()]))
  for (const [name, network] of declared) (used.has(name) ? readNetwork : ignore)(network)
  const internal = [...used].filter((name) => declared.get(name)?.get('internal')?.flag())
  for (const [name, field] of members) {
    const joined = joinedBy(field)
    for (const [network, settings] of joined) {
      if (network !== 'default' && !declared.has(network))
        settings!.refuse(`The file has no network ${network}. Add it to the networks at the top.`)
      if (settings) warnOf(settings, { ipv4_address: ownAddress, ipv6_address: ownAddress })
    }
    if ([...joined.keys()].some((network) => !internal.includes(network))) continue
    const what = `Starling cannot keep ${name} from reaching other machines, as its internal network does.`
    const source = declared.get([...joined.keys()][0]!)!.get('internal')!
    unenforced(stack, source, what, 'Leave out `internal`')
  }
  checkSeparation(stack, members)
}

function ignore(network: Field): void {
  network.accept()
}

function readNetwork(network: Field): void {
  for (const name of ['name', 'labels', 'attachable']) network.get(name)?.accept()
  warnOf(network, { ipam: oneNetwork, driver_opts: oneNetwork, enable_ipv6: oneNetwork })
  const driver = network.get('driver')
  if (driver && !['bridge', 'overlay'].includes(driver.text() ?? '')) driver.warn(oneNetwork)
  const external = network.get('external')
  if (external?.isMap || external?.flag())
    external.warn(
      'The services do not join this Docker network. They find a service of another stack as SERVICE.STACK.',
    )
}

/** One pair is named, since all have the same remedy. */
function checkSeparation(stack: Stack, members: readonly [string, Field][]): void {
  for (const [name, field] of members) {
    const own = joinedBy(field)
    const apart = members.find(([, other]) =>
      [...joinedBy(other).keys()].every((it) => !own.has(it)),
    )
    const source = field.get('networks')
    if (apart === undefined || source === undefined || childrenOf(source).length === 0) continue
    const what = `Starling cannot keep ${name} and ${apart[0]} apart, which share no network.`
    return unenforced(stack, source, what, 'Put all services into one network')
  }
}
