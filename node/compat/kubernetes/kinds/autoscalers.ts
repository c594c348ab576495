/**
 * HorizontalPodAutoscalers. They become `autoscale` of their jobs, and their status comes from the stewards of those.
 */

import { autoscalerLabel } from '../../../../protocol/contract/autoscale.ts'
import type { Metric } from '../../../../protocol/placement/autoscale/needs.ts'
import { slotResources } from '../../../../protocol/records/job/job.ts'
import { noResources } from '../../../../protocol/records/job/resources.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { Backend } from '../../../api/backend.ts'
import type { Amounts } from '../../../base/amounts.ts'
import { type Autoscale, knownHere, readAutoscale } from '../../../features/autoscale/routes.ts'
import { withDefaults } from '../objects/defaults.ts'
import { type Fields, type KubeObject, timeAt, without } from '../objects/object.ts'
import { invalid } from '../objects/refusals.ts'
import { canonicalQuantity } from '../schema/quantity.ts'
import { autoscalerPlural, hasOtherReleases } from '../store/autoscalers.ts'
import type { State } from '../store/state.ts'
import { parseKey } from '../store/stems.ts'
import { sentenceOf } from '../store/submit.ts'
import { terms } from '../store/terms.ts'
import { readAutoscaler, scaledBy } from '../translate/autoscaler.ts'
import { age } from './columns.ts'
import { type Held, type Resource, storedKind, withStatus } from './resource.ts'

const stored = storedKind('autoscaling/v2', 'HorizontalPodAutoscaler', autoscalerPlural)

export const autoscalers: Resource = {
  ...{ ...stored, shortNames: ['hpa'], isInAll: true },
  columns: [
    ['Reference', ({ spec }) => `${spec.scaleTargetRef?.kind}/${spec.scaleTargetRef?.name}`],
    ['Targets', targetsText],
    ['MinPods', ({ spec }) => spec.minReplicas],
    ['MaxPods', ({ spec }) => spec.maxReplicas],
    ['Replicas', ({ status }) => status.currentReplicas],
    age,
  ],
  async prepare(store, scope, name) {
    const { backend, documents } = store.state()
    const stems =
      name === undefined
        ? documents.keysOf(autoscalerPlural, scope).map(parseKey)
        : [{ namespace: scope ?? '', name }]
    const jobs = await store
      .reading()
      .flatMap(stems, (stem, state) =>
        stored.objectsAt(state, stem).flatMap(({ object }) => scaledBy(object) ?? []),
      )
    await askStewards(backend, jobs)
  },
  objectsAt: (state, stem) => stored.objectsAt(state, stem).map((held) => withLoad(state, held)),
  write(state, object) {
    const { refusals, warnings } = readAutoscaler(object, noResources)
    if (refusals.length > 0) throw invalid(object, object.metadata.name, refusals)
    const late = hasOtherReleases(state) ? [`it may start only later, as ${otherReleases}`] : []
    return {
      ...stored.write(state, object),
      warnings: [...warnings.map(sentenceOf), ...late, ...rivalsOf(state, object)],
    }
  },
}

/** Kubernetes scales by neither of two. Here the job can have only one policy. */
function rivalsOf(state: State, object: KubeObject): string[] {
  const job = scaledBy(object)
  return (job === undefined ? [] : state.storedWith(terms.autoscalerOf(job)))
    .map((each) => each.content())
    .filter((other) => other.object.metadata.name !== object.metadata.name)
    .map(
      (other) =>
        `${other.object.metadata.name} scales the same workload, and only one of the two applies: delete one`,
    )
}

const otherReleases = 'the agents run different releases: finish the upgrade, and apply it again'

interface Told {
  readonly at: number
  readonly autoscale: Autoscale | undefined
}

/** What the stewards have last told each agent. A list asks them first, and a watch shows what is here. */
const told = new WeakMap<Backend, Map<string, Told>>()
const [freshMs, keptMs] = [1000, 30_000]
/** A longer list shows the load of the others when it is asked for again. */
const askedMax = 64

async function askStewards(backend: Backend, jobs: readonly string[]): Promise<void> {
  const known = told.get(backend) ?? new Map<string, Told>()
  told.set(backend, known)
  const ageOf = (job: string) => performance.now() - (known.get(job)?.at ?? -keptMs)
  for (const job of known.keys()) if (ageOf(job) > keptMs) known.delete(job)
  const due = jobs.filter((job) => ageOf(job) > freshMs).sort((a, b) => ageOf(b) - ageOf(a))
  const ask = async (job: string) => {
    const autoscale = await readAutoscale(backend, job)
    known.set(job, { at: performance.now(), autoscale })
  }
  await Promise.all(due.slice(0, askedMax).map(ask))
}

function withLoad(state: State, held: Held): Held {
  const { object } = held
  const id = scaledBy(object) ?? ''
  const job = state.view.job(id)
  const isOurs = job?.spec.labels[autoscalerLabel] === object.metadata.name
  const own = isOurs ? knownHere(state.backend, id) : undefined
  const asked = told.get(state.backend)?.get(id)
  const isKept = asked !== undefined && performance.now() - asked.at <= keptMs
  const autoscale = own && {
    ...(isKept && asked.autoscale ? asked.autoscale : own),
    count: own.count,
    last: own.last,
  }
  const since = timeAt(own?.last?.at ?? Date.parse(object.metadata.creationTimestamp))
  const conditions = autoscale ? conditionsOf(autoscale) : [inactive(state, job?.spec.labels)]
  const status = {
    observedGeneration: object.metadata.generation,
    currentReplicas: job?.count ?? 0,
    desiredReplicas: own?.count ?? 0,
    ...(own?.last && { lastScaleTime: since }),
    currentMetrics: autoscale ? currentMetrics(object, slotResources(job!.spec), autoscale) : [],
    conditions: conditions.map((each) => ({ ...each, lastTransitionTime: since })),
  }
  const changed = Math.max(...[kinds.spec, kinds.scale].map((kind) => state.stampOf(kind.key(id))))
  return { ...withStatus(held, status), changed }
}

type Load = Pick<Autoscale, 'count' | 'min' | 'max' | 'wanted' | 'readings'>

function condition(type: string, holds: boolean, reason: string, message: string) {
  return { type, status: holds ? 'True' : 'False', reason, message }
}

function inactive(state: State, labels: Fields | undefined) {
  if (labels === undefined)
    return condition(
      'AbleToScale',
      false,
      'FailedGetScale',
      'the workload in scaleTargetRef does not exist',
    )
  const other = labels[autoscalerLabel]
  if (other !== undefined)
    return condition(
      'ScalingActive',
      false,
      'AmbiguousSelector',
      `${other} scales the same workload`,
    )
  const why = hasOtherReleases(state)
    ? otherReleases
    : 'its job has not accepted it: apply it again to see why'
  return condition('ScalingActive', false, 'ScalingDisabled', why)
}

function conditionsOf({ min, max, wanted, readings }: Load) {
  const blind = readings.find(({ value }) => value === undefined)?.text
  const trouble = wanted === undefined ? "the job's scheduler has not reported its load" : blind
  const [asked, range] = [wanted ?? min, `the load needs ${wanted} pods`]
  const limit = asked > max ? 'TooManyReplicas' : asked < min && 'TooFewReplicas'
  return [
    condition('AbleToScale', true, 'ReadyForNewScale', 'the job is autoscaled'),
    condition(
      'ScalingActive',
      !trouble,
      trouble ? 'FailedGetResourceMetric' : 'ValidMetricFound',
      trouble ?? range,
    ),
    condition(
      'ScalingLimited',
      !!limit,
      limit || 'DesiredWithinRange',
      limit ? range : 'the count is within its bounds',
    ),
  ]
}

const usualMetric = {
  type: 'Resource',
  resource: { name: 'cpu', target: { averageUtilization: 80 } },
}

function metricsOf({ spec }: KubeObject): Fields[] {
  return spec.metrics?.length ? spec.metrics : [usualMetric]
}

function sourceField({ type = '' }: Fields): string {
  return type.charAt(0).toLowerCase() + type.slice(1)
}

/** They are in the order of the spec, by which kubectl pairs them. One that is not known has no type. */
function currentMetrics(object: KubeObject, requested: Amounts, load: Load): Fields[] {
  const { metrics } = readAutoscaler(object, requested)
  return metricsOf(object).map((each) => {
    const name =
      each === usualMetric ? 'cpu' : Object.keys(metrics).find((key) => metrics[key] === each)
    const { metric, value } = load.readings.find(({ metric }) => metric === name) ?? {}
    if (value === undefined) return { type: '' }
    const { target: _, ...source } = each[sourceField(each)]
    const current = currentOf(metric!, value, requested, load.count)
    return { type: each.type, [sourceField(each)]: { ...source, current } }
  })
}

function currentOf(metric: Metric, value: number, requested: Amounts, count: number) {
  const amount = (number: number, unit: string) => canonicalQuantity(`${Math.round(number)}${unit}`)
  if (metric !== 'cpu' && metric !== 'memory')
    return { averageValue: amount((1000 * value) / Math.max(1, count), 'm') }
  const averageValue = amount((value * requested[metric]) / 100, metric === 'cpu' ? 'm' : 'Mi')
  return { averageUtilization: Math.round(value), averageValue }
}

function targetsText(object: KubeObject): string {
  const { spec, status } = object
  if (object.apiVersion === 'autoscaling/v1') {
    const current = status.currentCPUUtilizationPercentage
    return `cpu: ${current === undefined ? '<unknown>' : `${current}%`}/${spec.targetCPUUtilizationPercentage ?? 80}%`
  }
  const texts = metricsOf(object).map((each, i) => {
    const { name, target = {} } = each[sourceField(each)] ?? {}
    const { current } = status.currentMetrics[i]?.[sourceField(each)] ?? {}
    const said = (of: Fields) =>
      target.averageUtilization === undefined
        ? (of.averageValue ?? of.value)
        : `${of.averageUtilization}%`
    return `${name ? `${name}: ` : ''}${current ? said(current) : '<unknown>'}/${said(target)}`
  })
  return texts.join(', ')
}

const isOfCpu = ({ resource }: Fields) =>
  resource?.name === 'cpu' && resource.target?.type === 'Utilization'

/** `autoscaling/v1` knows only a target for the CPU. */
export function toFirstAutoscaler({
  spec: { metrics = [], behavior: _, ...spec },
  status: { currentMetrics, conditions: __, ...status },
  ...rest
}: KubeObject): KubeObject {
  const targetCPUUtilizationPercentage = metrics.find(isOfCpu)?.resource.target.averageUtilization
  const ofCpu = currentMetrics.find(({ resource }: Fields) => resource?.name === 'cpu')
  return {
    ...rest,
    spec: { ...spec, ...(targetCPUUtilizationPercentage && { targetCPUUtilizationPercentage }) },
    status: {
      ...status,
      ...(ofCpu && { currentCPUUtilizationPercentage: ofCpu.resource.current.averageUtilization }),
    },
  }
}

/** What the first version cannot express stays as it is in `live`. */
export function fromFirstAutoscaler(object: KubeObject, live: KubeObject | undefined): KubeObject {
  const { targetCPUUtilizationPercentage: averageUtilization, ...spec } = object.spec
  const others = (live?.spec.metrics ?? []).filter((each: Fields) => !isOfCpu(each))
  const cpu = {
    type: 'Resource',
    resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization } },
  }
  const metrics = averageUtilization === undefined ? others : [cpu, ...others]
  const own = {
    ...without(live?.spec ?? {}, 'metrics'),
    ...spec,
    ...(metrics.length > 0 && { metrics }),
  }
  return withDefaults({ ...object, apiVersion: autoscalers.apiVersion, spec: own })
}
