/** What a HorizontalPodAutoscaler becomes: the field `autoscale` of the job that it names. */
import { limits } from '../../../../protocol/base/limits.ts'
import type { AutoscaleSpec } from '../../../../protocol/records/job/autoscale.ts'
import type { Amounts } from '../../../base/amounts.ts'
import type { JsonObject } from '../../shared/json.ts'
import { forEver, seconds } from './draft.ts'
import { Fields, noRemarks, type Remarks } from './fields.ts'
import { jobIdOf, nativeNameOf } from './names.ts'
import { amountOf, mib } from './resources.ts'

export const scalableKinds = ['Deployment', 'StatefulSet', 'ReplicaSet', 'ReplicationController']
/** It names the Service of a Prometheus, which takes the place of the adapter for external metrics. */
const prometheusAnnotation = 'starling/prometheus'
const requestRates = /^(http_)?requests[-_]per[-_]second$/
const promName = /^[A-Za-z_:][\w:]*$/

type Targets = Pick<AutoscaleSpec, 'cpu' | 'memory' | 'requests' | 'query'>

export interface ReadAutoscaler extends Remarks {
  readonly policy: AutoscaleSpec
  /** The item of `spec.metrics` that each target comes from. */
  readonly metrics: { readonly [metric: string]: JsonObject }
}

function namespaceIn(object: Fields): string {
  return object.child('metadata').text('namespace') ?? 'default'
}

/** Returns the id of the job that it scales. */
export function scaledBy(autoscaler: JsonObject): string | undefined {
  const object = new Fields(autoscaler)
  const target = object.child('spec').child('scaleTargetRef')
  const [kind = '', name] = [target.text('kind'), target.text('name')]
  return name && scalableKinds.includes(kind) ? jobIdOf(kind, namespaceIn(object), name) : undefined
}

/** `requested` is what one pod asks for, in millicores and MiB. The object may be of either version. */
export function readAutoscaler(autoscaler: JsonObject, requested: Amounts): ReadAutoscaler {
  const remarks = noRemarks()
  const object = new Fields(autoscaler, remarks)
  const spec = object.child('spec')
  const [min, max] = [spec.integer('minReplicas') ?? 1, spec.integer('maxReplicas') ?? 0]
  if (max < Math.max(1, min) || max > limits.slotsPerJob)
    spec.refuse('maxReplicas', `must be from ${Math.max(1, min)} to ${limits.slotsPerJob}`)
  if (scaledBy(autoscaler) === undefined)
    spec.warn('scaleTargetRef', `scales nothing: name one of the kinds ${scalableKinds.join(', ')}`)
  const given = spec
    .list('metrics')
    .map((each) => ({ each, read: targetsOf(each, object, requested) }))
  const first = { cpu: spec.integer('targetCPUUtilizationPercentage') || 80 }
  const targets: Targets =
    given.length === 0 ? first : Object.assign({}, ...given.map(({ read }) => read))
  const metrics = Object.fromEntries(
    given.flatMap(({ each, read }) =>
      Object.keys(read ?? {}).map((metric) => [metric, each.value]),
    ),
  )
  const [up, down] = ['scaleUp', 'scaleDown'].map((way) =>
    windowOf(spec.child('behavior').child(way)),
  )
  // Kubernetes stops no pod while one of the metrics cannot be read.
  const isBlind = Object.keys(metrics).length < given.length
  const cooldown = isBlind ? forEver : (down ?? '5m')
  return {
    ...remarks,
    metrics,
    policy: { min, max, ...targets, ...(up && { upAfter: up }), cooldown },
  }
}

function windowOf(rules: Fields): string | undefined {
  rules.ignore('policies', 'the count changes in one step to what the load needs')
  rules.ignore('tolerance', 'it is always 10%')
  if (rules.text('selectPolicy') === 'Disabled') return forEver
  return seconds(rules.integer('stabilizationWindowSeconds') || undefined) ?? atOnce(rules)
}

function atOnce(rules: Fields): string | undefined {
  return rules.path.endsWith('scaleDown') && rules.has('stabilizationWindowSeconds')
    ? '0s'
    : undefined
}

const unreadable =
  'cannot be read, so no pod is ever stopped: Starling knows cpu, memory, an AverageValue of requests-per-second, ' +
  `and one External metric with an AverageValue if the annotation ${prometheusAnnotation} names a Service`

function targetsOf(metric: Fields, object: Fields, requested: Amounts): Targets | undefined {
  const type = metric.text('type') ?? ''
  const source = metric.child(type.charAt(0).toLowerCase() + type.slice(1))
  const average = amountOf(source.child('target'), 'averageValue')
  const resource = type.endsWith('Resource') ? source.text('name') : undefined
  if (resource === 'cpu' || resource === 'memory') {
    source.ignore('container', 'all containers of a pod count together')
    const amount = (average ?? 0) * (resource === 'cpu' ? 1000 : 1 / mib)
    const share = Math.round((100 * amount) / (requested[resource] || amount))
    const percent = source.child('target').integer('averageUtilization') ?? share
    if (percent > 0) return { [resource]: percent }
  }
  const name = source.child('metric').text('name') ?? ''
  const target = Math.ceil(average ?? 0)
  if (resource === undefined && target > (average ?? 0))
    source
      .child('target')
      .warn('averageValue', `is rounded up to ${target}, since targets are whole numbers`)
  if (target > 0 && type !== 'External' && requestRates.test(name)) return { requests: target }
  const service = object.child('metadata').labels('annotations')[prometheusAnnotation]
  const promql = promqlOf(name, source.child('metric').child('selector'))
  if (type !== 'External' || target === 0 || !promql || !/^[a-z0-9-]+$/.test(service ?? ''))
    return metric.warn('', unreadable)
  return {
    query: {
      service: nativeNameOf({ namespace: namespaceIn(object), name: service! }),
      promql,
      target,
    },
  }
}

function promqlOf(name: string, selector: Fields): string | undefined {
  const labels = Object.entries(selector.labels('matchLabels')).sort(([a], [b]) => (a < b ? -1 : 1))
  const isPlain = [name, ...labels.map(([key]) => key)].every((each) => promName.test(each))
  if (!isPlain || selector.has('matchExpressions')) return undefined
  return `sum(${name}{${labels.map(([key, value]) => `${key}=${JSON.stringify(value)}`).join(',')}})`
}
