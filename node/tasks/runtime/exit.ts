/**
 * Says how a task has ended. Shells and Docker report a signal as an exit code of 128 and its number. A
 * program that exits with such a code by itself, for instance with 143, means the same by it.
 */
import { constants } from 'node:os'
import type { Reason } from '../../../protocol/records/reasons.ts'
import type { TaskExit } from './runtime.ts'

const signalBase = 128
/** The number of the last real-time signal. */
const signalMax = 64

export interface Ending {
  /** null when it is unknown. */
  readonly code: number | null
  /** The kernel has killed one of the task's processes because the task had no memory left. */
  readonly outOfMemory: boolean
  /** The task's limit in MiB, or 0. */
  readonly memory: number
  /** An agent has seen it end. The code may still be unknown, for instance if the disk had no space for it. */
  readonly wasWatched?: boolean
}

export function describeExit(ending: Ending): TaskExit {
  const { code, outOfMemory, memory } = ending
  // The kernel may have killed only a child, after which the task went on and succeeded.
  if (!outOfMemory || code === 0) return { exitCode: code, reason: describeCode(ending) }
  const limit = memory > 0 ? ` (${memory} MiB)` : ''
  const message = `${describeCode(ending).message}: out of memory${limit}`
  return {
    exitCode: code,
    reason: { code: 'out-of-memory', ...(memory > 0 && { limit: memory }), message },
  }
}

function describeCode({ code, wasWatched }: Ending): Reason {
  if (code === null && wasWatched)
    return { code: 'ended-unobserved', message: 'ended with an unknown exit code' }
  if (code === null)
    return { code: 'ended-unobserved', message: 'ended while no agent was watching' }
  if (code <= signalBase || code > signalBase + signalMax)
    return { code: 'exited', message: `exited with ${code}` }
  const signal = code - signalBase
  const [name = `signal ${signal}`] =
    Object.entries(constants.signals).find(([, number]) => number === signal) ?? []
  return { code: 'killed', signal: name, message: `killed by ${name}` }
}

/** The exit code after SIGKILL. */
export const killedCode = signalBase + 9
/** The outcome of a stop when there was no such task. */
export const wasNotRunning: TaskExit = {
  exitCode: null,
  reason: { code: 'not-running', message: 'was not running' },
}
