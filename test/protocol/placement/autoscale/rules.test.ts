/** The rules by which readings become counts, and reports find their way. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { boundsAt } from '../../../../protocol/placement/autoscale/bounds.ts'
import { needsOf } from '../../../../protocol/placement/autoscale/needs.ts'
import { firstHop } from '../../../../protocol/placement/autoscale/relay.ts'
import { ScaledJob } from '../../../../protocol/placement/autoscale/scaled-job.ts'

const rules = suite('protocol/placement/autoscale/rules')

/** What it shows, the count, the instances that were measured, their percent, and the least and most that they need. */
const ofCpu: [string, number, number, number, number, number][] = [
  ['twice the target doubles the count', 4, 4, 100, 8, 8],
  ['a tenth more changes nothing', 20, 20, 55, 20, 20],
  ['a tenth less changes nothing', 20, 20, 45, 20, 20],
  ['instances that still start ask for no more', 8, 4, 100, 8, 12],
  ['instances that were not measured are not stopped', 8, 2, 10, 0, 7],
  ['nothing was measured', 5, 0, 0, 0, 5],
  ['the last instance is not kept for it', 1, 1, 30, 0, 0],
]

for (const [name, count, instances, percent, least, most] of ofCpu)
  rules(`cpu: ${name}`, () => {
    const job = { policy: { min: 0, max: 50, cpu: 50 }, count, resources: { cpu: 100, memory: 0 } }
    const [need] = needsOf(job, [{ job: 'web', instances, cpu: 1000 * instances * percent }])
    assert.equal([need!.least, need!.most], [least, most])
  })

rules(
  'memory: the extra instances of a roll-out ask for no more, nor does a job without a request',
  () => {
    const job = {
      policy: { min: 1, max: 9, cpu: 50, memory: 50 },
      count: 2,
      resources: { cpu: 0, memory: 64 },
    }
    const [cpu, memory] = needsOf(job, [{ job: 'web', instances: 4, memory: 200_000 }])
    assert.equal([cpu!.value, cpu!.least, cpu!.most, memory!.least], [undefined, 0, 2, 2])
  },
)

rules('no healthy instance is stopped while one that stays is not healthy', () => {
  const table: [healthy: number[], min: number, count: number][] = [
    [[0, 1, 2, 3], 1, 1],
    [[1, 2, 3], 1, 2],
    [[0, 3], 2, 4],
    [[2], 2, 3],
    [[], 1, 1],
    [[], 0, 1],
    [[1, 2, 3], 0, 0],
  ]
  for (const [healthy, min, count] of table) {
    const policy = { min, max: 4, requests: 1, cooldown: '0s' }
    const job = { policy, count: 4, resources: { cpu: 0, memory: 0 }, healthySlots: () => healthy }
    const scaled = new ScaledJob()
    scaled.look(job, 0, 0)
    assert.is(scaled.look(job, 1000, 1000).count, count, `${healthy} with at least ${min}`)
  }
})

rules('where schedules overlap, the greatest numbers count', () => {
  const schedules = [
    { cron: '0 8 * * *', for: '4h', min: 5 },
    { cron: '0 10 * * *', for: '4h', min: 3, max: 4 },
  ]
  const hour = 3_600_000
  const at = (hours: number) => {
    const { min, max, until } = boundsAt({ min: 1, max: 10, schedules }, hours * hour)
    return [min, max, until! / hour]
  }
  const expected = [
    [1, 10, 8],
    [5, 10, 10],
    [5, 5, 12],
    [3, 4, 14],
    [1, 10, 32],
  ]
  assert.equal([7, 8, 11, 12, 14].map(at), expected)
})

rules('among 1,000 members nobody talks to many more than 2 × √N for reports', () => {
  const present = Array.from({ length: 1000 }, (_, i) => `m${String(i).padStart(4, '0')}`)
  for (const member of [present[0]!, present[517]!, present[980]!, present[999]!]) {
    const hops = present.flatMap((other) => [
      firstHop(present, member, other),
      firstHop(present, other, member),
    ])
    const talkers = present.filter((other) => firstHop(present, other, member) === member)
    assert.ok(new Set([...hops, ...talkers].filter((each) => each !== member)).size <= 72)
  }
})

rules.run()
