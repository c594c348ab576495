/**
 * The `handoff` commands of one machine's tasks. `[wait, N]` succeeds N ms after its first run, and `[refuse]` refuses
 * removals. Any other command succeeds at once.
 */
import type { AllocationId } from '../../protocol/base/id.ts'
import type { RunHandoff } from '../../protocol/contract/effect.ts'

interface Latest {
  readonly action: string
  readonly firstRunUs: number
  readonly isDone: boolean
}

export class HandoffCommands {
  readonly latest = new Map<AllocationId, Latest>()

  /** Returns the exit code. */
  run({ allocation, task, args: [action = ''] }: RunHandoff, nowUs: number): number {
    const [program, waitMs] = task.handoff!
    const last = this.latest.get(allocation)
    const firstRunUs = last?.action === action ? last.firstRunUs : nowUs
    const isRefused = program === 'refuse' && action === 'remove'
    const isEarly = program === 'wait' && nowUs < firstRunUs + 1000 * Number(waitMs)
    this.latest.set(allocation, { action, firstRunUs, isDone: !isRefused && !isEarly })
    return isRefused ? 3 : Number(isEarly)
  }
}
