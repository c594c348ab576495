/**
 * Remembers which lines have come, so that reading can go on after an interruption: from a little before the last line,
 * without those that were there already.
 */
import { isSameOrigin, type Line } from './line.ts'

/** Lines of several tasks are merged by time, but a late one may come after newer ones of others. */
const overlapMs = 2000

/** How far the lines of a task and a stream have come. */
interface Place {
  readonly first: Line
  position: string
}

interface Resuming {
  /** The time from which lines were asked for. It stays valid until a line has come. */
  readonly since?: number | undefined
  /** How far the lines of one node may lag behind those of others. */
  readonly lookBackMs?: number
}

export class Progress {
  readonly #places = new Map<string, Place>()
  /** That of the last line. The next one is most likely of the same task and stream. */
  #place: Place | undefined
  #newest: number | undefined
  #begunAt: number | undefined
  readonly #resuming: Resuming

  constructor(resuming: Resuming = {}) {
    this.#resuming = resuming
  }

  get hasLines(): boolean {
    return this.#newest !== undefined
  }

  /** Begins another attempt. Returns the time from which lines are needed; undefined for the first one. */
  begin(now: number): number | undefined {
    const since = this.#newest ?? this.#begunAt
    this.#begunAt ??= now
    if (since === undefined) return undefined
    if (!this.hasLines) return this.#resuming.since ?? since - overlapMs
    // Lines without a position would be repeated.
    const lookBackMs = this.#places.size === 0 ? 0 : (this.#resuming.lookBackMs ?? 0)
    return Math.min(since - overlapMs, Math.max(this.#begunAt, since - lookBackMs))
  }

  /** The lines that have not come before. One without a time is as new as `now`. */
  take(lines: readonly Line[], now: number): readonly Line[] {
    return lines.filter((line) => this.#isNew(line, now))
  }

  #isNew(line: Line, now: number): boolean {
    const { at, position } = line
    if (at === null) this.#newest = now
    if (position === '' || at === null) return true
    const place = this.#placeOf(line)
    if (position <= place.position) return false
    place.position = position
    this.#newest = Math.max(this.#newest ?? at, at)
    return true
  }

  #placeOf(line: Line): Place {
    if (this.#place && isSameOrigin(this.#place.first, line)) return this.#place
    const key = `${line.allocation}/${line.task}/${line.stream}`
    this.#place = this.#places.get(key) ?? { first: line, position: '' }
    this.#places.set(key, this.#place)
    return this.#place
  }
}
