/** S13: at rest no block belongs to two nodes, also after nodes have joined on both sides of a network partition. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { check } from '../../protocol/base/schema.ts'
import { MeshRecords } from '../../protocol/placement/state/mesh.ts'
import { Run } from '../../sim/scenario/run.ts'
import { scenarioSchema } from '../../sim/scenario/shape.ts'

const mesh = suite('sim/mesh')

const jobs = { ports: '100%', ownAddress: true, count: 6, cpu: 100 }
const shape = {
  name: 'mesh-claims',
  about:
    'Four nodes join a cluster of four in a network partition, and the range has eight blocks.',
  members: { count: 4 },
  start: 'warm',
  workload: [
    { load: 'mesh', at: '1s', cidr: '10.200.0.0/21' },
    { load: 'jobs', at: '25s', jobs: 4, ...jobs },
  ],
  faults: [
    { fault: 'cut', at: '8s', target: { members: ['n0', 'n1'] }, for: '30s' },
    { fault: 'add-members', at: '12s', count: 4, besideSeed: true },
  ],
  durations: { safety: '40s', liveness: '90s' },
  promises: ['S1', 'S2', 'S3', 'S4', 'S9', 'S13'],
}

function run(seed: number): Run {
  const scenario = check(scenarioSchema, shape)
  assert.ok(scenario.ok, JSON.stringify(scenario))
  const done = new Run({ ...scenario.value, seed })
  for (const _ of done.steps());
  return done
}

const seeds = [1, 2, 3]

mesh('claims collide while they are in use, and the cluster comes to rest', () => {
  const runs = seeds.map(run)
  for (const { violations } of runs) assert.equal(violations, [])
  assert.ok(runs.some(({ tunnels }) => tunnels!.counts.lostInUse > 0))
  assert.ok(runs.every((each) => each.mesh!.addressed > 0))
})

mesh('the checker finds shared blocks and addresses in a mutant without the conflict rule', () => {
  const { prototype } = MeshRecords
  const { noteClaim, blockOf } = prototype
  const claims = new WeakMap<MeshRecords, Map<string, string | undefined>>()
  prototype.noteClaim = function (member, before, claim) {
    claims.set(this, (claims.get(this) ?? new Map()).set(member, claim?.cidr))
    return noteClaim.call(this, member, before, claim)
  }
  // Each member holds what it claims.
  prototype.blockOf = function (member) {
    return claims.get(this)?.get(member)
  }
  try {
    const found = seeds.flatMap((seed) => run(seed).violations).join('\n')
    assert.match(found, /^S13: [\d.]+\/24 belongs to n\d,n\d/m)
    assert.match(found, /^S13: [\d.]+ belongs to /m)
  } finally {
    Object.assign(prototype, { noteClaim, blockOf })
  }
})

mesh.run()
