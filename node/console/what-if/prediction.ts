/** The changes that somebody has put together, and what the agent predicts of them. One prediction runs at a time. */

import { signal } from '@preact/signals'
import type { Change } from '../../../protocol/contract/what-if.ts'
import { ApiError } from '../../client/api-error.ts'
import { chunksOf, piecesOf } from '../../client/streams.ts'
import type { Prediction, PredictionLine } from '../../features/what-if/shapes.ts'
import { parseAnswer, send } from '../data/client.ts'

export const changes = signal<readonly Change[]>([])
export const isRunning = signal(false)
export const progress = signal<PredictionLine['progress']>(undefined)
export const prediction = signal<Prediction | undefined>(undefined)
/** Why there is no prediction. */
export const refusal = signal('')

let running: AbortController | undefined

/** What was predicted before does not hold for other changes. */
export function setChanges(next: readonly Change[]): void {
  cancel()
  changes.value = next
  prediction.value = undefined
  refusal.value = ''
}

export function cancel(): void {
  running?.abort()
  running = undefined
  isRunning.value = false
  progress.value = undefined
}

export async function predict(): Promise<void> {
  cancel()
  const own = new AbortController()
  running = own
  isRunning.value = true
  refusal.value = ''
  try {
    const body = { changes: changes.value }
    const answer = await send('/v1/what-if', { method: 'POST', body, signal: own.signal })
    for await (const lines of piecesOf(chunksOf(answer.body!), '\n'))
      for (const line of lines) take(parseAnswer<PredictionLine>(line), running === own)
    if (running === own && prediction.value === undefined)
      refusal.value =
        'The prediction was interrupted: the agent stopped, or the connection was lost.'
  } catch (error) {
    if (running === own) refusal.value = (error as Error).message
  }
  if (running === own) cancel()
}

function take({ progress: step, result, problem }: PredictionLine, isWanted: boolean): void {
  if (problem)
    throw new ApiError(problem.status, {
      code: problem.code,
      detail: problem.detail,
      errors: problem.errors ?? [],
    })
  if (isWanted && step) progress.value = step
  if (isWanted && result) prediction.value = result
}
