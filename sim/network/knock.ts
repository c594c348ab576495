/**
 * Asks whether a member's machine still takes connections for its agent (node/cluster/network/knock.ts). Its kernel
 * does so while the agent itself is blocked.
 */
import type { MemberId } from '../../protocol/base/id.ts'
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'

export function knock(from: Machine, { byId, network }: Simulator, member: MemberId): void {
  const to = byId.get(member)
  if (to === undefined) return
  const { life } = from
  from.after(network.openingUs(from.index, to.index, 1), () => {
    if (to.isUp && network.connects(from.index, to.index))
      from.tell(life, { type: 'knock-answered', member })
  })
}
