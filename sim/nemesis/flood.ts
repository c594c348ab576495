/**
 * Floods a machine with nonsense, to check S6: bytes that nobody can decode, from strangers and from members, and
 * forged broadcasts that say a member has died. The machine must drop and count each of them, and take nobody for dead.
 */
import type { Event } from '../../protocol/contract/event.ts'
import type { Machine } from '../machine/machine.ts'
import type { Scene } from './strike.ts'

/** The flood comes in waves. More of them would cost more events and change nothing for the core. */
const wavesPerSecond = 10
/** Higher than any number of a real member. */
const forgedIncarnation = 1_000_000
const forgedSequence = 2 ** 45

/** Starts the flood. Returns a function that ends it and tells how many messages the machine has dropped. */
export function floodMachine(scene: Scene, machine: Machine, perSecond: number): () => number {
  let isOver = false
  let sent = 0
  /** An agent counts nothing until its first write to the disk has succeeded. */
  let countable = 0
  const { life } = machine
  const before = rejectedBy(machine)
  const perWave = Math.max(1, Math.floor(perSecond / wavesPerSecond))
  const wave = () => {
    if (isOver || !machine.isUp) return
    for (let i = 0; i < perWave; i++) {
      const isForged = scene.simulator.machines.length > 1 && scene.random.chance(1, 2)
      machine.receive(isForged ? forgery(scene, machine) : garbage(scene, machine))
      sent++
      if (hasBegun(machine)) countable++
    }
    scene.after(Math.floor(1_000_000 / wavesPerSecond), wave)
  }
  wave()
  return () => {
    isOver = true
    // The agent could not write to its disk since its start. It keeps what comes until it can begin, and drops it then.
    // So does one that is frozen.
    if (machine.isUp && (machine.isFrozen || !hasBegun(machine))) return sent
    const dropped = Math.max(0, rejectedBy(machine) - before)
    // If the agent has restarted, it counts from zero.
    if (machine.isUp && machine.life === life && dropped < countable)
      scene.complain(`S6: ${machine.name} counted ${dropped} of ${countable} nonsensical messages`)
    return dropped
  }
}

function garbage({ random, simulator }: Scene, machine: Machine): Event {
  const from = random.chance(1, 2)
    ? `stranger-${random.hex(6)}`
    : (random.pick(simulator.machines)?.id ?? machine.id)
  return { type: 'message-refused', from, reason: 'malformed', detail: random.hex(8) }
}

/** A broadcast about a death which its alleged author never signed. */
function forgery({ random, simulator }: Scene, machine: Machine): Event {
  const another = () => {
    const step = 1 + random.below(Math.max(1, simulator.machines.length - 1))
    return simulator.machines[(machine.index + step) % simulator.machines.length]!.id
  }
  const [author, victim] = [another(), another()]
  const broadcast = {
    author,
    sequence: forgedSequence + random.below(1000),
    updates: [{ member: victim, incarnation: forgedIncarnation, state: 'down' as const }],
    records: [],
    signature: Uint8Array.from({ length: 8 }, () => random.below(256)),
  }
  return { type: 'broadcast-received', broadcast }
}

function hasBegun(machine: Machine): boolean {
  return machine.core.view().memberState(machine.id) !== undefined
}

function rejectedBy(machine: Machine): number {
  if (!machine.isUp) return 0
  const { rejections } = machine.core.view().counts()
  return Object.values(rejections).reduce((sum, count) => sum + count, 0)
}
