/** A task of Nomad as one of Starling. */
import { posix } from 'node:path'
import { type Field, textsIn } from '../shared/field.ts'
import { durationOf, pruned, toName } from '../shared/values.ts'
import { block, blocks, labelOf, pairsIn } from './blocks.ts'
import { type Bind, bindsOf, containerOf, processOf } from './drivers.ts'
import { filledIn, renderedTemplate, runtimeValue, type TaskPlace } from './runtime-values.ts'

/** What a task gets from its group. */
export interface FromGroup extends Omit<TaskPlace, 'isContainer' | 'ports'> {
  readonly ports: readonly Field[]
  readonly checks: readonly object[]
  /** Its containers share one network. */
  readonly isGroupNetwork: boolean
  readonly stopDelay: string | undefined
  readonly disk: number | undefined
}

export function isContainer(task: Field): boolean {
  return ['docker', 'podman'].includes(task.get('driver')?.text() ?? '')
}

export function roleOf(task: Field): string | undefined {
  const lifecycle = block(task, 'lifecycle')
  const hook = lifecycle?.get('hook')?.oneOf('prestart', 'poststart', 'poststop')
  if (lifecycle?.get('sidecar')?.flag()) return 'sidecar'
  if (hook !== 'poststart') return hook && { prestart: 'init', poststop: 'last' }[hook]
  lifecycle!.refuse(
    'Starling would restart this task when it exits. Write its command as `afterStart` of the main task.',
  )
  return 'sidecar'
}

export function taskOf(task: Field, group: FromGroup) {
  const own = pairsIn(task, 'meta').map(([name, each]) => [name, each.text() ?? ''] as const)
  const meta = new Map([...group.meta, ...own])
  const place = { ...group, meta, isContainer: isContainer(task), ports: group.ports.map(labelOf) }
  const env = environmentOf(task, place)
  const templates = templatesOf(task, place, env)
  const [config, resources] = [block(task, 'config'), block(task, 'resources')]
  const user = task.get('user')?.text()
  task
    .get('vault')
    ?.refuse(
      'Starling has no Vault. Set secrets with `starling secret set`, and name them in `env`.',
    )
  const driver = task.get('driver') ?? task
  return pruned({
    name: toName(labelOf(task)),
    role: roleOf(task),
    ...(place.isContainer
      ? dockerOf(task, place, group, templates)
      : {
          process: { ...processOf(driver, config, place), user },
          files: templates,
          limits: limitsOf(task),
        }),
    env: Object.fromEntries(env),
    resources: { ...resourcesOf(resources), disk: group.disk },
    ports: group.ports.map((port) => portOf(port, place, block(config, 'port_map'))),
    checks: group.checks,
    artifacts: blocks(task, 'artifact').map((each) => artifactOf(each, place)),
    stopGrace: durationOf(task.get('kill_timeout')),
    stopSignal: task.get('kill_signal')?.text(),
    stopDelay: durationOf(task.get('shutdown_delay')) ?? group.stopDelay,
  })
}

/** Nomad gives each task its variables. Here it gets those of its ports, and those that its command names. */
function environmentOf(task: Field, place: TaskPlace): Map<string, string> {
  const command = task.get('config') ? textsIn(task.get('config')!).join(' ') : ''
  const names = [
    ...place.ports.map((label) => `NOMAD_PORT_${label.replace(/\W/g, '_')}`),
    ...place.parameters.map((name) => `NOMAD_META_${name}`),
    ...(command.match(/NOMAD_\w+/g) ?? []),
  ]
  const known = names.flatMap((name) => {
    const value = runtimeValue(name, place)
    return value === undefined ? [] : [[name, value] as const]
  })
  return new Map([
    ...known,
    ...pairsIn(task, 'env').map(([name, it]) => [name, filledIn(it, place)] as const),
  ])
}

type Template = {
  path: string
  text: string
  onChange: string | undefined
  signal: string | undefined
}

/** Templates with `env = true` add to `env`. */
function templatesOf(task: Field, place: TaskPlace, env: Map<string, string>): Template[] {
  return blocks(task, 'template').flatMap((template) => {
    const data = template.get('data')
    if (data === undefined)
      return template.refuse('Write the text of this template into `files`.') ?? []
    const text = renderedTemplate(data, place, env)
    const path = posix.normalize(
      filledIn(template.get('destination') ?? template, { ...place, isContainer: false }),
    )
    const mode = template.get('change_mode')?.oneOf('restart', 'signal', 'noop', 'script')
    const signal = mode === 'signal' ? template.get('change_signal')?.text() : undefined
    if (!template.get('env')?.flag()) return [{ path, text, onChange: signal && 'signal', signal }]
    for (const [, name, value] of text.matchAll(/^[ \t]*([\w.-]+)[ \t]*=(.*)/gm))
      env.set(name!, value!.trim().replace(/^"(.*)"$/, '$1'))
    return []
  })
}

function dockerOf(task: Field, place: TaskPlace, group: FromGroup, templates: readonly Template[]) {
  const config = block(task, 'config')
  const container = containerOf(config, place)
  const binds = bindsOf(config)
  const inner = binds.filter(({ source, isVolume }) => !isVolume && !source.startsWith('/'))
  for (const bind of inner.filter((each) =>
    templates.every(({ path }) => pathBy(each, path) === undefined),
  ))
    bind.field.refuse(
      'The container does not see the directory of its task. Write `files` or a volume for this.',
    )
  const volumes = blocks(task, 'volume_mount').map((each) => ({
    name: toName(each.get('volume')?.text() ?? ''),
    target: each.get('destination')?.text(),
    readOnly: each.get('read_only')?.flag(),
  }))
  const logs = block(task, 'logs')
  const docker = {
    ...container,
    network: container.network ?? (group.isGroupNetwork ? 'group' : undefined),
    user: task.get('user')?.text(),
    mounts: binds
      .filter((it) => !inner.includes(it))
      .map(({ source, target, readOnly }) => ({ source, target, readOnly })),
    volumes,
    limits: limitsOf(task),
    logs: { files: logs?.get('max_files')?.number(), size: logs?.get('max_file_size')?.number() },
  }
  const placeOf = (path: string) =>
    inner.map((each) => pathBy(each, path)).find(Boolean) ?? `/${path}`
  return { docker, files: templates.map((each) => ({ ...each, path: placeOf(each.path) })) }
}

/** Where a container finds a file of its task's directory, if this mount has it. */
function pathBy({ source, target }: Bind, path: string): string | undefined {
  const within = posix.relative(source.replace(/^\$\{NOMAD_TASK_DIR\}/, 'local'), path)
  return within.startsWith('..') ? undefined : posix.join(target, within)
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

function portOf(port: Field, { isContainer }: TaskPlace, map: Field | undefined) {
  const to = isContainer ? (port.get('to') ?? map?.get(labelOf(port)))?.number() : undefined
  checkHostNetwork(port.get('host_network'))
  return pruned({
    name: toName(labelOf(port)),
    host: port.get('static')?.number(),
    container: to === -1 ? undefined : to,
  })
}

function checkHostNetwork(field: Field | undefined): void {
  if (field && field.text() !== 'default')
    field.refuse(
      'The port cannot be restricted to this network: it is open at the address of its node.',
    )
}

function artifactOf(artifact: Field, place: TaskPlace) {
  const source = artifact.get('source') && filledIn(artifact.get('source')!, place)
  const [, sha256] =
    /^sha256:(.*)/.exec(block(artifact, 'options')?.get('checksum')?.text() ?? '') ?? []
  if (sha256 === undefined)
    artifact.remark('`starling lock FILE` adds the SHA-256 that this artifact needs.', true)
  if (place.isContainer)
    artifact.remark('A container finds this file in its working directory, and not in /local.')
  const destination = artifact.get('destination')?.text() ?? 'local'
  const isFile = artifact.get('mode')?.text() === 'file'
  return pruned({
    source,
    sha256,
    destination: isFile ? destination : destination.replace(/(?<!\/)\/*$/, '/'),
  })
}
