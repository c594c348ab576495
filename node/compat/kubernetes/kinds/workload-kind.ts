/** What all kinds have in common whose objects are jobs. */

import { isProven } from '../../../../protocol/records/allocation.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { revisionAnnotation } from '../objects/generation.ts'
import {
  type Fields,
  type KubeObject,
  type Named,
  withMetadata,
  without,
} from '../objects/object.ts'
import { forbidden } from '../objects/refusals.ts'
import { type Instance, instancesOf } from '../store/instances.ts'
import { hashOf } from '../store/marks.ts'
import { allocationsStamp } from '../store/readiness.ts'
import type { Recent } from '../store/recent.ts'
import { namespaceOf, type Scope, type State } from '../store/state.ts'
import { jobStems, type Stems } from '../store/stems.ts'
import { type Plan, planWorkload } from '../store/submit.ts'
import { identityOf, type Workload, workloadsOfKind } from '../store/workloads.ts'
import { isTerminating } from './pods.ts'
import type { Deletion, Held } from './resource.ts'

export interface HeldWorkload extends Held {
  readonly workload: Workload
}

type StatusOf = (workload: Workload, state: State) => Fields

export function workloadKind(apiVersion: string, kind: string, plural: string, statusOf: StatusOf) {
  return {
    ...{ apiVersion, kind, plural, isInAll: true },
    source: 'jobs' as const,
    stems: (state: State, scope: Scope): Stems[] => [jobStems(state, scope)],
    objectsAt: (state: State, stem: Named): HeldWorkload[] =>
      workloadsOfKind(state, stem, [kind]).map((workload) =>
        heldWorkload(state, workload, statusOf(workload, state)),
      ),
    write: (state: State, object: KubeObject, held: Held | undefined): Plan =>
      planWorkload(state, withoutRevision(object), (held as HeldWorkload | undefined)?.workload),
    remove(_: State, held: Held, { isOrphaning }: Deletion): Plan {
      const why =
        'its pods cannot stay without it, so leave out --cascade=orphan; its claims and their data are kept anyway'
      if (isOrphaning) throw forbidden({ apiVersion, kind, plural }, held.object.metadata.name, why)
      const job = (held as HeldWorkload).workload.job.id
      return { steps: [{ type: 'delete-job', job, ifMatch: null, copies: null }] }
    },
    gone: (recent: Recent): Promise<Named[]> =>
      namesInVersions(recent, (job) => {
        const identity = identityOf(job)
        return identity.kind === kind
          ? [{ namespace: namespaceOf(job.id), name: identity.name }]
          : []
      }),
  }
}

/** Calls `namesIn` with all versions that are kept of the jobs that have been changed or stopped recently. */
export async function namesInVersions(
  recent: Recent,
  namesIn: (job: JobSpec) => Named[],
): Promise<Named[]> {
  const ids = new Set((await recent.changed(kinds.spec)).map(({ ids: [id] }) => id))
  return recent.reading.flatMap(ids, (id, { view }) =>
    view
      .history(id)
      .flatMap(({ field, value }) => (field === 'spec' && value ? namesIn(value as JobSpec) : [])),
  )
}

export function heldWorkload(state: State, workload: Workload, status: Fields): HeldWorkload {
  const { object, written, job } = workload
  const findings = [kinds.proven, kinds.outcomes, kinds.runs, kinds.scale].map((kind) =>
    state.stampOf(kind.key(job.id)),
  )
  const present = instancesOf(state, workload).map((each) => each.changed)
  const stamps = [written, ...findings, ...present, allocationsStamp(state, job.id)]
  const changed = stamps.reduce((a, b) => Math.max(a, b))
  const relabelled = workload.content?.relabelled
  return { workload, written, changed, relabelled, object: { ...object, status } }
}

function withoutRevision(object: KubeObject): KubeObject {
  const annotations = without(object.metadata.annotations ?? {}, revisionAnnotation)
  if (Object.keys(annotations).length > 0) return withMetadata(object, { annotations })
  return { ...object, metadata: without(object.metadata, 'annotations') }
}

export interface Counts {
  readonly replicas: number
  readonly readyReplicas: number
  readonly availableReplicas: number
}

/** Counts the pods that are not on their way out: all, or those of one revision. */
export function countPods(state: State, workload: Workload, hash?: string): Counts {
  const isCounted = (each: Instance) =>
    !isTerminating(each) && (hash ?? hashOf(each.job)) === hashOf(each.job)
  const counted = instancesOf(state, workload).filter(isCounted)
  const running = counted.flatMap(({ allocation }) =>
    allocation?.state === 'running' ? [allocation.body] : [],
  )
  const readyReplicas = running.filter(({ healthy }) => healthy).length
  return {
    replicas: counted.length,
    readyReplicas,
    availableReplicas: running.filter(isProven).length,
  }
}

/** How many pods do what the newest version asks for. After `starling restart` none of the old ones does. */
export function countUpdated(state: State, workload: Workload): number {
  const { job } = workload
  if (hashOf(job.activeSpec) !== hashOf(job.spec)) return 0
  return instancesOf(state, workload).filter(
    (each) => !isTerminating(each) && (each.allocation?.isCurrent ?? true),
  ).length
}

export function observedBy({ object, isBehind }: Workload): { observedGeneration: number } {
  return { observedGeneration: object.metadata.generation - (isBehind ? 1 : 0) }
}

export function replicaStatus(workload: Workload, state: State): Fields {
  return { ...observedBy(workload), ...countPods(state, workload) }
}
