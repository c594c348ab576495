/** What the plan of a change says is what happens, as long as nothing else changes in the cluster. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../protocol/base/random.ts'
import type { PlanView } from '../../protocol/contract/plan.ts'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'

const plans = suite('the plan of a change')
const second = 1000
const minute = 60 * second

const names = ['a', 'b', 'c', 'd', 'e']

/** Any job on these nodes. */
function anyJob(random: Random, type: string): object {
  const pick = <T>(...of: T[]): T => of[random.below(of.length)]!
  const constraint = (operator: string, value?: string) => ({
    attribute: 'node.name',
    operator,
    ...(value !== undefined && { value }),
  })
  return {
    id: 'web',
    type,
    count: pick(0, 1, 2, 3, 4),
    priority: pick(50, 60),
    constraints: pick([], [], [constraint('!=', pick(...names))], [constraint('unique')]),
    update: { parallel: pick(1, 1, 2), order: pick('start-first', 'stop-first') },
    tasks: [
      {
        name: 'main',
        process: { command: ['sleep', pick('1000', '2000')] },
        resources: { cpu: pick(100, 100, 1500) },
      },
    ],
  }
}

/** By slot, or by node for a system job: which instance is where. */
function instancesIn(agents: Agents): string[] {
  const all = agents.core('b').view().allocations({ job: 'web' })
  return all
    .filter(({ state }) => state === 'running')
    .map(({ member, body }) => `${body.slot}@${member} ${body.id}`)
    .sort()
}

function expectedOf(plan: PlanView, before: readonly string[]): string[] {
  return plan.slots
    .flatMap(({ slot, action, from, to, waitsFor }) => {
      const held = before.find((each) => each.startsWith(`${slot}@${from} `)) ?? []
      if (action === 'keep' || (action === 'replace' && waitsFor !== undefined)) return held
      if (action === 'stop' || waitsFor !== undefined) return []
      return `${slot}@${to} new`
    })
    .sort()
}

plans('a random edit on a quiet cluster', () => {
  for (let seed = 1; seed <= 30; seed++) {
    const random = new Random(seed)
    const agents = new Agents({ seed })
    for (const name of names) agents.start(name, { cpu: 2000 + 1000 * random.below(3) })
    agents.advance(5 * second)
    const type = random.below(5) === 0 ? 'system' : 'service'
    const jobs = [anyJob(random, type), anyJob(random, type)]
    agents.submit('a', jobs[0] as { [field: string]: unknown })
    agents.advance(2 * minute)
    const before = instancesIn(agents)
    const plan = agents.core('c').view().plan(jobs[1], null)
    assert.ok(!('problem' in plan))
    agents.submit('a', jobs[1] as { [field: string]: unknown })
    agents.advance(3 * minute)
    const after = instancesIn(agents).map((each) =>
      before.includes(each) ? each : each.replace(/ .*/, ' new'),
    )
    const about = `seed ${seed}: ${JSON.stringify(jobs)}\n${JSON.stringify(plan)}`
    assert.equal(after.sort(), expectedOf(plan as PlanView, before), about)
  }
})

plans.run()
