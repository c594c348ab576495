/**
 * Writes the timeline of a run into a file, for the console: what one agent sees at moments that are evenly spread. Of
 * nodes, jobs and allocations each moment has only what has changed, so the file stays small.
 */

import { closeSync, openSync, writeSync } from 'node:fs'
import type { Notification } from '../../protocol/contract/effect.ts'
import { shownAllocation, shownEvent, shownJob, shownNode } from '../../protocol/contract/shown.ts'
import {
  type TimelineEnd,
  type TimelineEvent,
  type TimelineHead,
  type TimelineMoment,
  timelineFormat,
} from '../../protocol/contract/timeline.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { timelineLimits as limits } from '../base/limits.ts'
import { durationUs } from '../base/quantity.ts'
import type { Machine } from '../machine/machine.ts'
import { wholeCluster } from '../machine/readers.ts'
import type { Run } from '../scenario/run.ts'
import type { Report } from './report.ts'

/** A run has about so many moments. */
const momentsWanted = 120
const everyUsMin = 250_000

export class Timeline {
  readonly #run: Run
  readonly #file: number
  readonly #everyUs: number
  readonly #nodes = new Changes()
  readonly #jobs = new Changes()
  readonly #allocations = new Changes()
  readonly #specs = new Changes()
  /** The agent whose picture this is. */
  #witness: Machine | undefined
  #told: { readonly at: number; readonly notification: Notification }[] = []
  #eventsWritten = 0
  #dueUs = 0
  #bytes = 0

  constructor(run: Run, path: string, command: string) {
    this.#run = run
    this.#file = openSync(path, 'w')
    const { name, about, durations } = run.scenario
    const safetyUs = durationUs(durations.safety)
    this.#everyUs = Math.max(everyUsMin, Math.ceil(safetyUs / momentsWanted))
    run.simulator.onNotified = (machine, notification) => this.#note(machine, notification)
    const head: TimelineHead = { format: timelineFormat, name, about, command }
    this.#write(head)
  }

  /** Writes a moment if one is due. Call this after each step of the run. */
  stepped(): void {
    const { nowUs } = this.#run.simulator
    if (nowUs < this.#dueUs || this.#bytes > limits.bytes) return
    this.#dueUs = nowUs + this.#everyUs
    this.#writeMoment()
  }

  end(report: Report): void {
    if (this.#bytes <= limits.bytes) this.#writeMoment()
    const broken = report.promises.filter(({ state }) => state === 'broken')
    const missed = report.expectations.filter(({ passed }) => !passed)
    const findings = [
      ...broken.flatMap((promise) => promise.findings),
      ...missed.map(({ text }) => `not met: ${text}`),
    ]
    const end: TimelineEnd = {
      verdict: report.verdict,
      findings: findings.slice(0, limits.findings),
    }
    this.#write(end)
    closeSync(this.#file)
  }

  #writeMoment(): void {
    const { simulator, phase } = this.#run
    if (!this.#witness?.isUp) this.#witness = simulator.up()[0]
    if (this.#witness === undefined) return
    const view = this.#witness.core.view()
    const names = namesOf(view)
    const nameOf = (member: string) => names.get(member) ?? member
    const whole = wholeCluster(simulator, this.#witness)
    const nodes = this.#nodes.since(whole.nodes.map(shownNode))
    const allJobs = whole.jobs
    const jobs = this.#jobs.since(allJobs.map((job) => shownJob(job, nameOf)))
    const allocations = this.#allocations.since(
      whole.allocations.map((each) => shownAllocation(each, view, nameOf)),
    )
    const moment: TimelineMoment = {
      atMs: Math.round(simulator.nowUs / 1000),
      time: this.#time(),
      phase,
      cluster: clusterOf(view, nameOf),
      nodes: nodes.changed,
      jobs: jobs.changed,
      allocations: allocations.changed,
      specs: this.#specs.since(allJobs.map(({ spec }) => spec)).changed,
      gone: { nodes: nodes.gone, jobs: jobs.gone, allocations: allocations.gone },
      events: this.#takeEvents(nameOf),
    }
    this.#write(moment)
  }

  /** Events are those of the agent whose picture this is. */
  #note(machine: number, notification: Notification): void {
    if (machine !== this.#witness?.index || this.#told.length >= limits.eventsPerMoment) return
    this.#told.push({ at: this.#time(), notification })
  }

  #takeEvents(nameOf: (member: string) => string): TimelineEvent[] {
    const events = this.#told.map(({ at, notification }, i) => {
      return { id: String(this.#eventsWritten + i), at, ...shownEvent(notification, nameOf) }
    })
    this.#eventsWritten += events.length
    this.#told = []
    return events
  }

  /** Unix milliseconds, as the simulated cluster has them. */
  #time(): number {
    const { epochMs, nowUs } = this.#run.simulator
    return epochMs + Math.floor(nowUs / 1000)
  }

  #write(line: TimelineHead | TimelineMoment | TimelineEnd): void {
    this.#bytes += writeSync(this.#file, `${JSON.stringify(line)}\n`)
  }
}

/** Remembers what was written last of each thing. */
class Changes {
  #known = new Map<string, string>()

  since<T extends { readonly id: string }>(all: readonly T[]): { changed: T[]; gone: string[] } {
    const now = new Map(all.map((each) => [each.id, JSON.stringify(each)]))
    const changed = all.filter(({ id }) => this.#known.get(id) !== now.get(id))
    const gone = [...this.#known.keys()].filter((id) => !now.has(id))
    this.#known = now
    return { changed, gone }
  }
}

function namesOf(view: ClusterView): Map<string, string> {
  return new Map(view.nodes().map(({ id, body }) => [id, body?.name ?? id]))
}

function clusterOf(view: ClusterView, nameOf: (member: string) => string) {
  const apartMs = view.apartMs()
  return {
    self: view.self,
    name: nameOf(view.self),
    version: 'simulated',
    digest: view.digest(),
    apartMs: Number.isFinite(apartMs) ? apartMs : null,
    troubles: [],
  }
}
