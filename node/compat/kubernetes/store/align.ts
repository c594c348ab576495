/**
 * Keeps jobs in line with what is around them. A Service is a part of each job that it selects, and so are claims,
 * disruption budgets and autoscalers. They may be written before or after the workload, or at another agent in the same
 * moment.
 */

import { type JobId, stampAt } from '../../../../protocol/base/id.ts'
import { autoscalerLabel } from '../../../../protocol/contract/autoscale.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import type { ServiceSpec } from '../../../../protocol/records/job/service.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { type Fields, type KubeObject, namedBy, templateIn, without } from '../objects/object.ts'
import { selects } from '../objects/selectors.ts'
import { StatusError } from '../schema/status-error.ts'
import { printOfValue } from '../translate/names.ts'
import { withAutoscaler } from './autoscalers.ts'
import { documentOf } from './documents.ts'
import { isTranslation, selectedTag } from './marks.ts'
import { selectorsOf } from './relations.ts'
import type { State } from './state.ts'
import { asItRuns, type Plan, stepsTo, translateWhole } from './submit.ts'
import { type Workload, workloadById } from './workloads.ts'

/** A rewording is as old as the version before it, and the deadline of a roll-out counts from there. */
const youngMs = 30_000

/** Returns a correction if the job has to change, or one with only warnings if it cannot. */
export function alignmentOf(state: State, id: JobId): Plan | undefined {
  const workload = workloadById(state, id)
  if (workload === undefined) return undefined
  const { spec } = workload.job
  const { job: wanted, warnings } = wantedOf(state, workload)
  const job = withAutoscaler(state, wanted, spec)
  const isSame = !workload.isBehind && printOfValue(partsOf(job)) === printOfValue(partsOf(spec))
  if (isSame && warnings.length === 0) return undefined
  const isYoung = state.stampOf(kinds.spec.key(id)) > stampAt(state.now - youngMs)
  const hasSameTasks = printOfValue(job.tasks) === printOfValue(spec.tasks)
  // Its dependents may be gone already, so a correction must not undo its removal at another agent.
  const isTerminating = workload.object.metadata.deletionTimestamp !== undefined
  const isRewording = isYoung || hasSameTasks || isTerminating
  // The count is left out, so that one that somebody sets meanwhile stays.
  const steps = isSame ? [] : stepsTo(job, workload.job).map(withoutCount)
  return { steps, warnings, isRewording }
}

function withoutCount<T extends Fields>(step: T): T {
  return { ...step, spec: { ...step.spec, count: undefined } }
}

/** Only these are compared. A new release may translate the rest in another way, and that must not restart anything. */
function partsOf(job: JobSpec) {
  const { services, volumes, update, slotAddresses, singleton, priority, autoscale, labels } = job
  const around = { services, volumes, minHealthy: update.minHealthy, priority }
  return { ...around, slotAddresses, singleton, autoscale, autoscaler: labels[autoscalerLabel] }
}

function wantedOf(state: State, workload: Workload): { job: JobSpec; warnings: string[] } {
  const { job, object, content } = workload
  if (lacksService(state, workload)) return { job: job.spec, warnings: [] }
  if (content === undefined || !isTranslation(job.spec)) return withServices(state, workload)
  try {
    return {
      job: translateWhole(state, asItRuns(state, object, workload), job.spec).job,
      warnings: [],
    }
  } catch (error) {
    if (!(error instanceof StatusError)) throw error
    return {
      job: job.spec,
      warnings: [`the job ${job.id} stays as it is, because now ${error.message}`],
    }
  }
}

/** Whether the job has a Service of which this agent has not heard yet, not even of its deletion. */
function lacksService(state: State, { job, object }: Workload): boolean {
  const keyOf = (name: string) =>
    kinds.document.key(documentOf('services', { ...namedBy(object), name }))
  return job.spec.services.some(
    ({ name, tags }) => tags.includes(selectedTag) && state.stampOf(keyOf(name)) === 0,
  )
}

/** A native job keeps its tasks, so a Service can lead only to ports that it has. */
function withServices(state: State, { job: { spec }, object }: Workload) {
  const own = spec.services.filter(({ tags }) => !tags.includes(selectedTag))
  const { labels } = templateIn(object).metadata
  const selecting = selectorsOf(state, object.metadata.namespace!, [labels ?? {}])
    .map((name) => state.documents.get(name)!.content().object)
    .filter(({ kind }) => kind === 'Service')
    .filter((each) => each.spec.selector && selects({ matchLabels: each.spec.selector }, labels))
    .filter(({ metadata }) => !own.some(({ name }) => name === metadata.name))
  const found = selecting.flatMap((service) =>
    ((service.spec.ports ?? []) as Fields[]).map((port) => offerOf(spec, service, port)),
  )
  const services = [...own, ...found.filter((each) => typeof each !== 'string')]
  return { job: { ...spec, services }, warnings: found.filter((each) => typeof each === 'string') }
}

/** Returns a sentence if the job has no such port. */
function offerOf(
  job: JobSpec,
  { metadata, spec }: KubeObject,
  wanted: Fields,
): ServiceSpec | string {
  const { port: listen, targetPort, protocol } = wanted
  const port = job.tasks
    .flatMap(({ ports }) => ports)
    .filter((each) => (each.protocol ?? 'tcp') === protocol.toLowerCase())
    .find(({ name, container, host }) => [name, container ?? host].includes(targetPort))
  if (port === undefined)
    return (
      `the Service ${metadata.name} does not route to the job ${job.id}, ` +
      `which has no port ${targetPort}: name one of its ports`
    )
  const had = job.services.find((each) => each.name === metadata.name && each.port === port.name)
  if (had !== undefined && spec.clusterIP === 'None') return had
  const affinity = spec.sessionAffinity === 'ClientIP' && { sessionAffinity: 'client-ip' as const }
  return {
    ...(had && without(had, 'sessionAffinity')),
    name: metadata.name,
    port: port.name,
    listen,
    ...affinity,
    tags: [selectedTag],
  }
}
