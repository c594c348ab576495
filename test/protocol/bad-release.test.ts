/**
 * A version that goes bad in the middle of its roll-out, while the job's steward and one more node lose their power.
 * The number of healthy slots falls by no more than what these two nodes had, and the version is reverted.
 * `STARLING_TEST_SEEDS=1..200` runs more histories, `STARLING_TEST_INSTANCES=50` larger ones.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../protocol/base/random.ts'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'
import { seedsOf } from './worlds/seeds.ts'

const releases = suite('protocol bad releases')
const second = 1000
const sampleMs = 50
const count = Number(process.env.STARLING_TEST_INSTANCES ?? 12)
const members = ['a', 'b', 'c', 'd', 'e', 'f']

function submission(command: readonly string[], parallel: number) {
  const tasks = [{ name: 'main', process: { command }, resources: { cpu: 100 } }]
  return { id: 'web', count, update: { parallel, minHealthyTime: '1s' }, tasks }
}

function sampled(ms: number): number {
  return ms - (ms % sampleMs)
}

for (const seed of seedsOf(1, 4))
  releases(`seed ${seed}`, () => {
    const random = new Random(seed)
    const agents = new Agents({ seed })
    for (const member of members) agents.start(member)
    agents.advance(5 * second)
    const parallel = 1 + random.below(4)
    agents.submit('a', submission(['sleep', '1000'], parallel))
    agents.advance(55 * second)
    const steward = agents.core('a').view().why('web')!.steward!
    const other = random.pick(members.filter((each) => each !== steward))!
    const watcher = members.find((each) => each !== steward && each !== other)!
    const job = () => agents.core(watcher).view().job('web')!
    assert.is(job().healthy, count)
    // Some of the slots have the new version by then. The next ones get one that fails.
    const rolloutMs = Math.floor(count / parallel) * second
    const badAfterMs = sampled(Math.floor(rolloutMs / 4) + random.below(Math.ceil(rolloutMs / 2)))
    const spoilsMs = 60 * second + badAfterMs
    agents.submit(watcher, submission(['spoil', String(spoilsMs), '7'], parallel))
    let lost = 0
    for (let ms = 0; ms < 180 * second; ms += sampleMs) {
      if (ms === badAfterMs) {
        const on = agents.tasks().filter((task) => [steward, other].includes(task.split('@')[1]!))
        lost = new Set(on.map((task) => task.split('@')[0])).size
        agents.powerOff(steward)
        agents.powerOff(other)
      }
      agents.advance(sampleMs)
      const { healthy } = job()
      assert.ok(healthy >= count - lost, `${healthy} healthy after ${ms} ms, ${lost} were lost`)
    }
    assert.is(job().deployment!.state, 'reverted')
    assert.is(job().healthy, count)
    assert.equal(new Set(agents.running('web')), new Set(['sleep 1000']))
  })

for (const seed of seedsOf(1, 4))
  releases(`seed ${seed}: a version that is never ready fails at its deadline`, () => {
    const random = new Random(seed)
    const agents = new Agents({ seed })
    for (const member of members) agents.start(member)
    agents.advance(5 * second)
    const good = { ...submission(['sleep', '1000'], 1), count: 1 }
    agents.submit('a', good)
    agents.advance(60 * second)
    const steward = agents.core('a').view().why('web')!.steward!
    const watcher = members.find((each) => each !== steward)!
    const view = () => agents.core(watcher).view()
    const checks = [{ type: 'command', command: ['false'], for: 'readiness' }]
    const tasks = [{ ...good.tasks[0], checks }]
    agents.submit(watcher, { ...good, tasks, update: { readyDeadline: '20s' } })
    agents.advance(2 * second)
    const all = view().allocations({ job: 'web' })
    const { member, body } = all.find((each) => !each.body.healthy)!
    const report = { allocation: body.id, task: 'main', check: 0, passing: null, output: 'no' }
    agents.tell(member, { type: 'check-reported', ...report })
    const faultMs = second + random.below(5 * second)
    agents.advance(faultMs)
    if (all.every((each) => each.member !== steward)) agents.powerOff(steward)
    agents.advance(17 * second - faultMs)
    assert.is(view().job('web')!.deployment!.state, 'running')
    agents.advance(10 * second)
    const { deployment, healthy } = view().job('web')!
    assert.equal(
      [deployment.state, deployment.cause.code, healthy],
      ['reverted', 'ready-deadline', 1],
    )
  })

releases.run()
