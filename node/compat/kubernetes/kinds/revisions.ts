/**
 * The revisions of workloads, from which `kubectl rollout` reads their history: ReplicaSets and ControllerRevisions.
 */

import { kinds } from '../../../../protocol/records/kinds.ts'
import { revisionAnnotation } from '../objects/generation.ts'
import {
  type Fields,
  type KubeObject,
  type Named,
  ownedBy,
  withMetadata,
  without,
} from '../objects/object.ts'
import { forbidden, groupOf, notAllowed } from '../objects/refusals.ts'
import type { Revision } from '../store/documents.ts'
import { asNative } from '../store/marks.ts'
import type { Recent } from '../store/recent.ts'
import { asWritten } from '../store/review-note.ts'
import type { State } from '../store/state.ts'
import { jobStems, parseKey } from '../store/stems.ts'
import { type Plan, stepsTo } from '../store/submit.ts'
import { revisionsOf, type Workload, workloadsAt, workloadsOfKind } from '../store/workloads.ts'
import { age, replicaColumns, selector } from './columns.ts'
import { replicaSetOf } from './pods.ts'
import { type Held, type Resource, storedKind } from './resource.ts'
import {
  countPods,
  type HeldWorkload,
  heldWorkload,
  replicaStatus,
  workloadKind,
} from './workload-kind.ts'

interface HeldRevision extends HeldWorkload {
  readonly revision: Revision
}

const ownSets = workloadKind('apps/v1', 'ReplicaSet', 'replicasets', replicaStatus)

export const replicaSets: Resource = {
  ...ownSets,
  shortNames: ['rs'],
  columns: [...replicaColumns, selector],
  objectsAt: (state, stem) => [
    ...ownSets.objectsAt(state, stem),
    ...revisionsAt(state, stem, ['Deployment'], asReplicaSet),
  ],
  write(state, object, held) {
    if (held === undefined || !('revision' in held)) return ownSets.write(state, object, held)
    throw forbidden(
      replicaSets,
      object.metadata.name,
      'it is a revision of a Deployment, so change that one',
    )
  },
  remove: (state, held, how) =>
    'revision' in held ? drop(state, held as HeldRevision) : ownSets.remove(state, held, how),
  gone: revisionsGone,
}

/** Operators keep the history of their own kinds in these. */
const storedRevisions = storedKind('apps/v1', 'ControllerRevision', 'controllerrevisions')

export const controllerRevisions: Resource = {
  ...storedRevisions,
  columns: [
    ['Controller', ({ metadata }) => controllerText(metadata.ownerReferences?.[0])],
    ['Revision', ({ revision }) => revision],
    age,
  ],
  source: 'jobs',
  stems: (state, scope) => [...storedRevisions.stems(state, scope), ...ownSets.stems(state, scope)],
  objectsAt: (state, stem) => [
    ...storedRevisions.objectsAt(state, stem),
    ...revisionsAt(state, stem, ['StatefulSet', 'DaemonSet'], asControllerRevision),
  ],
  write(state, object, held) {
    requireStored(held)
    return storedRevisions.write(state, object)
  },
  remove(state, held, { isWithNamespace }) {
    if (!isWithNamespace) requireStored(held)
    return storedRevisions.remove(state, held)
  },
  async gone(recent) {
    const computed = await revisionsGone(recent)
    return computed && [...computed, ...(await storedRevisions.gone(recent))]
  },
}

function controllerText(by: Fields | undefined): string {
  if (by === undefined) return '<none>'
  return `${[by.kind.toLowerCase(), groupOf(by.apiVersion)].filter(Boolean).join('.')}/${by.name}`
}

function requireStored(held: Held | undefined): void {
  if (held !== undefined && 'workload' in held)
    throw notAllowed(
      `${held.object.metadata.name} is computed from its workload, so change that one`,
    )
}

type Present = (state: State, workload: Workload, revision: Revision) => KubeObject

function revisionsAt(state: State, stem: Named, of: readonly string[], present: Present): Held[] {
  return workloadsOfKind(state, stem, of).flatMap((workload) => {
    const held = heldWorkload(state, workload, {})
    return revisionsOf(state, workload).map((revision): HeldRevision => {
      const origin = {
        creationTimestamp: revision.createdAt,
        ownerReferences: ownedBy(workload.object),
      }
      return {
        ...held,
        revision,
        object: withMetadata(present(state, workload, asWritten(revision)), origin),
      }
    })
  })
}

function asReplicaSet(state: State, workload: Workload, revision: Revision): KubeObject {
  const { hash, number, template } = revision
  const { selector, minReadySeconds } = workload.object.spec
  const marked = (labels: object) => ({ ...labels, 'pod-template-hash': hash })
  const labels = marked(template.metadata.labels)
  const counts = countPods(state, workload, hash)
  const isNewest = hash === revisionsOf(state, workload).at(-1)!.hash
  const annotations = { ...revision.annotations, [revisionAnnotation]: String(number) }
  return {
    ...withMetadata(replicaSetOf(workload.object, hash), { labels, annotations, generation: 1 }),
    spec: {
      replicas: isNewest ? workload.job.count : counts.replicas,
      ...(minReadySeconds && { minReadySeconds }),
      selector: { ...selector, matchLabels: marked(selector.matchLabels) },
      template: { ...template, metadata: { ...template.metadata, labels } },
    },
    status: { ...counts, observedGeneration: 1 },
  }
}

function asControllerRevision(_: State, { object }: Workload, revision: Revision): KubeObject {
  const { hash, number, template, annotations = {} } = revision
  const labels = { ...template.metadata.labels, 'controller-revision-hash': hash }
  const named = withMetadata(replicaSetOf(object, hash), { labels, annotations })
  const data = { spec: { template: { $patch: 'replace', ...template } } }
  return { ...named, kind: 'ControllerRevision', revision: number, data }
}

function drop(state: State, { workload, revision, object }: HeldRevision): Plan {
  const all = revisionsOf(state, workload)
  if (revision.hash === all.at(-1)!.hash || object.status.replicas > 0)
    throw forbidden(
      replicaSets,
      object.metadata.name,
      'its Deployment uses it, so delete or restart that one',
    )
  const revisions = all.filter(({ hash }) => hash !== revision.hash)
  return {
    documents: state.put(workload.job.id, {
      object: workload.object,
      revisions,
      droppedAt: state.stamp,
    }),
  }
}

/**
 * Deletes a Deployment and leaves its pods. The job stays, and its document is that of the newest ReplicaSet from now
 * on. A new Deployment with the old name takes it over.
 */
export function leaveReplicaSet(state: State, workload: Workload): Plan {
  const revision = revisionsOf(state, workload).at(-1)!
  const set = without(asReplicaSet(state, workload, revision), 'status')
  const object = withMetadata(set, { creationTimestamp: revision.createdAt })
  const { id, spec, count } = workload.job
  return {
    documents: state.put(id, { object, droppedAt: state.stamp }),
    steps: stepsTo({ ...asNative(spec), count }, workload.job),
  }
}

/** Nothing keeps the names of revisions that are gone. */
async function revisionsGone(recent: Recent): Promise<Named[] | undefined> {
  if ((await recent.changed(kinds.spec)).some(({ isDeletion }) => isDeletion)) return undefined
  const hasDropped = ({ content, written }: Workload) =>
    (content ? (content.droppedAt ?? 0) : written) >= recent.since
  const dropping = await recent.reading.filter(jobStems(recent.state(), undefined), (key, state) =>
    workloadsAt(state, parseKey(key)).some(hasDropped),
  )
  return dropping.length > 0 ? undefined : []
}
