/** Draws one history of quorum reads and writes under partitions, kills, freezes, clock jumps and voter changes. */
import type { MemberId } from '../../../protocol/base/id.ts'
import { Random } from '../../../protocol/base/random.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import type { Agents } from './agents.ts'
import { absent, type Operation, Registers, type Versioned } from './registers.ts'

const keys = ['x', 'y']
const clients = 4
const rounds = 6
const recoveryMs = 120_000

export interface History {
  readonly operations: readonly Operation[]
  /** The names of the faults, in their order. */
  readonly faults: readonly string[]
  /** How many voter lists were chosen. */
  readonly generations: number
  /** Quorum writes never lose a merge, so none may be reported. */
  readonly conflicts: number
  /** Whether every key could be read at every running agent after the faults had ended. */
  readonly hasRecovered: boolean
}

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
  freeze: (agents, [member], _random, lastsMs) => agents.sleep(member!, lastsMs),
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
  leave(agents, [member], _random, lastsMs) {
    agents.tell(member!, { type: 'leave-requested', keepTasks: false })
    agents.advance(lastsMs)
  },
}

export function drawHistory(seed: number): History {
  const random = new Random(seed)
  const registers = new Registers({ seed, random, startMs: 1_700_000_000_000 })
  const { agents } = registers
  for (let i = 0, count = 3 + random.below(3); i < count; i++) agents.start(`n${i}`)
  agents.advance(10_000)
  const stopClients = startClients(registers, random)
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
  stopClients()
  const hasRecovered = recovers(registers)
  const view = agents.core(agents.network.running()[0]!).view()
  const lists = [...view.records()].flatMap(({ key, body }) =>
    kinds.voters.isKindOf(key) ? (kinds.voters.read(body) ?? []) : [],
  )
  const generations = Math.max(0, ...lists.map(({ generation }) => generation ?? 0))
  return {
    operations: registers.history,
    faults: drawn,
    generations,
    conflicts: view.conflicts().length,
    hasRecovered,
  }
}

function repair(agents: Agents): void {
  agents.network.healAll()
  for (const member of agents.members()) if (!agents.network.isRunning(member)) agents.start(member)
}

/** Returns the function that stops them. A client does not wait for an answer, which a killed agent never gives. */
function startClients(registers: Registers, random: Random): () => void {
  const { network } = registers.agents
  const seen = new Map<string, Versioned>()
  let isStopped = false
  const then = ({ client, member, key, op, result, value, version }: Operation): void => {
    if (result !== 'ok') return
    seen.set(key, { value, version })
    // A write that follows soon at the same agent skips the prepare phase. One that follows at once overtakes gossip.
    if (op === 'read' || random.chance(1, 4)) return
    const delayMs = random.chance(1, 2) ? 0 : random.below(100)
    network.afterInLife(member, delayMs, () => send(client, member, key))
  }
  const act = (client: number): void => {
    if (isStopped) return
    network.after(1 + random.below(1200), () => act(client))
    const member = random.pick(network.running())
    if (member !== undefined) send(client, member, random.pick(keys)!)
  }
  const send = (client: number, member: MemberId, key: string): void => {
    const call = { client, member, key, then }
    const last = seen.get(call.key) ?? absent
    const value = `v${registers.history.length}`
    const percent = random.below(100)
    if (percent < 35) registers.read(call)
    else if (percent < 50) registers.write(call, value)
    else registers.write(call, percent < 55 && last.value !== '' ? '' : value, last)
  }
  for (let client = 1; client <= clients; client++) act(client)
  return () => {
    isStopped = true
  }
}

function recovers(registers: Registers): boolean {
  const { agents } = registers
  const endsAt = agents.now + recoveryMs
  while (agents.now < endsAt) {
    repair(agents)
    const reads = agents
      .members()
      .flatMap((member) => keys.map((key) => registers.read({ member, key })))
    if (agents.network.until(() => reads.every(({ result }) => result === 'ok'), 5000)) return true
  }
  return false
}
