/**
 * What the agent answers, kept up to date while somebody looks at it. An event says that something has changed, and
 * then the answer is read again. That is simpler than to apply each change, and cannot drift from the truth.
 */

import { type Signal, signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import type { PublicEvent } from '../../api/cluster/event-feed.ts'
import { ApiError } from '../../client/api-error.ts'
import { type Ask, ask } from './client.ts'
import { onEvent } from './events.ts'
import { instead } from './instead.ts'
import { askForSign, noteAnswer, noteSilence } from './link.ts'
import { keepUnchanged } from './unchanged.ts'

export interface Live<T> {
  /** Undefined until the first answer. The last answer stays while the agent is silent. */
  readonly value: Signal<T | undefined>
  /** Why the agent refuses to answer. Undefined while it answers. */
  readonly error: Signal<ApiError | undefined>
  /** Reads it again at once, as after a change that this page has made. */
  refresh(): void
  /** Sends a change to the agent, and then refreshes. Resolves with the agent's answer. */
  write<A>(method: 'POST' | 'PUT' | 'DELETE', path: string, body?: unknown): Promise<A>
  /** Keeps it up to date until the returned function is called. */
  use(): () => void
}

export interface LiveOptions {
  /** Events of these types say that it has changed. */
  readonly on?: readonly string[]
  /** Only events about this job, or one of its runs, count. */
  readonly job?: string
  /** It is read again after this time even without an event, since nobody tells of what is used. @default 10 s */
  readonly everyMs?: number
}

/** After so long an answer is late. */
const lateMs = 3000

/** Readings follow each other by at least this, and by ten times as long as the last one took, up to a limit. */
const [restMs, restMaxMs] = [400, 10_000]

export function live<T>(
  read: () => Promise<T>,
  { on = [], job, everyMs = 10_000 }: LiveOptions = {},
): Live<T> {
  const value = signal<T | undefined>(undefined)
  const error = signal<ApiError | undefined>(undefined)
  let [users, isReading, isStale, notBefore, isSimulated] = [0, false, false, 0, false]
  let timer: ReturnType<typeof setTimeout> | undefined
  let stops: (() => void)[] = []

  const plan = (delayMs: number) => {
    clearTimeout(timer)
    if (users > 0) timer = setTimeout(load, Math.max(delayMs, notBefore - performance.now()))
  }
  const load = async () => {
    if (isReading) return
    isReading = true
    isStale = false
    const source = instead.peek()
    let tookMs = 0
    try {
      const [answer, ms] = await timed(read())
      tookMs = ms
      if (instead.peek() === source) value.value = keepUnchanged(value.peek(), answer)
      error.value = undefined
    } catch (failure) {
      if (failure instanceof ApiError) error.value = failure
      else if (wasGivenUp(failure)) isStale = true
      else noteSilence()
    }
    notBefore = performance.now() + Math.min(restMaxMs, Math.max(restMs, 10 * tookMs))
    isReading = false
    const isWanted = error.value?.status !== 404 && (error.value || value.value === undefined)
    plan(isStale ? 0 : isWanted ? 1000 : everyMs)
  }
  const change = () => {
    isStale = true
    if (!isReading) plan(0)
  }
  const refresh = () => {
    notBefore = 0
    change()
  }
  const follow = () => [
    onEvent((event) => {
      if (!isStale && on.includes(event.type) && isAbout(event, job)) change()
    }),
    instead.subscribe((source) => {
      // What is true of the cluster is not true of a simulated run, nor the other way round.
      if (isSimulated !== Boolean(source)) value.value = undefined
      isSimulated = Boolean(source)
      refresh()
    }),
  ]
  return {
    value,
    error,
    refresh,
    write: (method, path, body) => writeThen(refresh, path, { method, body }),
    use() {
      if (++users === 1) stops = follow()
      return () => {
        if (--users > 0) return
        clearTimeout(timer)
        for (const stop of stops) stop()
      }
    },
  }
}

async function writeThen<A>(refresh: () => void, path: string, request: Ask): Promise<A> {
  const answer = await ask<A>(path, request)
  refresh()
  return answer
}

/** Returns the answer, and how long it took. While it is late, the agent is asked for a sign of life. */
async function timed<T>(reading: Promise<T>): Promise<[T, number]> {
  const begun = performance.now()
  const late = setTimeout(askForSign, lateMs)
  try {
    const answer = await reading
    const tookMs = performance.now() - begun
    noteAnswer(tookMs)
    return [answer, tookMs]
  } finally {
    clearTimeout(late)
  }
}

/** The agent may still be there, so it is asked again at once. */
function wasGivenUp(failure: unknown): boolean {
  return (failure as Error).name === 'TimeoutError'
}

function isAbout(event: PublicEvent, job: string | undefined): boolean {
  const told = String(event.job)
  return job === undefined || told === job || told.startsWith(`${job}@`)
}

/** The last answer. It is kept up to date while the component is shown. */
export function useLive<T>(of: Live<T>): T | undefined {
  useEffect(() => of.use(), [of])
  return of.value.value
}
