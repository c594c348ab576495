/** The run that the console shows in place of the cluster, the moment that is chosen, and the line that says so. */
import { effect, signal } from '@preact/signals'
import { linkTo } from '../data/address.ts'
import { type Instead, instead } from '../data/instead.ts'
import { harmless } from '../data/outside-text.ts'
import { Button } from '../parts/controls.tsx'
import { StateShape } from '../parts/state.tsx'
import { answerOf } from './answers.ts'
import type { Moment, Timeline } from './timeline.ts'

export const shownRun = signal<Timeline | undefined>(undefined)
export const chosen = signal(0)
const isPlaying = signal(false)

/** All of a run passes in some twenty seconds. */
const playedMs = 20_000
const eventsMax = 1000

export function show(run: Timeline): void {
  chosen.value = run.moments.length - 1
  shownRun.value = run
}

export function close(): void {
  isPlaying.value = false
  shownRun.value = undefined
}

effect(() => {
  const run = shownRun.value
  const moment = run?.moments[chosen.value]
  instead.value = run && moment && insteadOf(run, moment)
})

effect(() => {
  const run = shownRun.value
  if (!isPlaying.value || run === undefined) return
  const last = run.moments.length - 1
  const timer = setInterval(() => {
    if (chosen.value < last) chosen.value += 1
    else isPlaying.value = false
  }, playedMs / run.moments.length)
  return () => clearInterval(timer)
})

function insteadOf({ events }: Timeline, moment: Moment): Instead {
  const { eventCount, time } = moment
  const shiftMs = Date.now() - time
  const past = events.slice(Math.max(0, eventCount - eventsMax), eventCount).reverse()
  return {
    answer: (path) => answerOf(moment, path),
    events: past.map((event) => ({ ...event, at: event.at + shiftMs })),
    Notice,
  }
}

function Notice() {
  const run = shownRun.value
  const moment = run?.moments[chosen.value]
  if (run === undefined || moment === undefined) return null
  const last = run.moments.length - 1
  const play = () => {
    if (chosen.value === last) chosen.value = 0
    isPlaying.value = !isPlaying.value
  }
  return (
    <div class="simulated">
      <span class="run">
        <StateShape state="working" /> <b>Simulated:</b>{' '}
        <a href={linkTo('simulations')}>{harmless(run.head.name)}</a>
      </span>
      <Button class="btn small" onClick={play}>
        {isPlaying.value ? 'Pause' : 'Play'}
      </Button>
      <input
        type="range"
        aria-label="Simulation time"
        aria-valuetext={`${seconds(moment.atMs)}, ${moment.phase}`}
        min={0}
        max={last}
        value={chosen.value}
        onInput={({ currentTarget }) => {
          isPlaying.value = false
          chosen.value = Number(currentTarget.value)
        }}
      />
      <span class="at">
        {seconds(moment.atMs)} of {seconds(run.moments[last]!.atMs)}
      </span>
      <Button class="btn small back" onClick={close}>
        Close simulation
      </Button>
    </div>
  )
}

export function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`
}
