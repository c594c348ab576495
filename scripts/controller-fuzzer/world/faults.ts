/** The faults of the controller fuzzer. Each holds until `endFaults`, so they can overlap. */
import type { Node } from './node.ts'
import type { World } from './world.ts'

const hourMs = 3_600_000

/** `order` has the running nodes in a random order. Resolves with a description. */
type Fault = (world: World, order: [Node, ...Node[]], lastsMs: number) => string | Promise<string>

function some({ random }: World, order: readonly Node[]): string[] {
  return order.slice(0, 1 + random.below(order.length)).map(({ id }) => id)
}

export const faults: { readonly [name: string]: Fault } = {
  partition({ network, random, machines }, order) {
    const side = order.slice(0, 1 + random.below(order.length >> 1)).map(({ id }) => id)
    network.partition(
      side,
      [...machines.keys()].filter((id) => !side.includes(id)),
    )
    return side.join()
  },
  'broken-link'({ network }, [one, other]) {
    if (other !== undefined) network.cut(one.id, other.id)
    return `${one.id},${other?.id}`
  },
  loss(world) {
    world.lossPercent = 5 + world.random.below(30)
    return `${world.lossPercent} %`
  },
  crash(world, order) {
    const struck = some(world, order)
    for (const id of struck)
      if (world.random.chance(1, 2)) world.agents.kill(id)
      else
        world.agents.crashAt(id, {
          write: 1 + world.random.below(8),
          isDurable: world.random.chance(1, 2),
        })
    return struck.join()
  },
  'power-failure'(world, order) {
    const struck = some(world, order)
    for (const id of struck) world.powerOff(id)
    return struck.join()
  },
  freeze({ network }, [node], lastsMs) {
    network.after(lastsMs, node.freeze())
    return node.id
  },
  /** All machines are off, and only some come back. Those may have been off before. */
  async outage(world) {
    const { random } = world
    const all = random.shuffle([...world.machines.keys()])
    for (const id of all) world.powerOff(id)
    const hours = random.pick([2, 25, 72, 1000])!
    await world.advance(hours * hourMs)
    const back = all.slice(random.below(all.length))
    for (const id of back) world.start(id)
    return `${hours} h, then ${back.join()} start`
  },
  'wrong-clock'({ agents, random }, [{ id, machine }]) {
    machine.clockAheadMs = random.pick([-1, 1])! * random.pick([5000, 300_000, 30 * hourMs])!
    agents.setClock(id, machine.clockAheadMs)
    return `${id} by ${machine.clockAheadMs} ms`
  },
  'full-disk'({ agents }, [{ id, machine }]) {
    machine.isDiskFull = true
    agents.fillDisk(id, true)
    return id
  },
  replacement(world, [lost, sponsor]) {
    if (world.hasLostMachine || sponsor === undefined) return 'none'
    world.hasLostMachine = true
    world.destroy(lost.id)
    return `${lost.id} by ${world.addMachine(sponsor.id)}`
  },
  'failing-models'(world) {
    world.areModelsFailing = true
    return 'bucket, CA and cloud'
  },
}

export function endFaults(world: World): void {
  const { agents } = world
  world.note('the faults end')
  world.lossPercent = 0
  world.areModelsFailing = false
  world.network.healAll()
  for (const [id, machine] of world.machines) {
    if (machine.clockAheadMs !== 0) agents.setClock(id, 0)
    machine.clockAheadMs = 0
    machine.isDiskFull = false
    agents.fillDisk(id, false)
    agents.crashAt(id, { write: 0, isDurable: true })
    world.start(id)
  }
}
