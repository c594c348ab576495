/** Reads each service by itself, and finds out from how the others call it what it is and where it is reached. */
import { limits } from '../../../protocol/base/limits.ts'
import { textsIn } from '../shared/field.ts'
import { toName } from '../shared/values.ts'
import { modeOf, replicasOf } from './deploy.ts'
import { environmentOf } from './environment.ts'
import { filesOf } from './files.ts'
import { imageOf } from './image.ts'
import { awaitedAs, restartPolicyOf } from './lifetime.ts'
import { namesOf, networkModeOf } from './networks.ts'
import {
  declaredPorts,
  distinctPorts,
  forOtherServices,
  isSameInside,
  offered,
  type Port,
} from './ports.ts'
import { dependenciesOf } from './project/project.ts'
import { hiddenRoutePort } from './routes.ts'
import { builtSettings, mountedSettings } from './setting-files.ts'
import type { Service } from './stack.ts'
import { calledBy, exposedBy, isNamedIn, listenedOn, type Settings } from './undeclared-ports.ts'
import { storageOf } from './volumes.ts'

export type ReadService = ReturnType<typeof readService>

export function readService(service: Service) {
  const { name, field, stack } = service
  field.get('profiles')?.accept()
  field.get('attach')?.accept()
  const [mode, count] = [modeOf(service), replicasOf(service)]
  const storage = storageOf(service, (count ?? 1) > 1)
  const [environment, files] = [environmentOf(service), filesOf(service)]
  const [image, facts] = [imageOf(service), stack.images?.get(name)]
  const commands = ['entrypoint', 'command', 'healthcheck'].flatMap(
    (it) => field.entries().get(it) ?? [],
  )
  const settings: Settings = {
    commands: [...commands.map((each) => textsIn(each).join(' ')), facts?.command.join(' ') ?? ''],
    environment: new Map([...Object.entries(facts?.env ?? {}), ...environment]),
    files: [...files.map(({ text }) => text), ...builtSettings(image.build?.context)],
    mounted: [...storage.mounts, ...storage.copies].flatMap(({ source }) =>
      mountedSettings(source),
    ),
  }
  const network = networkModeOf(service)
  if (network !== 'bridge')
    for (const each of [field.get('ports'), field.get('expose')])
      each?.warn(`Ports have no effect with network_mode: ${field.get('network_mode')!.text()}.`)
  const declared = network === 'bridge' ? declaredPorts(service) : []
  const read = { mode, count, storage, environment, files, facts, settings, network, declared }
  return {
    ...service,
    ...read,
    image,
    names: namesOf(service),
    policy: restartPolicyOf(service),
  }
}

/** A service that the file lets end is a batch, unless it looks like a server. Without `restart` it may end, too. */
export function kindOf(service: ReadService, others: readonly ReadService[]) {
  const { field, mode, count, declared, policy, names, image, facts } = service
  if (mode === 'global') return 'system'
  if (mode === 'replicated-job' || awaitedAs(service, 'service_completed_successfully').length > 0)
    return 'batch'
  if (count === 0) return 'idle'
  const isServer =
    declared.length > 0 ||
    (field.get('command') === undefined && exposedBy(image.name, facts).length > 0) ||
    field.get('healthcheck') !== undefined ||
    awaitedAs(service, 'service_healthy').length > 0 ||
    others.some(({ settings }) => isNamedIn(settings, names))
  if (isServer) return 'service'
  if (policy.field !== undefined) return policy.mayEnd ? 'batch' : 'service'
  const looksLikeOne = field.get('command') === undefined || exposedBy(image.name, facts).length > 0
  const isNeeded = looksLikeOne && awaitedAs(service, 'service_started').length > 0
  return isNeeded || field.get('deploy') !== undefined || count !== undefined ? 'service' : 'batch'
}

function aliasesOf({ names }: ReadService): string[] {
  return [...new Set(names.filter((each) => each.includes('.')).map((it) => it.toLowerCase()))]
}

/** A job has so many entries in `services`: one for each name and port. */
const servicesMax = 32

/** Returns `ports` of the task and `services` of the job, and which of the ports are published. */
export function reachOf(service: ReadService, others: readonly ReadService[], isBatch: boolean) {
  const { name, field, network, declared, names, stack, count = 1 } = service
  const outside = others.filter((other) => stack.owners.get(other.name) !== name)
  const isAlone = outside.length === 0 || network !== 'bridge'
  const called = outside.flatMap((other) => calledBy(other.settings, names))
  const inNetwork = [service, ...others.filter((other) => !outside.includes(other))]
  const listening = inNetwork.flatMap(({ image, facts, settings }) => [
    ...exposedBy(image.name, facts),
    ...listenedOn(settings),
  ])
  const found: Port[] = isAlone ? [] : [...called, ...listening]
  const isUsed = outside.some(
    (it) => isNamedIn(it.settings, names) || dependenciesOf(it.field).has(name),
  )
  const own = declared.map((port) => (isUsed ? forOtherServices(service, port) : port))
  const all = distinctPorts([...own, ...found])
  const exposed = inNetwork.flatMap(({ image, facts }) => exposedBy(image.name, facts))
  const rankOf = (port: Port): number =>
    [declared, exposed, all].findIndex((some) => some.some((each) => isSameInside(each, port)))
  const ports = keepBest(all, Math.max(limits.portsPerTask, distinctPorts(declared).length), rankOf)
  const labels = names.filter((each) => each === name || !each.includes('.'))
  const { services, ...rest } = offered(ports, [...new Set(labels.map(toName))])
  const ranks = new Map(rest.ports.map((each, i) => [each.name, rankOf(ports[i]!)]))
  const aliases = aliasesOf(service)
  if (services.length > servicesMax || ports.length < all.length)
    field.remark(
      `A job has ${servicesMax} pairs of a name and a port, so some of ${name} lead nowhere.`,
    )
  if (!isAlone && !isBatch && ports.length === 0 && isUsed)
    field.remark(
      `No port of ${name} is known, so others cannot call it. If they do, add \`expose: [PORT]\`.`,
    )
  if (count > 1 && ports.some(({ host }) => host !== undefined))
    field
      .get('ports')!
      .remark('Each replica needs a node of its own, since it takes this port there.')
  return {
    ...rest,
    services: keepBest(services, servicesMax, ({ port }) => ranks.get(port)!).map((each, i) =>
      i === 0 && aliases.length > 0 ? { ...each, aliases } : each,
    ),
    bound: ports.flatMap(({ bound }) => bound ?? []),
    isPublished: ports.map((it) => it.isPublished),
    routePort: hiddenRoutePort(declared, exposed, ports),
  }
}

/** Keeps the items with the lowest ranks, in their original order. */
function keepBest<T>(items: readonly T[], max: number, rankOf: (item: T) => number): T[] {
  const best = new Set(items.toSorted((a, b) => rankOf(a) - rankOf(b)).slice(0, max))
  return items.filter((item) => best.has(item))
}
