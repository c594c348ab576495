/** Makes one job of a workload of Kubernetes. docs/compatibility/kubernetes.md has each field. */

import { check, type Issue } from '../../../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../../../protocol/placement/job/submission.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { withoutPlaceholders } from '../../../../protocol/records/job/placeholder.ts'
import { slotsWithAddress } from '../../../../protocol/records/job/service.ts'
import type { JsonObject } from '../../shared/json.ts'
import { readContainer } from './container.ts'
import { type JobDraft, type TaskDraft, unlessEmpty } from './draft.ts'
import { Fields, type Labels, noRemarks, type Remark, type Remarks } from './fields.ts'
import { type Shape, shapeOf } from './kinds.ts'
import { jobIdOf, podNamePattern, templateHash, workloadKinds } from './names.ts'
import {
  checkPod,
  containersOf,
  hasNewAgents,
  type Pod,
  runningJob,
  type Surroundings,
} from './pod.ts'
import { PodPorts } from './ports.ts'
import { readRollout } from './rollout.ts'
import { readPriority, readScheduling } from './scheduling.ts'
import { checkProfileAnnotations } from './security.ts'
import { unknownLabel } from './selector.ts'
import { servicesOf } from './services.ts'
import { readVolumes, volumesOfJob } from './volumes.ts'

export { workloadKinds }

export interface Translation extends Remarks {
  /** It is undefined if there are refusals. */
  readonly job: JobSpec | undefined
  /** The same without its defaults, and also if there are refusals. */
  readonly draft: JobDraft
  /** The labels of its pod template, by which `neighbours` select. */
  readonly labels: Labels
  /** Whether its roll-out, or its schedule, is to stand still. That is a command, and no field of a job. */
  readonly isPaused: boolean
}

/** The workload may lack the defaults that a server fills in. Nothing that it has makes this throw. */
export function translateWorkload(workload: JsonObject, around: Surroundings): Translation {
  const remarks = noRemarks()
  const object = new Fields(workload, remarks)
  const kind = object.oneOf('kind', ...(workloadKinds as [string, ...string[]]))
  const metadata = object.child('metadata')
  const names = {
    kind,
    name: metadata.required('name'),
    namespace: metadata.text('namespace') ?? 'default',
  }
  const shape = shapeOf(kind, object, names.name)
  const pod = podOf(shape, names, around)
  const draft = {
    id: jobIdOf(kind, names.namespace, names.name),
    ...shape.job,
    ...readPod(pod),
    batch: shape.job.batch && { ...shape.job.batch, ...failureRules(pod) },
  }
  object.child('spec').finish()
  const labels = Object.fromEntries(
    Object.entries(pod.labels).filter(([key]) => !unknownLabel.test(key)),
  )
  const told = { ...remarks, draft, labels, isPaused: shape.isPaused ?? false }
  if (remarks.refusals.length > 0) return { ...told, job: undefined }
  const checked = check(submittedJobSchema, draft)
  if (checked.ok) return { ...told, job: checked.value }
  return { ...told, job: undefined, refusals: checked.issues.map((each) => asRemark(each, pod)) }
}

/** A template keeps the rules that it began with, because a changed batch would be tried again. */
function failureRules(pod: Pod): JobDraft['batch'] {
  const before = runningJob(pod)?.batch
  if (before) return { failFast: before.failFast, waitForImage: before.waitForImage }
  if (!hasNewAgents(pod, 'hasNeighbours')) return undefined
  return { failFast: pod.spec.text('restartPolicy') === 'OnFailure', waitForImage: true }
}

/** A service names at most 16 revisions, the present one among them. */
const earlierMax = 15

function podOf(
  { template, owner, job, labels }: Shape,
  names: Pick<Pod, 'kind' | 'name' | 'namespace'>,
  around: Surroundings,
): Pod {
  const { kind, name } = names
  const [metadata, spec] = [template.child('metadata'), template.child('spec')]
  metadata.accept('name', 'namespace', 'creationTimestamp')
  checkProfileAnnotations(metadata)
  const hash = kind === 'Pod' ? hashOfBarePod(spec, around) : templateHash(template.value)
  const addedTo = (of: string) => ({
    ...labels,
    ...(kind === 'Deployment' && { 'pod-template-hash': of }),
  })
  const added = addedTo(hash)
  const earlier = (around.revisions ?? [])
    .filter((each) => each.hash !== hash && kind !== 'Pod')
    .slice(-earlierMax)
    .map((each) => ({ hash: each.hash, labels: { ...plain(each.labels), ...addedTo(each.hash) } }))
  return {
    ...{ ...names, podName: podNamePattern(kind, name, hash), hash, spec, owner, around, earlier },
    labels: { ...plain(metadata.labels('labels')), ...added },
    annotations: { ...plain(metadata.labels('annotations')), ...indexIn(added) },
    metadata,
    type: job.type,
    count: job.count ?? 1,
    needs: { hasSlotAddresses: false, hasOwnAddress: false, awaited: [], values: new Map() },
  }
}

/** It goes on when it gets another label. With `inPlace` it does so after any change that a Pod allows. */
function hashOfBarePod(spec: Fields, { previous }: Surroundings): string {
  const [task] = previous?.tasks ?? []
  return (task?.docker?.inPlace && task.revision) || templateHash(spec.value)
}

function plain(labels: Labels): Labels {
  return Object.fromEntries(
    Object.entries(labels).map(([key, value]) => [key, withoutPlaceholders(value)]),
  )
}

const indexKey = 'batch.kubernetes.io/job-completion-index'

function indexIn(labels: Labels): Labels {
  return Object.hasOwn(labels, indexKey) ? { [indexKey]: labels[indexKey]! } : {}
}

function readPod(pod: Pod): JobDraft {
  const { spec, kind, type, count, needs } = pod
  const containers = containersOf(spec)
  if (spec.list('containers').length === 0)
    spec.refuse('containers', 'must have at least one container')
  const ports = new PodPorts(spec.flag('hostNetwork') ?? false)
  for (const container of containers) ports.declare(container)
  const podVolumes = readVolumes(pod)
  const withoutPorts = containers.map((each) =>
    readContainer(each, { pod, ports, volumes: podVolumes }),
  )
  const services = servicesOf(pod, ports)
  const tasks = withoutPorts.map((task) => ({
    ...withIndex(task, pod),
    docker: {
      ...task.docker,
      ...(needs.hasOwnAddress && ({ network: 'group', hasAddress: true } as const)),
    },
    ports: unlessEmpty(ports.of(task.name!)),
  }))
  const volumes = volumesOfJob(podVolumes)
  const isKept = volumes.some(({ keep, sharedAs }) => keep === undefined && sharedAs === undefined)
  const isExclusive =
    isKept || tasks.some((task) => task.ports?.some(({ host }) => host !== undefined))
  const isStateful = kind === 'StatefulSet'
  checkPod(pod)
  return {
    ...{ tasks, volumes: unlessEmpty(volumes), services: unlessEmpty(services) },
    values: unlessEmpty(Object.fromEntries(needs.values)),
    slotAddresses:
      needs.hasSlotAddresses ||
      needs.hasOwnAddress ||
      (isStateful && count <= slotsWithAddress) ||
      undefined,
    // No pod of a StatefulSet ever runs twice. A volume sees to that, too.
    singleton: (isStateful && !isKept) || undefined,
    ...readScheduling(pod),
    ...readPriority(pod),
    update: type === 'batch' ? undefined : readRollout(pod, isExclusive),
  }
}

function withIndex(task: TaskDraft, { labels }: Pod): TaskDraft {
  if (!Object.hasOwn(labels, indexKey)) return task
  return { ...task, env: { JOB_COMPLETION_INDEX: labels[indexKey]!, ...task.env } }
}

/** The schema of a job has found something, which is told with the nearest field of the workload. */
function asRemark({ path, message }: Issue, { kind, spec, owner }: Pod): Remark {
  const [, index, rest = path] = /^tasks\[(\d+)\]\.?(.*)$/.exec(path) ?? []
  const places: { readonly [field: string]: string } = {
    id: 'metadata.name',
    count: `${owner.path}.${kind.endsWith('Job') ? 'completions' : 'replicas'}`,
    schedule: 'spec.schedule',
    volumes: `${spec.path}.volumes`,
  }
  const place =
    index === undefined
      ? places[/^\w+/.exec(path)?.[0] ?? '']
      : containersOf(spec)[Number(index)]?.path
  return {
    path: place ?? spec.path,
    message: `is not possible as it is: in its job, ${rest} ${message}`,
  }
}
