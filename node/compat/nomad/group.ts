/** A group of a Nomad job as a job of Starling: its tasks run together, and it has a count of its own. */
import type { Field } from '../shared/field.ts'
import { durationOf, pruned, toName } from '../shared/values.ts'
import { block, blocks, inherited, labelOf, pairsIn } from './blocks.ts'
import { placementOf } from './placement.ts'
import { serviceOf } from './services.ts'
import { isContainer, roleOf, taskOf } from './task.ts'

/** Nomad keeps the size of a volume elsewhere. */
const volumeMib = 1024

export function jobOfGroup(job: Field, group: Field, id: string) {
  const type = typeOf(job)
  const tasks = blocks(group, 'task')
  const pairs = [...pairsIn(job, 'meta'), ...pairsIn(group, 'meta')]
  const meta = new Map(pairs.map(([name, each]) => [name, each.text() ?? '']))
  const parameters = parametersOf(block(job, 'parameterized'))
  const count = group.get('count')?.number()
  return pruned({
    ...{
      id,
      type,
      count: type === 'system' ? undefined : count,
      priority: job.get('priority')?.number(),
    },
    autoscale: autoscaleOf(block(group, 'scaling'), count),
    labels: Object.fromEntries(meta),
    ...tasksOf(group, id, { meta, parameters: parameters?.required ?? [] }),
    volumes: blocks(group, 'volume').map(volumeOf),
    ...placementOf([job, group, ...tasks]),
    restart: restartOf([...tasks, group].map((each) => block(each, 'restart'))),
    update: type === 'batch' ? undefined : updateOf([block(group, 'update'), block(job, 'update')]),
    lostAfter: durationOf(
      block(group, 'disconnect')?.get('lost_after') ?? group.get('max_client_disconnect'),
    ),
    schedule: scheduleOf(block(job, 'periodic')),
    parameters,
  })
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

/** A port belongs to one task here: the one whose `config` names it, or else the first main task. */
function tasksOf(
  group: Field,
  id: string,
  known: { meta: Map<string, string>; parameters: string[] },
) {
  const tasks = blocks(group, 'task')
  const network = block(group, 'network')
  const mode = network?.get('mode')?.text() ?? 'host'
  if (mode !== 'host' && mode !== 'bridge')
    network!.get('mode')!.refuse('Write `docker.network` for this mode.')
  // Before Nomad 0.12 each task had its ports among its resources.
  const ofTasks = tasks.map((task) => blocks(block(block(task, 'resources'), 'network'), 'port'))
  const ports = [...blocks(network, 'port'), ...ofTasks.flat()]
  const main = tasks.find((task) => roleOf(task) === undefined)
  const claims = tasks.map((task, i) => [
    ...(block(task, 'config')?.get('ports')?.texts() ?? []),
    ...ofTasks[i]!.map(labelOf),
  ])
  const ownerOf = (port: string) => tasks.find((_, i) => claims[i]!.includes(port)) ?? main
  const services = [group, ...tasks]
    .flatMap((each) => blocks(each, 'service'))
    .flatMap((each) => serviceOf(each, ports.map(labelOf), id.split('/').at(-1)!) ?? [])
  const checksOf = (task: Field) =>
    services
      .flatMap(({ checks }) => checks)
      .filter((it) =>
        'command' in it.check && it.task ? it.task === labelOf(task) : ownerOf(it.port) === task,
      )
  const shared = {
    ...known,
    isGroupNetwork: mode === 'bridge' && tasks.filter(isContainer).length > 1,
    stopDelay: durationOf(group.get('shutdown_delay')),
  }
  const disk = block(group, 'ephemeral_disk')?.get('size')?.number()
  const made = tasks.map((task) =>
    taskOf(task, {
      ...{ ...shared, disk: task === main ? disk : undefined },
      ports: ports.filter((port) => ownerOf(labelOf(port)) === task),
      checks: checksOf(task).map(({ check }) => check),
    }),
  )
  return { tasks: made, services: services.map(({ service }) => service) }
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
  const enabled = periodic?.get('enabled')
  if (enabled?.flag() === false) enabled.warn('The schedule runs until you run `starling pause`.')
  return {
    // Nomad takes a sixth field for the year. With seven, the first is the second.
    cron: first
      ?.text()
      ?.replace(/^((?:\S+ +){4,5}?\S+) +\*$/, (all, rest) =>
        all.split(/ +/).length > 5 ? rest : all,
      ),
    timezone: periodic?.get('time_zone')?.text(),
    concurrency: periodic?.get('prohibit_overlap')?.flag() ? 'forbid' : undefined,
  }
}

function parametersOf(parameterized: Field | undefined) {
  if (parameterized === undefined) return undefined
  return {
    required: parameterized.get('meta_required')?.texts(),
    optional: parameterized.get('meta_optional')?.texts(),
    payload: parameterized.get('payload')?.oneOf('optional', 'required', 'forbidden') ?? 'optional',
  }
}
