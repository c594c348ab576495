/** Compares links, addresses and routes with what `ip` lists, and returns the commands that make them equal. */

export interface NetworkSpec {
  readonly links: readonly Link[]
  readonly routes: readonly Route[]
  /** All routes are in this range. Others are not read, because a router may have a million. */
  readonly range: string
  /** Marks the routes. Other routes in the range that have this protocol are removed. */
  readonly protocol?: string
}

/** A missing link is created if it has a peer. Otherwise it is skipped, with its routes. */
export interface Link {
  readonly name: string
  /** With its prefix length. */
  readonly address?: string
  readonly label?: string
  readonly mtu?: number | undefined
  /** Only a bridge has this: the options that are switched on. */
  readonly bridgeFlags?: readonly string[]
  /** The other end is `eth0` in the network namespace with this file. */
  readonly peer?: NetworkSpec & { readonly file: string }
}

export interface Route {
  /** As `ip` lists it: a range, an address or `default`. */
  readonly dst: string
  readonly type?: keyof typeof routeTypes
  readonly dev?: string
  readonly gateway?: string
  readonly src?: string
  readonly mtu?: number
  readonly metric?: number
  /** Its gateway needs no route. */
  readonly isOnLink?: boolean
  /** Its gateway may be out of reach, and that is no error. */
  readonly isOptional?: boolean
}

export interface ListedLink {
  readonly ifindex: number
  readonly ifname: string
  /** The hardware address. */
  readonly address?: string
  readonly master?: string
  readonly flags: readonly string[]
  readonly mtu: number
  readonly link_netnsid?: number
  readonly linkinfo?: { readonly info_data?: { readonly [option: string]: unknown } }
  readonly addr_info: readonly { readonly local?: string; readonly prefixlen?: number }[]
}

export interface ListedRoute extends Pick<Route, 'dst' | 'dev' | 'gateway' | 'metric'> {
  readonly type: string
  readonly protocol: string
  readonly prefsrc?: string
  readonly metrics?: readonly { readonly mtu?: number }[]
}

export interface Listing {
  readonly links: ReadonlyMap<string, ListedLink>
  readonly routes: readonly ListedRoute[]
}

export interface Change {
  /** Such as `route 10.112.3.0/24`. */
  readonly what: string
  /** A line for `ip -batch`. */
  readonly command: string
  readonly isOptional?: boolean | undefined
}

const routeTypes = { unicast: '1', local: '2', unreachable: '7' } as const

export function changesFor(spec: NetworkSpec, listing: Listing): Change[] {
  const links = spec.links.flatMap((link) => linkChanges(link, listing.links.get(link.name)))
  return [...links, ...routeChanges(spec, listing)]
}

function linkChanges(link: Link, found: ListedLink | undefined): Change[] {
  const { name, address, label, mtu, bridgeFlags = [] } = link
  if (found === undefined) return []
  const commands = bridgeFlags
    .filter((flag) => !found.linkinfo?.info_data?.[flag])
    .map((flag) => `link set dev ${name} type bridge ${flag} 1`)
  if (mtu !== undefined && found.mtu !== mtu) commands.push(`link set dev ${name} mtu ${mtu}`)
  if (address && !found.addr_info.some((each) => `${each.local}/${each.prefixlen}` === address))
    commands.push(`address replace ${address} dev ${name}${options({ label })}`)
  if (!found.flags.includes('UP')) commands.push(`link set dev ${name} up`)
  return commands.map((command) => ({ what: `link ${name}`, command }))
}

/** The kernel uses the first of the routes with one key. If that belongs to another program, ours goes before it. */
function routeChanges({ routes, protocol }: NetworkSpec, listing: Listing): Change[] {
  const keyOf = ({ dst, metric }: Route | ListedRoute): string => `${dst}${options({ metric })}`
  const listed = Map.groupBy(listing.routes, keyOf)
  const changes: Change[] = []
  for (const route of routes) {
    const { type = 'unicast', dev, gateway: via, src, mtu, isOptional } = route
    const key = keyOf(route)
    const [first, ...shadowed] = listed.get(key) ?? []
    listed.delete(key)
    if ((dev !== undefined && !listing.links.has(dev)) || (first && matches(route, first))) continue
    const isOurs = (found: ListedRoute): boolean =>
      found.protocol === protocol || (dev !== undefined && found.dev === dev)
    const what = `route ${key}`
    const verb = first === undefined || isOurs(first) ? 'replace' : 'prepend'
    if (shadowed.some((each) => matches(route, each)))
      changes.push({ what, command: `route delete ${type} ${key}${options({ via, dev, src })}` })
    const command = `route ${verb} ${type} ${key}${options({ via, dev, src, mtu, protocol })}`
    changes.push({ what, command: route.isOnLink ? `${command} onlink` : command, isOptional })
  }
  for (const [key, found] of listed)
    if (found.some((each) => each.protocol === protocol))
      changes.push({ what: `route ${key}`, command: `route delete ${key} protocol ${protocol}` })
  return changes
}

function matches(route: Route, found: ListedRoute): boolean {
  return (
    routeTypes[route.type ?? 'unicast'] === found.type &&
    (route.dev ?? found.dev) === found.dev &&
    route.gateway === found.gateway &&
    route.src === found.prefsrc &&
    route.mtu === found.metrics?.[0]?.mtu
  )
}

function options(values: { readonly [name: string]: string | number | undefined }): string {
  return Object.entries(values)
    .map(([name, value]) => (value === undefined ? '' : ` ${name} ${value}`))
    .join('')
}
