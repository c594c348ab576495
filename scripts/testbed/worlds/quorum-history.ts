/** Draws one history of quorum reads and writes under partitions, kills, freezes, clock jumps and voter changes. */
import type { MemberId } from '../../../protocol/base/id.ts'
import { Random } from '../../../protocol/base/random.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { injectFaults, repair } from './random-faults.ts'
import { absent, type Operation, Registers, type Versioned } from './registers.ts'

const keys = ['x', 'y']
const clients = 4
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

export function drawHistory(seed: number): History {
  const random = new Random(seed)
  const registers = new Registers({ seed, random, startMs: 1_700_000_000_000 })
  const { agents } = registers
  for (let i = 0, count = 3 + random.below(3); i < count; i++) agents.start(`n${i}`)
  agents.advance(10_000)
  const stopClients = startClients(registers, random)
  const drawn = injectFaults(agents, random)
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
