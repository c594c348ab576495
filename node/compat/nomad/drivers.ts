/** The `config` of a task, by its driver: a container or a process. */
import { isProgram } from '../../../protocol/placement/job/arguments.ts'
import { isPlainVolume, type VolumeDriver } from '../../../protocol/records/job/volume-driver.ts'
import type { Field } from '../shared/field.ts'
import { volumeDriverOf } from '../shared/volume-driver.ts'
import { block, blocks, pairsIn } from './blocks.ts'
import {
  filledIn,
  fixedText,
  hasPlaceholder,
  lateMark,
  scriptOf,
  type TaskPlace,
} from './runtime-values.ts'

/** The task's variables, to which a script adds those that it needs. */
type Environment = Map<string, string>

/** `before` are the words that come earlier on the command line. */
export function commandOf(
  fields: readonly (Field | undefined)[],
  place: TaskPlace,
  env: Environment,
  before: readonly string[] = [],
): string[] {
  const words = fields.flatMap((each) => each?.items() ?? [])
  const line = [...before, ...words.map((word) => word.text() ?? '')]
  // If the line begins with an option, the program is that of the image.
  const hasShell = (at: number): boolean =>
    line[0]!.startsWith('-')
      ? at === 1
      : line.slice(0, at).some((word) => /(^|\/)(ba|da|a|z)?sh$/.test(word))
  const isScript = (at: number): boolean => /^-[a-z]*c$/.test(line[at - 1] ?? '') && hasShell(at)
  return words.map((word, i) =>
    isScript(before.length + i) ? scriptOf(word, place, env) : argumentOf(word, place, env),
  )
}

/** Starling fills no placeholder into an argument with blanks or quotes. A container gets it as a variable. */
function argumentOf(word: Field, place: TaskPlace, env: Environment): string {
  const text = filledIn(word, place)
  if (!place.marksLate || !hasPlaceholder(text) || !isProgram([{ path: '', text }], 0)) return text
  return filledIn(word, place, (value, name) => {
    if (value === undefined || !hasPlaceholder(value)) return value
    const variable = name.replace(/\W/g, '_')
    env.set(variable, value)
    return lateMark + variable + lateMark
  })
}

export function processOf(
  driver: Field,
  config: Field | undefined,
  place: TaskPlace,
  env: Environment,
) {
  const get = (name: string) => config?.get(name)
  const name = driver.text()
  if (name === 'exec' || name === 'java')
    driver.remark(
      'A process is not confined to a directory here. It sees all that its user may see.',
    )
  else if (name !== 'raw_exec')
    driver.refuse(
      'Starling runs only containers and processes. Write the command that starts this task.',
    )
  const directory = get('work_dir') && fixedText(get('work_dir')!, place)
  const words = (...fields: (Field | undefined)[]): string[] => commandOf(fields, place, env)
  if (name !== 'java') return { command: words(get('command'), get('args')), directory }
  const main = get('jar_path') ? ['-jar'] : get('class_path') ? ['-cp'] : []
  const rest = words(get('jar_path') ?? get('class_path'), get('class'), get('args'))
  return { command: ['java', ...words(get('jvm_options')), ...main, ...rest], directory }
}

export function containerOf(config: Field | undefined, place: TaskPlace, env: Environment) {
  const get = (name: string) => config?.get(name)
  const fixed = (name: string) => get(name) && fixedText(get(name)!, place)
  const capabilities = (name: string) =>
    get(name)
      ?.texts()
      .map((it) => it.toUpperCase().replace(/^CAP_/, ''))
  const privileged = get('privileged')?.flag() || undefined
  if (privileged)
    get('privileged')!.remark(
      'Nodes need this image in `--privileged-images`. Prefer `capabilities` and `devices` if they are enough.',
    )
  checkRuntime(get('runtime'))
  get('auth')?.warn(
    'The login is left out. Write `credentials` with a secret, or run `docker login` on the nodes.',
  )
  const marking = { ...place, marksLate: true }
  const entrypoint = commandOf([get('entrypoint')], marking, env)
  const args = commandOf([get('command'), get('args')], marking, env, entrypoint)
  const shmBytes = get('shm_size')?.number()
  return {
    image: fixed('image')?.replace(/^(docker|https?):\/\//, ''),
    ...withLateVariables({ entrypoint, args }, env),
    directory: fixed('work_dir') ?? fixed('working_dir') ?? fixed('cwd'),
    hostname: get('hostname') && filledIn(get('hostname')!, place),
    network: get('host_network')?.flag() ? 'host' : networkOf(get('network_mode')),
    readOnly: get('readonly_rootfs')?.flag(),
    pull: get('force_pull')?.flag() ? 'always' : undefined,
    capabilities: { add: capabilities('cap_add'), drop: capabilities('cap_drop') },
    privileged,
    noNewPrivileges: forbidsPrivileges(blocks(config, 'security_opt')) || undefined,
    sysctls: Object.fromEntries(pairsIn(config, 'sysctl').map(([name, it]) => [name, it.text()])),
    ulimits: Object.fromEntries(
      pairsIn(config, 'ulimit').map(([name, it]) => [name, ulimitOf(it)]),
    ),
    shmSize: shmBytes ? Math.ceil(shmBytes / 2 ** 20) : undefined,
    devices: blocks(config, 'devices').map(deviceOf),
  }
}

/** Another runtime is often a sandbox, without which the task must not run. */
function checkRuntime(runtime: Field | undefined): void {
  const name = runtime?.text() ?? 'runc'
  if (name === 'nvidia') runtime!.warn('The container gets a GPU only by `resources.gpu`.')
  else if (name !== 'runc') runtime!.refuse("A container runs in the engine's default runtime.")
}

/** With `expand`, a container gets the marked variables as `$(NAME)`. Other such forms are escaped then. */
function withLateVariables(words: { entrypoint: string[]; args: string[] }, env: Environment) {
  if (![...words.entrypoint, ...words.args].some((word) => word.includes(lateMark))) return words
  const escaped = (text: string): string => text.replace(/\$(?=[$(])|(?<=\$)\$|\$$/g, '$$$$')
  const expandable = (word: string): string =>
    word
      .split(lateMark)
      .map((part, i) => (i % 2 === 0 ? escaped(part) : `$(${part})`))
      .join('')
  for (const [name, value] of env) env.set(name, escaped(value))
  return {
    entrypoint: words.entrypoint.map(expandable),
    args: words.args.map(expandable),
    expand: true,
  }
}

/** ports.ts reads the modes by which a container joins another one. */
function networkOf(field: Field | undefined): string | undefined {
  const mode = field?.text() ?? 'bridge'
  if (mode === 'host') field!.remark('Nodes need `--host-network allow` for this.')
  if (mode === 'host' || mode === 'none') return mode
  if (!/^(bridge$|default$|container:|task:)/.test(mode))
    field!.warn('The container does not join this Docker network. It finds services by name.')
  return undefined
}

function forbidsPrivileges(options: readonly Field[]): boolean {
  const forbids = (option: Field): boolean =>
    /^no-new-privileges([:=]true)?$/.test(option.text() ?? '')
  for (const option of options.filter((each) => !forbids(each)))
    if (/[:=](unconfined|disable)$/.test(option.text() ?? ''))
      option.warn('The container stays confined, as all others are.')
    else option.refuse('This option is left out. A job has only `noNewPrivileges`.')
  return options.some(forbids)
}

function ulimitOf(field: Field) {
  return field.as('a number, or SOFT:HARD', (text) => {
    const [, soft, hard] = /^(-?\d+)(?::(-?\d+))?$/.exec(text) ?? []
    if (soft === undefined) return undefined
    return hard === undefined ? Number(soft) : { soft: Number(soft), hard: Number(hard) }
  })
}

function deviceOf(field: Field) {
  const [source, target, permissions = 'rw'] = field.isMap
    ? ['host_path', 'container_path', 'cgroup_permissions'].map((name) => field.get(name)?.text())
    : (field.text()?.split(':') ?? [])
  return {
    source,
    ...(target && { target }),
    ...(!permissions.includes('w') && { readOnly: true }),
  }
}

export interface Bind {
  readonly field: Field
  /** `inner` is in the directory of the task, and `outer` is a host path or a volume of the engine. */
  readonly kind: 'inner' | 'outer' | 'tmpfs'
  /** As they are written. */
  readonly source: string
  readonly target: string
  readonly readOnly: boolean
  readonly volume?: VolumeDriver | undefined
}

export function bindsOf(config: Field | undefined): Bind[] {
  const kindOf = (source: string) => (source.startsWith('/') ? 'outer' : 'inner')
  const driver = config?.get('volume_driver')
  const short = blocks(config, 'volumes').map((field): Bind => {
    const [source = '', target = '', options = ''] = field.text()?.split(':') ?? []
    const readOnly = options.split(',').includes('ro')
    if (driver?.text() && driver.text() !== 'local' && /^[^/].*\//.test(source))
      field.refuse(
        'The name of a volume cannot have a slash or options here. Write a `mount` block.',
      )
    if (!driver?.text() || source.includes('/'))
      return { field, kind: kindOf(source), source, target, readOnly }
    const volume = unlessPlain(volumeDriverOf(field, driver, []), field)
    return { field, kind: 'outer', source, target, readOnly, volume }
  })
  const long = [...blocks(config, 'mount'), ...blocks(config, 'mounts')].map((field): Bind => {
    const [type, source = '', target = ''] = ['type', 'source', 'target'].map((it) =>
      field.get(it)?.text(),
    )
    const kind = type === 'tmpfs' ? type : type === 'bind' ? kindOf(source) : 'outer'
    const readOnly = field.get('readonly')?.flag() ?? false
    const given = block(block(field, 'volume_options'), 'driver_config')
    const volume = given && volumeDriverOf(given, given.get('name'), pairsIn(given, 'options'))
    return { field, kind, source, target, readOnly, volume: volume && unlessPlain(volume, field) }
  })
  return [...short, ...long]
}

function unlessPlain(volume: VolumeDriver, mount: Field): VolumeDriver | undefined {
  if (isPlainVolume(volume)) return undefined
  mount.remark('Nodes have to allow the driver of this volume with `--volume-drivers`.')
  return volume
}

export function tmpfsOf({ field, target }: Bind) {
  const bytes = block(field, 'tmpfs_options')?.get('size')?.number()
  return { target, ...(bytes && { size: Math.ceil(bytes / 2 ** 20) }) }
}
