/** What a container has left in its `resultFile` becomes a part of the allocation's record. */

import { limits } from '../../base/limits.ts'
import type { TaskRun } from './task-state.ts'

export function withResult(run: TaskRun, text: string | undefined, tasks: number): TaskRun {
  const { result: before, ...status } = run.status
  if (text === undefined) return before === undefined ? run : { ...run, status }
  const share = Math.min(limits.taskResultBytes, Math.floor(limits.allocationResultBytes / tasks))
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(share))
  const result = text.slice(0, read)
  return result === before ? run : { ...run, status: { ...status, result } }
}
