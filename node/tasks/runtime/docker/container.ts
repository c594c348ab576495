/**
 * The settings with which the engine makes the container of a task. It has no restart policy, as the core decides
 * when to start it again. Its limits are those of processes, for the reasons in cgroups.ts.
 */

import { isIP } from 'node:net'
import type { ContainerCreateOptions, HostConfig } from 'dockerode'
import type { DockerSpec } from '../../../../protocol/records/job/docker.ts'
import { durationMs } from '../../../../protocol/records/job/duration.ts'
import { isPublished, type PortSpec, type TaskSpec } from '../../../../protocol/records/job/task.ts'
import { isWildcard } from '../../../cluster/machine/interfaces.ts'
import { boundsOf, cpuPeriodUs } from '../limits/bounds.ts'
import { processesMax } from '../limits/cgroups.ts'
import {
  bytesPerMib,
  type Lent,
  RuntimeFailure,
  type TaskNetwork,
  type TaskStart,
  type VolumeMount,
} from '../runtime.ts'
import type { EngineInfo } from './engine/answers.ts'
import { boundLabel, containerName, holderName, labelsOf } from './engine/labels.ts'
import { idleCommand } from './images/images.ts'
import { withTag } from './images/name.ts'

export interface ContainerSettings {
  readonly cluster: string
  readonly node: string
  /** The host's address at which ports are published. */
  readonly hostIp: string
  readonly logBytesMax: number
  readonly logFiles: number
}

/** What can be different at each start of a task, though a container keeps what it was made with. */
export interface Attachments {
  /** The network mode by which it joins its group. */
  readonly group?: string | undefined
  readonly lent?: Lent | undefined
  /** The network in which it has its mesh address. */
  readonly bridge?: TaskNetwork['bridge']
}

/** Where a container finds the payload of its run. */
export const payloadPath = '/starling-payload'
/** Docker refuses a lower limit. */
const memoryMinBytes = 6 * bytesPerMib
/** The devices that a job names itself never have these, so an agent that finds the container can tell them apart. */
export const lentPermissions = 'rwm'
/** The kernel has room for 64 characters, and a label of DNS for 63. */
const hostnameMax = 63

export function containerOptions(
  task: TaskStart,
  settings: ContainerSettings,
  given: Attachments & {
    readonly resolver?: string | undefined
    readonly volumes?: readonly VolumeMount[] | undefined
    /** In place of the one that the job names. */
    readonly image?: string | undefined
    /** Mounts depend on it. */
    readonly engine?: EngineInfo | undefined
    readonly slice?: string | undefined
  } = {},
): ContainerCreateOptions {
  const { resolver, volumes = [], group, lent, engine } = given
  const bridge = group ? undefined : given.bridge
  const spec = task.spec.docker
  if (!spec) throw new RuntimeFailure('not-docker', `${task.task} is not a container`, true)
  const published = bindings(spec.network === 'bridge' ? task.spec.ports : [], task, settings)
  // A group has its ports and its resolver from its holder.
  const { ExposedPorts, ...network } = networkOf(
    group ?? bridge?.name ?? spec.network,
    published,
    group ? undefined : resolver,
  )
  const hasSelinux = engine?.SecurityOptions?.includes('name=selinux')
  const own = hostConfig(task, spec, settings)
  return {
    name: containerName(task),
    Image: given.image ?? withTag(spec.image),
    ...(spec.args.length > 0 && { Cmd: spec.args }),
    ...(spec.entrypoint && { Entrypoint: spec.entrypoint }),
    ...(spec.user !== undefined && { User: spec.user }),
    ...(spec.directory !== undefined && { WorkingDir: spec.directory }),
    ...(task.spec.stopSignal && { StopSignal: task.spec.stopSignal }),
    // The engine goes by this when it stops the container without the agent.
    StopTimeout: Math.ceil(durationMs(task.spec.stopGrace) / 1000),
    ...(spec.stdin && { OpenStdin: true, StdinOnce: spec.stdin === 'once' }),
    ...(spec.tty && { Tty: true }),
    Env: Object.entries({
      ...task.env,
      ...lent?.env,
      ...(task.payload && { STARLING_PAYLOAD: payloadPath }),
    }).map(([name, value]) => `${name}=${value}`),
    Labels: { ...labelsOf({ ...task, ...settings }), ...boundLabelOf(task.spec.ports, task) },
    ExposedPorts,
    ...addressOn(bridge),
    ...(!group && hostnameOf(spec)),
    HostConfig: {
      ...own,
      ...(given.slice && { CgroupParent: given.slice }),
      ...network,
      ...(!group && hostsOf(spec)),
      ...(group && spec.sharesProcesses && { PidMode: group, Init: false }),
      ...mountsOf([...spec.mounts, ...volumes], hasSelinux ? volumes : []),
      ...tmpfsOf(spec, engine),
      ...(lent && loansOf(lent, own)),
    },
  }
}

/** The container that holds the network of the task's group (group-networks.ts). */
export function holderOptions(
  task: TaskStart,
  settings: ContainerSettings,
  given: Pick<Attachments, 'bridge'> & {
    readonly image: string
    readonly resolver: string | undefined
    readonly slice?: string | undefined
  },
): ContainerCreateOptions {
  const { image, resolver, bridge } = given
  const published = bindings(task.groupPorts ?? [], task, settings)
  const { ExposedPorts, ...network } = networkOf(bridge?.name ?? 'bridge', published, resolver)
  const { 'starling.task': _, ...Labels } = labelsOf({ ...task, ...settings })
  return {
    name: holderName(task.allocation),
    Image: image,
    Cmd: [idleCommand],
    User: '65534:65534',
    StopSignal: 'SIGKILL',
    Labels: { ...Labels, ...boundLabelOf(task.groupPorts ?? [], task) },
    ExposedPorts,
    ...addressOn(bridge),
    ...hostnameOf(task.spec.docker!),
    HostConfig: {
      ...network,
      ...hostsOf(task.spec.docker!),
      // It is the first process of all tasks then, and has to reap their zombies.
      ...(task.spec.docker!.sharesProcesses && { Init: true }),
      ...(given.slice && { CgroupParent: given.slice }),
      CapDrop: ['ALL'],
      LogConfig: { Type: 'none', Config: {} },
    },
  }
}

function addressOn(bridge: Attachments['bridge']): ContainerCreateOptions {
  if (bridge === undefined) return {}
  const endpoint = { IPAMConfig: { IPv4Address: bridge.address } }
  return { NetworkingConfig: { EndpointsConfig: { [bridge.name]: endpoint } } }
}

function hostConfig(task: TaskStart, spec: DockerSpec, settings: ContainerSettings): HostConfig {
  return {
    ...limitsOf(task),
    ...(spec.groups && { GroupAdd: spec.groups }),
    ...(spec.sysctls && { Sysctls: spec.sysctls }),
    ...(spec.noNewPrivileges && { SecurityOpt: ['no-new-privileges'] }),
    ...(spec.privileged && { Privileged: true }),
    PidsLimit: processesMax,
    ReadonlyRootfs: spec.readOnly,
    RestartPolicy: { Name: 'no' },
    // An init process reaps zombies, and lets SIGTERM end a program that has no handler for it.
    Init: true,
    LogConfig: logConfig(spec, settings),
    ...wishesOf(spec),
  }
}

function limitsOf({ spec }: TaskStart): HostConfig {
  const { cpuShares, cpuQuotaUs, softMemoryBytes, hardMemoryBytes, oomScore } = boundsOf(spec)
  const hard = Math.max(hardMemoryBytes, memoryMinBytes)
  const hasSoft = softMemoryBytes > 0 && softMemoryBytes !== hardMemoryBytes
  return {
    ...(hardMemoryBytes > 0 && { Memory: hard, MemorySwap: hard }),
    ...(hasSoft && { MemoryReservation: Math.max(softMemoryBytes, memoryMinBytes) }),
    ...(oomScore > 0 && { OomScoreAdj: oomScore }),
    CpuShares: cpuShares,
    ...(cpuQuotaUs > 0 && { CpuPeriod: cpuPeriodUs, CpuQuota: cpuQuotaUs }),
  }
}

/** The engine refuses a container every device that it was not made with. */
function loansOf({ files, nvidiaIds, cores }: Lent, { Devices = [] }: HostConfig): HostConfig {
  const lent = files.map((file) => ({
    PathOnHost: file,
    PathInContainer: file,
    CgroupPermissions: lentPermissions,
  }))
  const request = { Driver: 'nvidia', DeviceIDs: [...nvidiaIds], Capabilities: [['gpu']] }
  return {
    ...(lent.length > 0 && { Devices: [...Devices, ...lent] }),
    ...(nvidiaIds.length > 0 && { DeviceRequests: [request] }),
    ...(cores !== undefined && { CpusetCpus: cores }),
  }
}

function hostnameOf({ hostname }: DockerSpec): ContainerCreateOptions {
  if (hostname === undefined) return {}
  const [name = '', ...domain] = hostname.split('.')
  const Domainname = domain.join('.')
  // The engine writes the domain into the kernel as well.
  const fits = Domainname.length <= hostnameMax
  return { Hostname: name.slice(0, hostnameMax), ...(fits && { Domainname }) }
}

function hostsOf({ hosts }: DockerSpec): HostConfig {
  return hosts ? { ExtraHosts: hosts.map(({ name, address }) => `${name}:${address}`) } : {}
}

function wishesOf({ capabilities, devices, ulimits, shmSize }: DockerSpec): HostConfig {
  const Devices = devices?.map(({ source, target = source, readOnly }) => ({
    PathOnHost: source,
    PathInContainer: target,
    CgroupPermissions: readOnly ? 'r' : 'rw',
  }))
  const Ulimits = Object.entries(ulimits ?? {}).map(([Name, limit]) =>
    typeof limit === 'number'
      ? { Name, Soft: limit, Hard: limit }
      : { Name, Soft: limit.soft, Hard: limit.hard },
  )
  return {
    ...(capabilities && { CapAdd: capabilities.add, CapDrop: capabilities.drop }),
    ...(Devices && { Devices }),
    ...(ulimits && { Ulimits }),
    ...(shmSize && { ShmSize: shmSize * bytesPerMib }),
  }
}

function tmpfsOf({ tmpfs, user = '' }: DockerSpec, engine: EngineInfo | undefined): HostConfig {
  if (tmpfs === undefined) return {}
  // With runc before 1.1.8 a tmpfs takes the mode of the directory that it covers, so the owner matters.
  const [, uid = 0] = /^(\d+)(:|$)/.exec(user) ?? []
  // Podman refuses `uid`. Its `U` stands for the container's user, and by default it copies the covered files.
  const owner = engine?.BuildahVersion ? 'U,notmpcopyup' : `uid=${uid}`
  // The engine's default is `noexec`, with which Java cannot load the libraries that it unpacks into /tmp.
  const mounts = tmpfs.map(({ target, size, noExec }) => [
    target,
    `${noExec ? 'noexec' : 'exec'},mode=1777,size=${size}m,${owner}`,
  ])
  return { Tmpfs: Object.fromEntries(mounts) }
}

function logConfig(
  { logs = {} }: DockerSpec,
  settings: ContainerSettings,
): HostConfig['LogConfig'] {
  const { driver = 'json-file', size, files = settings.logFiles, options } = logs
  // Of what other drivers send away the engine keeps a copy, whose options have this prefix.
  const prefix = driver === 'json-file' || driver === 'local' ? '' : 'cache-'
  const limits = {
    [`${prefix}max-size`]: String(size ? size * bytesPerMib : settings.logBytesMax),
    [`${prefix}max-file`]: String(files),
    // The engine refuses to compress a single file, which it would do unasked.
    ...(files === 1 && { [`${prefix}compress`]: 'false' }),
  }
  return { Type: driver, Config: { ...limits, ...options } }
}

/**
 * Only `Binds` makes a missing directory, and gives one the SELinux label that containers may use. That form has no
 * room for a colon in a path. A host path of a job is never relabelled, because that could lock out its owner.
 */
function mountsOf(
  all: readonly (VolumeMount & { readonly create?: boolean })[],
  relabelled: readonly VolumeMount[],
): HostConfig {
  const made = all
    .filter((each) => each.create || relabelled.includes(each))
    .filter(({ source, target }) => source.startsWith('/') && !(source + target).includes(':'))
  const Binds = made.map(
    (each) =>
      `${each.source}:${each.target}:${each.readOnly ? 'ro' : 'rw'}${relabelled.includes(each) ? ',z' : ''}`,
  )
  const Mounts = all.filter((each) => !made.includes(each)).map(mountOf)
  return { Mounts, ...(Binds.length > 0 && { Binds }) }
}

function mountOf({ source, target, readOnly = false }: VolumeMount) {
  const type = source.startsWith('/') ? ('bind' as const) : ('volume' as const)
  return { Type: type, Source: source, Target: target, ReadOnly: readOnly }
}

/** All but `ExposedPorts` belong into `HostConfig`. */
function networkOf(mode: string, published: Bindings, resolver: string | undefined) {
  const ports = Object.keys(published)
  return {
    ExposedPorts: Object.fromEntries(ports.map((port) => [port, {}])),
    // An engine may have no bridge network. Then only containers that publish ports are refused.
    NetworkMode: mode === 'bridge' && ports.length === 0 ? 'default' : mode,
    PortBindings: published,
    // The resolver knows what short names mean, so they are not to be completed.
    ...(resolver && { Dns: [resolver], DnsSearch: ['.'] }),
  }
}

type Bindings = { [port: string]: { HostIp: string; HostPort: string }[] }

/** If the job names no container port, the container listens on the host port, which it finds in `$PORT_<NAME>`. */
function bindings(
  ports: TaskSpec['ports'],
  task: TaskStart,
  settings: ContainerSettings,
): Bindings {
  const bindings: Bindings = {}
  for (const port of ports) {
    const { name, container, protocol = 'tcp' } = port
    const host = task.ports[name]
    if (host === undefined) continue
    const key = `${container ?? host}/${protocol}`
    const own = addressesOf(port, task, settings).map((HostIp) => ({ HostIp, HostPort: `${host}` }))
    bindings[key] = [...(bindings[key] ?? []), ...own]
  }
  return bindings
}

function addressesOf(port: PortSpec, { mesh }: TaskStart, { hostIp }: ContainerSettings): string[] {
  const { name, bind } = port
  if (bind === undefined) return [mesh ? (isPublished(port) ? '0.0.0.0' : mesh.host) : hostIp]
  // The engine takes what is no address for all addresses.
  if (isIP(bind) !== 0 && !isWildcard(bind)) return [...new Set([bind, mesh?.host ?? bind])]
  const message = `the port ${name} cannot be bound to ${bind}, which is not one IP address`
  throw new RuntimeFailure('text-refused', message, true)
}

/** These host ports stay at their own address when that of the node changes. */
function boundLabelOf(ports: TaskSpec['ports'], task: TaskStart): { [label: string]: string } {
  const bound = ports.flatMap(({ name, bind }) => (bind ? `${task.ports[name]}` : []))
  return bound.length === 0 ? {} : { [boundLabel]: bound.join(',') }
}
