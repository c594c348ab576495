/**
 * Checks a node whose share of the replicated state fills up. It has to drop old versions before it refuses a write.
 * When it does refuse values, it still has to accept the commands by which people get out of a full cluster.
 */
import type { Command, Reply } from '../../protocol/contract/request.ts'
import type { Machine } from '../machine/machine.ts'

/** See workload/state-filler.ts. */
export type RoomStage = 'rewrite' | 'fill' | 'reserve'

interface RoomRequest {
  readonly stage: RoomStage
  readonly type: Command['type']
  readonly shareWeight: number
}

/** One instance for each 32 KiB takes 29% of a share. With their jobs, the newest versions alone may then fill it. */
const crowdedWeight = 32 * 1024

function isCrowded({ id, core }: Machine, shareWeight: number): boolean {
  const all = core.view().allocations()
  return all.filter(({ member }) => member === id).length >= shareWeight / crowdedWeight
}

export class RoomChecker {
  /** How many commands of each stage were accepted. */
  readonly accepted = { rewrite: 0, fill: 0, reserve: 0 }
  readonly violations: string[] = []

  /** Returns `full` if the command was refused for lack of room. */
  judge(machine: Machine, request: RoomRequest, reply: Reply): 'full' | undefined {
    const { stage, type, shareWeight } = request
    if (reply.ok) this.accepted[stage]++
    // A node whose disk has failed refuses with the same code.
    if (reply.ok || reply.problem.code !== 'storage-failed' || machine.disk.counts.failed > 0)
      return
    const refused = `room: ${machine.name} refused ${type} at ${machine.nowUs} µs`
    if (stage === 'rewrite' && !isCrowded(machine, shareWeight))
      this.violations.push(`${refused}, and had old versions to drop`)
    if (stage === 'reserve') this.violations.push(`${refused}, and has a reserve for it`)
    return 'full'
  }
}
