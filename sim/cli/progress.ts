/**
 * Shows the progress of a run. A terminal has one line that is written again and again; elsewhere a plain line comes
 * every few seconds.
 */

import type { Estimate } from '../scenario/estimate.ts'
import { grouped, writtenDuration } from '../scenario/measure.ts'
import type { Run } from '../scenario/run.ts'
import { expectedEndUs, timeLeftMs } from '../scenario/time-left.ts'

export interface Screen {
  readonly isTerminal: boolean
  readonly columns: number
  write(text: string): void
}

/** How often the line changes on a terminal, and how often a line is written elsewhere. */
const terminalEveryMs = 100
const plainEveryMs = 5000
const barCells = 24
/** The speed is a moving mean over this time, because a boot is much slower than what follows. */
const meanOverMs = 5000

/** A shorter run is over before anybody could decide against it. */
const announcedFromMs = 60_000

/** The line that comes before a long run, or nothing. */
export function estimateLine({ cpuMs, memoryMiB }: Estimate): string {
  if (cpuMs < announcedFromMs) return ''
  const memory = `${(memoryMiB / 1024).toFixed(1)} GiB`
  return `estimate ${roughly(cpuMs)} of CPU and ${memory} of memory; fewer --members take less\n`
}

export class Progress {
  readonly #run: Run
  readonly #screen: Screen
  readonly #now: () => number
  readonly #startedMs: number
  #shownMs: number
  #lastMs: number
  #lastUs = 0
  #lastEvents = 0
  /** The simulated microseconds, and the events, in a millisecond of real time. */
  #rate = 0
  #eventRate = 0
  #isShown = false

  constructor(run: Run, screen: Screen, now: () => number) {
    this.#run = run
    this.#screen = screen
    this.#now = now
    this.#lastMs = now()
    this.#shownMs = this.#lastMs
    this.#startedMs = this.#lastMs
  }

  /** Call this after each step of the run. */
  stepped(): void {
    const now = this.#now()
    const everyMs = this.#screen.isTerminal ? terminalEveryMs : plainEveryMs
    if (now - this.#shownMs < everyMs) return
    this.#shownMs = now
    this.#measure(now)
    this.#show()
  }

  /** Removes the line from the terminal. */
  end(): void {
    if (this.#isShown && this.#screen.isTerminal) this.#screen.write('\r\u001b[K')
  }

  #measure(now: number): void {
    const { nowUs, events } = this.#run.simulator
    const passedMs = Math.max(1, now - this.#lastMs)
    const weight = this.#rate === 0 ? 1 : Math.min(1, passedMs / meanOverMs)
    this.#rate += weight * ((nowUs - this.#lastUs) / passedMs - this.#rate)
    this.#eventRate += weight * ((events - this.#lastEvents) / passedMs - this.#eventRate)
    this.#lastMs = now
    this.#lastUs = nowUs
    this.#lastEvents = events
  }

  #show(): void {
    const { nowUs } = this.#run.simulator
    const totalUs = expectedEndUs(this.#run)
    const share = totalUs === 0 ? 0 : nowUs / totalUs
    const left = `${roughly(timeLeftMs(this.#run, this.#lastMs - this.#startedMs))} left`
    const facts = [
      `${writtenDuration(nowUs)} of about ${writtenDuration(totalUs)}`,
      `${(this.#rate / 1000).toPrecision(2)}× real time`,
      left,
      `${grouped(this.#eventRate * 1000)} events/s`,
    ]
    const phase = this.#run.phase.padEnd(8)
    const text = `${phase} ${bar(share)} ${String(Math.floor(share * 100)).padStart(3)} %  `
    const line = text + facts.filter(Boolean).join('  ')
    this.#isShown = true
    if (!this.#screen.isTerminal)
      this.#screen.write(`${phase} ${facts.filter(Boolean).join(', ')}\n`)
    else this.#screen.write(`\r${line.slice(0, this.#screen.columns - 1)}\u001b[K`)
  }
}

function bar(share: number): string {
  const eighths = Math.floor(Math.min(1, share) * barCells * 8)
  const full = Math.floor(eighths / 8)
  const part = full < barCells ? ' ▏▎▍▌▋▊▉'[eighths % 8]! : ''
  return `▕${'█'.repeat(full)}${part.padEnd(1)}${' '.repeat(Math.max(0, barCells - full - 1))}▏`
}

/** Writes an estimated time, such as `about 2 min`. */
function roughly(ms: number): string {
  const seconds = Math.max(1, Math.round(ms / 1000))
  if (seconds < 90) return `about ${seconds} s`
  if (seconds < 5400) return `about ${Math.round(seconds / 60)} min`
  return `about ${(seconds / 3600).toFixed(1)} h`
}
