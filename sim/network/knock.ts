/**
 * Asks whether a member's machine still takes connections for its agent (node/cluster/network/liveness.ts). Its
 * kernel does so while the agent itself is blocked.
 */
import type { MemberId } from '../../protocol/base/id.ts'
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'

/** `knockMs` and `knockHoldMs` of node/cluster/network/wire/timing.ts. A lost SYN is sent again too late. */
const knockUs = 1_000_000
const holdUs = 100_000

export function knock(from: Machine, { byId, network }: Simulator, member: MemberId): void {
  const to = byId.get(member)
  if (to === undefined) return
  const { life } = from
  const openUs = network.openingUs(from.index, to.index, 1)
  if (openUs >= knockUs) return
  from.after(openUs + holdUs, () => {
    if (to.isUp && network.connects(from.index, to.index))
      from.tell(life, { type: 'knock-answered', member })
  })
}
