/** How many instances of a service run, with which resources, and on which nodes. */
import type { Field } from '../shared/field.ts'
import { mibOf } from '../shared/values.ts'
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
  const reserved = resources?.get('reservations')
  return {
    resources: {
      cpu: millicoresOf(reserved?.get('cpus')) ?? weightOf(field),
      memory: either(mibOf, ['reservations', 'memory'], 'mem_reservation'),
      ...devicesOf(field, reserved),
      latency: field.get('x-starling', 'latency')?.oneOf('sensitive', 'tolerant'),
    },
    limits: {
      cpu: either(millicoresOf, ['limits', 'cpus'], 'cpus') ?? quotaOf(field),
      memory: either(mibOf, ['limits', 'memory'], 'mem_limit') ?? 0,
    },
  }
}

function millicoresOf(field: Field | undefined): number | undefined {
  const cores = field?.number()
  return cores === undefined ? undefined : Math.round(cores * 1000)
}

/** A container has 1,024 shares unless it says otherwise, and a task 100 millicores. */
function weightOf(service: Field): number | undefined {
  const shares = service.get('cpu_shares')?.number()
  return shares ? Math.ceil((shares * 100) / 1024) : undefined
}

function quotaOf(service: Field): number | undefined {
  const [quota = 0, period] = ['cpu_quota', 'cpu_period'].map((name) =>
    service
      .get(name)
      ?.as('a number of microseconds', (text) => (/^-?\d+$/.test(text) ? Number(text) : undefined)),
  )
  return quota > 0 ? Math.ceil((quota * 1000) / (period || 100_000)) : undefined
}

/** The kinds `gpu`, `gpu-share` and `cores` have fields of their own in a job. */
function devicesOf(service: Field, reserved: Field | undefined) {
  service
    .get('cpuset')
    ?.warn(
      'Starling chooses the cores. Reserve `generic_resources` of the kind `cores` to get dedicated cores.',
    )
  const requests = (service.get('gpus') ?? reserved?.get('devices'))?.items().map(requestOf) ?? []
  const generic = (reserved?.get('generic_resources')?.items() ?? []).map((each) => {
    const spec = each.get('discrete_resource_spec')
    const kind = spec?.get('kind')?.text()?.toLowerCase() ?? ''
    return [kind === 'nvidia-gpu' ? 'gpu' : kind, spec?.get('value')?.number() ?? 1] as const
  })
  const counts = new Map<string, number>()
  for (const [kind, count] of [...requests, ...generic])
    if (count > 0) counts.set(kind, (counts.get(kind) ?? 0) + count)
  const { gpu, 'gpu-share': gpuShare, cores, ...devices } = Object.fromEntries(counts)
  return { gpu, gpuShare, cores, devices }
}

/** A request is for GPUs unless it has only other capabilities, such as `tpu`, and another driver than NVIDIA's. */
function requestOf(device: Field): readonly [kind: string, count: number] {
  const part = (name: string) => (device.isMap ? device.get(name) : undefined)
  const [driver, capabilities = []] = [part('driver')?.text(), part('capabilities')?.texts()]
  const kind =
    driver === 'nvidia' || capabilities.includes('gpu') ? 'gpu' : (capabilities[0] ?? 'gpu')
  const count = (device.isMap ? part('count') : device)?.text() ?? ''
  if (/^\d+$/.test(count)) return [kind, Number(count)]
  const ids = part('device_ids')
  if (ids !== undefined) {
    ids.remark('The service gets this many, and Starling chooses which.')
    return [kind, ids.texts().length]
  }
  device.warn(
    `The service gets one ${kind === 'gpu' ? 'GPU' : kind}, which Starling chooses. Write \`count\` for more.`,
  )
  return [kind, 1]
}

/** Returns the fields of the job for which Compose has no words. The agent checks them. */
export function extensionsOf({ field }: Service) {
  const own = field.get('x-starling')
  const autoscale = own?.get('autoscale')
  return {
    priority: own?.get('priority')?.number(),
    preempt: own?.get('preempt')?.flag(),
    autoscale: autoscale && plainOf(autoscale),
  }
}

export function plainOf(field: Field): unknown {
  if (field.isList) return field.items().map(plainOf)
  if (field.isMap)
    return Object.fromEntries([...field.entries()].map(([name, each]) => [name, plainOf(each)]))
  const text = field.text()
  return /^\d+$/.test(text ?? '') ? Number(text) : text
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
    /^(\S+?)\s*(==|!=)\s*(.*)/s.exec(field.text()?.trim() ?? '') ?? []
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
