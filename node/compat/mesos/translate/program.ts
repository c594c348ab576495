/** Makes a task of a job from what a TaskInfo or an ExecutorInfo says. Marathon has the same in other words. */
import { withoutPlaceholders as plain } from '../../../../protocol/records/job/placeholder.ts'
import type { Notes } from '../../shared/conversion.ts'
import { ephemeralVolume, type Mount, sandbox } from '../../shared/mesos/mounts.ts'
import type { Environment } from '../../shared/mesos/program.ts'
import { fetchedOf, type Image, type Program, shell, taskOf } from '../../shared/mesos/program.ts'
import { toName } from '../../shared/values.ts'
import type { CommandInfo, ContainerInfo, Scalar, Secret, TaskInfo } from '../wire/messages.ts'
import { checksOf, portsOf } from './ports.ts'
import { roomOf } from './resources.ts'

export type Runnable = Omit<TaskInfo, 'name' | 'task_id' | 'agent_id' | 'executor'>

export interface Around {
  /** The name of the task within its job. */
  readonly name: string
  /** The user of the FrameworkInfo. */
  readonly user: string
  /** The command's own variables win against these. */
  readonly env?: Environment
  /** These are the persistent volumes of its job: their names there, by their ids and by their paths. */
  readonly persistent?: Persistent
  digestOf(uri: string): string | undefined
}

export interface Persistent {
  readonly byId: ReadonlyMap<string, string>
  readonly byPath: ReadonlyMap<string, string>
}

/** The command executor of Mesos gives a task so long after its signal. */
const usualGraceSeconds = 3

/** Returns the task, and the volumes that its job needs for it. What cannot be done is a refusal among the notes. */
export function programOf(given: Runnable, around: Around, notes: Notes) {
  const { command = {}, container, limits, kill_policy } = given
  const room = roomOf(given.resources)
  const { cpu, memory, disk, gpu } = room.resources
  const secrets = new Secrets(notes)
  const image = imageOf(container, secrets)
  const network = networkOf(container, image !== undefined, notes)
  const mounts = mountsOf(container, secrets, around, notes)
  const grace = kill_policy?.grace_period?.nanoseconds
  // The engine can make no directory in a container that is read-only.
  const hasSandbox = image?.parameters.every(({ key }) => key !== 'read-only')
  const program: Program = {
    ...{ name: around.name, paths, image, network, ...lineOf(command, container, image) },
    isOfMesos: container?.type !== 'DOCKER',
    resources: { cpus: cpu / 1000, mem: memory, disk, gpus: gpu },
    limits: limits && Object.fromEntries(Object.entries(limits).map(limitOf)),
    user: command.user ?? userOf(around.user, container),
    env: {
      ...(hasSandbox && { MESOS_SANDBOX: sandbox }),
      ...around.env,
      ...envOf(command, secrets),
    },
    fetch: fetchOf(command),
    ...{ secrets: secrets.named, mounts: [...mounts, ...persistentOf(given, around)] },
    graceSeconds: grace === undefined ? usualGraceSeconds : grace / 1e9,
    tty: container?.tty_info && true,
  }
  noteUnused(given, image !== undefined, notes)
  const ports = portsOf(room.ports, given, network, notes)
  const fetching = { isNative: false, digestOf: around.digestOf }
  return {
    task: {
      ...taskOf(program, fetching, notes),
      ports,
      checks: checksOf(given, ports, { network, prefix: image ? '' : sandboxLine }, notes),
    },
    volumes: mounts.flatMap(({ volume }) => (volume === undefined ? [] : ephemeralVolume(volume))),
  }
}

const paths = {
  ...{ command: 'command', image: 'container', env: 'command.environment' },
  ...{ fetch: 'command.uris', own: 'container.' },
}

/** Most frameworks name root without a thought. Their tasks get the usual user of the node, who never may do more. */
function userOf(user: string, container: ContainerInfo | undefined): string | undefined {
  return user === 'root' || container?.type === 'DOCKER' ? undefined : user
}

/** A file that is named twice for the same place is fetched once. */
function fetchOf({ uris = [] }: CommandInfo) {
  const all = uris.map(({ value, extract = true, executable = false, output_file }) => ({
    uri: value.trim(),
    extract,
    executable,
    ...(output_file !== undefined && { destPath: output_file }),
  }))
  return [...new Map(all.map((each) => [`${each.uri} ${each.destPath}`, each])).values()]
}

function limitOf([name, { value }]: [string, Scalar]) {
  return [name, value === Infinity ? 'unlimited' : value] as const
}

/** Only a process itself knows where its directory is. */
const sandboxLine = 'export MESOS_SANDBOX="$PWD" MESOS_DIRECTORY="$PWD"; '

/** The first of the arguments is the name of the program, except in Docker and for the entry point of an image. */
function lineOf(command: CommandInfo, container: ContainerInfo | undefined, image?: Image) {
  const { shell: inShell = true, value, arguments: given = [] } = command
  const hasName = value !== undefined && container?.type !== 'DOCKER'
  const args = [value ?? [], given.slice(hasName ? 1 : 0)].flat().map(plain)
  if (image !== undefined)
    return inShell ? { cmd: value && plain(value) } : { args, overridesEntrypoint: Boolean(value) }
  if (!value) return {}
  const rest = inShell ? [sandboxLine + plain(value)] : [`${sandboxLine}exec "$@"`, 'sh', ...args]
  return { args: [...makingExecutable(command), ...shell, ...rest] }
}

/** A node knows a program only by its first bytes. This is a shell that marks the others, and then becomes the task. */
function makingExecutable(command: CommandInfo): string[] {
  const files = fetchOf(command).flatMap((each) =>
    each.executable ? plain(fetchedOf(each).name) : [],
  )
  const script = `${'chmod a+x -- "$1" || exit; shift; '.repeat(files.length)}exec "$@"`
  return files.length === 0 ? [] : [...shell, script, 'sh', ...files]
}

/** Collects the secrets that a task refers to. */
class Secrets {
  readonly named: { [name: string]: { source: string } } = {}
  readonly #notes: Notes

  constructor(notes: Notes) {
    this.#notes = notes
  }

  add({ reference }: Secret = {}, path: string): string {
    if (reference === undefined || reference.key !== undefined) {
      const text =
        'Only a reference without a key can name a secret. `starling secret set` creates one.'
      this.#notes.refuse(path, text)
    }
    const name = `secret${Object.keys(this.named).length}`
    this.named[name] = { source: reference?.name ?? name }
    return name
  }
}

function envOf({ environment }: CommandInfo, secrets: Secrets): Environment {
  const entries = (environment?.variables ?? []).map(({ name, type, value = '', secret }) => [
    name,
    type === 'SECRET' ? { secret: secrets.add(secret, `${paths.env}.${name}`) } : plain(value),
  ])
  return Object.fromEntries(entries)
}

function imageOf(container: ContainerInfo | undefined, secrets: Secrets) {
  const { type, docker, mesos, hostname } = container ?? {}
  const named = hostname === undefined ? [] : [{ key: 'hostname', value: hostname }]
  if (type === 'DOCKER' && docker !== undefined) {
    const { image, force_pull_image: forcePullImage, privileged, parameters = [] } = docker
    return { image, forcePullImage, privileged, parameters: [...named, ...parameters] }
  }
  if (mesos?.image?.docker === undefined) return undefined
  const { name: image, credential, config } = mesos.image.docker
  const pullConfig = config && {
    secret: secrets.add(config, 'container.mesos.image.docker.config'),
  }
  return {
    image,
    credential,
    pullConfig,
    parameters: named,
    forcePullImage: mesos.image.cached === false,
  }
}

function networkOf(container: ContainerInfo | undefined, hasImage: boolean, notes: Notes) {
  const { type, docker, network_infos: networks = [] } = container ?? {}
  const mode = type === 'DOCKER' ? (docker?.network ?? 'HOST') : networks.length ? 'USER' : 'HOST'
  if (mode === 'HOST') return 'host'
  if (!hasImage)
    notes.refuse(
      'container.network_infos',
      'Only a task with an image can have a network of its own.',
    )
  else if (mode === 'USER')
    notes.warn('container.network_infos', 'Starling has no named networks, so this is the bridge.')
  return mode === 'NONE' ? 'none' : 'bridge'
}

function mountsOf(
  container: ContainerInfo | undefined,
  secrets: Secrets,
  { persistent }: Around,
  notes: Notes,
): Mount[] {
  return (container?.volumes ?? []).flatMap((volume, i): Mount[] => {
    const { mode, container_path: target, host_path, source } = volume
    const path = `container.volumes[${i}]`
    const mount = { path, target, readOnly: mode === 'RO' }
    const hostPath = host_path ?? source?.host_path?.path ?? source?.docker_volume?.name
    const driver = source?.docker_volume?.driver ?? container?.docker?.volume_driver ?? 'local'
    if (source?.secret) return [{ ...mount, secret: secrets.add(source.secret, path) }]
    const kept = persistent?.byPath.get(source?.sandbox_path?.path ?? hostPath ?? '')
    if (kept !== undefined) return [{ ...mount, volume: kept }]
    if (source?.sandbox_path) return [{ ...mount, volume: toName(source.sandbox_path.path) }]
    if (hostPath !== undefined && driver === 'local') return [{ ...mount, hostPath }]
    const text =
      'Starling mounts paths of the node and of the sandbox, local Docker volumes, and secrets.'
    return notes.refuse(path, text) ?? []
  })
}

function persistentOf({ resources = [] }: Runnable, { persistent }: Around): Mount[] {
  return resources.flatMap(({ disk }, i) => {
    if (!disk?.persistence) return []
    const { container_path: target, mode } = disk.volume!
    const volume = persistent?.byId.get(disk.persistence.id)
    return [{ path: `resources[${i}].disk.volume`, target, readOnly: mode === 'RO', volume }]
  })
}

/** These fields of a LinuxInfo restrict nothing. */
const harmless = ['share_cgroups', 'share_pid_namespace', 'ipc_mode', 'shm_size']

function noteUnused({ container, check, discovery }: Runnable, hasImage: boolean, notes: Notes) {
  const cannot = 'Starling cannot enforce this. A Docker container has parameters for it.'
  for (const field of Object.keys(container?.linux_info ?? {})) {
    const path = `container.linux_info.${field}`
    if (harmless.includes(field)) notes.warn(path, 'This has no effect in Starling.')
    else notes.refuse(path, cannot)
  }
  if (container?.rlimit_info) notes.refuse('container.rlimit_info', cannot)
  if (!hasImage && (container?.type === 'DOCKER' || container?.mesos?.image))
    notes.refuse('container', 'Name a Docker image.')
  if (!hasImage && container?.hostname)
    notes.warn('container.hostname', 'A task without an image has the name of its node.')
  if (check)
    notes.warn('check', 'Starling runs only the health check, so no status has a check_status.')
  if (discovery) notes.warn('discovery', 'The task is not added to any Starling service.')
}
