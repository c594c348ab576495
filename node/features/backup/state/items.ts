/**
 * A backup holds the quotas, variables, secrets, documents and jobs that people have asked for. Unlike a snapshot,
 * it has the sealed values of secrets and nothing about nodes, so it can be restored on other machines.
 */

import { limits } from '../../../../protocol/base/limits.ts'
import {
  anything,
  boolean,
  type Infer,
  literal,
  natural,
  object,
  optional,
  text,
  union,
} from '../../../../protocol/base/schema.ts'
import { isSameContent, type Value } from '../../../../protocol/base/value.ts'
import type { ClusterView, JobSpecs } from '../../../../protocol/contract/view.ts'
import { frameworkLabel } from '../../../../protocol/frameworks/launch.ts'
import { roleLabel } from '../../../../protocol/frameworks/reservation-jobs.ts'
import { countOf } from '../../../../protocol/placement/job/job.ts'
import {
  belongsToJob,
  documentName,
  documentSchema,
} from '../../../../protocol/records/document.ts'
import { imagesSchema } from '../../../../protocol/records/job/images.ts'
import { hasOnlyRuns, type JobSpec } from '../../../../protocol/records/job/job.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { mtuSchema, tunnelKinds } from '../../../../protocol/records/mesh.ts'
import { topFolder } from '../../../../protocol/records/network-policy.ts'
import { quotaSchema } from '../../../../protocol/records/quota.ts'
import { rebalancePolicySchema, theRebalance } from '../../../../protocol/records/rebalance.ts'
import { sealedSchema } from '../../../../protocol/records/secret.ts'
import { wholeCluster } from '../../../../protocol/records/trust.ts'
import { anyText } from '../../../api/shapes.ts'
import { filesNeededBy } from '../../../http/job-file/needed-files.ts'
import { type Sealer, sealedAs } from '../../../tasks/secrets/sealer.ts'

/** They are in no backup. A rehearsal of a restore would otherwise write into the real cluster's bucket. */
export const ownDocuments = {
  schedule: 'backup:schedule',
  status: 'backup:status',
  witness: 'backup:witness',
}

const itemKinds = {
  variable: object({
    kind: literal('variable'),
    name: anyText,
    value: text({ max: limits.variableLength }),
  }),
  secret: object({ kind: literal('secret'), name: anyText, sealed: sealedSchema }),
  quota: object({ kind: literal('quota'), name: anyText, quota: quotaSchema }),
  /** Services do not have the default range. */
  serviceRange: object({
    kind: literal('serviceRange'),
    name: literal(wholeCluster),
    cidr: anyText,
  }),
  /** The mesh is on. */
  mesh: object({
    kind: literal('mesh'),
    name: literal(wholeCluster),
    cidr: anyText,
    mtu: mtuSchema,
    tunnel: literal(...tunnelKinds),
  }),
  isolation: object({ kind: literal('isolation'), name: anyText, isolation: anything() }),
  /** Its name has its folder, as that of a job does. */
  networkPolicy: object({ kind: literal('networkPolicy'), name: anyText, policy: anything() }),
  /** Preemption is on. */
  preemption: object({ kind: literal('preemption'), name: literal(wholeCluster) }),
  shards: object({ kind: literal('shards'), name: literal(wholeCluster), holders: natural }),
  /** The cluster rebalances by itself. */
  rebalancePolicy: object({
    kind: literal('rebalancePolicy'),
    name: literal(theRebalance),
    policy: rebalancePolicySchema,
  }),
  document: object({ kind: literal('document'), name: documentName, body: documentSchema }),
  job: object({
    kind: literal('job'),
    name: anyText,
    /** The core checks it when it is restored. */
    spec: anything(),
    /** The digests of its images, if the tags may stand for a version that has failed. */
    images: optional(imagesSchema),
    /** Its last stable version, if `spec` has not become stable. */
    stable: optional(object({ spec: anything(), images: optional(imagesSchema) })),
    /** It has not started, because it waits for other jobs. */
    isWaiting: optional(boolean()),
    /** It is a batch without a schedule or parameters, so a restore would do its work again. */
    runsOnce: boolean(),
    /** Its schedule is paused. */
    isPaused: boolean(),
    /** A door has made the job from this manifest. */
    document: optional(documentSchema),
  }),
}

export const itemSchema = union('kind', itemKinds)

/** A backup that is encrypted as a whole has the values themselves, so it does not depend on the cluster key. */
export const restorableSchema = union('kind', {
  ...itemKinds,
  secretValue: object({
    kind: literal('secretValue'),
    name: anyText,
    value: text({ max: limits.documentLength }),
  }),
  documentValue: object({
    kind: literal('documentValue'),
    name: documentName,
    value: text({ max: limits.documentLength }),
  }),
})

export type Item = Infer<typeof itemSchema>
export type Restorable = Infer<typeof restorableSchema>
export type JobItem = Extract<Item, { kind: 'job' }>

/** Jobs come last, so that what they name is there when they are restored. The most urgent one gets room first. */
export function itemsOf(view: ClusterView): Item[] {
  // A framework of Mesos launches its tasks by itself, and old news of them would only mislead it.
  const documents = view
    .documents()
    .filter(
      ({ name }) => !/^(mesos|backup|deleted|alerts|node-readiness|version-floors):/.test(name),
    )
  const bodies = new Map(documents.map(({ name, body }) => [name, body]))
  const jobs = view
    .jobIds()
    .map((id) => view.specs(id)!)
    .filter(({ spec }) => spec.run === undefined)
    .filter(({ spec }) => (spec.labels[frameworkLabel] ?? spec.labels[roleLabel]) === undefined)
    .sort((a, b) => b.activeSpec.priority - a.activeSpec.priority)
  const { quotas, isPreempting } = view.quotas()
  const { holders } = view.shards()
  const policy = view.rebalancePolicy()
  const cidr = view.nodeBody(view.self)?.serviceCidr
  return [
    ...(cidr ? [{ kind: 'serviceRange', name: wholeCluster, cidr } as const] : []),
    ...meshItems(view),
    ...quotas.map(
      ({ folder, used, isBorrowing, ...quota }): Item => ({ kind: 'quota', name: folder, quota }),
    ),
    ...(isPreempting ? [{ kind: 'preemption', name: wholeCluster } as const] : []),
    ...(holders ? [{ kind: 'shards', name: wholeCluster, holders } as const] : []),
    ...(policy ? [{ kind: 'rebalancePolicy', name: theRebalance, policy } as const] : []),
    ...restrictionsIn(view),
    ...view.variables().map(({ name, value }): Item => ({ kind: 'variable', name, value })),
    ...view.secrets().map(({ name, sealed }): Item => ({ kind: 'secret', name, sealed })),
    ...documents
      .filter(({ name }) => !belongsToJob(name))
      .map(({ name, body }): Item => ({ kind: 'document', name, body })),
    ...jobs.map(
      (job): Item => ({
        kind: 'job',
        name: job.id,
        ...versionsOf(job, view),
        runsOnce: job.activeSpec.type === 'batch' && !hasOnlyRuns(job.activeSpec),
        isPaused: job.isPaused,
        ...(isWaiting(job, view) && { isWaiting: true }),
        ...(bodies.has(job.id) && { document: bodies.get(job.id)! }),
      }),
    ),
  ]
}

function versionsOf(
  { id, activeSpec, count }: JobSpecs,
  view: ClusterView,
): Pick<JobItem, 'spec' | 'images' | 'stable'> {
  // The count of a system job follows from the nodes.
  const scaled = (spec: JobSpec): JobSpec =>
    spec.type === 'system' ? spec : { ...spec, count: countOf({ spec, count }) }
  const spec = scaled(activeSpec)
  const newest = kinds.spec.read(view.record(kinds.spec.key(id))?.body ?? null)
  const proven = kinds.proven.read(view.record(kinds.proven.key(id))?.body ?? null)
  if (proven === undefined || proven.born !== newest?.born || proven.spec.type !== spec.type)
    return { spec }
  const stable = { spec: scaled(proven.spec), ...(proven.images && { images: proven.images }) }
  const hasSameImages = isSameContent(proven.images ?? null, newest.images ?? null)
  if (hasSameImages && isSameContent(stable.spec as Value, spec as Value)) return { spec }
  const state = view.job(id)?.deployment?.state
  if (state === 'reverted') return stable
  // A version without instances cannot become stable.
  return state === 'successful' || (count === 0 && spec.type !== 'system')
    ? { spec }
    : { spec, stable }
}

function isWaiting({ id, activeSpec: { after, needs } }: JobSpecs, view: ClusterView): boolean {
  if (
    (after ?? needs) === undefined ||
    view.allocations({ job: id }).length > 0 ||
    view.job(id)?.live
  )
    return false
  const isOpen = (other: string): boolean => view.job(other)?.state !== 'complete'
  return (after?.jobs.some(isOpen) || needs?.some((other) => !view.specs(other))) ?? false
}

/** All versions that a restore may submit. */
export function specsOf(item: Restorable): unknown[] {
  if (item.kind !== 'job') return []
  return item.stable === undefined ? [item.spec] : [item.spec, item.stable.spec]
}

/** It comes first, so that no restored job starts in clear. */
function meshItems(view: ClusterView): Item[] {
  const setting = view.meshSetting()
  if (!setting?.isOn) return []
  const { cidr, mtu, tunnel } = setting
  return [{ kind: 'mesh', name: wholeCluster, cidr, mtu, tunnel }]
}

function restrictionsIn(view: ClusterView): Item[] {
  const bodyOf = (key: string) => view.record(key)!.body
  const isolated = view.keys(kinds.isolation.prefix).map((key): Item => {
    return { kind: 'isolation', name: kinds.isolation.idsOf(key)[0], isolation: bodyOf(key) }
  })
  const policies = view.keys(kinds.networkPolicy.prefix).map((key): Item => {
    const [folder, own] = kinds.networkPolicy.idsOf(key)
    const name = folder === topFolder ? own : `${folder}/${own}`
    return { kind: 'networkPolicy', name, policy: bodyOf(key) }
  })
  return [...isolated, ...policies]
}

/** Returns undefined if no key opens it. */
export function decrypted(item: Item, sealer: Pick<Sealer, 'open'>): Restorable | undefined {
  const { name } = item
  if (item.kind === 'secret') {
    const value = sealer.open(name, item.sealed)
    return value === undefined ? undefined : { kind: 'secretValue', name, value }
  }
  if (item.kind !== 'document' || item.body.key === undefined) return item
  const value = sealer.open(sealedAs(name), { key: item.body.key, text: item.body.text })
  return value === undefined ? undefined : { kind: 'documentValue', name, value }
}

/** `given` is a name, or a folder with a final slash. */
export function isNamedBy(given: string, name: string): boolean {
  return given.endsWith('/') ? name.startsWith(given) : name === given
}

export interface NamedFile {
  readonly kind: 'file'
  readonly sha256: string
  readonly job: string
}

export function filesOf(items: readonly Restorable[], downloads: boolean): NamedFile[] {
  const named = items.flatMap((item) =>
    specsOf(item)
      .flatMap((spec) => filesNeededBy(spec as JobSpec))
      .filter(({ source }) => downloads || source === undefined)
      .map(({ sha256 }) => [sha256, { kind: 'file', sha256, job: item.name }] as const),
  )
  return [...new Map(named).values()]
}
