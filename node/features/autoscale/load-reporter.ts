/**
 * Tells the core every two seconds what this agent has measured of jobs with `autoscale`: the requests that its proxies
 * see, the use of its instances, and for the jobs of which it is the steward, their queues and queries.
 */

import type { JobId } from '../../../protocol/base/id.ts'
import type { Event } from '../../../protocol/contract/event.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { reportMs } from '../../../protocol/placement/autoscale/scaled-job.ts'
import { type JobLoad, loadMax } from '../../../protocol/placement/state/message.ts'
import type { Source } from '../../../protocol/records/job/autoscale.ts'
import { Controller } from '../../base/controller/controller.ts'
import type { Logger } from '../../base/logger.ts'
import { localView } from '../../cluster/machine/local-view.ts'
import type { ReadStats } from '../../tasks/usage/own-usage.ts'
import { InstanceUse, type JobUse } from './instance-use.ts'
import { readSource } from './sources.ts'
import type { Traffic } from './traffic/meters.ts'

export interface LoadReporterInit {
  view(): ClusterView
  readonly stats: ReadStats
  secret(name: string): string
  tell(event: Event): void
  /** Resolves when the view has the endpoints of the service. Rejects if they do not arrive. */
  loadService?(name: string): Promise<unknown>
  readonly logger: Pick<Logger, 'warn'>
}

type SourceKind = 'queue' | 'query'

interface Polled {
  readonly job: JobId
  readonly kind: SourceKind
  reading?: NonNullable<JobLoad[SourceKind]>
  dueAt: number
}

/** A proxy says when its load ends. One that falls silent is too busy, until it is replaced after 12 s. */
const trafficLifeMs = 15_000
/** Each source is asked at every second look. */
const pollMs = 1.5 * reportMs

export class LoadReporter {
  readonly controller = new Controller({
    name: 'autoscale-load',
    startDelayMs: reportMs,
    resyncMs: reportMs,
    reconcile: () => this.#reconcile(),
  })
  readonly #init: LoadReporterInit
  readonly #instances: InstanceUse
  /** It has what each proxy has last told, and when. */
  readonly #traffic = new Map<string, { readonly traffic: Traffic; readonly at: number }>()
  #uses: ReadonlyMap<JobId, JobUse> = new Map()
  #polled = new Map<string, Polled>()
  /** The jobs of the last report. Their stewards are told once that nothing is left, so they need not wait. */
  #reported: ReadonlySet<JobId> = new Set()
  /** The jobs without an instance that have been reported since the last look. */
  readonly #woken = new Set<JobId>()
  #scaled: { digest: string; jobs: ReturnType<ClusterView['scaledJobs']> } | undefined

  constructor(init: LoadReporterInit) {
    this.#init = init
    this.#instances = new InstanceUse(init.stats)
  }

  /** Takes what a proxy sees now. A request for a job without an instance is reported at once. */
  onTraffic(proxy: string, traffic: Traffic): void {
    this.#traffic.set(proxy, { traffic, at: performance.now() })
    const view = this.#init.view()
    const isNew = (job: JobId) => !this.#reported.has(job) && !this.#woken.has(job)
    const asleep = traffic.filter(({ job }) => isNew(job) && view.autoscale(job)?.count === 0)
    if (asleep.length === 0) return
    for (const { job } of asleep) this.#woken.add(job)
    const loads = this.#loads()
    this.#init.tell({ type: 'load-measured', loads: asleep.map(({ job }) => loads.get(job)!) })
  }

  async #reconcile(): Promise<void> {
    const view = this.#init.view()
    if (this.#scaled?.digest !== view.digest())
      this.#scaled = { digest: view.digest(), jobs: view.scaledJobs() }
    const { jobs } = this.#scaled
    this.#poll(view)
    const measured = jobs.filter(({ policy }) => (policy.cpu ?? policy.memory) !== undefined)
    this.#uses = await this.#instances.measure(view, new Set(measured.map(({ id }) => id)))
    const loads = this.#loads()
    const ended = [...this.#reported].filter((job) => !loads.has(job)).map((job) => ({ job }))
    this.#reported = new Set(loads.keys())
    this.#woken.clear()
    if (loads.size + ended.length > 0)
      this.#init.tell({ type: 'load-measured', loads: [...loads.values(), ...ended] })
  }

  #loads(): Map<JobId, JobLoad> {
    const loads = new Map<JobId, JobLoad>()
    const add = (job: JobId, more: Omit<JobLoad, 'job'>) =>
      loads.set(job, { job, ...loads.get(job), ...more })
    for (const [proxy, { at }] of this.#traffic)
      if (performance.now() - at > trafficLifeMs) this.#traffic.delete(proxy)
    const seen = [...this.#traffic.values()].flatMap(({ traffic }) => traffic)
    for (const [job, some] of Map.groupBy(seen, (each) => each.job)) {
      const sum = (field: 'requests' | 'open') => some.reduce((all, each) => all + each[field], 0)
      add(job, { requests: thousandths(sum('requests')), open: Math.ceil(sum('open')) })
    }
    for (const [job, { instances, cpu, memory }] of this.#uses)
      add(job, { instances, cpu: thousandths(cpu), memory: thousandths(memory) })
    for (const { job, kind, reading } of this.#polled.values())
      if (reading !== undefined) add(job, { [kind]: reading })
    return loads
  }

  /** A slow source holds up no report. Its answer goes with the next one. */
  #poll(view: ClusterView): void {
    const before = this.#polled
    this.#polled = new Map()
    for (const { id: job, policy } of this.#scaled!.jobs)
      for (const kind of ['queue', 'query'] as const) {
        const source = policy[kind]
        if (source === undefined || view.stewardOf(job) !== view.self) continue
        const polled = before.get(`${kind} ${job}`) ?? { job, kind, dueAt: 0 }
        this.#polled.set(`${kind} ${job}`, polled)
        if (performance.now() >= polled.dueAt) void this.#ask(source, polled, view)
      }
  }

  async #ask(source: Source, polled: Polled, view: ClusterView): Promise<void> {
    polled.dueAt = performance.now() + pollMs
    try {
      if (source.service !== undefined) await this.#init.loadService?.(source.service)
      const around = { ...this.#init, view: localView(view) }
      polled.reading = { value: thousandths(await readSource(source, around)) }
    } catch (error) {
      const trouble = (error as Error).message.slice(0, 200)
      if (trouble !== polled.reading?.trouble)
        this.#init.logger.warn(`the ${polled.kind} of ${polled.job} cannot be read: ${trouble}`)
      polled.reading = { trouble }
    }
  }
}

function thousandths(value: number): number {
  return Math.min(loadMax, Math.ceil(value * 1000))
}
