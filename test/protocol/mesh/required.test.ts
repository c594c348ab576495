/** Seeded faults around the start of a mesh. A node with `--mesh` must never run an instance outside of it. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../../protocol/base/random.ts'
import { seedsOf } from '../worlds/seeds.ts'
import { MeshCluster, second, service } from './cluster.ts'

const test = suite('a required mesh')
const members = ['a', 'b', 'c']

for (const seed of seedsOf(1, 5))
  test(`seed ${seed}`, () => {
    const random = new Random(seed)
    const requiring = random.sample(members, 1 + random.below(3))
    const nodeOf = (member: string) => (requiring.includes(member) ? { requiresMesh: true } : {})
    const cluster = new MeshCluster(members, { seed, nodeOf })
    const { agents, stuck } = cluster
    const check = () => {
      for (const member of requiring)
        for (const { body } of cluster.view(member).allocations({ member }))
          assert.ok(body.host, `${body.id} is outside the mesh on ${member}`)
    }
    const steps = [
      (at: string) => cluster.submit(service('web'), at),
      (at: string) => cluster.submit(service('all', { type: 'system', count: undefined }), at),
      (at: string) => cluster.set({}, at),
      (at: string) => stuck.add(at),
      (at: string) =>
        agents.network.partition(
          [at],
          members.filter((each) => each !== at),
        ),
      (at: string) => {
        agents.powerOff(at)
        agents.start(at)
      },
    ]
    for (const step of random.shuffle(steps)) {
      step(random.pick(members))
      cluster.advance(second + random.below(10 * second), check)
    }
    stuck.clear()
    agents.network.healAll()
    cluster.advance(40 * second, check)
    assert.ok(cluster.set().ok)
    cluster.advance(40 * second, check)
    assert.equal([cluster.running('web').length, cluster.running('all').length], [3, 3])
  })

test.run()
