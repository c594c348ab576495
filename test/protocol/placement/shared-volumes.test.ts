/** Instances that share a volume all have the same one, and it stays for as long as one of them uses it. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../../protocol/base/random.ts'
import type { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { seedsOf } from '../worlds/seeds.ts'
import { database, members, second, someone, start } from './volume-cluster.ts'

const shared = suite('protocol/placement/shared-volumes')

function sharing(id: string, version: number, count: number) {
  return { ...database(version, count), id, volumes: [{ name: 'data', size: 100, sharedAs: 'db' }] }
}

/** The volume of each task that runs, with its member. */
function usedVolumes(agents: Agents): string[] {
  const started = new Map(agents.starts.map((each) => [each.allocation, each.volumes[0]]))
  return agents.tasks((allocation) => String(started.get(allocation)))
}

function volumesIn(agents: Agents) {
  return agents.core(someone(agents)).view().volumes()
}

shared('others wait for the owner, join it without its restart, and keep the volume in use', () => {
  const agents = start()
  agents.submit('b', sharing('web', 1, 3))
  agents.advance(20 * second)
  assert.equal([usedVolumes(agents), volumesIn(agents)], [[], []])
  agents.submit('a', database(1, 1))
  agents.advance(10 * second)
  const [{ id, member }] = volumesIn(agents) as [ReturnType<typeof volumesIn>[0]]
  assert.equal(usedVolumes(agents), Array(4).fill(`${id}@${member}`))
  assert.is(agents.starts.length, 4)
  agents.submit('a', database(2, 1))
  agents.advance(20 * second)
  assert.equal([usedVolumes(agents), agents.starts.length], [Array(4).fill(`${id}@${member}`), 5])
  agents.ask('a', { type: 'delete-job', job: 'db', ifMatch: null, copies: null })
  agents.advance(20 * second)
  const deletion = {
    type: 'delete-volume',
    member,
    volume: id,
    isForced: false,
    copies: null,
  } as const
  const view = () => agents.core('a').view()
  assert.is(view().foresee(deletion)?.code, 'exists')
  const to = members.find((each) => each !== member)!
  assert.is(
    view().foresee({ type: 'move-volume', member, volume: id, to, copies: null })?.code,
    'exists',
  )
  agents.ask('a', { type: 'delete-job', job: 'web', ifMatch: null, copies: null })
  agents.advance(20 * second)
  assert.equal(
    volumesIn(agents).map(({ state }) => state),
    ['free'],
  )
})

for (const seed of seedsOf(1, 4))
  shared(
    `all instances have the first volume through edits and power failures, seed ${seed}`,
    () => {
      const random = new Random(seed)
      const agents = start(seed)
      agents.submit('a', sharing('db', 0, 2))
      agents.submit('b', sharing('web', 0, 2))
      agents.advance(20 * second)
      const [first] = usedVolumes(agents)
      for (let i = 1; i < 30; i++) {
        const member = random.pick(members)!
        if (!agents.network.isRunning(member)) agents.start(member, { disk: 1000 })
        else if (random.chance(1, 3) && agents.network.running().length > 2) agents.powerOff(member)
        else agents.submit(member, sharing(random.pick(['db', 'web'])!, i, random.below(4)))
        for (let step = 0; step < 8; step++) {
          agents.advance(random.below(2000))
          const used = usedVolumes(agents)
          assert.equal(
            used,
            used.map(() => first),
          )
          const [, holder = ''] = first!.split('@')
          if (used.length > 0) assert.is(agents.core(holder).view().volumes()[0]!.state, 'in-use')
        }
      }
      for (const member of members)
        if (!agents.network.isRunning(member)) agents.start(member, { disk: 1000 })
      agents.advance(20 * second)
      for (const id of ['db', 'web']) agents.submit('a', sharing(id, 99, 2))
      agents.advance(240 * second)
      assert.equal([usedVolumes(agents), volumesIn(agents).length], [Array(4).fill(first), 1])
    },
  )

shared('a drain moves a shared volume once its users have stopped', () => {
  const agents = start()
  agents.submit('a', sharing('db', 1, 2))
  agents.advance(20 * second)
  const [{ member }] = volumesIn(agents)
  agents.ask('a', {
    type: 'drain-node',
    member,
    draining: true,
    withVolumes: true,
    copies: null,
  })
  agents.advance(60 * second)
  assert.equal([volumesIn(agents)[0].member, usedVolumes(agents).length], [member, 2])
  agents.submit('a', sharing('db', 1, 0))
  agents.advance(60 * second)
  agents.submit('a', sharing('db', 1, 2))
  agents.advance(20 * second)
  const [moved, ...others] = volumesIn(agents).filter(({ state }) => state !== 'left-behind')
  assert.is.not(moved.member, member)
  assert.equal([others, usedVolumes(agents)], [[], Array(2).fill(`${moved.id}@${moved.member}`)])
})

shared.run()
