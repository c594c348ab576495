/** Whether all members have stopped naming an instance before it gets its stop signal, whatever the reason. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'

const stopping = suite('protocol stopping')
const second = 1000
const members = ['a', 'b', 'c', 'd']
/** How often a client asks for the instances. */
const clientMs = 1000

const web = {
  id: 'web',
  count: 4,
  update: { minHealthyTime: '1s' },
  services: [{ name: 'web', port: 'http' }],
}

function version(number: number) {
  const process = { command: ['sleep', `100${number}`] }
  return { ...web, tasks: [{ name: 'main', process, ports: [{ name: 'http' }] }] }
}

/** The instances that some agent names as healthy. */
function named(agents: Agents): string[] {
  const views = agents.network.running().map((member) => agents.core(member).view())
  const endpoints = views.flatMap((view) => view.service('web')?.endpoints ?? [])
  return endpoints.flatMap((each) => (each.healthy ? [`${each.allocation}@${each.member}`] : []))
}

const reasons: [reason: string, act: (agents: Agents) => void][] = [
  ['a roll-out', (agents) => void agents.submit('a', version(2))],
  [
    'fewer instances',
    (agents) =>
      void agents.ask('a', {
        type: 'scale-job',
        job: 'web',
        count: 1,
        ifMatch: null,
        copies: null,
      }),
  ],
  [
    'an agent that leaves',
    (agents) => agents.tell('d', { type: 'leave-requested', keepTasks: false }),
  ],
]
for (const diskMs of [2, 3000])
  for (const [reason, act] of reasons)
    stopping(`${reason}, with disks that take ${diskMs} ms`, () => {
      const agents = new Agents({ diskMs })
      for (const member of members) agents.start(member)
      agents.advance(20 * second)
      agents.submit('a', version(1))
      agents.advance(60 * second)
      assert.is(new Set(named(agents)).size, 4)
      const lastNamedAt = new Map<string, number>()
      const stopped = new Set<string>()
      act(agents)
      for (let i = 0; i < 1200; i++) {
        for (const allocation of named(agents)) lastNamedAt.set(allocation, agents.now)
        const running = new Set(agents.tasks((allocation) => allocation))
        for (const [allocation, at] of lastNamedAt) {
          if (running.has(allocation) || stopped.has(allocation)) continue
          stopped.add(allocation)
          const forMs = agents.now - at
          assert.ok(forMs >= clientMs, `${allocation} was still named ${forMs} ms before its end`)
        }
        agents.advance(50)
      }
      assert.ok(stopped.size > 0)
    })

stopping.run()
