/**
 * Asks whether a member's machine still takes connections for its agent (node/cluster/network/liveness.ts). Its
 * kernel does so while the agent itself is blocked. For a machine behind NAT, its relays answer instead.
 */
import type { MemberId } from '../../protocol/base/id.ts'
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'

/** `knockMs` and `knockHoldMs` of node/cluster/network/wire/timing.ts. A lost SYN is sent again too late. */
const knockUs = 900_000
const holdUs = 100_000

export function knock(from: Machine, { byId, network }: Simulator, member: MemberId): void {
  const to = byId.get(member)
  const { life } = from
  const fail = (): boolean => from.tell(life, { type: 'knock-failed', member })
  if (to === undefined) return from.after(0, fail)
  if (network.nat?.isHidden(from.index, to.index)) {
    const answer = (): boolean =>
      network.nat!.isHeldByRelay(from, to)
        ? from.tell(life, { type: 'knock-answered', member })
        : fail()
    return from.after(Math.min(knockUs, 2 * network.latencyUs(from.index, to.index)), answer)
  }
  const openUs = network.openingUs(from.index, to.index, 1)
  if (openUs >= knockUs || to.isOff || !network.connects(from.index, to.index))
    return from.after(knockUs, fail)
  if (!to.isUp) return from.after(openUs, fail)
  from.after(openUs + holdUs, () =>
    to.isUp ? from.tell(life, { type: 'knock-answered', member }) : fail(),
  )
}
