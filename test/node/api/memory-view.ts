/** What can be read of the cluster in memory. */
import { compareText, type MemberId } from '../../../protocol/base/id.ts'
import type { Value } from '../../../protocol/base/value.ts'
import type { StoppedJobView } from '../../../protocol/contract/past-jobs.ts'
import type { ServiceView } from '../../../protocol/contract/service.ts'
import type { ClusterView, JobView, NodeView, RunView } from '../../../protocol/contract/view.ts'
import type { VolumeView } from '../../../protocol/contract/volume-view.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import type { ReplicaRecord } from '../../../protocol/replication/store/record.ts'
import { type MemoryCluster, memberNamed } from './memory-cluster.ts'

const variable = {
  name: 'shop/limit',
  value: '100',
  setBy: memberNamed('n1'),
  setAt: 1_700_000_000_000,
}

/** A test can give a cluster other volumes than the usual one, by how they differ from it. */
export const volumesIn = new WeakMap<MemoryCluster, Partial<VolumeView>[]>()

export function createMemoryView(cluster: MemoryCluster, self: MemberId): ClusterView {
  const node = (member: MemberId) => cluster.nodes.find((each) => each.id === member)
  const job = (id: string) => (cluster.jobs.has(id) ? viewJob(cluster, id) : undefined)
  const services = () => viewServices(cluster)
  return {
    self,
    time: () => Date.now(),
    digest: () => '0123456789abcdef',
    planRebalance: () => {
      return {
        moves: [],
        parallel: 4,
        instances: 0,
        load: 0,
        nodes: [],
        staying: [],
        isPartial: false,
      }
    },
    rebalance: () => undefined,
    rebalancePolicy: () => undefined,
    isTimeKnown: () => true,
    apartMs: () => 0,
    travelTimes: () => [10, 20, 30],
    records: () => recordsOf(cluster),
    nodes: () => cluster.nodes,
    node,
    memberState: (member) => node(member)?.state,
    watch: (member) => {
      const observers = cluster.nodes.map(({ id }) => id).filter((id) => id !== member)
      const finding = { state: 'answers', silentMs: 100 } as const
      return { observers, finding: self === member ? undefined : finding }
    },
    addressesOf: () => [],
    jobs: (isWanted = () => true) =>
      [...cluster.jobs.keys()]
        .filter(isWanted)
        .sort(compareText)
        .map((id) => viewJob(cluster, id)),
    reservations: () => [],
    scaledJobs: () => [],
    autoscale: () => undefined,
    stoppedJobIds: () => viewStoppedJobs(cluster).map(({ id }) => id),
    stoppedJob: (id) => viewStoppedJobs(cluster).find((job) => job.id === id),
    stewardOf: () => self,
    job,
    deployments: (id) => [job(id)?.deployment ?? []].flat(),
    history: (id) => cluster.history.get(id) ?? [],
    plan: (spec, ifMatch) => cluster.plan(spec, ifMatch),
    runs: (id) => [viewRun(id, cluster.nodes[0]!.id)],
    why: (id) => job(id) && viewWhy(cluster, id),
    allocations: (filter = {}) =>
      [...cluster.allocations.values()]
        .filter(({ body }) => filter.job === undefined || body.job === filter.job)
        .filter(({ member }) => filter.member === undefined || member === filter.member)
        .sort(
          (a, b) =>
            compareText(a.body.job, b.body.job) ||
            a.body.slot - b.body.slot ||
            a.body.createdStamp - b.body.createdStamp,
        ),
    allocation: (id) => cluster.allocations.get(id),
    secrets: () => [...cluster.secrets.values()],
    firmBounds: () => [],
    quotas: () => ({ isPreempting: false, quotas: [] }),
    volumes: () => (volumesIn.get(cluster) ?? [{}]).map((each) => ({ ...volumeOf(self), ...each })),
    secret: (name) => cluster.secrets.get(name),
    jobIds: () => [...cluster.jobs.keys()].sort(),
    documents: () => [],
    joinTokens: () => [],
    certificates: () => [],
    unreadableJobIds: () => [],
    newestDot: () => undefined,
    record: () => undefined,
    foresee: () => undefined,
    rollbackOf: () => undefined,
    variables: () => [variable],
    variable: (name) => (name === variable.name ? variable : undefined),
    services,
    addresses: () => new Map(),
    movedAddresses: () => [],
    slots: () => [],
    slotAddress: () => undefined,
    service: (name) => services().find((each) => each.name === name),
    counts: () => ({
      members: { alive: cluster.nodes.length, suspect: 0, down: 0, left: 0 },
      records: 2 * cluster.jobs.size + cluster.allocations.size,
      tombstones: 0,
      jobs: cluster.jobs.size,
      rejections: { malformed: 1 },
      storageFailed: false,
    }),
  }
}

function viewStoppedJobs({ jobs, history, nodes }: MemoryCluster): StoppedJobView[] {
  const stopped = [...history].filter(([id]) => !jobs.has(id)).sort(([a], [b]) => compareText(a, b))
  return stopped.flatMap(([id, entries]): StoppedJobView[] => {
    const last = entries.find(({ field, value }) => field === 'spec' && value !== null)
    if (last === undefined) return []
    const [stoppedAt, stoppedBy] = [entries[0]!.at, nodes[0]!.id]
    return [{ id, version: last.version, spec: last.value as JobSpec, stoppedAt, stoppedBy }]
  })
}

function viewRun(job: string, member: MemberId): RunView {
  const at = Date.UTC(2026, 11, 17, 3)
  return {
    id: `${job}@20261217T030000Z`,
    begunAt: at,
    scheduledAt: at,
    state: 'complete',
    startedAt: at + 100,
    endedAt: at + 1100,
    member,
    reason: undefined,
    isDoubled: false,
  }
}

function recordsOf({ jobs, nodes }: MemoryCluster): ReplicaRecord[] {
  const [{ id: author }] = nodes as [NodeView]
  const written = { author, counter: 1, stamp: 1, replaces: null, signature: new Uint8Array(64) }
  const record = (key: string, body: object) => ({ ...written, key, body: body as Value })
  return [
    ...[...jobs].map(([id, { spec, generation }]) =>
      record(`job/${id}/spec`, { generation, born: 1, spec }),
    ),
    ...nodes.map(({ id, body }) => record(`node/${id}`, body!)),
  ]
}

function viewJob(cluster: MemoryCluster, id: string): JobView {
  const { spec, count } = cluster.jobs.get(id)!
  const live = cluster.liveOf(id).length
  const state = live === count ? 'running' : 'pending'
  const up = { live, running: live, healthy: live, proven: live }
  const counts = { ...up, comingUp: 0, waiting: count - live, complete: 0, failed: 0, troubled: 0 }
  const version = cluster.versionOf(id)!
  const deployment = {
    job: id,
    version,
    state: 'successful',
    submittedBy: cluster.nodes[0]!.id,
    submittedAt: 1_700_000_000_000,
  } as const
  const revision = `${version}+${count}`
  const promised = { count, minHealthy: count }
  return {
    id,
    version,
    revision,
    ...promised,
    spec,
    activeSpec: spec,
    ...counts,
    deployment,
    state,
  }
}

function viewWhy(cluster: MemoryCluster, id: string) {
  const candidates = cluster.nodes.map(({ id: member, draining }) => ({
    member,
    score: draining ? undefined : 12,
    refusal: draining ? 'draining' : undefined,
  }))
  const slots = cluster.liveOf(id).map(({ member, body }) => ({
    slot: body.slot,
    member,
    state: 'placed' as const,
    candidates,
  }))
  const waiting = { slot: 99, member: undefined, state: 'waiting' as const, candidates }
  return { job: id, steward: cluster.nodes[0]!.id, note: undefined, slots: [...slots, waiting] }
}

function viewServices(cluster: MemoryCluster): ServiceView[] {
  const names = new Map<string, ServiceView>()
  for (const { spec } of cluster.jobs.values())
    for (const { name, port, tags } of spec.services) {
      const endpoints = cluster.liveOf(spec.id).map(({ member, body }) => ({
        allocation: body.id,
        job: spec.id,
        member,
        host: '127.0.0.1',
        port: body.ports[port]!,
        portName: port,
        healthy: body.healthy,
        weight: 1,
        tags,
      }))
      const at = { address: '10.96.1.2', ports: [80], udpPorts: [], isSticky: false }
      names.set(name, { name, ...at, endpoints })
    }
  return [...names.values()].sort((a, b) => compareText(a.name, b.name))
}

function volumeOf(member: MemberId): VolumeView {
  const of = { job: 'db', slot: 0, isOfNode: false, name: 'data', size: 100, used: 1 }
  const copied = { copiedAt: null, copyFailure: null, archives: [], follows: null }
  const state = { isNodeHere: true, state: 'free', allocation: null } as const
  return {
    id: '1a2b3c4d.data',
    ...of,
    member,
    ...state,
    ...copied,
    movesTo: null,
    ports: {},
    moveFailure: null,
  }
}
