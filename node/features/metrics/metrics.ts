/**
 * The metrics for Prometheus. Most are read only when they are asked for, from counters that other parts keep and
 * from the view of the cluster. Only notifications are counted here.
 */

import type { Notification } from '../../../protocol/contract/effect.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { Metric } from '../../api/feature.ts'
import { metricLimits } from '../../base/limits.ts'
import { version } from '../../base/version.ts'
import type { Driver } from '../../cluster/driver.ts'
import type { Network } from '../../cluster/network/network.ts'
import type { JournalCounters } from '../../cluster/storage/journal.ts'
import {
  type ReadStats,
  readUsage,
  runningTasks,
  type TaskUse,
} from '../../tasks/usage/own-usage.ts'
import { writeFamilies } from './families.ts'
import { writeFamily } from './family.ts'
import { readJobs } from './job-figures.ts'
import { RequestMetrics } from './requests.ts'
import { TaskTotals } from './task-totals.ts'

export interface MetricSources {
  readonly driver: Driver
  readonly network: Pick<Network, 'counters'>
  readonly journal: { readonly counters: JournalCounters; readonly isHung: boolean }
  readonly read: ReadStats
  view(): ClusterView
}

type Samples = Metric['read']

export class Metrics {
  readonly requests = new RequestMetrics()
  readonly #metrics: Metric[] = []
  readonly #notifications: { [type: string]: number } = {}
  readonly #sources: MetricSources
  readonly #totals = new TaskTotals()

  constructor(sources: MetricSources) {
    this.#total(
      'notifications',
      'Notifications of the core, by type',
      () => this.#notifications,
      'type',
    )
    this.#sources = sources
    this.#addDriver(sources)
    this.#addNetwork(sources)
    this.#addCluster(sources)
  }

  count({ type }: Notification): void {
    this.#notifications[type] = (this.#notifications[type] ?? 0) + 1
  }

  /** What the tasks of this node do is counted from now on. The view has to know already what the journal has told. */
  begin(): void {
    this.#totals.begin(this.#sources.view())
  }

  /**
   * Counts what the tasks have done since the look before. This is needed also while nobody asks, because the records
   * of what has ended are forgotten.
   */
  look(uses: readonly TaskUse[]): void {
    this.#totals.look(this.#sources.view(), uses)
  }

  async text(): Promise<string> {
    const { view, read } = this.#sources
    const uses = await readUsage(runningTasks(view()).slice(0, metricLimits.tasks), read)
    const jobs = await readJobs(view())
    this.look(uses)
    const totals = this.#totals.tell()
    const families = [
      ...this.#metrics.flatMap(write),
      ...this.requests.families(),
      ...writeFamilies(view(), jobs, uses, totals),
    ]
    const { processMetrics } = await import('./process.ts')
    return `${await processMetrics()}\n${families.join('\n\n')}\n`
  }

  /** Registers the metrics of features. */
  add(metrics: readonly Metric[]): void {
    this.#metrics.push(...metrics)
  }

  #addDriver({ driver, journal }: MetricSources): void {
    const { counters } = driver
    this.#total('steps', 'Events that the core has handled', () => counters.steps)
    this.#total('effects', 'Effects that the core has asked for', () => counters.effects)
    this.#total('busy_seconds', 'Time in the core and its effects', () => counters.busySeconds)
    this.#total('late_ticks', 'Timers that fired late', () => counters.lateTicks)
    this.#total('overloaded', 'Events refused by a full queue', () => counters.overloaded)
    this.#gauge('queued_events', 'Events queued for the core', () => driver.queued)
    this.#gauge('pending_requests', 'Local writes without an answer', () => driver.pendingRequests)
    this.#total('persist_batches', 'Fsyncs of the journal', () => journal.counters.batches)
    this.#total('persist_writes', 'Records written', () => journal.counters.writes)
    this.#total('persist_failures', 'Batches that failed', () => journal.counters.failures)
    this.#total('persist_seconds', 'Time in fsyncs', () => journal.counters.seconds)
    this.#gauge('build_info', 'The version', () => ({ [version]: 1 }), 'version')
  }

  #addNetwork({ network }: MetricSources): void {
    const read = () => network.counters()
    this.#gauge('links', 'Connected nodes', () => read().links)
    this.#total('messages_sent', 'Direct messages sent', () => read().sent)
    this.#total('messages_received', 'Direct messages received', () => read().received)
    this.#total('message_bytes_sent', 'Message bytes sent', () => read().bytesSent)
    this.#total('message_bytes_received', 'Message bytes received', () => read().bytesReceived)
    this.#total('gossip_published', 'Broadcasts of this node', () => read().published)
    this.#total(
      'gossip_published_copies',
      'Broadcast copies sent to neighbours',
      () => read().publishedCopies,
    )
    this.#total(
      'gossip_received',
      'Broadcasts received from other nodes',
      () => read().gossipReceived,
    )
    this.#total('network_dropped', 'Dropped by the network', () => read().dropped, 'reason')
  }

  #addCluster({ view, journal }: MetricSources): void {
    const counts = () => view().counts()
    this.#gauge('members', 'Nodes as this node sees them', () => counts().members, 'state')
    this.#gauge('records', 'Records of the replicated state', () => counts().records)
    this.#gauge('replica_apart_seconds', 'Time since a neighbour last had the same records', () =>
      // Not longer than the agent has run, if it has never been in agreement.
      Math.min(process.uptime(), view().apartMs() / 1000),
    )
    this.#gauge('tombstones', 'Tombstones among the records', () => counts().tombstones)
    this.#gauge('jobs', 'Jobs in the cluster', () => counts().jobs)
    this.#gauge(
      'allocations',
      'Allocations on this node',
      () => allocationsByState(view()),
      'state',
    )
    this.#total('rejections', 'Messages refused', () => counts().rejections, 'reason')
    this.#gauge('storage_failed', '1 while the disk refuses writes or hangs', () =>
      counts().storageFailed || journal.isHung ? 1 : 0,
    )
  }

  #gauge(name: string, help: string, read: Samples, label?: string): void {
    this.#metrics.push({ type: 'gauge', name, help, read, label })
  }

  /** A counter whose value another part keeps. */
  #total(name: string, help: string, read: Samples, label?: string): void {
    this.#metrics.push({ type: 'counter', name, help, read, label })
  }
}

function write({ type, name, help, read, label }: Metric): string[] {
  const samples = read()
  const named = type === 'counter' ? { name: `${name}_total`, isCounter: true as const } : { name }
  return writeFamily(
    Object.entries(typeof samples === 'number' ? { '': samples } : samples),
    ([value]) => (label ? { [label]: value } : {}),
    [{ ...named, help, read: ([, amount]) => amount }],
  )
}

function allocationsByState(view: ClusterView): { [state: string]: number } {
  const counts: { [state: string]: number } = {}
  for (const { state } of view.allocations({ member: view.self }))
    counts[state] = (counts[state] ?? 0) + 1
  return counts
}
