/** Random partitions, kills, freezes, clock jumps, old disks and voter changes for a world of whole cores. */
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Random } from '../../../protocol/base/random.ts'
import type { Agents } from './agents.ts'

const rounds = 6

/** `order` has the running members in a random order. */
type Fault = (agents: Agents, order: MemberId[], random: Random, lastsMs: number) => void

const faults: { readonly [name: string]: Fault } = {
  partition(agents, order, random, lastsMs) {
    const size = 1 + random.below(Math.floor(order.length / 2))
    agents.network.partition(order.slice(0, size), order.slice(size))
    agents.advance(lastsMs)
  },
  'broken links'(agents, order, random, lastsMs) {
    for (const [i, a] of order.entries())
      for (const b of order.slice(i + 1)) if (random.chance(1, 3)) agents.network.cut(a, b)
    agents.advance(lastsMs)
  },
  kills(agents, order, random, lastsMs) {
    for (const member of order.slice(0, 1 + random.below(order.length))) agents.kill(member)
    agents.advance(lastsMs / 2)
  },
  'crashes at writes'(agents, order, random, lastsMs) {
    for (const member of order.slice(0, 2))
      agents.crashAt(member, { write: 1 + random.below(20), isDurable: random.chance(1, 2) })
    agents.advance(lastsMs)
    for (const member of order) agents.crashAt(member, { write: 0, isDurable: true })
  },
  freeze: (agents, [member], _random, lastsMs) => agents.freeze(member!, lastsMs),
  suspend: (agents, [member], _random, lastsMs) => agents.sleep(member!, lastsMs),
  'clock jump'(agents, [member], random, lastsMs) {
    agents.setClock(member!, random.pick([-300_000, -5000, 5000, 300_000])!)
    agents.advance(lastsMs)
    agents.setClock(member!, 0)
  },
  'full disk'(agents, [member], _random, lastsMs) {
    agents.fillDisk(member!, true)
    agents.advance(lastsMs)
    agents.fillDisk(member!, false)
  },
  join(agents, _order, _random, lastsMs) {
    const member = `n${agents.members().length}`
    agents.joining.add(member)
    agents.start(member)
    agents.advance(lastsMs)
  },
  /** The old machine stays off for long enough to lose its vote. */
  replacement(agents, order, random, lastsMs) {
    agents.powerOff(order[0]!)
    faults.join!(agents, order, random, lastsMs + 2 * agents.config.leaseMs)
  },
  /** One voter misses writes, and another one loses them. Then those two are cut off from the rest. */
  'old disk'(agents, [member, other], _random, lastsMs) {
    if (other === undefined) return
    repair(agents)
    // Nothing can be promised about a second old disk while the first has not recovered.
    agents.advance(5 * agents.config.leaseMs)
    const restore = agents.copyOldDisk(member!)
    const rest = agents.members().filter((each) => each !== member && each !== other)
    agents.network.partition([other], [member!, ...rest])
    agents.advance(lastsMs)
    agents.kill(member!)
    agents.network.healAll()
    agents.network.partition([member!, other], rest)
    restore()
    agents.start(member!)
    agents.advance(lastsMs)
  },
  leave(agents, [member], _random, lastsMs) {
    agents.tell(member!, { type: 'leave-requested', keepTasks: false })
    agents.advance(lastsMs)
  },
}

/** Returns the names of the faults, in their order. The last one may need `repair`. */
export function injectFaults(agents: Agents, random: Random): string[] {
  const drawn: string[] = []
  for (let round = 0; round < rounds; round++) {
    agents.advance(500 + random.below(3000))
    const name = random.pick(Object.keys(faults))!
    drawn.push(name)
    const order = random.shuffle([...agents.network.running()])
    if (order.length > 0) faults[name]!(agents, order, random, 2 * (250 + random.below(5000)))
    // Otherwise the next fault comes on top of this one.
    if (random.chance(2, 3) || order.length === 0) repair(agents)
  }
  return drawn
}

export function repair(agents: Agents): void {
  agents.network.healAll()
  for (const member of agents.members()) if (!agents.network.isRunning(member)) agents.start(member)
}
