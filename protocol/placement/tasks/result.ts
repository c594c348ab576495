/** What a container has left in its `resultFile` becomes a part of the allocation's record. */

import { limits } from '../../base/limits.ts'
import type { TaskRun } from './task-state.ts'

export function withResult(run: TaskRun, text: string | undefined, tasks: number): TaskRun {
  if (text === undefined) return run
  const share = Math.min(limits.taskResultBytes, Math.floor(limits.allocationResultBytes / tasks))
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(share))
  const result = text.slice(0, read)
  return result === run.status.result ? run : { ...run, status: { ...run.status, result } }
}
