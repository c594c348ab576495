/** Whatever happens, no volume has two users, and whoever uses one finds all that was written. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../../protocol/base/random.ts'
import type { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { seedsOf } from '../worlds/seeds.ts'
import { checkUsers, database, members, places, second, start } from './volume-cluster.ts'

const volumes = suite('protocol/placement/volume-users')

for (const [seed, keep] of seedsOf(1, 6).map(
  (seed) => [seed, seed % 3 === 0 ? 'node' : 'slot'] as const,
))
  volumes(`no volume ever has two users, seed ${seed}`, () => {
    const random = new Random(seed)
    const agents = start(seed)
    agents.submit('a', database(1, 3, keep))
    agents.advance(random.below(5) * second)
    for (let i = 0; i < 40; i++) {
      act(agents, random, database(i, 3, keep))
      for (let step = 0; step < 10; step++) {
        agents.advance(random.below(400))
        checkUsers(agents)
      }
    }
    agents.network.healAll()
    for (const member of members) {
      agents.crashAt(member, { write: 0, isDurable: true })
      if (!agents.network.isRunning(member)) agents.start(member)
    }
    agents.submit('a', database(9, 3, keep))
    agents.advance(240 * second)
    checkUsers(agents)
    assert.equal(
      places(agents).map((place) => place[0]),
      ['0', '1', '2'],
    )
  })

function act(agents: Agents, random: Random, job: ReturnType<typeof database>): void {
  const running = agents.network.running()
  const member = random.pick(members)!
  const isRunning = running.includes(member)
  const acts = [
    () => (isRunning && running.length > 1 ? agents.kill(member) : undefined),
    () => (isRunning && running.length > 1 ? agents.powerOff(member) : undefined),
    () => (isRunning ? undefined : agents.start(member)),
    () => (isRunning ? undefined : agents.start(member)),
    () => agents.network.cut(member, random.pick(members)!),
    () => agents.network.healAll(),
    () => moveOne(agents, random),
    () => moveOne(agents, random),
    () => crashSoon(agents, random),
    () => agents.submit(random.pick(running)!, job),
  ]
  random.pick(acts)!()
}

function moveOne(agents: Agents, random: Random): void {
  const running = agents.network.running()
  if (running.length === 0) return
  const asked = random.pick(running)!
  const volume = random.pick(agents.core(asked).view().volumes())
  if (volume === undefined) return
  const { member, id } = volume
  const to = random.pick(members)!
  agents.ask(asked, { type: 'move-volume', member, volume: id, to, copies: null })
}

/** At one of its next writes, before or after that is on the disk. */
function crashSoon(agents: Agents, random: Random): void {
  const running = agents.network.running()
  if (running.length < 3) return
  const write = 1 + random.below(4)
  agents.crashAt(random.pick(running)!, { write, isDurable: random.below(2) === 0 })
}

volumes.run()
