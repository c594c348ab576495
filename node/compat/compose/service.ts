/** Makes the job of a service that has been read. */

import { basename } from 'node:path'
import { withoutPlaceholders } from '../../../protocol/records/job/placeholder.ts'
import { pruned, toName } from '../shared/values.ts'
import { containerOf, devicesOf, mapOf, stoppingOf } from './container.ts'
import { artifactsOf, directoriesOf } from './copy-mounts.ts'
import { extensionsOf, placementOf, resourcesOf } from './deploy.ts'
import { awaitedAs, dependenciesFor, healthOf, type Kinds } from './lifetime.ts'
import { networkRulesOf } from './networks.ts'
import { isLoopbackAddress } from './ports.ts'
import { type ReadService, reachOf } from './read-service.ts'
import { portLabels } from './routes.ts'
import { imageLabel, jobOfService, serviceLabel, stackLabel } from './stack.ts'
import { canStartFirst, routedSpec, statedUpdate } from './update.ts'

export type ServiceJob = ReturnType<typeof jobOf>

/** Returns the job, and what `up` has to know of it. */
export function jobOf(service: ReadService, others: readonly ReadService[], kinds: Kinds) {
  const { name, stack, count, storage } = service
  const kind = kinds.get(name)!
  const type = kind === 'batch' || kind === 'system' ? kind : undefined
  const reach = reachOf(service, others, kind === 'batch')
  const { ports: declared, services, isPublished, bound, routePort } = reach
  // A port with a fixed number is published anyway.
  const ports = declared.map((port, i) =>
    stack.hasMesh && isPublished[i] && (port.host ?? port.bind) === undefined
      ? { ...port, public: true }
      : port,
  )
  const open = ports.filter((_, i) => isPublished[i])
  const health = healthOf(service)
  const { resources, limits: most } = resourcesOf(service)
  const local = localOf(service, bound)
  const { constraints, spread } = placementOf(service)
  const task = pruned({
    name: toName(name),
    docker: { ...dockerOf(service), limits: most },
    env: Object.fromEntries(
      [...service.environment].map(([key, value]) => [key, withoutPlaceholders(value)]),
    ),
    // Programs take variables such as HOST for their own settings.
    withoutEnv: ['own', 'services', 'token'],
    resources,
    ports,
    checks: health.checks,
    ...stoppingOf(service),
    artifacts: storage.copies.flatMap(artifactsOf),
  })
  const home = homeOf(service, type, local, constraints)
  // People look for a published port on the machine where they have said `up`.
  const isOneServer = type === undefined && (count ?? 1) === 1 && local.length === 0
  const preferred =
    isOneServer && ports.some(({ host, bind }) => (host ?? bind) !== undefined)
      ? stack.home
      : undefined
  const draft = pruned({
    id: jobOfService(stack.project, name),
    type,
    count: type === 'system' ? undefined : count,
    labels: {
      ...routedLabelsOf(service, others, routePort),
      ...(!stack.isByHand && stackLabelsOf(service)),
    },
    ...{ tasks: [task], volumes: storage.volumes },
    services,
    network: networkRulesOf(service, open),
    constraints: [...constraints, ...home.constraints],
    ...{ spread, ...extensionsOf(service) },
    affinities: preferred && [{ attribute: 'node.name', value: preferred, weight: 100 }],
    restart: restartOf(service, type),
    ...dependenciesFor(service, kinds),
  })
  const { update, statedUpdate, evenUnhealthy } = releaseOf(service, draft, health)
  const reached = services.map((each) => ({ ...each, evenUnhealthy }))
  return {
    job: pruned({ ...draft, services: reached, update }),
    statedUpdate,
    isAtHome: home.isAtHome ?? preferred !== undefined,
    whereabouts: home.whereabouts,
    published: open.map(({ name, bind }) => ({ name, bind })),
    hasInnerPorts: open.length < ports.length,
  }
}

function stackLabelsOf({ stack, name, facts }: ReadService): Record<string, string | undefined> {
  return {
    [stackLabel]: stack.project.name,
    [serviceLabel]: name,
    [imageLabel]: facts?.archive && facts.id,
  }
}

/** How a new version replaces the old one, and whether clients reach an instance that is not healthy yet. */
function releaseOf(
  service: ReadService,
  draft: { readonly type?: 'batch' | 'system' | undefined },
  { checks, readyDeadline, deadlines }: ReturnType<typeof healthOf>,
) {
  const { name, stack, count } = service
  const { type } = draft
  const isOnlyOne = checks.length > 0 && type !== 'system' && (count ?? 1) === 1
  const routed = routedSpec(draft)
  const isAlone = ![...stack.owners].flat().includes(name)
  const stated = type === 'batch' ? undefined : statedUpdate(service, count ?? 1)
  const failsEarly = isAlone && type === undefined && !stack.hasOlderAgents
  // In Compose a name reaches its container whatever the check says. The ingress can tell that only of a stack's jobs.
  const evenUnhealthy = (isOnlyOne && !(routed && stack.isByHand)) || undefined
  const update = stated && {
    order: routed && isAlone && canStartFirst(routed) ? 'start-first' : 'stop-first',
    // Compose lets dependent services start at once.
    minHealthyTime: '2s',
    readyDeadline: failsEarly && !stated.healthyDeadline ? readyDeadline : undefined,
    ...deadlines,
    ...stated,
  }
  return { update, statedUpdate: Object.keys(stated ?? {}), evenUnhealthy }
}

function dockerOf(service: ReadService) {
  const { image, facts, network, storage, files } = service
  return {
    image: image.name,
    archive: facts?.archive,
    pull: facts?.archive === undefined ? image.pull : undefined,
    network: network === 'bridge' ? undefined : network,
    ...containerOf(service),
    devices: devicesOf(service).map(({ device }) => device),
    volumes: storage.seen,
    ...{ mounts: storage.mounts, tmpfs: storage.tmpfs },
    directories: [
      ...files.map(({ target, text, mode }) => {
        const name = basename(target)
        return { target, subPath: name, files: [pruned({ as: name, text, mode })] }
      }),
      ...storage.copies.flatMap((each) => directoriesOf(each, service.stack.project)),
    ],
  }
}

type Local = ReadService['storage']['local']

function localOf(service: ReadService, bound: ReturnType<typeof reachOf>['bound']): Local {
  const addresses = bound.filter(({ address }) => !isLoopbackAddress(address))
  return [
    ...service.storage.local,
    ...devicesOf(service).map(({ field, device }) => ({ field, what: device.source })),
    ...addresses.map(({ field, address }) => ({ field, what: `the address ${address}` })),
  ]
}

/**
 * Returns the constraint that keeps the service where its data is, and a sentence about it for the plan. A node that
 * the file names is taken to have the data.
 */
function homeOf(
  { name, storage, stack: { home } }: ReadService,
  type: string | undefined,
  local: Local,
  given: readonly { attribute: string; operator: string; value: string }[],
) {
  const named = given.find(
    ({ attribute, operator }) => attribute === 'node.name' && operator === '=',
  )
  const node = named?.value ?? home
  const what = [...new Set(local.map((each) => each.what))].join(', ')
  if (local.length === 0) return { constraints: [] }
  if (type === 'system') return { constraints: [], whereabouts: `Each node has its own ${what}.` }
  if (node === undefined) {
    local[0]!.field.remark(`Add a constraint on node.name for the node that has ${what}.`)
    return { constraints: [] }
  }
  const [volume] = storage.engineVolumes
  if (volume !== undefined && home !== undefined && node !== home)
    local[0]!.field.refuse(
      `The volume ${volume} is on ${home}, and a constraint keeps ${name} on ${node}. ` +
        `Remove the constraint, or pass --node ${node}.`,
    )
  const constraints = named ? [] : [{ attribute: 'node.name', operator: '=', value: node }]
  return {
    constraints,
    isAtHome: node === home,
    whereabouts: `${name} stays on the node ${node}, which has ${what}.`,
  }
}

function restartOf(service: ReadService, type: string | undefined) {
  const { name, field, policy } = service
  const isAwaited = awaitedAs(service, 'service_completed_successfully').length > 0
  if (type === 'batch' && policy.field === undefined && !isAwaited)
    field.remark(`${name} runs once, as a batch job. Write \`restart: always\` to keep it running.`)
  if (type === 'batch') return { ...policy.restart, attempts: policy.restart.attempts ?? 0 }
  if (policy.mayEnd && !service.stack.owners.has(name))
    policy.field!.remark(`${name} is a server, so it is restarted whenever it exits.`)
  return { ...policy.restart, attempts: policy.mayEnd ? undefined : policy.restart.attempts }
}

/** A job has 64 labels of 256 characters, and three are ours. */
const labelsMax = 61
const labelLengthMax = 256

/** The services in its network add their labels to the same job, so their routers need the port too. */
function routedLabelsOf(
  service: ReadService,
  others: readonly ReadService[],
  port: number | undefined,
): Record<string, string> {
  const own = labelsOf(service)
  if (port === undefined) return own
  const guests = others.filter(({ name }) => service.stack.owners.get(name) === service.name)
  const all: Record<string, string> = Object.assign({}, ...guests.map(labelsOf), own)
  const added = portLabels(all, port)
  const fits = Object.keys(all).length + guests.length + added.length <= labelsMax
  return fits ? { ...own, ...Object.fromEntries(added) } : own
}

function labelsOf({ field }: ReadService) {
  const given = field.get('labels')
  if (Object.keys(mapOf(given, (label) => label)).some((name) => !name.startsWith('traefik.')))
    given!.remark(
      'These are labels of the job. Programs that read labels from the Docker engine do not see them.',
    )
  const all = [given, field.get('deploy', 'labels')].flatMap((each) =>
    Object.entries(mapOf(each, (label) => label)),
  )
  const kept = all.filter(([, label], i) => {
    if (i < labelsMax && (label.text() ?? '').length <= labelLengthMax) return true
    return label.warn(
      `This label is left out: a job has ${labelsMax} of up to ${labelLengthMax} characters.`,
    )
  })
  return Object.fromEntries(kept.map(([name, label]) => [name, label.text() ?? '']))
}
