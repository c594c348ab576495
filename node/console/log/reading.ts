/** Reads a log for as long as somebody looks at it, and goes on where it was after an interruption. */

import { type Signal, signal } from '@preact/signals'
import type { Line } from '../../api/lines/line.ts'
import { ApiError } from '../../client/api-error.ts'
import { pathOf } from '../../client/requests.ts'
import { chunksOf, piecesOf } from '../../client/streams.ts'
import { send } from '../data/client.ts'
import { whileSeen } from '../data/seen.ts'
import { type KeptLine, KeptLines } from './kept-lines.ts'

export interface LogQuery {
  readonly job: string
  /** Only what runs in this slot, one instance after the other. */
  readonly slot: string | undefined
  /** Only this instance. */
  readonly allocation: string | undefined
  /** Such as `1h`. Without it, the last lines are read. */
  readonly since: string
  /** So many of the last lines of each instance. */
  readonly tail: number
}

export type Progress = 'reading' | 'ended' | 'interrupted' | 'refused'

export interface Reading {
  readonly lines: Signal<readonly KeptLine[]>
  readonly progress: Signal<Progress>
  /** Why the agent refuses to tell. */
  readonly refusal: Signal<string>
  /** Whether the newest lines may wait, because somebody reads older ones. */
  readonly isPaused: Signal<boolean>
  stop(): void
}

const retryMs = 1000
/** The page changes so often at most, however many lines come. */
const drawMs = 100
/** After so much work in one go the page gets a turn. */
const workMs = 20

export function readLog(query: LogQuery): Reading {
  const kept = new KeptLines()
  const lines = signal<readonly KeptLine[]>([])
  const progress = signal<Progress>('reading')
  const refusal = signal('')
  const isPaused = signal(false)
  const left = new AbortController()
  const draw = setInterval(() => {
    lines.value = kept.list()
  }, drawMs)
  const follow = async (unseen: AbortSignal) => {
    const signal = AbortSignal.any([left.signal, unseen])
    const response = await send(pathTo(query, kept.newestAt), { signal })
    progress.value = 'reading'
    refusal.value = ''
    let rested = performance.now()
    for await (const some of piecesOf(chunksOf(response.body!), '\n')) {
      // The agent waits as long as nobody reads on, so that nothing is lost.
      while (isPaused.value && !signal.aborted) await delay(drawMs)
      signal.throwIfAborted()
      kept.add(some.map((line) => JSON.parse(line) as Line))
      if (performance.now() - rested > workMs) {
        await delay(0)
        rested = performance.now()
      }
    }
  }
  const keepFollowing = async () => {
    while (!left.signal.aborted) {
      try {
        await whileSeen(follow)
        progress.value = 'ended'
        return
      } catch (error) {
        const isRefused = error instanceof ApiError
        if (isRefused) refusal.value = error.message
        progress.value = isRefused ? 'refused' : 'interrupted'
        await delay(retryMs)
      }
    }
  }
  void keepFollowing()
  return {
    ...{ lines, progress, refusal, isPaused },
    stop() {
      left.abort()
      clearInterval(draw)
    },
  }
}

function delay(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms))
}

function pathTo({ job, slot, allocation, since, tail }: LogQuery, newestAt: number): string {
  const path =
    allocation === undefined
      ? pathOf('jobs', job, 'logs')
      : pathOf('allocations', allocation, 'logs')
  const from =
    newestAt > 0 ? `since=${new Date(newestAt).toISOString()}` : since && `since=${since}`
  const part = slot === undefined ? '' : `&slot=${slot}`
  return `${path}?follow=true&format=json${part}&${from || `tail=${tail}`}`
}
