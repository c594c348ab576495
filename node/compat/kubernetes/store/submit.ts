/** Turns the write of a workload into the writes of its job and its document. */

import type { Command, DocumentChange, Step } from '../../../../protocol/contract/request.ts'
import type { JobView } from '../../../../protocol/contract/view.ts'
import type { VolumeView } from '../../../../protocol/contract/volume-view.ts'
import { hasOnlyRuns, type JobSpec } from '../../../../protocol/records/job/job.ts'
import { carryOver } from '../../shared/carry-over.ts'
import { isEqual, type Json } from '../../shared/json.ts'
import {
  type KubeObject,
  lastApplied,
  templateIn,
  timeAt,
  without,
  withTemplate,
} from '../objects/object.ts'
import { invalid, withCode } from '../objects/refusals.ts'
import { scalableKinds } from '../translate/autoscaler.ts'
import type { Remark } from '../translate/fields.ts'
import { printOfValue, templateHash } from '../translate/names.ts'
import { withAutoscaler } from './autoscalers.ts'
import { noteUsers, storedClaim, volumesOf } from './claims.ts'
import { type Content, fitsOneRecord } from './documents.ts'
import { hashOf, isTranslation, withMarks } from './marks.ts'
import { admitTemplate } from './pod-security.ts'
import type { State } from './state.ts'
import { claimsNamedBy } from './terms.ts'
import { revisionsOf, translate, type Workload, withRevision, workloadById } from './workloads.ts'

/** What a request changes. `documents` and `steps` are written in one batch. */
export interface Plan {
  readonly documents?: readonly DocumentChange[]
  readonly steps?: readonly Step[]
  /** What can be asked for only when the batch is written. */
  readonly after?: readonly Command[]
  /** It loses to whatever a person has written meanwhile, here or elsewhere. */
  readonly isRewording?: boolean
  readonly warnings?: readonly string[]
  /** Names what writes of other objects compete for, such as `node-port 30080`. See intents.ts. */
  readonly contested?: readonly string[]
  /** The PersistentVolume that a claim gets. */
  readonly boundVolume?: string | undefined
  /** The volumes that a job has to get from others before the batch is written. */
  readonly gifts?: readonly { readonly volume: VolumeView; readonly job: string }[]
}

export function sentenceOf({ path, message }: Remark): string {
  return `${path} ${message}`
}

/** `held` is what the object replaces. Throws 422 if it cannot run here. */
export function planWorkload(state: State, object: KubeObject, held: Workload | undefined): Plan {
  const isNewTemplate =
    held === undefined || !isEqual(templateIn(held.object).spec, templateIn(object).spec)
  const violations = isNewTemplate ? admitTemplate(state, object) : []
  const running = asItRuns(state, object, held)
  const translated =
    held === undefined || (held.content !== undefined && isTranslation(held.job.spec))
      ? translateWhole(state, running, held?.job.spec, true)
      : translateChange(state, running, held)
  const replaced = held ?? adopted(state, object, translated.job.id)
  const { job, warnings } = asScaled(state, translated, replaced?.job)
  const content = contentOf(state, object, running, hashOf(job), held)
  const claims = claimsNamedBy(running).flatMap(
    (name) => storedClaim(state, object.metadata.namespace!, name) ?? [],
  )
  const steps = stepsTo(job, replaced?.job)
  const isNeeded = (volume: VolumeView) =>
    steps.length > 0 &&
    volume.job !== job.id &&
    job.volumes?.some(({ name, sharedAs }) => name === volume.name && sharedAs === undefined)
  return {
    gifts: claims
      .flatMap((claim) => volumesOf(state, claim).filter(isNeeded))
      .map((volume) => ({ volume, job: job.id })),
    documents: [
      ...state.put(job.id, content),
      ...claims.flatMap((claim) => noteUsers(state, claim, [job.id])),
    ],
    steps,
    after: pauses(job.id, object, held?.object),
    warnings: [...violations, ...warnings.map(sentenceOf)],
  }
}

/** While the count follows the load, `replicas` is only its first value. */
function asScaled(state: State, translated: Translated, held: JobView | undefined): Translated {
  const job = withAutoscaler(state, translated.job, held?.spec)
  if (!job.autoscale || !held?.spec.autoscale || job.count === held.count)
    return { ...translated, job }
  const message = `stays ${held.count}, since it is autoscaled: change minReplicas and maxReplicas of the autoscaler`
  // Kubernetes stops an app for this, and a script may go on to migrate its data.
  if (job.count === 0 && job.autoscale.min > 0)
    throw withCode(422, `${job.id} is autoscaled: delete its autoscaler before you scale it to 0`)
  const warnings = [...translated.warnings, { path: 'spec.replicas', message }]
  return { job: { ...job, count: held.count }, warnings }
}

/** Returns what a deleted Deployment has left under this id, if anything. Throws 422 if something else has the id. */
function adopted(state: State, object: KubeObject, id: string): Workload | undefined {
  const other = workloadById(state, id)
  if (other === undefined || (object.kind === 'Deployment' && other.object.kind === 'ReplicaSet'))
    return other
  const message = `cannot be used, as the job ${id} is a ${other.object.kind}: choose another name`
  throw invalid(object, object.metadata.name, [{ path: 'metadata.name', message }])
}

/** A Deployment that is paused keeps a new template in its document until it is resumed. */
export function asItRuns(state: State, object: KubeObject, held: Workload | undefined): KubeObject {
  if (!object.spec.paused || held === undefined) return object
  return withTemplate(object, revisionsOf(state, held).at(-1)!.template)
}

interface Translated {
  readonly job: JobSpec
  readonly warnings: readonly Remark[]
}

export function translateWhole(
  state: State,
  object: KubeObject,
  previous: JobSpec | undefined,
  mayTake = false,
): Translated {
  const { job, warnings, refusals } = translate(state, object, previous, mayTake)
  if (job === undefined) throw invalid(object, object.metadata.name, refusals)
  return { job: withMarks(job, object, templateHash(templateIn(object))), warnings }
}

/** A job that says more than its manifest gets only what this write changes in the translation. */
function translateChange(state: State, object: KubeObject, held: Workload): Translated {
  const { spec, count } = held.job
  const others = spec.type === 'batch' && !hasOnlyRuns(spec) ? count : spec.count
  const scaled = {
    ...spec,
    count: scalableKinds.includes(object.kind) ? object.spec.replicas : others,
  }
  const before = asItRuns(state, held.object, held)
  const restOf = (each: KubeObject) => without(each.spec, 'replicas', 'paused', 'suspend')
  if (isEqual(restOf(before), restOf(object))) return { job: scaled, warnings: [] }
  const [from, to] = [translate(state, before, spec), translate(state, object, spec)]
  if (to.job === undefined) throw invalid(object, object.metadata.name, to.refusals)
  const message = `cannot be changed with Kubernetes, which cannot express this job: use \`starling run\``
  if (from.job === undefined)
    throw invalid(object, object.metadata.name, [{ path: 'spec', message }])
  const [old, next] = [from.job, to.job].map((each) => changeablePartOf(each))
  const known = new Set(from.warnings.map(sentenceOf))
  const job = carryOver(scaled as Json, old, next) as JobSpec
  if (job.tasks.some((task) => task.process && task.docker)) {
    const message =
      'runs a process, of which only env, requests and probes can be changed here: use `starling run`'
    throw invalid(object, object.metadata.name, [{ path: 'spec.template', message }])
  }
  return { job, warnings: to.warnings.filter((each) => !known.has(sentenceOf(each))) }
}

/** The name of a host changes with each template, and a native task has none. */
function changeablePartOf(translated: JobSpec): Json {
  const tasks = translated.tasks.map((task) => ({
    ...task,
    docker: without(task.docker!, 'hostname'),
  }))
  return { ...without(translated, 'id', 'count', 'services', 'labels'), tasks } as Json
}

/** A job that stays the same is not submitted, because that would try a failed version again. */
export function stepsTo(job: JobSpec, held: JobView | undefined): Step[] {
  const guard = { ifMatch: held?.revision ?? '0', copies: null }
  const hasSlots = job.type !== 'system' && !hasOnlyRuns(job)
  const scaled = held && (hasSlots ? { ...held.spec, count: job.count } : held.spec)
  if (scaled === undefined || printOfValue(scaled) !== printOfValue(job))
    return [{ type: 'submit-job', spec: job, mode: 'upsert', ...guard }]
  if (!hasSlots || job.count === held?.count) return []
  return [{ type: 'scale-job', job: job.id, count: job.count, ...guard }]
}

/** A pause names a version of the job, so it is written after that version. */
function pauses(job: string, object: KubeObject, before: KubeObject | undefined): Command[] {
  const field = { Deployment: 'paused', CronJob: 'suspend' }[object.kind]
  if (field === undefined || !(object.spec[field] || before?.spec[field])) return []
  return [
    { type: 'pause-job', job, paused: object.spec[field] === true, ifMatch: null, copies: null },
  ]
}

/** The document of a job is one record, so that it is deleted with the job. The oldest revisions make room. */
function contentOf(
  state: State,
  object: KubeObject,
  running: KubeObject,
  hash: string,
  held: Workload | undefined,
) {
  const annotations = without(object.metadata.annotations ?? {}, lastApplied)
  const revision = {
    hash,
    template: templateIn(running),
    createdAt: timeAt(state.now),
    annotations,
  }
  const all = withRevision(held === undefined ? [] : revisionsOf(state, held), revision)
  // Pods of the revision before may still run, whatever the limit is.
  const wanted = 1 + Math.max(1, object.spec.revisionHistoryLimit ?? 3)
  for (let count = Math.min(wanted, all.length); count > 0; count--) {
    const droppedAt = count < all.length ? state.stamp : (held?.content?.droppedAt ?? 0)
    const content: Content = { object, revisions: all.slice(-count), droppedAt }
    if (fitsOneRecord(content)) return content
  }
  throw withCode(
    413,
    `${object.kind} ${object.metadata.name} is too large: move long texts into a ConfigMap`,
  )
}
