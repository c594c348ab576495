/** How many instances of a service run, with which resources, on which nodes, and how they are replaced. */
import type { Field } from '../field.ts'
import { durationOf, mibOf } from '../values.ts'
import type { Service } from './stack.ts'

export function replicasOf({ field }: Service): number | undefined {
  const [replicas, scale] = [
    field.get('deploy', 'replicas')?.number(),
    field.get('scale')?.number(),
  ]
  return replicas ?? scale
}

export function modeOf({ field }: Service) {
  const endpoints = field.get('deploy', 'endpoint_mode')
  if (endpoints?.text() === 'dnsrr')
    endpoints.warn('The name has one address, which leads to all instances.')
  return field.get('deploy', 'mode')?.oneOf('replicated', 'global', 'replicated-job')
}

/**
 * Returns `resources` of the task and `limits` of its container. As in Compose, a container has no limit unless the
 * file gives it one. Where the file reserves nothing, the job has the small defaults of Starling.
 */
export function resourcesOf({ field }: Service) {
  const resources = field.get('deploy', 'resources')
  const either = <T>(read: (of: Field | undefined) => T, path: [string, string], name: string) => {
    const [deployed, plain] = [read(resources?.get(...path)), read(field.get(name))]
    return deployed ?? plain
  }
  return {
    resources: {
      cpu: millicoresOf(resources?.get('reservations', 'cpus')),
      memory: either(mibOf, ['reservations', 'memory'], 'mem_reservation'),
      gpu: gpusOf(field.get('gpus') ?? resources?.get('reservations', 'devices')),
    },
    limits: {
      cpu: either(millicoresOf, ['limits', 'cpus'], 'cpus'),
      memory: either(mibOf, ['limits', 'memory'], 'mem_limit') ?? 0,
    },
  }
}

function millicoresOf(field: Field | undefined): number | undefined {
  const cores = field?.number()
  return cores === undefined ? undefined : Math.round(cores * 1000)
}

function gpusOf(devices: Field | undefined): number | undefined {
  const counts = devices?.items().map((device) => {
    const count = device.isMap ? device.get('count') : device
    if (device.isMap) for (const name of ['driver', 'capabilities']) device.get(name)?.accept()
    if (/^\d+$/.test(count?.text() ?? '')) return Number(count!.text())
    device.warn('The service gets one GPU, which Starling chooses. Write `count` for more.')
    return 1
  })
  return counts?.reduce((sum, count) => sum + count, 0)
}

/** Returns `constraints` and `spread` of the job. */
export function placementOf({ field }: Service) {
  const placement = field.get('deploy', 'placement')
  const most = placement?.get('max_replicas_per_node')?.number()
  const perNode = most ? [{ attribute: 'node.id', operator: 'max-per', value: String(most) }] : []
  const preferences = placement?.get('preferences')?.items() ?? []
  return {
    constraints: [
      ...(placement?.get('constraints')?.items().flatMap(constraintOf) ?? []),
      ...perNode,
    ],
    spread: preferences.flatMap((each) => {
      const attribute = each.get('spread')?.as('a label such as node.labels.zone', attributeOf)
      return attribute === undefined ? [] : [{ attribute }]
    }),
  }
}

function constraintOf(field: Field) {
  const [, name = '', sign, value = ''] =
    /^\s*(\S+?)\s*(==|!=)\s*(.*?)\s*$/.exec(field.text() ?? '') ?? []
  const attribute = attributeOf(name)
  if (attribute !== undefined) return [{ attribute, operator: sign === '==' ? '=' : '!=', value }]
  if (name === 'node.role') field.warn('No node is a manager here, so the service may run on any.')
  else if (name === 'node.platform.os' && sign === '==' && value === 'linux') field.accept()
  else
    field.refuse(
      'This must compare node.hostname or node.labels.NAME. `starling label` sets labels of nodes.',
    )
  return []
}

function attributeOf(name: string): string | undefined {
  const [, label] = /^(?:node|engine)\.labels\.(.+)$/.exec(name) ?? []
  return label === undefined
    ? name === 'node.hostname'
      ? 'node.name'
      : undefined
    : `label.${label}`
}

/** Compose stops a container before it starts the next one, and lets those that depend on it start at once. */
export function updateOf({ field }: Service, count: number) {
  const config = field.get('deploy', 'update_config')
  const parallel = config?.get('parallelism')?.number()
  const onFailure = config?.get('failure_action')
  const action = onFailure?.oneOf('pause', 'rollback', 'continue')
  if (action === 'continue') onFailure!.warn('A roll-out stands still when its version has failed.')
  const [monitor, delay] = [durationOf(config?.get('monitor')), config?.get('delay')]
  if (monitor !== undefined)
    delay?.warn('The next instance is replaced when this one has been healthy for `monitor`.')
  return {
    parallel: parallel === 0 ? Math.max(count, 1) : parallel,
    order: config?.get('order')?.oneOf('stop-first', 'start-first') ?? 'stop-first',
    minHealthyTime: monitor ?? durationOf(delay) ?? '2s',
    autoRevert: action === undefined || action === 'rollback' ? undefined : false,
  }
}
