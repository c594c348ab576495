/** What this agent has stored: the events of each tier, the times in which it recorded, and its failure counts. */
import { readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { jobOfRun } from '../../../protocol/records/job/job-id.ts'
import type { PublicEvent } from '../../api/cluster/event-feed.ts'
import { combinePeriods, type Period } from '../../api/cluster/failure-counts.ts'
import { readJson } from '../../base/json/shapes.ts'
import { type Filter, isProblem, matches } from './filter.ts'
import { historyLimits } from './limits.ts'
import { byTime } from './merge.ts'
import { type Entry, type Span, type Summary, summarySchema, type Tier, tiers } from './shapes.ts'
import { prepareDirectory, TierLog } from './tier-log.ts'

/** Beyond this rate, events of one type about one job or node are routine. */
const repeats = { max: 20, windowMs: 3_600_000, subjects: 10_000 }
/** After a longer silence the agent was suspended, and has seen nothing. */
const pauseMs = 30_000
const saveEveryMs = 30_000

export class HistoryStore {
  readonly #directory: string
  readonly #logs: ReadonlyMap<Tier, TierLog>
  readonly #repeats = new Map<string, number>()
  #repeatsSince = 0
  #spans: Span[] = []
  #isRecording = false
  /** The failure counts of earlier runs, and of this one. */
  #earlier: readonly Period[] = []
  #counted: readonly Period[] = []
  #saveAt = 0

  constructor(directory: string, tierBytes?: number) {
    this.#directory = directory
    this.#logs = new Map(tiers.map((tier) => [tier, new TierLog(directory, tier, tierBytes)]))
  }

  /** Never rejects. Without its summary an agent still has its events, but claims to have recorded nothing. */
  async open(): Promise<void> {
    await Promise.all([...this.#logs.values()].map((log) => log.open()))
    const text = await readFile(join(this.#directory, 'summary.json'), 'utf8').catch(() => '')
    const summary = readJson(text, summarySchema)
    if (summary === undefined) return
    this.#spans = [...summary.spans]
    this.#earlier = summary.periods
    for (const [tier, log] of this.#logs)
      log.droppedUntil = summary.dropped[tier === 'routine' ? tier : 'important']
  }

  add(entry: Entry): Tier {
    const usual = tierOf(entry.event)
    const tier = usual === 'routine' || this.#isRepeat(entry.event) ? 'routine' : usual
    this.#logs.get(tier)!.add(entry)
    if (tier !== 'routine') this.#saveAt = 0
    return tier
  }

  /** Notes that the agent has been recording until now. */
  cover(now: number, archives: string[]): void {
    const last = this.#spans.at(-1)
    if (last && this.#isRecording && Math.abs(now - last.to) < pauseMs) {
      this.#spans[this.#spans.length - 1] = { ...last, to: Math.max(now, last.to) }
      if (last.archives.join() === archives.join()) return
    }
    this.#isRecording = true
    this.#spans = [...this.#spans, { from: now, to: now, archives }].slice(-historyLimits.spans)
    this.#saveAt = 0
  }

  /** Takes the failure counts of this run. */
  count(periods: readonly Period[]): void {
    if (periods.at(-1)?.failures !== this.#counted.at(-1)?.failures) this.#saveAt = 0
    this.#counted = periods
  }

  summary(now: number): Summary {
    const oldest = now - historyLimits.keptMs
    const dropped = (tier: Tier): number => this.#logs.get(tier)!.droppedUntil
    const periods = combinePeriods([...this.#earlier, ...this.#counted], (a, b) => a + b)
    return {
      spans: this.#spans
        .filter(({ to }) => to >= oldest)
        .map((span) => ({ ...span, from: Math.max(span.from, oldest) })),
      periods: periods.filter(({ from }) => from >= oldest && from <= now),
      dropped: {
        routine: dropped('routine'),
        important: Math.max(dropped('nodes'), dropped('changes'), dropped('failures')),
      },
    }
  }

  /** Resolves with up to `tail + 1` entries, the oldest first. */
  async read(filter: Filter): Promise<Entry[]> {
    if (filter.tail === 0) return []
    const isWanted = ({ event }: Entry): boolean =>
      event.at <= filter.until && matches(filter, event)
    const found: Entry[] = []
    // An agent that was away hears of a death late. The earlier report is needed to recognise that as a duplicate.
    for (const [tier, log] of this.#logs)
      found.push(
        ...(await log.read(tier === 'nodes' ? 0 : filter.since, filter.tail + 1, isWanted)),
      )
    return found.sort(byTime).slice(-filter.tail - 1)
  }

  /** The summary comes last, so it never claims a time whose events the disk has refused. */
  async flush(now: number, isLast = false): Promise<void> {
    for (const log of this.#logs.values()) await log.flush(now)
    if (performance.now() < this.#saveAt && !isLast) return
    this.#saveAt = performance.now() + saveEveryMs
    const file = join(this.#directory, 'summary.json')
    await prepareDirectory(this.#directory)
    await writeFile(`${file}.new`, JSON.stringify(this.summary(now)), { mode: 0o600 })
    await rename(`${file}.new`, file)
  }

  #isRepeat({ at, type, job, secret, nodeId }: PublicEvent): boolean {
    if (
      Math.abs(at - this.#repeatsSince) > repeats.windowMs ||
      this.#repeats.size >= repeats.subjects
    ) {
      this.#repeats.clear()
      this.#repeatsSince = at
    }
    const subject = `${type} ${typeof job === 'string' ? jobOfRun(job) : (secret ?? nodeId)}`
    const count = (this.#repeats.get(subject) ?? 0) + 1
    this.#repeats.set(subject, count)
    return count > repeats.max
  }
}

function tierOf(event: PublicEvent): Tier {
  const { type, state, previous } = event
  if (type === 'member-changed')
    return state === 'suspect' || (state === 'alive' && previous === 'suspect')
      ? 'routine'
      : 'nodes'
  if (type === 'allocation-changed') return state === 'failed' ? 'failures' : 'routine'
  if (type === 'message-rejected' || type === 'slot-waiting') return 'routine'
  return isProblem(event) ? 'failures' : 'changes'
}
