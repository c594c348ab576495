/** The faults of the controller fuzzer. Each holds until `endFaults`, so they can overlap. */
import type { Node } from './node.ts'
import type { World } from './world.ts'

const hourMs = 3_600_000

/** `order` has the running nodes in a random order. Resolves with a description. */
type Fault = (world: World, order: [Node, ...Node[]], lastsMs: number) => string | Promise<string>

function some({ random }: World, order: readonly Node[]): string[] {
  return order.slice(0, 1 + random.below(order.length)).map(({ id }) => id)
}

/** Calls `step` until the faults end. It returns the time until its next call. */
function repeat(world: World, step: () => number): void {
  let isOver = false
  const run = (): void => {
    if (!isOver) world.network.after(step(), run)
  }
  world.repairs.push(() => {
    isOver = true
  })
  run()
}

/** Ends agents as SIGTERM does. Those that take too long are killed. */
async function stop(world: World, ids: readonly string[], keepTasks: boolean): Promise<void> {
  for (const id of ids) world.agents.tell(id, { type: 'leave-requested', keepTasks })
  for (let i = 0; i < 60 && ids.some((id) => world.node(id)); i++) await world.advance(1000)
  for (const id of ids) world.agents.kill(id)
}

/** With a short retention the cluster would soon remove a drained node, and S14 does not cover its writes then. */
async function takeOutOfUse(
  world: World,
  { request }: Node,
  ids: readonly string[],
): Promise<void> {
  const isDrain = world.config.memberRetentionMs === undefined && world.random.chance(1, 2)
  const command = isDrain
    ? ({ type: 'drain-node', draining: true } as const)
    : ({ type: 'cordon-node', cordoned: true } as const)
  for (const member of ids) {
    world.spawn(request({ ...command, member, copies: null }))
    world.drained.add(member)
    world.count(`shutdowns after ${command.type}`)
  }
  await world.advance(2000)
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
  flap(world, [{ id }, ...others]) {
    let isCut = false
    repeat(world, () => {
      isCut = !isCut
      for (const other of others) world.network[isCut ? 'cut' : 'heal'](id, other.id)
      return 500 + world.random.below(20_000)
    })
    return id
  },
  deafen({ random, oneWayCuts }, [{ id }, ...others]) {
    const isDeaf = random.chance(1, 2)
    for (const other of others) oneWayCuts.add(isDeaf ? `${other.id} ${id}` : `${id} ${other.id}`)
    return `${id} ${isDeaf ? 'hears nobody' : 'is not heard'}`
  },
  slow(world, [{ id }]) {
    repeat(world, () => {
      const [node, delayMs] = [world.node(id), 50 + world.random.below(2000)]
      if (node?.isFrozen === false) world.network.after(delayMs, node.freeze())
      return 2 * delayMs
    })
    return id
  },
  async 'restart-agent'(world, order) {
    const struck = some(world, order)
    await stop(world, struck, true)
    return struck.join()
  },
  /** In most cases they return behind a network partition, where the others still take them for stopped. */
  async 'stop-agent'(world, order) {
    // Nodes that look retired matter most if they are enough to acknowledge writes.
    const looksRetired = order.length > 2 && world.random.chance(1, 2)
    const struck = looksRetired ? order.slice(1).map(({ id }) => id) : some(world, order)
    if (looksRetired) await takeOutOfUse(world, order[0], struck)
    await stop(world, struck, false)
    if (!looksRetired && world.random.chance(1, 2)) return struck.join()
    world.network.partition(
      struck,
      [...world.machines.keys()].filter((id) => !struck.includes(id)),
    )
    for (const id of struck) world.start(id)
    return `${struck.join()}, which start again in a partition`
  },
  /** All machines are suspended. */
  async 'skip-time'(world, order) {
    const minutes = world.random.pick([2, 20, 120])!
    const resumes = order.map((node) => node.freeze())
    await world.advance(minutes * 60_000)
    for (const resume of resumes) resume()
    return `${minutes} min`
  },
  'roll-back-disk'(world, [{ machine }], lastsMs) {
    if (world.hasLostMachine) return 'none'
    world.hasLostMachine = true
    world.network.after(lastsMs, world.copyDisk(machine))
    return machine.id
  },
  drain(world, [{ id: member, request }]) {
    world.spawn(request({ type: 'drain-node', member, draining: true, copies: null }))
    world.drained.add(member)
    return member
  },
  /** In most cases they join a lone node behind a network partition, so the others do not know of them. */
  'add-member'(world, [{ id }]) {
    if (world.random.chance(1, 4)) return world.addMachine(id)
    world.network.partition(
      [id],
      [...world.machines.keys()].filter((other) => other !== id),
    )
    world.count('joins behind a partition')
    const added = Array.from({ length: 1 + world.random.below(3) }, () => world.addMachine(id))
    return `${added.join()}, which join ${id} in a partition`
  },
  'change-address'(world, [node]) {
    node.describe({ host: `host-${world.nextNumber()}` })
    return node.id
  },
  'fail-starts'({ agents }) {
    agents.startRefusal = { code: 'start-failed', detail: 'the runtime fails' }
    return 'all'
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
  for (const repair of world.repairs.splice(0)) repair()
  agents.startRefusal = undefined
  world.oneWayCuts.clear()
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
