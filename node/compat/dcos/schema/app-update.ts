/** Applies an update to an app. Marathon's older ways to say a thing become the newer ones, as they do there. */
import { type App, type AppUpdate, appDefaults, computedNames } from './app.ts'

const modes = { BRIDGE: 'container/bridge', USER: 'container', HOST: 'host' } as const
const archive = /\.(tgz|tar\.gz|tbz2|tar\.bz2|txz|tar\.xz|zip)$/
const leftOut = ['ports', 'uris', 'residency', 'version', ...computedNames]

/** Each field of the update takes the place of the app's as a whole. Without an app the defaults do. */
export function updatedApp(id: string, update: AppUpdate, app?: App): App {
  const given = modernized(update)
  const all = { ...(app ?? defaultsFor(given)), ...given, id: `/${id}` } as App
  const { portDefinitions, cmd, args, ...rest } = all
  const isOnHost = all.networks.every(({ mode }) => mode === 'host')
  const usual = [{ port: 0, protocol: 'tcp' as const, name: 'default', labels: {} }]
  const ports = isOnHost ? (portDefinitions ?? usual) : given.portDefinitions
  // An update cannot take a field away, so the one of these two that it names ends the other.
  const hasCmd = cmd && (given.cmd || !given.args?.length)
  const hasArgs = args?.length && (given.args?.length || !given.cmd)
  return {
    ...rest,
    ...(hasCmd && { cmd }),
    ...(hasArgs && { args }),
    ...(ports && (isOnHost || ports.length > 0) && { portDefinitions: ports }),
  }
}

/** Returns the older field that says something else than the newer one beside it, and that one. */
export function contradictionIn(update: AppUpdate): [older: string, newer: string] | undefined {
  const { ports, portDefinitions, uris, fetch, container, networks } = update
  const { network, portMappings } = container?.docker ?? {}
  const differ = (older: readonly unknown[] = [], newer: readonly unknown[] = []) =>
    older.length > 0 && newer.length > 0 && JSON.stringify(older) !== JSON.stringify(newer)
  const mode = network === undefined || network === 'NONE' ? [] : [modes[network]]
  const pairs = [
    ['ports', 'portDefinitions', ports, portDefinitions?.map(({ port }) => port)],
    ['uris', 'fetch', uris, fetch?.map(({ uri }) => uri)],
    [
      'container.docker.portMappings',
      'container.portMappings',
      portMappings,
      container?.portMappings,
    ],
    ['container.docker.network', 'networks', mode, networks?.slice(0, 1).map((each) => each.mode)],
  ] as const
  const found = pairs.find(([, , older, newer]) => differ(older, newer))
  return found && [found[0], found[1]]
}

function defaultsFor({ container }: AppUpdate): AppUpdate {
  if (!container?.volumes.some((each) => each.persistent)) return appDefaults
  const upgradeStrategy = { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 }
  return { ...appDefaults, upgradeStrategy, unreachableStrategy: 'disabled' }
}

function modernized(update: AppUpdate): AppUpdate {
  const { ports, uris, container, ipAddress, networks, healthChecks } = update
  const next: AppUpdate = Object.fromEntries(
    Object.entries(update).filter(([name]) => !leftOut.includes(name)),
  )
  if (ports && !update.portDefinitions?.length)
    next.portDefinitions = ports.map((port) => ({ port, protocol: 'tcp', labels: {} }))
  if (uris && !update.fetch?.length)
    next.fetch = uris.map((uri) => ({
      ...{ uri, extract: archive.test(uri) },
      ...{ executable: false, cache: false },
    }))
  if (healthChecks)
    next.healthChecks = healthChecks.map((each) =>
      each.protocol === 'COMMAND' || each.port !== undefined ? each : { portIndex: 0, ...each },
    )
  const { network, portMappings, ...docker } = container?.docker ?? {}
  // No newer field can say that a container has no network.
  const kept = network === 'NONE' && { network }
  if (container) next.container = { type: 'MESOS', ...container }
  if (container?.docker)
    next.container = {
      type: 'DOCKER',
      ...(portMappings && { portMappings }),
      ...container,
      docker: { ...docker, ...kept } as typeof container.docker,
    }
  if (!networks?.length) delete next.networks
  const mode = ipAddress ? 'container' : network && network !== 'NONE' && modes[network]
  const { networkName: name, labels, groups } = ipAddress ?? {}
  if (mode && !next.networks)
    next.networks = [{ mode, ...(name && { name }), ...(labels && { labels }) }]
  if (!groups?.length) delete next.ipAddress
  return next
}
