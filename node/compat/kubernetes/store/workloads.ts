/**
 * Each job is a workload: a Deployment, a StatefulSet, a DaemonSet, a Job, a CronJob or a Pod. The job is the truth,
 * and its document adds the words in which it was asked for. So what is scaled, changed or stopped from another side is
 * seen here, and no controller has to copy anything.
 */

import { type JobId, millisOf, type Stamp } from '../../../../protocol/base/id.ts'
import type { JobView } from '../../../../protocol/contract/view.ts'
import { hasOnlyRuns, type JobSpec } from '../../../../protocol/records/job/job.ts'
import { jobOfRun } from '../../../../protocol/records/job/job-id.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { carryOver } from '../../shared/carry-over.ts'
import { uidOf } from '../../shared/uid.ts'
import {
  type Fields,
  type KubeObject,
  type Named,
  templateIn,
  timeAt,
  timeOf,
  withMetadata,
  withTemplate,
} from '../objects/object.ts'
import { scalableKinds } from '../translate/autoscaler.ts'
import type { Holder } from '../translate/pod.ts'
import { translateWorkload } from '../translate/workload.ts'
import { storedClaim, volumesOf, whySplit } from './claims.ts'
import type { Content, Revision } from './documents.ts'
import { hashOf, isTranslation, originOf } from './marks.ts'
import { objectOfJob, templateOfJob } from './native.ts'
import { surroundingsOf } from './relations.ts'
import type { State } from './state.ts'
import { jobIdsAt } from './stems.ts'
import { claimsNamedBy } from './terms.ts'

export interface Workload {
  readonly job: JobView
  /** It has no status yet. */
  readonly object: KubeObject
  /** What its document says. Undefined if no client of Kubernetes has written it. */
  readonly content: Content | undefined
  /** When a person last changed the job or its document. */
  readonly written: Stamp
  /** The document has arrived, and the version of the job that was written with it has not. */
  readonly isBehind: boolean
}

/** Returns undefined if there is no such job, and for a run. */
export function workloadById(state: State, id: JobId): Workload | undefined {
  return state.once(`workload ${id}`, () => {
    const job = jobOfRun(id) === id ? state.view.job(id) : undefined
    return job && workloadOf(state, job)
  })
}

/** `mayBeWanted` gets the newest spec, and spares the work for the jobs that it refuses. */
export function workloadsAt(
  state: State,
  stem: Named,
  mayBeWanted: (spec: JobSpec) => boolean = () => true,
): Workload[] {
  return jobIdsAt(state, stem)
    .filter((id) => mayBeWanted(state.view.specs(id)!.spec))
    .map((id) => workloadById(state, id)!)
}

/** Returns the workloads of these kinds. */
export function workloadsOfKind(state: State, stem: Named, kinds: readonly string[]): Workload[] {
  const mayBe = (spec: JobSpec): boolean =>
    kinds.includes(state.documents.get(spec.id)?.content().object.kind ?? '') ||
    kindsOfType[spec.type].some((kind) => kinds.includes(kind))
  return workloadsAt(state, stem, mayBe).filter(({ object }) => kinds.includes(object.kind))
}

/** What a job without a document is shown as. */
const kindsOfType = { service: ['Deployment'], system: ['DaemonSet'], batch: ['Job', 'CronJob'] }

/** The caller sets `mayTake` if it will hand the job the volumes of its claims that other jobs no longer use. */
export function translate(
  state: State,
  object: KubeObject,
  previous: JobSpec | undefined,
  mayTake = false,
) {
  const { kind, metadata } = object
  const revisions = (previous && state.documents.get(previous.id)?.content().revisions)?.map(
    ({ hash, template }) => ({ hash, labels: template.metadata.labels ?? {} }),
  )
  const objects = surroundingsOf(
    state,
    object,
    revisions?.map(({ labels }) => labels) ?? [],
  ).filter((other) => other.kind !== kind || other.metadata.name !== metadata.name)
  const holders = holdersOfClaims(state, object, previous)
  return translateWorkload(object, {
    objects,
    holders,
    previous,
    revisions,
    mayTake,
    hasMesh: state.view.meshSetting()?.isOn === true,
    hasPodAddresses: () => previous !== undefined && hasPodAddresses(state, previous.id),
    olderNode: (feature) => state.olderNode(feature),
    volumesOf: (id) => state.view.specs(id)?.spec.volumes,
    isIdle: (id) => isIdle(state.view.job(id)),
  })
}

/** Some engines give no addresses, although the mesh is on. */
function hasPodAddresses(state: State, job: string): boolean {
  if (!state.view.meshSetting()?.isOn) return false
  state.requireJobs([job])
  return state.view
    .allocations({ job })
    .every((each) => each.state !== 'running' || each.body.address !== undefined)
}

/** A volume outlives its job, so the next workload that names its claim would otherwise get an empty one. */
function holdersOfClaims(
  state: State,
  workload: KubeObject,
  previous: JobSpec | undefined,
): Map<string, Holder> {
  const held = claimsNamedBy(workload).flatMap((name): [string, Holder][] => {
    const claim = storedClaim(state, workload.metadata.namespace!, name)
    const volumes = claim ? volumesOf(state, claim) : []
    const had = previous?.volumes?.find((each) => each.name === name)
    // If the claim has several, no workload changes to other data.
    const volume =
      volumes.find(({ job }) => had && job === (had.sharedAs ?? previous!.id)) ?? volumes[0]
    if (volume === undefined) return []
    const { job, allocation, isShared = false } = volume
    const split = whySplit(volumes)
    return [
      [name, { job, isInUse: allocation !== null, isOfSet: volume.name !== name, isShared, split }],
    ]
  })
  return new Map(held)
}

/** Whether the job has no pods, and gets none unless somebody changes it. */
function isIdle(job: JobView | undefined): boolean {
  if (job === undefined) return true
  const { count, state, spec } = job
  return spec.type === 'batch'
    ? ['complete', 'failed', 'cancelled'].includes(state)
    : spec.type === 'service' && count === 0 && spec.autoscale === undefined
}

export function bornOf(state: State, id: JobId): Stamp {
  return kinds.spec.read(state.view.record(kinds.spec.key(id))?.body ?? null)?.born ?? 0
}

function workloadOf(state: State, job: JobView): Workload {
  const stored = state.documents.get(job.id)
  const content = stored && fits(stored.content().object, job.spec) ? stored.content() : undefined
  const written = Math.max(stored?.stamp ?? 0, state.stampOfJob(job.id))
  const isAsWritten =
    isTranslation(job.spec) && hashOf(job.spec) === content?.revisions?.at(-1)?.hash
  const isNewer = content !== undefined && stored!.stamp > state.stampOf(kinds.spec.key(job.id))
  const isBehind = isNewer && isTranslation(job.spec) && !isAsWritten
  const object =
    content === undefined
      ? withoutDocument(state, job)
      : isAsWritten || isBehind
        ? content.object
        : asChanged(state, content, job.spec)
  return { job, content, written, isBehind, object: withControls(object, job) }
}

/** A job can be submitted again as another type, of which its document says nothing. */
function fits({ kind }: KubeObject, job: JobSpec): boolean {
  const shown = objectOfJob(job).kind
  if (kind === 'Pod') return shown !== 'CronJob' && shown !== 'DaemonSet'
  return kind === shown || (scalableKinds.includes(kind) && scalableKinds.includes(shown))
}

function withoutDocument(state: State, { id, version, spec }: JobView): KubeObject {
  const born = bornOf(state, id)
  const identity = { uid: uidOf(`${id} ${born}`), creationTimestamp: timeOf(born) }
  return withMetadata(objectOfJob(spec), { ...identity, generation: Number.parseInt(version, 10) })
}

/** The object of the document, with what somebody has changed in the job since. */
function asChanged(state: State, { object, revisions = [] }: Content, job: JobSpec): KubeObject {
  const earlier = revisions.find(({ hash }) => hash === hashOf(job))
  if (earlier !== undefined && isTranslation(job)) return withTemplate(object, earlier.template)
  const meant = translate(state, object, job).job
  const [template, now] = [templateIn(object), templateOfJob(job).spec]
  const spec = meant ? carryOver(template.spec, templateOfJob(meant).spec, now) : now
  const changed = withTemplate(object, { ...template, spec })
  if (!hasOnlyRuns(job)) return changed
  return { ...changed, spec: { ...changed.spec, schedule: objectOfJob(job).spec.schedule } }
}

/** The count and the pause have records of their own. */
function withControls(object: KubeObject, job: JobView): KubeObject {
  const { kind } = object
  const spec = {
    ...object.spec,
    ...(scalableKinds.includes(kind) && { replicas: job.count }),
    ...(kind === 'Deployment' && job.deployment?.state === 'paused' && { paused: true }),
    ...(kind === 'CronJob' && { suspend: job.state === 'paused' }),
  }
  return { ...object, spec }
}

/** Returns the revisions, the oldest first. The last one is that of the job's newest version. */
export function revisionsOf(state: State, workload: Workload): readonly Revision[] {
  return state.once(`revisions ${workload.job.id}`, () => {
    const { job, content, object, isBehind } = workload
    const known = content?.revisions
      ? withChangesOfOthers(state, workload, content)
      : fromHistory(state, job.id)
    const hash = hashOf(job.spec)
    if (isBehind || known.at(-1)?.hash === hash) return known
    const createdAt = timeOf(state.stampOf(kinds.spec.key(job.id)))
    return withRevision(known, { hash, template: templateIn(object), createdAt })
  })
}

/** Adds the versions that came from another side since the document was written, but for the newest one. */
function withChangesOfOthers(
  state: State,
  { job }: Workload,
  content: Content,
): readonly Revision[] {
  const since = millisOf(state.documents.get(job.id)!.stamp)
  if (millisOf(state.stampOf(kinds.spec.key(job.id))) <= since) return content.revisions!
  const later = state.view
    .history(job.id)
    .filter(
      ({ field, value, at, outcome }) =>
        field === 'spec' && value !== null && at > since && outcome !== 'lost',
    )
  return later.slice(1).reduceRight((known, { value, at }) => {
    const template = templateIn(asChanged(state, content, value as JobSpec))
    return withRevision(known, { hash: hashOf(value as JobSpec), template, createdAt: timeAt(at) })
  }, content.revisions!)
}

/** A template that comes back gets a new number, as after `kubectl rollout undo`. */
export function withRevision(
  known: readonly Revision[],
  next: Omit<Revision, 'number'>,
): Revision[] {
  const last = known.at(-1)
  const number = last?.hash === next.hash ? last.number : (last?.number ?? 0) + 1
  const earlier = known.find(({ hash }) => hash === next.hash)
  const createdAt = earlier?.createdAt ?? next.createdAt
  return [...known.filter((each) => each !== earlier), { ...earlier, ...next, number, createdAt }]
}

/** The number of a revision is that of the job's first version with it. */
function fromHistory(state: State, id: JobId): Revision[] {
  const bornAt = millisOf(bornOf(state, id))
  let known: Revision[] = []
  for (const { field, value, version, at } of state.view.history(id).toReversed()) {
    const job = value as JobSpec | null
    if (field !== 'spec' || job === null || at < bornAt || known.at(-1)?.hash === hashOf(job))
      continue
    const revision = { hash: hashOf(job), template: templateOfJob(job), createdAt: timeAt(at) }
    const others = known.filter(({ hash }) => hash !== revision.hash)
    known = [...others, { ...revision, number: Number.parseInt(version, 10) }]
  }
  return known
}

/** The template from which the pods of this version of the job were made. */
export function templateOfVersion(
  state: State,
  workload: Workload | undefined,
  job: JobSpec,
): Fields {
  const revisions = workload === undefined ? [] : revisionsOf(state, workload)
  return revisions.find(({ hash }) => hash === hashOf(job))?.template ?? templateOfJob(job)
}

/** The kind and the name under which a job was seen. It may have been stopped since. */
export function identityOf(job: JobSpec): { kind: string; name: string } {
  const { kind, metadata } = objectOfJob(job)
  return originOf(job) ?? { kind, name: metadata.name }
}
