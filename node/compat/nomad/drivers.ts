/** The `config` of a task, by its driver: a container or a process. */
import { withoutPlaceholders } from '../../../protocol/records/job/placeholder.ts'
import type { Field } from '../shared/field.ts'
import { blocks } from './blocks.ts'
import { filledIn, type TaskPlace } from './runtime-values.ts'

/** Starling fills nothing into a script, so the script keeps its variables and finds them in its environment. */
function commandOf(fields: readonly (Field | undefined)[], place: TaskPlace): string[] {
  const words = fields.flatMap((each) => each?.items() ?? [])
  const isScript = (i: number) => /^-[a-z]*c$/.test(words[i - 1]?.text() ?? '')
  return words.map((word, i) =>
    isScript(i) ? withoutPlaceholders(word.text() ?? '') : filledIn(word, place),
  )
}

export function processOf(driver: Field, config: Field | undefined, place: TaskPlace) {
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
  const directory = get('work_dir')?.text()
  if (name !== 'java')
    return { command: commandOf([get('command'), get('args')], place), directory }
  const main = get('jar_path') ? ['-jar'] : get('class_path') ? ['-cp'] : []
  const rest = commandOf([get('jar_path') ?? get('class_path'), get('class'), get('args')], place)
  return {
    command: ['java', ...commandOf([get('jvm_options')], place), ...main, ...rest],
    directory,
  }
}

export function containerOf(config: Field | undefined, place: TaskPlace) {
  const get = (name: string) => config?.get(name)
  const capabilities = (name: string) =>
    get(name)
      ?.texts()
      .map((it) => it.toUpperCase().replace(/^CAP_/, ''))
  if (get('privileged')?.flag())
    get('privileged')!.refuse(
      'Privileged containers are not supported. List what it needs in `capabilities` and `devices`.',
    )
  get('auth')?.warn(
    'The login is left out. Write `credentials` with a secret, or run `docker login` on the nodes.',
  )
  get('security_opt')?.refuse('These options are left out. A job has only `noNewPrivileges`.')
  const mode = get('network_mode')?.text() ?? 'bridge'
  const network = ['host', 'none'].includes(mode) ? mode : undefined
  if (network === undefined && mode !== 'bridge')
    get('network_mode')!.warn('The container is in the default network.')
  return {
    image: get('image') && filledIn(get('image')!, place),
    entrypoint: commandOf([get('entrypoint')], place),
    args: commandOf([get('command'), get('args')], place),
    directory: get('work_dir')?.text(),
    hostname: get('hostname') && filledIn(get('hostname')!, place),
    network,
    readOnly: get('readonly_rootfs')?.flag(),
    pull: get('force_pull')?.flag() ? 'always' : undefined,
    capabilities: { add: capabilities('cap_add'), drop: capabilities('cap_drop') },
  }
}

export interface Bind {
  readonly field: Field
  readonly source: string
  readonly target: string
  readonly readOnly: boolean
}

/** A source that does not begin with a slash is in the directory of the task, or a volume of the engine. */
export function bindsOf(config: Field | undefined): (Bind & { isVolume: boolean })[] {
  const short = blocks(config, 'volumes').map((field) => {
    const [source = '', target = '', options = ''] = field.text()?.split(':') ?? []
    return { field, source, target, readOnly: options.split(',').includes('ro'), isVolume: false }
  })
  const long = [...blocks(config, 'mount'), ...blocks(config, 'mounts')].flatMap((field) => {
    const [type, source = '', target = ''] = ['type', 'source', 'target'].map((it) =>
      field.get(it)?.text(),
    )
    if (type === 'tmpfs') return field.warn('Write this as `docker.tmpfs`.') ?? []
    return [
      {
        field,
        source,
        target,
        readOnly: field.get('readonly')?.flag() ?? false,
        isVolume: type !== 'bind',
      },
    ]
  })
  return [...short, ...long]
}
