/** The ports and the network of a Nomad group. Here each port belongs to one task. */
import { type Field, textsIn } from '../shared/field.ts'
import { pruned, toName } from '../shared/values.ts'
import { block, blocks, isContainer, labelOf } from './blocks.ts'
import { proxyOf, sidecarOf, usesConnect } from './connect.ts'

export interface GroupPort {
  readonly label: string
  /** It is unique in the job. */
  readonly name: string
  readonly owner: Field | undefined
  /** Only its owner knows it by its label, as before Nomad 0.12. */
  readonly isOfTask: boolean
  readonly host: number | undefined
  /** The number inside of a container. */
  readonly inside: number | undefined
  /** The placeholder for the address of its `host_network`. */
  readonly address: string | undefined
  /** Whether it can be opened at only that address. */
  readonly canBind: boolean
  /** It has a `port` block. Otherwise only a service names its number, and Nomad opens no host port for it. */
  readonly isDeclared: boolean
}

export function portsOfGroup(group: Field, main: Field | undefined): GroupPort[] {
  const declared = declaredPorts(group, main)
  return [...declared, ...innerPorts(group, main, declared)]
}

/** Returns the label or number of the port to which a service leads. */
export function portLabelOf(service: Field): string {
  const own = service.get('port')?.text() ?? ''
  return proxyOf(service)?.get('local_service_port')?.text() ?? own
}

export function isOnCni(group: Field): boolean {
  return block(group, 'network')?.get('mode')?.text()?.startsWith('cni/') ?? false
}

/** Each is a host port here. These groups run only with the mesh on, so it is closed to other machines. */
function innerPorts(
  group: Field,
  main: Field | undefined,
  declared: readonly GroupPort[],
): GroupPort[] {
  const tasks = blocks(group, 'task')
  const found = new Map<number, GroupPort>()
  for (const level of [group, ...tasks])
    for (const service of blocks(level, 'service')) {
      if (!isOnCni(group) && sidecarOf(service) === undefined) continue
      const label = portLabelOf(service)
      const inside = Number(label)
      if (!/^\d+$/.test(label) || declared.some((it) => (it.inside ?? it.host) === inside)) continue
      const named = tasks.find((task) => labelOf(task) === service.get('task')?.text())
      found.set(inside, {
        label,
        name: `port-${inside}`,
        inside,
        host: undefined,
        address: undefined,
        owner: level === group ? (named ?? main) : level,
        isOfTask: false,
        canBind: true,
        isDeclared: false,
      })
    }
  return [...found.values()]
}

function declaredPorts(group: Field, main: Field | undefined): GroupPort[] {
  const tasks = blocks(group, 'task')
  const declared = [
    ...blocks(block(group, 'network'), 'port').map((field) => ({ field, task: undefined })),
    ...tasks.flatMap((task) =>
      blocks(block(block(task, 'resources'), 'network'), 'port').map((field) => ({ field, task })),
    ),
  ]
  const names = declared.map(({ field }) => toName(labelOf(field)))
  return declared.map(({ field, task }, i) => {
    const label = labelOf(field)
    const owner = task ?? userOf(label, tasks, main)
    const isTaken = task !== undefined && names.indexOf(names[i]!) !== names.lastIndexOf(names[i]!)
    const isInContainer = owner !== undefined && isContainer(owner)
    const config = block(owner, 'config')
    const canBind =
      isInContainer &&
      !config?.get('host_network')?.flag() &&
      !['host', 'none'].includes(config?.get('network_mode')?.text() ?? '')
    const to = isInContainer
      ? (field.get('to') ?? block(config, 'port_map')?.get(label))
      : undefined
    if (canBind && field.get('static') === undefined)
      field.remark('This port carries only TCP. Write `protocol: udp` if it is for UDP.')
    return {
      label,
      name: isTaken ? toName(`${labelOf(task)}-${label}`) : names[i]!,
      owner,
      isOfTask: task !== undefined,
      host: field.get('static')?.number(),
      inside: to?.number() === -1 ? undefined : to?.number(),
      address: addressOf(field.get('host_network'), canBind),
      canBind,
      isDeclared: true,
    }
  })
}

/** The task whose `config` names the port, or else one that offers it as a service, or else one that asks for it. */
function userOf(label: string, tasks: readonly Field[], main: Field | undefined) {
  const variable = `NOMAD_PORT_${label}`
  const asks = (task: Field): boolean => textsIn(task).some((text) => text.includes(variable))
  return (
    tasks.find((task) => block(task, 'config')?.get('ports')?.texts().includes(label)) ??
    tasks.find((task) => blocks(task, 'service').some((it) => it.get('port')?.text() === label)) ??
    (main && asks(main) ? main : tasks.find((task) => !task.get('lifecycle') && asks(task))) ??
    main
  )
}

function addressOf(field: Field | undefined, canBind: boolean): string | undefined {
  const name = field?.text() ?? 'default'
  if (name === 'default') return undefined
  if (!/^[\w.-]+$/.test(name)) return field!.refuse('Write the name of the network here.')
  const label = `network.${name}`
  const effect = canBind
    ? 'Services reach this port only with the mesh on.'
    : "The program gets that address, but services and checks use the node's own."
  field!.remark(
    `Nodes need their address in this network as a label: \`starling label NODE ${label}=IP\`. ${effect}`,
  )
  return `{starling.label.${label}}`
}

/** Nomad opens each port of a container for TCP and UDP. Here those are two ports, which needs a fixed number. */
export function portsOf({ name, host, inside, address, canBind }: GroupPort): object[] {
  const port = pruned({ name, host, container: inside, bind: canBind ? address : undefined })
  const udp = { ...port, name: toName(`${name}-udp`), protocol: 'udp' }
  return canBind && host !== undefined ? [port, udp] : [port]
}

/** Returns the port that a task, or the group, means by a label. */
export function portCalled(
  label: string,
  ports: readonly GroupPort[],
  task: Field | undefined,
): GroupPort | undefined {
  const plain = (text: string): string => text.replace(/\W/g, '_')
  const same = ports.filter((port) => plain(port.label) === plain(label))
  const withTask = ({ owner, label: own }: GroupPort): boolean =>
    owner !== undefined && plain(`${labelOf(owner)}_${own}`) === plain(label)
  return (
    same.find(({ owner }) => owner === task) ??
    same.find(({ isOfTask }) => !isOfTask) ??
    same[0] ??
    ports.find(withTask)
  )
}

/** Returns the containers that share one network. */
export function sharedNetworkOf(group: Field): Set<Field> {
  const tasks = blocks(group, 'task')
  const containers = tasks.filter(isContainer)
  const field = block(group, 'network')?.get('mode')
  const mode = field?.text() ?? 'host'
  const isShared = mode === 'bridge' || isOnCni(group)
  if (isOnCni(group)) checkCni(group, field!)
  else if (mode !== 'host' && !isShared) field!.refuse('Write `docker.network` for this mode.')
  if (mode === 'bridge' && containers.length < tasks.length)
    field!.remark("Processes use the node's network, and share no localhost with containers.")
  const joined = containers.flatMap((task) => {
    const other = joinedBy(task, containers)
    return other === undefined ? [] : [task, other]
  })
  const owners = new Set(joined.filter((task) => modeOf(task) === undefined))
  if (!isShared && owners.size > 1)
    group.remark(
      'A job has one shared network. Make a job for each container that others join.',
      true,
    )
  const all = isShared && (containers.length > 1 || usesConnect(group)) ? containers : []
  return new Set([...joined, ...all.filter((task) => modeOf(task) === undefined)])
}

/** The mesh does what most CNI networks are for: each instance has an address that the whole cluster reaches. */
function checkCni(group: Field, mode: Field): void {
  const isInside = (task: Field): boolean => isContainer(task) && modeOf(task) === undefined
  if (!blocks(group, 'task').every(isInside))
    mode.refuse('A CNI network carries over only for a group of containers that all use it.')
  else
    mode.remark(
      'No CNI plugin runs. The job needs `starling mesh on`, and gets its address there. Other machines reach only ' +
        "its static ports. If the plugin filters traffic, write those rules into the job's `network`.",
    )
  block(group, 'network')
    ?.get('cni')
    ?.refuse('No CNI plugin gets these arguments, and an instance cannot choose its address.')
}

function modeOf(task: Field): Field | undefined {
  const field = block(task, 'config')?.get('network_mode')
  return field?.text() === 'bridge' ? undefined : field
}

/** Nomad calls a container `TASK-ALLOCATION`. Podman also has `task:TASK`. */
function joinedBy(task: Field, containers: readonly Field[]): Field | undefined {
  const field = modeOf(task)
  const mode = field?.text() ?? ''
  if (!/^(container|task):/.test(mode)) return undefined
  const other = containers.find((each) =>
    [`container:${labelOf(each)}-\${NOMAD_ALLOC_ID}`, `task:${labelOf(each)}`].includes(mode),
  )
  if (other !== undefined && modeOf(other) === undefined) {
    field!.remark(
      `Both tasks share one network, which also works while ${labelOf(other)} does not run. If that is a VPN, ` +
        'make it a sidecar with `startsFirst` and a `startup` check.',
    )
    return other
  }
  return field!.refuse(
    'A container can join only a private network in its own job. Make both tasks of one job, with `network: group`.',
  )
}
