/** Voters are shut down, destroyed, forgotten and rolled back at random, on both sides of network partitions. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultConfig } from '../../../protocol/base/config.ts'
import { Random } from '../../../protocol/base/random.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { seedsOf } from '../worlds/seeds.ts'

const losses = suite('protocol/placement/voter-losses')
const second = 1000
const { leaseMs } = defaultConfig

function watch(agents, ms, history) {
  for (let left = ms; left > 0; left -= 250) {
    agents.advance(250)
    assert.ok(agents.tasks().length <= 1, `${agents.tasks().join(' ')} after ${history.join(', ')}`)
  }
}

function run(seed) {
  const random = new Random(seed)
  const all = [...'abcdefg'].slice(0, 3 + random.below(5))
  const agents = new Agents({ seed, random, startMs: Date.UTC(2026, 0), isQuiet: true })
  // On a slow network the first attempt of each vote times out.
  if (seed % 4 < 2) Object.assign(agents.network, { latencyMs: 200 })
  const destroyed = []
  const history = []
  const up = () => agents.network.running()
  const off = () => all.filter((member) => !up().includes(member) && !destroyed.includes(member))
  const some = (members, most) => random.sample([...members], 1 + random.below(Math.max(1, most)))
  const forgetAt = (at) => {
    for (const member of destroyed) agents.ask(at, { type: 'forget-node', member, copies: null })
  }
  const steps = {
    partition() {
      const side = some(all, all.length - 1)
      agents.network.healAll()
      agents.network.partition(
        side,
        all.filter((member) => !side.includes(member)),
      )
      return side
    },
    shutDown() {
      const members = up().length > 1 ? some(up(), up().length - 1) : []
      for (const member of members) {
        agents.tell(member, { type: 'leave-requested', keepTasks: false })
        watch(agents, 5 * second, history)
      }
      return members
    },
    start() {
      const members = off()
      for (const member of members) agents.start(member)
      return members
    },
    destroy() {
      const members = up().length > 1 ? some(up(), Math.min(3, up().length - 1)) : []
      for (const member of members) agents.powerOff(member)
      destroyed.push(...members)
      return members
    },
    rollBack() {
      const member = random.pick(up())
      const restore = agents.copyOldDisk(member, (ms) => watch(agents, ms, history))
      agents.powerOff(member)
      restore()
      agents.start(member)
      return [member]
    },
    forget() {
      const members = up()
      for (const member of members) forgetAt(member)
      return members
    },
  }

  for (const member of all) agents.start(member)
  // In one run of three, a network partition comes before the first election.
  const isYoung = seed % 3 === 0
  agents.advance((isYoung ? 3 : 20) * second)
  if (isYoung) history.push(`young partition ${steps.partition().join('')}`)
  for (const at of isYoung ? all : 'a') agents.submit(at, { id: 'one', singleton: true })
  agents.advance(5 * second)
  // The order in which a second quorum is most likely, and then any.
  const names = ['shutDown', 'start', 'partition', 'shutDown', 'start', 'destroy', 'forget']
  if (seed % 2 === 0) names.push('rollBack')
  const drawn = Array.from({ length: 4 }, () => random.pick(Object.keys(steps)))
  for (const name of [...names.filter(() => random.chance(5, 6)), ...drawn]) {
    history.push(`${name} ${steps[name]().join('')}`)
    watch(agents, random.pick([0, 2, 20, 70]) * second, history)
  }
  watch(agents, 16 * leaseMs, history)

  agents.network.healAll()
  steps.start()
  watch(agents, 4 * leaseMs, history)
  forgetAt(up()[0])
  watch(agents, 8 * leaseMs, history)
  assert.is(agents.tasks().length, 1, history.join(', '))
  const voters = all.length - destroyed.length
  for (const member of up()) {
    const quorum = agents.core(member).view().quorum()
    assert.equal([quorum.voters, quorum.reached], [voters, voters], history.join(', '))
    assert.not.ok(agents.journalKeys(member).includes('voter-rolled-back'), history.join(', '))
  }
}

for (const seed of seedsOf(1, 35))
  losses(`seed ${seed}: a singleton never runs twice, and runs at the end`, () => run(seed))

losses.run()
