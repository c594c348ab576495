/** The services of a Nomad group, and their checks. */
import { check } from '../../../protocol/base/schema.ts'
import { aliasSchema } from '../../../protocol/records/job/service.ts'
import type { Field } from '../shared/field.ts'
import { durationOf, pruned, toName } from '../shared/values.ts'
import { block, blocks, inherited, labelOf, pairsIn } from './blocks.ts'
import { checkConnect, sidecarOf } from './connect.ts'
import { commandOf } from './drivers.ts'
import { type GroupPort, isOnCni, portCalled, portLabelOf } from './ports.ts'
import { filledIn, fixedText, type TaskPlace } from './runtime-values.ts'

export interface GroupCheck {
  /** The task in which it runs. */
  readonly task: Field | undefined
  readonly check: object
}

/** `place` is that of the task or group in which the service stands. */
export function serviceOf(service: Field, place: TaskPlace, group: Field) {
  const tasks = blocks(group, 'task')
  const provider = service.get('provider')?.text() ?? 'consul'
  checkConnect(service, place.task ? undefined : group)
  const isConnect = sidecarOf(service) !== undefined
  const port = portIn(service, place)
  if (port === undefined)
    return service.warn(
      'This service is left out, since it names no port of the group. Add the port, and the service.',
    )
  const address = service.get('address')
  if (/^\$\{attr\.[\w.-]+\}$/.test(address?.text() ?? ''))
    address!.warn("The service leads to the node's own address.")
  else address?.refuse('A service leads only to the instances of its job.')
  const written = nameOf(service, place)
  const name = toName(written)
  if (name !== written) (service.get('name') ?? service).remark(`The service is called ${name}.`)
  const meta = pairsIn(service, 'meta').map(([key, value]) => `${key}=${filledIn(value, place)}`)
  if (meta.length > 0) service.get('meta')!.remark('These become tags of the form KEY=VALUE.')
  const aliases = (isConnect ? ['service', 'virtual'] : ['service'])
    .map((kind) => `${written.toLowerCase()}.${kind}.consul`)
    .filter((alias) => provider === 'consul' && check(aliasSchema, alias).ok)
  // With the mesh on, the service leads to the instance's own address.
  if (isOnCni(group) || isConnect) service.get('address_mode')?.accept()
  return {
    port,
    isConnect,
    service: {
      name,
      port: port.name,
      tags: [...blocks(service, 'tags').map((tag) => filledIn(tag, place)), ...meta],
      aliases,
    },
    checks: blocks(service, 'check').flatMap((each) => checkOf(each, service, place, tasks) ?? []),
  }
}

/** With `address_mode`, a port may be named by its number in the container. */
function portIn(field: Field, { ports, task }: TaskPlace): GroupPort | undefined {
  const label = portLabelOf(field)
  return (
    portCalled(label, ports, task) ??
    ports.find(({ inside, host }) => String(inside ?? host) === label)
  )
}

function nameOf(service: Field, place: TaskPlace): string {
  const parts = ['NOMAD_JOB_NAME', 'NOMAD_GROUP_NAME', 'NOMAD_TASK_NAME'].map((it) =>
    place.known.get(it),
  )
  const base = parts.filter(Boolean).join('-')
  const short = { JOB: parts[0], TASKGROUP: parts[1], TASK: parts[2], BASE: base }
  const env = new Map([
    ...place.env,
    ...Object.entries(short).map(([name, it]) => [name, it ?? ''] as const),
  ])
  const field = service.get('name')
  return field === undefined ? base : fixedText(field, { ...place, env })
}

type Offered = NonNullable<ReturnType<typeof serviceOf>>

/**
 * Gives each service a port at its virtual IP. That is its static port if it has one, which clients in Nomad use. One
 * with only a dynamic port needs any, or it would have no address that stays.
 */
export function withListenPorts(offered: readonly Offered[]): object[] {
  const taken = new Map<string, string>()
  const own = offered.map(({ port, service }) => {
    const usual = port.inside ?? { http: 80, https: 443 }[port.name] ?? port.host
    let listen = port.host ?? usual ?? 80
    while ((taken.get(`${service.name} ${listen}`) ?? port.name) !== port.name) listen++
    taken.set(`${service.name} ${listen}`, port.name)
    return pruned({ ...service, listen: listen === usual ? undefined : listen })
  })
  // Through a transparent proxy, every port of a virtual address leads to the service. Most clients name none.
  const virtual = offered.flatMap(({ service: { name, port }, isConnect }) => {
    if (!isConnect || taken.has(`${name} 80`)) return []
    taken.set(`${name} 80`, port)
    return [{ name, port, listen: 80 }]
  })
  return [...own, ...virtual]
}

/** Nomad restarts a task for a check only if `check_restart` says so. */
function checkOf(
  field: Field,
  service: Field,
  place: TaskPlace,
  tasks: readonly Field[],
): GroupCheck | undefined {
  const type = field.get('type')?.oneOf('http', 'tcp', 'grpc', 'script')
  const port = portIn(field.get('port') ? field : service, place)
  if (port === undefined)
    return field.warn('This check is left out, since it names no port of the group.')
  const restart = [block(field, 'check_restart'), block(service, 'check_restart')]
  const failures = inherited(restart, 'limit')?.number() || undefined
  // A check reaches the port without a proxy.
  for (const name of ['name', 'expose']) field.get(name)?.accept()
  const needed = new Map<string, string>()
  const command = commandOf([field.get('command'), field.get('args')], place, needed)
  for (const name of needed.keys())
    if (!place.env.has(name) && !name.startsWith('NOMAD_PORT_'))
      field.remark(`Add ${name} to the \`env\` of the task, as ${needed.get(name)}.`, true)
  const named = inherited([field, service], 'task')?.text()
  const runner = tasks.find((task) => labelOf(task) === named) ?? place.task
  const task = type === 'script' ? (runner ?? port.owner) : port.owner
  const check = pruned({
    ...(type === 'script' ? { type: 'command', command } : { type, port: port.name }),
    for: failures === undefined ? 'readiness' : undefined,
    path: field.get('path') && fixedText(field.get('path')!, place),
    method: field.get('method')?.text(),
    tls: field.get('protocol')?.text() === 'https' || undefined,
    headers: Object.fromEntries(
      pairsIn(field, 'header').map(([name, it]) => [name, it.texts().join(', ')]),
    ),
    service: field.get('grpc_service')?.text(),
    interval: durationOf(field.get('interval')),
    timeout: durationOf(field.get('timeout')),
    ...{ failures, grace: durationOf(inherited(restart, 'grace')) },
  })
  return type && { task, check }
}
