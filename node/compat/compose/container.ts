/** The fields of a service that are settings of its container, one to one. */
import { signals } from '../../../protocol/records/job/file.ts'
import { type Field, warnOf } from '../shared/field.ts'
import { durationOf, mibOf } from '../shared/values.ts'
import { commandOf } from './shell-words.ts'
import { type Service, unenforced } from './stack.ts'

const ownNamespace = 'The container gets a namespace of its own, and shares none.'
const ownResolver =
  "The container uses Starling's DNS resolver, which forwards other names to the node's resolver."
const leftOut = {
  ...{ pid: ownNamespace, ipc: ownNamespace, uts: ownNamespace, cgroup: ownNamespace },
  ...{ dns: ownResolver, dns_search: ownResolver, dns_opt: ownResolver },
  platform: 'Each node runs the image for its own platform.',
  pids_limit:
    'Starling has one process limit for all containers, which applies instead of this one.',
  develop: 'Starling does not watch files. `starling up --build` deploys changes to the cluster.',
  external_links: 'The container finds a service of another stack as SERVICE.STACK.',
}

/** Returns fields of `docker`. */
export function containerOf(service: Service) {
  const { field } = service
  warnOf(field, leftOut)
  checkRuntime(service)
  const [entrypoint, args] = [commandOf(field.get('entrypoint')), commandOf(field.get('command'))]
  const capabilities = (name: string) =>
    field
      .get(name)
      ?.texts()
      .map((each) => each.toUpperCase().replace(/^CAP_/, ''))
  return {
    // An empty entrypoint does away with that of the image. The engine takes one empty word for that.
    entrypoint: entrypoint?.length === 0 ? [''] : entrypoint,
    args,
    directory: field.get('working_dir')?.text(),
    user: field.get('user')?.text() || undefined,
    groups: field.get('group_add')?.texts(),
    hostname: field.get('hostname')?.text() || undefined,
    hosts: hostsOf(field.get('extra_hosts')),
    readOnly: field.get('read_only')?.flag() || undefined,
    stdin: field.get('stdin_open')?.flag() ? 'open' : undefined,
    tty: field.get('tty')?.flag() || undefined,
    privileged: field.get('privileged')?.flag() || undefined,
    noNewPrivileges: securityOf(service) || undefined,
    capabilities: { add: capabilities('cap_add'), drop: capabilities('cap_drop') },
    sysctls: mapOf(field.get('sysctls'), (each) => each.text()),
    ulimits: mapOf(field.get('ulimits'), ulimitOf),
    shmSize: mibOf(field.get('shm_size')),
    logs: logsOf(field.get('logging')),
  }
}

/** Returns fields of the task. */
export function stoppingOf({ field }: Service) {
  const signal = field.get('stop_signal')
  const name = signal
    ?.text()
    ?.toUpperCase()
    .replace(/^(?!SIG)/, 'SIG')
  const stopSignal = signals.find((each) => each === name)
  if (signal && !stopSignal)
    signal.warn(
      `The container gets its image's stop signal, since a job can name only ${signals.join(', ')}.`,
    )
  return {
    stopSignal,
    stopGrace: durationOf(field.get('stop_grace_period')),
    afterStart: hookOf(field.get('post_start')),
    beforeStop: hookOf(field.get('pre_stop')),
  }
}

function hookOf(hooks: Field | undefined): string[] | undefined {
  const [first, ...others] = hooks?.items() ?? []
  for (const each of others) each.warn('Only the first command runs. Join them in one script.')
  return commandOf(first?.get('command'))
}

export function mapOf<T>(field: Field | undefined, read: (each: Field) => T) {
  return Object.fromEntries([...(field?.entries() ?? [])].map(([name, each]) => [name, read(each)]))
}

function checkRuntime({ field, stack }: Service): void {
  const [init, runtime] = ['init', 'runtime'].map((it) => field.get(it))
  if (init?.flag() === false) init.warn('Each container has an init process here.')
  if (runtime?.text() === 'nvidia') runtime.warn('The container gets a GPU only by `gpus: 1`.')
  else if (runtime && runtime.text() !== 'runc')
    unenforced(
      stack,
      runtime,
      "The container runs in the Docker engine's default runtime.",
      'Leave out `runtime`',
    )
}

/** Returns whether the container is to gain no privileges. */
function securityOf({ field, stack }: Service): boolean {
  const options = field.get('security_opt')?.items() ?? []
  return options.reduce((isSet, option) => {
    const [name, value = 'true'] = option.text()?.split(/[:=]/) ?? []
    if (name === 'no-new-privileges') return value === 'true'
    if (['unconfined', 'disable'].includes(value))
      option.warn('The container stays confined, as all others are.')
    else
      unenforced(
        stack,
        option,
        "The container gets the Docker engine's default profile.",
        'Leave out this option',
      )
    return isSet
  }, false)
}

function hostsOf(field: Field | undefined) {
  return [...(field?.entries() ?? [])].flatMap(([name, each]) =>
    each.texts().map((address) => ({ name, address: address.replace(/^\[|\]$/g, '') })),
  )
}

function ulimitOf(field: Field) {
  if (!field.isMap) return field.number()
  return { soft: field.get('soft')?.number(), hard: field.get('hard')?.number() }
}

function logsOf(logging: Field | undefined) {
  const options = logging?.get('options')
  const others = [...(options?.entries() ?? [])].filter(([name]) => !/^max-(size|file)$/.test(name))
  const driver = logging?.get('driver')?.text()
  return {
    size: mibOf(options?.get('max-size')),
    files: options?.get('max-file')?.number(),
    driver: driver === 'json-file' ? undefined : driver,
    options: Object.fromEntries(others.map(([name, each]) => [name, each.text()])),
  }
}

/** `SOURCE[:TARGET[:PERMISSIONS]]` */
export function devicesOf({ field }: Service) {
  return (field.get('devices')?.items() ?? []).map((item) => {
    const [source = '', target, permissions = 'rw'] = item.isMap
      ? ['source', 'target', 'permissions'].map((name) => item.get(name)?.text())
      : (item.text()?.split(':') ?? [])
    const readOnly = !permissions.includes('w')
    return {
      field: item,
      device: { source, ...(target && { target }), ...(readOnly && { readOnly }) },
    }
  })
}
