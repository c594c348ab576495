/**
 * The view: what this member can tell of the whole cluster, computed when asked from what it holds. Only
 * indexes are kept, and each change updates them, so nothing can be stale.
 */

import { compareText, type JobId, type MemberId, type Millis, millisOf } from '../base/id.ts'
import { isPresent } from '../base/member-state.ts'
import type { Outcome } from '../commands/command.ts'
import type { Requests } from '../commands/requests.ts'
import { restoreObstacle } from '../commands/restore.ts'
import type { Problem } from '../contract/request.ts'
import type {
  AllocationView,
  ClusterView,
  JobCounts,
  JobSpecs,
  JobView,
  NodeBrief,
  NodeView,
} from '../contract/view.ts'
import { addressBook } from '../discovery/address-book.ts'
import type { AddressRange } from '../discovery/address-range.ts'
import type { Membership } from '../membership/membership.ts'
import { firmBoundsOf, viewQuotas } from '../placement/contention/quota-view.ts'
import { isMisplaced, isOutgrown } from '../placement/fit/feasibility.ts'
import { isMeantFor } from '../placement/host/admission.ts'
import { completeSlots, failedForGood } from '../placement/job/batch.ts'
import { type BatchEnd, endOfBatch } from '../placement/job/batch-end.ts'
import { newestVersionOf } from '../placement/job/deployment.ts'
import { describeMixedImages } from '../placement/job/images.ts'
import { isCurrent, type Job, jobRevision } from '../placement/job/job.ts'
import { openHandoffOf } from '../placement/job/open-handoff.ts'
import { serviceAlertOf } from '../placement/job/service-alert.ts'
import { minHealthyOf } from '../placement/job/update-policy.ts'
import type { Placement } from '../placement/placement.ts'
import type { Inventory } from '../placement/state/inventory.ts'
import type { Joining } from '../placement/state/joining.ts'
import type { Placed } from '../placement/state/placed.ts'
import { ofSlot } from '../placement/state/placed-list.ts'
import { restoreHold } from '../placement/volumes/restore.ts'
import type { Rebalancer } from '../rebalance/rebalancer.ts'
import { isBackingOff, isComingUp, isEnded, isLive, isProven } from '../records/allocation.ts'
import { withReason } from '../records/cause.ts'
import { durationMs } from '../records/job/duration.ts'
import { noResources } from '../records/job/resources.ts'
import { kinds } from '../records/kinds.ts'
import type { Reason } from '../records/reasons.ts'
import type { Replica } from '../replication/replica.ts'
import { dotName } from '../replication/store/record.ts'
import { reservationsIn } from '../routing/job-claims.ts'
import type { Shards } from '../shards/shards.ts'
import type { Timekeeper } from '../timekeeping/timekeeper.ts'
import { unreadableJobIds } from '../upgrade/unreadable-jobs.ts'
import { viewAdmissions, viewStanding } from './admission.ts'
import { viewAutoscale } from './autoscale.ts'
import { viewConflicts } from './conflict.ts'
import { viewCounts } from './counts.ts'
import { troubleWith, viewDeployments, viewLatestDeployment } from './deployment.ts'
import { viewDocuments } from './document.ts'
import { viewHistory } from './history.ts'
import { viewMesh } from './mesh.ts'
import { viewPlan, viewRollback } from './plan.ts'
import { viewMinority, viewQuorum } from './quorum.ts'
import { explain, runIdsOf, viewRuns, viewSchedule } from './schedule.ts'
import { type ServiceSources, serviceNamesOf, viewService } from './service.ts'
import { digestOf, type JobSummary, summaryOf, viewShards } from './shards.ts'
import { viewSlots } from './slot.ts'
import { stoppedJobIds, viewStoppedJob } from './stopped-jobs.ts'
import { explainStrict, unknownVoters } from './strict.ts'
import { viewRestores, viewVolumes } from './volume.ts'
import { viewWatch } from './watch.ts'
import { writtenPortsOf } from './written-service.ts'

interface Sources {
  readonly self: MemberId
  readonly membership: Membership
  readonly replica: Replica
  readonly placement: Placement
  readonly joining: Joining
  readonly shards: Shards
  readonly requests: Requests
  readonly rebalancer: Rebalancer
  readonly rejections: ReadonlyMap<string, number>
  readonly now: () => Millis
  readonly timekeeper: Pick<Timekeeper, 'scheduleLagMs' | 'aheadOfMost' | 'isKnown'>
  /** The cluster's. */
  readonly time: () => Millis
  /** Where this node has the addresses of services. */
  readonly range: () => AddressRange
}

export function createView(sources: Sources): ClusterView {
  const { self, membership, replica, placement, range } = sources
  const { inventory } = placement
  const jobView = (id: JobId) => viewJob(inventory.job(id)!, sources)
  const isLost = lossOf(sources)
  const allocationView = (placed: Placed) => viewAllocation(placed, isLost, sources)
  return {
    self,
    time: () => sources.time(),
    isTimeKnown: () => sources.timekeeper.isKnown,
    digest: () => replica.root(),
    revision: () => replica.position + sources.shards.revision,
    apartMs: () => replica.antiEntropy.apartMs(sources.now()),
    travelTimes: () => replica.travelTimes(),
    records: () => replica.records(),
    record: (key) => replica.get(key),
    keys: (prefix) => replica.keys(prefix),
    ...nodeViews(sources),
    nodeBody: (member) => inventory.node(member),
    memberState: (member) => membership.stateOf(member),
    watch: (member) => viewWatch(self, member, membership.parts, sources.now()),
    addressesOf: (member) => inventory.node(member)?.addresses ?? [],
    jobs: (isWanted = () => true) => inventory.jobIds().filter(isWanted).map(jobView),
    jobIds: (prefix) => inventory.jobIds(prefix),
    placedJobIds: (prefix) => inventory.placedJobIds(prefix),
    index: (kind) => inventory.index(kind),
    indexSteps: (kind) => inventory.indexSteps(kind),
    job: (id) => inventory.job(id) && jobView(id),
    specs: (id) => viewSpecs(inventory.job(id)),
    hostIds: () => inventory.hostIds(),
    reservations: () => reservationsIn(replica),
    stoppedJobIds: () => stoppedJobIds(replica),
    unreadableJobIds: () => unreadableJobIds(replica),
    newestDot: (key) => replica.versions(key).map(dotName)[0],
    stoppedJob: (id) => viewStoppedJob(id, replica),
    stewardOf: (id) => placement.steward.stewardship.stewardOf(id),
    ...viewShards(sources),
    deployments: (id) => {
      const job = inventory.job(id)
      const present = inventory.allocationsOf(id).filter((placed) => !isLost(placed))
      return job === undefined ? [] : viewDeployments(job, replica, present)
    },
    history: (id) => viewHistory(id, replica),
    conflicts: () => viewConflicts(replica, sources.now()),
    plan: (spec, ifMatch, images) => viewPlan(spec, ifMatch, sources, images),
    foresee: (command) => problemIn(sources.requests.foresee(command, sources.now())),
    rollbackOf: (job, version) => viewRollback(job, version, sources),
    runs: (id, isExplained) => viewRuns(id, scheduleSources(sources), isExplained),
    why: (id, only) => explain(id, scheduleSources(sources), only),
    allocations: (filter = {}) => selectAllocations(inventory, filter).map(allocationView),
    allocation: (id) => {
      const placed = inventory.allocation(id)
      return placed && allocationView(placed)
    },
    ...viewDocuments(replica),
    ...viewAdmissions(replica),
    ...viewMesh(sources),
    ...viewAutoscale(placement, () => sources.time() - sources.timekeeper.scheduleLagMs),
    ...sources.rebalancer.views(),
    ...volumeViews(sources),
    startObstacle: (job, member) => placement.startObstacle(job, member, sources.now()),
    firmBounds: (job) => firmBoundsOf(job, placement.steward.scarcity),
    quotas: () => viewQuotas(placement.steward.scarcity),
    ...serviceViews({ inventory, context: replica, isLost, isMissing: missingOf(sources), range }),
    follow: () => placement.followers.follow(),
    stateUsed: () => replica.used(),
    counts: () => viewCounts(sources),
  }
}

function volumeViews({
  membership,
  replica,
  placement: { inventory },
}: Sources): Pick<ClusterView, 'volumes' | 'restores' | 'restoreObstacle'> {
  return {
    volumes: (job) => viewVolumes(inventory.volumes, (member) => membership.stateOf(member), job),
    restores: () => viewRestores(inventory.volumes),
    restoreObstacle: (job, lost) =>
      restoreObstacle(job, lost, {
        keys: (prefix) => replica.keys(prefix),
        record: (key) => replica.get(key),
        isPresent: (member) => isPresent(membership.stateOf(member)),
        volumes: inventory.volumes,
        job: (id) => inventory.job(id),
      }),
  }
}

function serviceViews(
  sources: ServiceSources,
): Pick<
  ClusterView,
  | 'serviceNames'
  | 'services'
  | 'service'
  | 'serviceDocument'
  | 'writtenServices'
  | 'writtenPorts'
  | 'slots'
  | 'slotAddress'
  | 'address'
  | 'movedAddresses'
> {
  const { inventory, range } = sources
  const { written } = inventory
  const serviceNames = (prefix = ''): readonly string[] => serviceNamesOf(inventory, prefix)
  return {
    serviceNames,
    services: (prefix) => serviceNames(prefix).map((name) => viewService(name, sources)!),
    service: (name) => viewService(name, sources),
    serviceDocument: (name) => written.service(name),
    writtenServices: (job) =>
      job === undefined ? written.withExternalTargets() : written.servicesOf(job),
    writtenPorts: (job) => writtenPortsOf(job, sources),
    slots: (job) => viewSlots(sources, job),
    slotAddress: (job, slot) =>
      inventory.job(job)?.spec.slotAddresses
        ? inventory.index(addressBook).slotAddress(job, slot, range())
        : undefined,
    address: (name) => inventory.index(addressBook).addressOf(name, range()),
    movedAddresses: () => inventory.index(addressBook).moved(range()),
  }
}

function nodeViews(
  sources: Sources,
): Pick<ClusterView, 'nodes' | 'nodeBriefs' | 'minority' | 'quorum' | 'node'> {
  const { membership, placement } = sources
  const nodeView = (member: MemberId) => viewNode(member, sources)
  const lostVoters = () => unknownVoters(placement, (member) => membership.stateOf(member))
  const briefOf = (id: MemberId): NodeBrief => ({
    id,
    state: viewStanding(id, membership.stateOf(id) ?? 'down', sources.replica).state,
    body: placement.inventory.node(id),
    linked: membership.links.has(id),
  })
  const { unlisted } = membership.parts
  const members = (): MemberId[] => [
    ...membership.census.known(),
    ...new Set([...lostVoters(), ...unlisted.list(sources.now())]),
  ]
  const isListed = (member: MemberId): boolean =>
    membership.stateOf(member) !== undefined ||
    unlisted.has(member, sources.now()) ||
    lostVoters().includes(member)
  return {
    nodes: () => sortNodes(members().map(nodeView)),
    nodeBriefs: () => sortNodes(members().map(briefOf)),
    minority: () => viewMinority(sources),
    quorum: () => viewQuorum(sources),
    node: (member) => (isListed(member) ? nodeView(member) : undefined),
  }
}

function problemIn(outcome: Outcome): Problem | undefined {
  return 'problem' in outcome ? outcome.problem : undefined
}

function scheduleSources(sources: Sources) {
  const { placement, membership, range } = sources
  const { inventory, steward } = placement
  const stateOf = (member: MemberId) => membership.stateOf(member)
  return {
    ...{ inventory, range },
    viewJob: (job: Job) => viewJob(job, sources),
    why(id: JobId, only?: number) {
      const why = explainStrict(steward.evaluator.why(id, sources.now(), only), placement, stateOf)
      const hold = restoreHold(inventory.volumes, id)
      return why && hold ? { ...why, note: hold.message, cause: hold } : why
    },
    time: sources.time,
    lagMs: sources.timekeeper.scheduleLagMs,
  }
}

function viewNode(member: MemberId, sources: Sources): NodeView {
  const { membership, placement, timekeeper } = sources
  const { inventory } = placement
  const isLost = lossOf(sources)
  const digest = digestOf(member, sources)
  const allocated = digest?.committed ?? inventory.committed(member)
  return {
    id: member,
    ...viewStanding(member, membership.stateOf(member) ?? 'down', sources.replica),
    ...(membership.parts.recorded.isMissing(member) && { isMissing: true }),
    incarnation: membership.incarnationOf(member) ?? 0,
    cordoned: inventory.isCordoned(member),
    ...drainOf(member, sources),
    instances:
      digest?.instances ??
      inventory
        .allocationsOn(member)
        .filter((placed) => isLive(placed.body.state) && !isLost(placed)).length,
    body: inventory.node(member),
    clockAheadMs: timekeeper.aheadOfMost(inventory.node(member)?.clockAheadMs ?? 0),
    committed: { ...allocated, disk: allocated.disk + inventory.volumes.diskOn(member) },
    used: placement.availability.get(member)?.used ?? noResources,
    votes: placement.strictSlots.voters.recorded()?.includes(member) ?? false,
    linked: membership.links.has(member),
  }
}

function drainOf(
  member: MemberId,
  { replica }: Sources,
): Pick<NodeView, 'draining' | 'drainUntil'> {
  const written = replica.get(kinds.drain.key(member))
  const { draining = false, deadlineMs } = kinds.drain.read(written?.body ?? null) ?? {}
  if (!draining || deadlineMs === undefined) return { draining, drainUntil: undefined }
  return { draining, drainUntil: millisOf(written!.stamp) + deadlineMs }
}

function sortNodes<T extends NodeBrief>(nodes: T[]): T[] {
  const name = (node: NodeBrief) => node.body?.name ?? ''
  return nodes.sort((a, b) => compareText(name(a), name(b)) || compareText(a.id, b.id))
}

type IsLost = (placed: Placed) => boolean

function viewAllocation(placed: Placed, isLost: IsLost, sources: Sources): AllocationView {
  const { member, body } = placed
  const { inventory } = sources.placement
  const job = inventory.job(body.job)
  const deadlineMs = job === undefined ? 0 : durationMs(job.spec.update.healthyDeadline)
  const asked = {
    member,
    isCurrent: job !== undefined && isCurrent(job, body),
    isComingUp: isComingUp(body, deadlineMs, sources.time()),
  }
  if (!isLost(placed)) return { ...asked, state: body.state, body }
  const failure =
    job && failureOfSlot(job, ofSlot(inventory.allocationsOf(job.id), body.slot), sources)
  if (failure !== placed) return { ...asked, state: 'lost', body }
  const node = inventory.node(member)?.name ?? member
  const reason: Reason = { code: 'node-lost', node, message: `lost with ${node}` }
  return { ...asked, state: 'failed', body: { ...withReason(body, reason), healthy: false } }
}

/** The allocation with which a slot of a batch has failed for good; undefined while it has not. */
function failureOfSlot(
  job: Job,
  placed: readonly Placed[],
  { placement, now }: Sources,
): Placed | undefined {
  const statusOf = placement.steward.evaluator.statuses(job, now())
  return failedForGood(job, placed, ({ member }) => statusOf(member).type === 'lost')
}

/** How many slots have. */
function countFailed(job: Job, sources: Sources): number {
  if (job.spec.type !== 'batch') return 0
  const all = sources.placement.inventory.allocationsOf(job.id)
  const slots = new Set(all.map(({ body }) => body.slot).filter((slot) => slot < job.count))
  return [...slots].filter((slot) => failureOfSlot(job, ofSlot(all, slot), sources)).length
}

/** One whose agent went and left its tasks running is not lost before the agent should be back. */
function lossOf({ shards }: Sources): IsLost {
  return ({ member, body }) => !isEnded(body.state) && shards.isLost(member)
}

function missingOf(sources: Sources): (member: MemberId) => boolean {
  return (member) => sources.membership.parts.recorded.isMissing(member)
}

function selectAllocations(
  inventory: Inventory,
  filter: { job?: JobId; member?: MemberId },
): readonly Placed[] {
  if (filter.job !== undefined) {
    const jobs = [filter.job, ...runIdsOf(filter.job, inventory)]
    const placed = jobs.flatMap((id) => inventory.allocationsOf(id))
    return filter.member === undefined
      ? placed
      : placed.filter((each) => each.member === filter.member)
  }
  if (filter.member !== undefined) return inventory.allocationsOn(filter.member)
  return inventory.placedJobIds().flatMap((job) => inventory.allocationsOf(job))
}

function viewSpecs(job: Job | undefined): JobSpecs | undefined {
  if (job === undefined) return undefined
  const { id, count, schedule } = job
  const { spec } = newestVersionOf(job)
  return { id, spec, activeSpec: job.spec, count, isPaused: schedule?.isPaused ?? false }
}

/** A system job has the same slot on each of its nodes. */
function countSlots(
  job: Job,
  placed: readonly Placed[],
  keep: (placed: Placed) => boolean,
): number {
  const isSystem = job.spec.type === 'system'
  return new Set(placed.filter(keep).map(({ member, body }) => (isSystem ? member : body.slot)))
    .size
}

function countAllocations(job: Job, present: readonly Placed[], sources: Sources): JobSummary {
  const { inventory } = sources.placement
  const now = sources.time()
  const deadlineMs = durationMs(job.spec.update.healthyDeadline)
  const slots = (keep: (placed: Placed) => boolean): number => countSlots(job, present, keep)
  return {
    live: slots(({ body }) => isLive(body.state)),
    begun: slots(({ body }) => body.state === 'running'),
    running: slots(({ body }) => body.state === 'running' && !isBackingOff(body)),
    healthy: slots(({ body }) => body.state === 'running' && body.healthy),
    comingUp: slots(({ body }) => isComingUp(body, deadlineMs, now)),
    proven: slots(
      ({ body, member }) =>
        isProven(body) &&
        isCurrent(job, body) &&
        !isMisplaced(job.spec, member, inventory.node(member)),
    ),
    ...(job.spec.type === 'batch'
      ? { troubled: 0 }
      : troubleWith(job, present, inventory.allocationsOf(job.id), now)),
  }
}

function viewJob(job: Job, sources: Sources): JobView {
  const isSystem = job.spec.type === 'system'
  const isLost = lossOf(sources)
  const { inventory } = sources.placement
  const placed = inventory.allocationsOf(job.id)
  // An instance that is being removed must not make up for a missing one.
  const isSurplus = ({ body }: Placed): boolean =>
    body.handoff !== undefined && body.slot >= job.count
  const present = placed.filter((each) => !isLost(each) && !isSurplus(each))
  const alert = serviceAlertOf(job, present)
  const handoff = openHandoffOf(job, inventory, (member) => sources.shards.isLost(member))
  const { begun, ...summary } = summaryOf(job, sources) ?? countAllocations(job, present, sources)
  const { live, healthy } = summary
  const complete = countComplete(job, placed)
  const count = isSystem
    ? Math.max(live, nodesOf(job, sources) || outgrownNodesOf(job, sources)) ||
      missingNodesOf(job, sources)
    : job.count
  const end = endOfBatch(job, (time) => sources.time() >= time)
  const failed =
    end === undefined
      ? countFailed(job, sources)
      : Math.max(0, count - complete - countSlots(job, present, ({ body }) => !isEnded(body.state)))
  const isSkipped = end === undefined && job.skipped !== undefined
  const waiting = isSkipped ? 0 : Math.max(0, count - live - complete - failed)
  const { version, spec, images } = newestVersionOf(job)
  const cause = complete >= count ? undefined : (end?.reason ?? skippedReason(job))
  return {
    id: job.id,
    version,
    revision: jobRevision(version, sources.replica.get(kinds.count.key(job.id))),
    count,
    minHealthy: minHealthyOf(job.spec, count),
    spec,
    activeSpec: job.spec,
    images,
    mixedImages: describeMixedImages(job, present, (id) => inventory.node(id)?.name ?? id),
    deployment: viewLatestDeployment(job, sources.replica, present),
    schedule: viewSchedule(job, scheduleSources(sources)),
    quarantine: viewQuarantine(job, sources),
    ...(handoff && { handoff }),
    ...(alert && { alert }),
    ...summary,
    complete,
    failed,
    waiting,
    state: jobState(job, count, { healthy, complete, failed, begun }, end),
    reason: cause?.message,
    cause,
  }
}

function skippedReason({ skipped }: Job): Reason | undefined {
  return skipped === undefined ? undefined : { code: 'skipped', message: skipped }
}

function viewQuarantine(job: Job, { placement, now, time }: Sources): JobView['quarantine'] {
  const quarantine = placement.quarantines.of(job.id, now())
  if (!quarantine?.isCertain) return undefined
  const { cause: reason, members, retryAt } = quarantine
  return { reason, members, retryAt: retryAt && retryAt - now() + time() }
}

/** The allocations of a scheduled run can be gone before the run is forgotten. */
function countComplete(job: Job, placed: readonly Placed[]): number {
  if (job.scheduled?.end?.state === 'complete') return job.count
  return job.spec.type === 'batch' ? completeSlots(job, placed).size : 0
}

/** The nodes that a system job is for now. */
function nodesOf({ count, spec }: Job, { membership, placement, time }: Sources): number {
  if (count === 0) return 0
  const { inventory } = placement
  return membership.census.present().filter((member) => {
    const node = inventory.node(member)
    if (node === undefined || inventory.isDraining(member)) return false
    return isMeantFor(spec, member, node, time())
  }).length
}

/** While no node is large enough for an update, the nodes that ran the job still count. */
function outgrownNodesOf(job: Job, { placement: { inventory }, shards }: Sources): number {
  if (job.count === 0) return 0
  return countSlots(job, inventory.allocationsOf(job.id), ({ member }) => {
    const node = inventory.node(member)
    if (shards.isLost(member) || inventory.isDraining(member)) return false
    return isOutgrown(job.spec, member, node)
  })
}

/** A system job whose nodes have all failed is down. With a count of 0 it would look healthy. */
function missingNodesOf(job: Job, sources: Sources): number {
  if (job.count === 0) return 0
  const { recorded } = sources.membership.parts
  const placed = sources.placement.inventory.allocationsOf(job.id)
  return countSlots(
    job,
    placed,
    ({ member, body }) => isLive(body.state) && recorded.isMissing(member),
  )
}

function jobState(
  job: Job,
  count: number,
  {
    healthy,
    complete,
    failed,
    begun,
  }: Pick<JobCounts, 'healthy' | 'complete' | 'failed'> & { readonly begun: number },
  end: BatchEnd | undefined,
): JobView['state'] {
  if (job.schedule !== undefined) return job.schedule.isPaused ? 'paused' : 'scheduled'
  if (job.spec.parameters !== undefined) return 'ready'
  if (job.spec.type === 'batch' && count > 0 && complete >= count) return 'complete'
  if (end !== undefined) return end.state
  if (job.skipped !== undefined) return 'skipped'
  if (failed > 0) return 'failed'
  if (healthy >= Math.min(count - complete, job.spec.batch?.parallelism ?? count)) return 'running'
  return begun + complete === 0 ? 'pending' : 'degraded'
}
