/** A group of a Nomad job as a job of Starling: its tasks run together, and it has a count of its own. */
import { namedLabels } from '../../../protocol/records/job/placeholder.ts'
import { type Field, textsIn } from '../shared/field.ts'
import { durationOf, pruned, toName } from '../shared/values.ts'
import { architectureName, architectureOf } from './architecture.ts'
import { block, blocks, inherited, labelOf, pairsIn } from './blocks.ts'
import {
  connectionsOf,
  connectLabels,
  upstreamsOf,
  usesConnect,
  variablesOfUpstreams,
} from './connect.ts'
import { placementOf } from './placement.ts'
import { isOnCni, portsOfGroup, sharedNetworkOf } from './ports.ts'
import type { TaskPlace } from './runtime-values.ts'
import { serviceOf, withListenPorts } from './services.ts'
import { metaOf, placeOfTask, taskOf } from './task.ts'
import { allocVolume } from './task-directory.ts'
import { readsVault } from './templates.ts'

/** Nomad keeps the size of a volume elsewhere. */
const volumeMib = 1024

export function jobOfGroup(job: Field, group: Field, id: string) {
  const type = typeOf(job)
  const tasks = blocks(group, 'task')
  const pairs = [...pairsIn(job, 'meta'), ...pairsIn(group, 'meta')]
  const meta = new Map(pairs.map(([name, each]) => [name, each.text() ?? '']))
  const parameters = parametersOf(block(job, 'parameterized'))
  const count = group.get('count')?.number()
  const { network, ...made } = tasksOf(job, group, id)
  const placement = placementOf([job, group, ...tasks])
  checkVault(
    job,
    [job, ...blocks(job, 'group')].flatMap((each) => blocks(each, 'task')),
  )
  checkVault(group, tasks)
  for (const task of tasks) checkVault(task, [task])
  const fields = pruned({
    id,
    type,
    count: type === 'system' ? undefined : count,
    priority: job.get('priority')?.number(),
    autoscale: autoscaleOf(block(group, 'scaling'), count),
    labels: { ...Object.fromEntries(meta), ...(usesConnect(group) && connectLabels) },
    ...made,
    ...placement,
    constraints: [
      ...withArchitecture(placement.constraints, architectureOf(job, group)),
      ...labelConstraintsOf(made),
    ],
    restart: restartOf([...tasks, group].map((each) => block(each, 'restart'))),
    update: type === 'batch' ? undefined : updateOf([block(group, 'update'), block(job, 'update')]),
    lostAfter: durationOf(
      block(group, 'disconnect')?.get('lost_after') ?? group.get('max_client_disconnect'),
    ),
    schedule: scheduleOf(block(job, 'periodic')),
    parameters,
  })
  // An empty list of rules allows nothing, so it must not be pruned.
  return { ...fields, ...(network && { network }) }
}

function typeOf(job: Field) {
  const type = job.get('type')?.oneOf('service', 'batch', 'system', 'sysbatch')
  if (type !== 'sysbatch') return type
  job
    .get('type')!
    .refuse(
      'A batch job cannot run on all nodes. Give it a `count`, and the constraint `unique` on node.id.',
    )
  return 'batch'
}

function placeOfGroup(job: Field, group: Field, id: string, main: Field | undefined): TaskPlace {
  const { required = [], optional = [] } = parametersOf(block(job, 'parameterized')) ?? {}
  const [datacenter = '*', ...others] = job.get('datacenters')?.texts() ?? []
  const isFixed = others.length === 0 && !datacenter.includes('*')
  const architecture = architectureOf(job, group)
  const known = new Map([
    ...(architecture === undefined ? [] : [[architectureName, architecture] as const]),
    ...(isFixed ? ['NOMAD_DC', 'node.datacenter'] : []).map((name) => [name, datacenter] as const),
    ...metaOf(job),
    ...metaOf(group),
    ...variablesOfUpstreams(upstreamsOf(group)),
    ['NOMAD_JOB_ID', labelOf(job)],
    ['NOMAD_JOB_NAME', job.get('name')?.text() ?? labelOf(job)],
    ['NOMAD_GROUP_NAME', labelOf(group)],
    ['NOMAD_ALLOC_NAME', `${labelOf(job)}.${labelOf(group)}[{starling.slot}]`],
    ['NOMAD_NAMESPACE', job.get('namespace')?.text() ?? 'default'],
    ['NOMAD_REGION', job.get('region')?.text() ?? 'global'],
  ])
  return {
    task: undefined,
    isContainer: false,
    ports: portsOfGroup(group, main),
    known,
    parameters: { required, optional },
    folder: id.slice(0, id.lastIndexOf('/') + 1),
    env: new Map(),
    fromTemplates: [],
  }
}

function tasksOf(job: Field, group: Field, id: string) {
  const tasks = blocks(group, 'task')
  const main = tasks.find((task) => block(task, 'lifecycle') === undefined) ?? tasks.at(-1)
  const outer = placeOfGroup(job, group, id, main)
  const places = tasks.map((task) => placeOfTask(task, group, outer))
  const offered = [outer, ...places].flatMap((place) =>
    blocks(place.task ?? group, 'service').flatMap((each) => serviceOf(each, place, group) ?? []),
  )
  const checks = offered.flatMap((each) => each.checks)
  const sharing = sharedNetworkOf(group)
  const served = offered.flatMap(({ port, isConnect }) => (isConnect ? port : []))
  const connections = usesConnect(group) ? connectionsOf(group, outer.ports, served) : undefined
  // This policy allows everything, but keeps the job from running without an address of its own.
  const network = connections?.network ?? (isOnCni(group) ? { ingress: [{}] } : undefined)
  const stopDelay = durationOf(group.get('shutdown_delay'))
  const disk = block(group, 'ephemeral_disk')?.get('size')?.number()
  const made = tasks.map((task, i) =>
    taskOf(task, places[i]!, {
      group,
      main,
      checks: checks.filter((each) => each.task === task).map(({ check }) => check),
      isGroupNetwork: sharing.has(task),
      loopback: sharing.has(task) ? connections?.loopback : undefined,
      stopDelay,
      disk: task === main ? disk : undefined,
    }),
  )
  const hasAlloc = made.some(
    ({ task }) =>
      task.docker?.volumes?.some(({ name }) => name === allocVolume.name) ||
      JSON.stringify(task).includes(`{starling.volume.${allocVolume.name}}`),
  )
  const volumes = [
    ...blocks(group, 'volume').map(volumeOf),
    ...(hasAlloc ? [allocVolume] : []),
    ...made.flatMap((each) => each.volumes),
  ]
  // A container that lists no volumes would mount all of them.
  const closed = made.map(({ task }) =>
    task.docker && volumes.length > 0
      ? { ...task, docker: { ...task.docker, volumes: task.docker.volumes ?? [] } }
      : task,
  )
  return { tasks: closed, services: withListenPorts(offered), volumes, network }
}

/** A template gets its secrets from Starling. A program that asks Vault itself has no token. */
function checkVault(level: Field, tasks: readonly Field[]): void {
  const asksItself = tasks.some((task) =>
    textsIn(task).some((it) => /VAULT_TOKEN|vault_token/.test(it)),
  )
  if (tasks.some(readsVault) && !asksItself)
    level
      .get('vault')
      ?.warn('Templates get secrets of Starling instead, and the task gets no Vault token.')
  else
    level
      .get('vault')
      ?.refuse(
        'Starling has no Vault. Set secrets with `starling secret set`, and name them in `env`.',
      )
}

function withArchitecture(
  constraints: readonly { readonly attribute: string | undefined }[],
  value: string | undefined,
): readonly object[] {
  const attribute = 'label.cpu.arch'
  if (value === undefined || constraints.some((each) => each.attribute === attribute))
    return constraints
  return [...constraints, { attribute, operator: '=', value }]
}

/** A node without one of the labels that the job names could not fill it in. */
function labelConstraintsOf(job: object) {
  const labels = new Set(namedLabels(job))
  return [...labels].map((name) => ({ attribute: `label.${name}`, operator: 'like', value: '*' }))
}

/** Other checks than these stay unread, and so get a note. */
function autoscaleOf(scaling: Field | undefined, count = 1) {
  const policy = block(scaling, 'policy')
  if (scaling?.get('enabled')?.flag() === false) return scaling.accept()
  const targets = blocks(policy, 'check').flatMap((check) => {
    const [, metric] = /^avg_(cpu|memory)-allocated$/.exec(check.get('query')?.text() ?? '') ?? []
    const strategy = blocks(check, 'strategy').find((each) => labelOf(each) === 'target-value')
    if (metric === undefined || strategy === undefined)
      return check.warn('Write this check as `queue` or `query` in `autoscale`.') ?? []
    for (const name of ['label', 'source']) check.get(name)?.accept()
    return [[metric, strategy.get('target')?.number()]]
  })
  if (targets.length === 0) return undefined
  const [min = count, max] = ['min', 'max'].map((name) => scaling!.get(name)?.number())
  return { min, max, ...Object.fromEntries(targets), cooldown: durationOf(policy!.get('cooldown')) }
}

function volumeOf(volume: Field) {
  volume.warn(
    'This becomes a volume of the job, which starts empty. `starling volume restore` loads data into it.',
  )
  return { name: toName(labelOf(volume)), size: volumeMib }
}

function restartOf(levels: readonly (Field | undefined)[]) {
  const mode = inherited(levels, 'mode')
  if (mode?.text() === 'delay')
    mode.warn('When the attempts are used up, the instance is placed on another node.')
  return {
    attempts: inherited(levels, 'attempts')?.number(),
    window: durationOf(inherited(levels, 'interval')),
    delay: durationOf(inherited(levels, 'delay')),
  }
}

/** Nomad stops an instance before it starts the next one, and goes back only if it is told to. */
function updateOf(levels: readonly (Field | undefined)[]) {
  const get = (name: string) => inherited(levels, name)
  const canary = get('canary')?.number() || undefined
  if (get('health_check')?.text() === 'manual')
    get('health_check')!.warn("The tasks' health checks decide.")
  return {
    parallel: get('max_parallel')?.number() || undefined,
    order: canary === undefined ? 'stop-first' : undefined,
    minHealthyTime: durationOf(get('min_healthy_time')),
    healthyDeadline: durationOf(get('healthy_deadline')),
    progressDeadline: durationOf(get('progress_deadline')),
    canary,
    autoPromote: get('auto_promote')?.flag(),
    autoRevert: get('auto_revert')?.flag() ?? false,
  }
}

function scheduleOf(periodic: Field | undefined) {
  const [first, ...others] = ['cron', 'crons'].flatMap((name) => blocks(periodic, name))
  for (const each of others) each.refuse('A job has one `cron`. Make another job for this one.')
  if (/^(\S+\s+){5,6}(?!\*$)\S+$/.test(first?.text()?.trim() ?? ''))
    first!.refuse('A schedule has no field for the year. Leave it out.')
  const enabled = periodic?.get('enabled')
  if (enabled?.flag() === false) enabled.warn('The schedule runs until you run `starling pause`.')
  return {
    cron: cronOf(first?.text()),
    timezone: periodic?.get('time_zone')?.text(),
    concurrency: periodic?.get('prohibit_overlap')?.flag() ? 'forbid' : undefined,
  }
}

/** Nomad takes a sixth field for the year. With seven, the first is the second. `5/10` counts up from 5. */
function cronOf(written: string | undefined): string | undefined {
  const all = written?.trim().split(/\s+/) ?? []
  if (all.length < 5) return written
  const fields = all.length > 5 && all.at(-1) === '*' ? all.slice(0, -1) : all
  const lasts = [59, 59, 23, 31, 12, 6].slice(-fields.length)
  return fields.map((field, i) => field.replace(/(?<=^|,)(\d+)\//g, `$1-${lasts[i]}/`)).join(' ')
}

function parametersOf(parameterized: Field | undefined) {
  if (parameterized === undefined) return undefined
  return {
    required: parameterized.get('meta_required')?.texts(),
    optional: parameterized.get('meta_optional')?.texts(),
    payload: parameterized.get('payload')?.oneOf('optional', 'required', 'forbidden') ?? 'optional',
  }
}
