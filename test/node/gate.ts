/** The real deletion gate of one core, which reads the versions of the other running cores directly. */
import type { Backend } from '../../node/api/backend.ts'
import type { Timers } from '../../node/base/controller/timers.ts'
import { DeletionGate } from '../../node/features/deletions/gate.ts'
import { versionsOf } from '../../node/features/deletions/versions.ts'
import type { Agents } from '../../scripts/testbed/worlds/agents.ts'

export function gateOf(agents: Agents, backend: Backend): DeletionGate {
  const timers: Timers = {
    now: () => agents.now,
    after(delayMs, run) {
      const immediate = setImmediate(() => {
        agents.advance(delayMs)
        run()
      })
      return () => clearImmediate(immediate)
    },
  }
  return new DeletionGate({
    backend,
    timers,
    logger: { info() {} },
    versionsAt: async (member, hashes) =>
      agents.network.isRunning(member) ? versionsOf(agents.core(member).view(), hashes) : undefined,
  })
}
