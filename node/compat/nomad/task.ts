/** A task of Nomad as one of Starling. */
import { withoutPlaceholders } from '../../../protocol/records/job/placeholder.ts'
import type { Field } from '../shared/field.ts'
import { durationOf, pruned, toName } from '../shared/values.ts'
import { artifactAt, artifactsOf } from './artifacts.ts'
import { block, blocks, isContainer, labelOf, pairsIn } from './blocks.ts'
import { dockerOf, type TaskContent } from './container.ts'
import { processOf } from './drivers.ts'
import { portsOf } from './ports.ts'
import { filledIn, runtimeValue, type TaskPlace } from './runtime-values.ts'
import { allocVolume, innerPathOf, mentions, programTextsOf } from './task-directory.ts'
import { filesOf, variablesOfTemplates } from './templates.ts'

/** What a task gets from its group. */
export interface FromGroup {
  readonly group: Field
  readonly main: Field | undefined
  readonly checks: readonly object[]
  /** It shares its network with other containers. */
  readonly isGroupNetwork: boolean
  readonly loopback: object | undefined
  readonly stopDelay: string | undefined
  readonly disk: number | undefined
}

/** Returns fields of the task. */
function roleOf(
  task: Field,
  isMain: boolean,
): { role?: string; startsFirst?: true; mayFinish?: true } {
  const lifecycle = block(task, 'lifecycle')
  if (isMain) return lifecycle?.warn('This is the main task, since its group has no other.') ?? {}
  const hook = lifecycle?.get('hook')?.oneOf('prestart', 'poststart', 'poststop')
  if (hook === 'poststart') lifecycle!.remark('This task starts together with the main tasks.')
  if (lifecycle?.get('sidecar')?.flag())
    return { role: 'sidecar', ...(hook === 'prestart' && { startsFirst: true }) }
  if (hook === 'poststart') return { mayFinish: true }
  return hook === undefined ? {} : { role: hook === 'prestart' ? 'init' : 'last' }
}

export function metaOf(level: Field): [string, string][] {
  return pairsIn(level, 'meta').flatMap(([name, field]) => {
    const value = withoutPlaceholders(field.text() ?? '')
    const plain = name.replace(/\W/g, '_')
    return [name, plain, plain.toUpperCase()].map((each): [string, string] => [
      `NOMAD_META_${each}`,
      value,
    ])
  })
}

/** `outer` is the place of its group. */
export function placeOfTask(task: Field, group: Field, outer: TaskPlace): TaskPlace {
  const resources = block(task, 'resources')
  const root = isContainer(task) ? '/' : ''
  const hasOwnAlloc = isContainer(task) || keepsAllocInside(task, group, outer)
  const known = new Map([
    ...outer.known,
    ...metaOf(task),
    ['NOMAD_TASK_NAME', labelOf(task)],
    ['NOMAD_TASK_DIR', `${root}local`],
    ['NOMAD_SECRETS_DIR', `${root}secrets`],
    ['NOMAD_ALLOC_DIR', hasOwnAlloc ? `${root}alloc` : `{starling.volume.${allocVolume.name}}`],
    ['NOMAD_CPU_LIMIT', resources?.get('cpu')?.text() ?? '100'],
    ['NOMAD_MEMORY_LIMIT', resources?.get('memory')?.text() ?? '300'],
  ])
  const place = { ...outer, task, isContainer: isContainer(task), known }
  const env = new Map(
    pairsIn(task, 'env').map(([name, it]) => [name, filledIn(it, place)] as const),
  )
  return { ...place, env, fromTemplates: variablesOfTemplates(task) }
}

/** The files of a process have to be in its own directory. So is `alloc`, if it has some there and is alone. */
function keepsAllocInside(task: Field, group: Field, place: TaskPlace): boolean {
  const paths = [...blocks(task, 'template'), ...blocks(task, 'artifact')].flatMap((each) => {
    const destination = each.get('destination')
    return destination ? innerPathOf(destination.copy(), place) : []
  })
  return blocks(group, 'task').length === 1 && paths.some((path) => /^alloc(\/|$)/.test(path))
}

/** Returns the task, and the volumes that the job needs for it. */
export function taskOf(task: Field, place: TaskPlace, from: FromGroup) {
  const env = environmentOf(task, place)
  const content = {
    group: from.group,
    files: filesOf(task, place),
    artifacts: artifactsOf(task, place),
    env,
  }
  task
    .get('csi_plugin')
    ?.refuse('Starling has no CSI, so nothing would call this plugin. Use volumes of jobs.')
  if (mentions(task, 'alloc', '/logs\\b'))
    task.remark(
      'The logs of tasks are not in alloc/logs. Use `starling logs` or an exporter.',
      true,
    )
  const {
    docker,
    volumes = [],
    ...program
  } = place.isContainer
    ? dockerOf(task, place, content)
    : { ...processTaskOf(task, place, content), docker: undefined, volumes: undefined }
  const made = pruned({
    name: toName(labelOf(task)),
    ...roleOf(task, task === from.main),
    docker: docker && {
      ...docker,
      network: docker.network ?? (from.isGroupNetwork ? 'group' : undefined),
      loopback: from.loopback,
      limits: limitsOf(task),
    },
    ...program,
    env: Object.fromEntries(env),
    resources: { ...resourcesOf(block(task, 'resources')), disk: from.disk },
    ports: place.ports.filter(({ owner }) => owner === task).flatMap(portsOf),
    checks: from.checks,
    stopGrace: durationOf(task.get('kill_timeout')),
    stopSignal: task.get('kill_signal')?.text(),
    stopDelay: durationOf(task.get('shutdown_delay')) ?? from.stopDelay,
  })
  return { task: made, volumes }
}

/** Nomad gives each task all of its variables. Here it gets those of its ports, and those that it names. */
function environmentOf(task: Field, place: TaskPlace): Map<string, string> {
  const own = place.ports.filter(({ owner }) => owner === task)
  // What stands in `${…}` or in an action of a template is filled in.
  const read = programTextsOf(task).map((text) => text.replace(/\{\{[^{}]*\}\}/g, ''))
  const names = [
    ...own.map(({ label }) => `NOMAD_PORT_${label.replace(/\W/g, '_')}`),
    ...place.parameters.required.map((name) => `NOMAD_META_${name.replace(/\W/g, '_')}`),
    ...[...place.known.keys()].filter((name) => /^NOMAD_UPSTREAM_\w+$/.test(name)),
    ...read.flatMap((text) => text.match(/NOMAD_\w+/g) ?? []),
  ]
  const known = names.flatMap((name) => {
    const value = runtimeValue(name, place, task)
    return value === undefined ? [] : [[name, value] as const]
  })
  return new Map([...known, ...place.env])
}

/** With a chroot, Nomad has the directories of a task at the root. */
const inChroot = /(?<![\w.}/-])\/(local|secrets|alloc)\//

function processTaskOf(task: Field, place: TaskPlace, { files, artifacts, env }: TaskContent) {
  const { command, directory } = processOf(
    task.get('driver') ?? task,
    block(task, 'config'),
    place,
    env,
  )
  const alloc = place.known.get('NOMAD_ALLOC_DIR')!
  const hasChroot = task.get('driver')?.text() !== 'raw_exec'
  const moved = (text: string): string => {
    const [, start = '', path = ''] = /^([\w.-]+=)?(.*)$/s.exec(text)!
    const inner = hasChroot ? path.replace(/^\/(?=(local|secrets|alloc)\/)/, '') : path
    return start + inner.replace(/^(\.\.\/)?alloc(?=\/)/, alloc)
  }
  for (const [name, value] of env) env.set(name, moved(value))
  // Nomad looks for a program in the directory of the task first.
  const paths = [...files, ...artifacts].map(({ path }) => path)
  const own = paths.find((path) => path === `local/${command[0]}` || path === command[0])
  const words = command.map((word, i) => (i === 0 && own ? `./${own}` : moved(word)))
  const texts = [...words, ...env.values(), ...files.map(({ text }) => text)]
  if (texts.some((text) => (hasChroot && inChroot.test(text)) || text.includes('../alloc/')))
    task.remark(
      'A process has local/ and secrets/ in its working directory, and alloc at $NOMAD_ALLOC_DIR. Write these paths.',
      true,
    )
  for (const { field, path } of [...files, ...artifacts])
    if (/^alloc(\/|$)/.test(path) && alloc !== 'alloc')
      field.remark(
        'A process gets its files in its own directory. Write to local/, and copy them from there.',
        true,
      )
  return {
    process: { command: words, directory, user: task.get('user')?.text() },
    files: files.map(({ field: _, ...file }) => file),
    artifacts: artifacts.map((artifact) => artifactAt(artifact, artifact.path)),
    limits: limitsOf(task),
  }
}

/** A `memory_max` of -1 means that the task has no hard limit. */
function limitsOf(task: Field) {
  const most = block(task, 'resources')?.get('memory_max')?.number()
  return { memory: most ? Math.max(0, most) : undefined }
}

/** Nomad counts CPU in MHz, and has these defaults. */
function resourcesOf(resources: Field | undefined) {
  const [cpu, cores] = [resources?.get('cpu'), resources?.get('cores')?.number()]
  cpu?.remark('These MHz are treated as millicores, of which 1000 are one core.')
  const counts = new Map<string, number>()
  for (const device of blocks(resources, 'device')) {
    // A device is named `type`, `vendor/type` or `vendor/type/model`.
    const [first = '', kind = first, model] = labelOf(device).split('/')
    if (model !== undefined)
      device.warn('It gets any model. A constraint on the label `gpu-model` chooses one.')
    counts.set(kind, (counts.get(kind) ?? 0) + (device.get('count')?.number() ?? 1))
  }
  const { gpu = 0, ...devices } = Object.fromEntries(counts)
  const memory = resources?.get('memory')?.number() ?? 300
  return { cpu: cpu?.number(), cores, memory, gpu, devices }
}
