/** Shares of GPUs, cores and counted devices: what a node admits, and what others are told. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { check } from '../../../../protocol/base/schema.ts'
import { shownResources } from '../../../../protocol/contract/shown.ts'
import {
  deviceShortage,
  sharedGpuOf,
  withChosenGpu,
} from '../../../../protocol/placement/fit/devices.ts'
import { availabilitySchema } from '../../../../protocol/placement/state/message.ts'
import { jobSchema, slotResources } from '../../../../protocol/records/job/job.ts'
import {
  add,
  noResources,
  type Resources,
  subtract,
  withShare,
} from '../../../../protocol/records/job/resources.ts'
import { Machine, node, spec, task } from '../../worlds/machine.ts'

const devices = suite('devices')
const capacity = { cpu: 4000, memory: 4000, disk: 0, gpu: 2 }

/** Asks one node for a slot of each request. Returns the GPU of its share, `taken`, or why it declines. */
function answersTo(requests: readonly object[]) {
  const machine = new Machine({ node: node({ capacity, devices: { cores: 2, fpga: 1 } }) })
  const jobs = requests.map((resources, i) => spec({ id: `j${i}`, tasks: [task({ resources })] }))
  for (const job of jobs) machine.putJob(job)
  machine.start()
  return jobs.map(({ id }) => {
    const { allocation, reason, availability } = machine.place({ job: id })
    assert.ok(check(availabilitySchema, availability).ok, 'older agents can read the answer')
    return reason ?? sharedGpuOf(machine.body(allocation!).resources) ?? 'taken'
  })
}

const share = (gpuShare: number) => ({ gpuShare })
const cases: [name: string, requests: object[], answers: (string | number)[]][] = [
  ['a share goes to the fullest GPU with room', [500, 700, 300, 500].map(share), [0, 1, 1, 0]],
  [
    'what is left of two GPUs is not one share',
    [600, 600, 600].map(share),
    [0, 1, 'gpu: needs 0.6, 0.4 free'],
  ],
  [
    'a GPU that is split up is no whole one',
    [share(1), { gpu: 2 }, { gpu: 1 }, share(999), share(1)],
    [0, 'gpu: needs 2, 1 free', 'taken', 0, 'gpu: needs 0.001, 0 free'],
  ],
  [
    'devices are counted by kind',
    [{ devices: { fpga: 1 } }, { devices: { fpga: 1 } }, { devices: { constructor: 1 } }],
    [
      'taken',
      'fpga: needs 1, 0 free',
      'constructor: needs 1, 0 free (its agent offers none with --devices)',
    ],
  ],
  [
    'cores count in place of cpu',
    [{ cores: 2, cpu: 1 }, { cores: 1 }, { cpu: 2001 }],
    ['taken', 'cores: needs 1, 0 free', 'cpu: needs 2001, 2000 free'],
  ],
]

for (const [name, requests, answers] of cases)
  devices(name, () => assert.equal(answersTo(requests), answers))

devices('a steward counts each share that it has asked for by itself', () => {
  const need = withShare(noResources, 600)
  const [one, two] = [subtract(capacity, need), subtract(capacity, add(need, need))]
  assert.equal(
    [one, two].map((free) => deviceShortage(need, free, {})),
    [undefined, 'gpu'],
  )
})

devices('no GPU is ever given more than once, and all comes back', async () => {
  const act = fc.oneof(
    fc.integer({ min: 1, max: 999 }),
    fc.constantFrom(1000, 2000, 'end' as const),
  )
  await fc.assert(
    fc.property(fc.array(fc.tuple(act, fc.nat()), { size: 'medium' }), (acts) => {
      const held: Resources[] = []
      let free: Resources = capacity
      for (const [milli, which] of acts) {
        if (milli === 'end') free = held.splice(which % held.length, 1).reduce(add, free)
        else {
          const need = withShare({ ...noResources, gpu: Math.floor(milli / 1000) }, milli % 1000)
          if (need.gpu > free.gpu || deviceShortage(need, free, {}) !== undefined) continue
          held.push(withChosenGpu(need, free))
          free = subtract(free, held.at(-1)!)
        }
        const { gpu, devices: split = {} } = held.reduce(add, noResources)
        assert.ok(gpu + Object.keys(split).length <= capacity.gpu)
        assert.ok(Object.values(split).every((taken) => taken <= 1000))
      }
      assert.equal(held.reduce(add, free), capacity)
    }),
  )
})

devices(
  'the tasks of a slot have one share, and one that runs before them takes their room',
  () => {
    const tasks = [
      task({ name: 'a', resources: { gpuShare: 100, devices: { fpga: 1 } } }),
      task({ name: 'b', resources: { gpuShare: 150, cores: 1 } }),
      task({ name: 'c', role: 'init', resources: { gpuShare: 200, devices: { fpga: 2 } } }),
    ]
    assert.equal(shownResources(slotResources(spec({ tasks }))), {
      ...{ cpu: 1100, memory: 128, disk: 0, gpu: 0.25 },
      devices: { cores: 1, fpga: 2 },
    })
  },
)

devices('what cannot be given is refused', () => {
  const rows: [tasks: object[], message: RegExp][] = [
    [[{ resources: share(600) }, { resources: share(600) }], /must not add up to 1200/],
    [[{ resources: { gpu: 0.25 } }], /write gpuShare: 250/],
    [[{ resources: { gpu: 1, gpuShare: 1 } }], /not both/],
    [[{ resources: { devices: { gpu: 1 } } }], /write gpu there/],
    [[{ resources: { devices: { 'shared-gpu:0': 1 } } }], /not a valid name/],
    [[{ resources: { memory: 64 }, limits: { memory: 32 } }], /at least resources.memory/],
  ]
  for (const [fields, message] of rows) {
    const tasks = fields.map((each, i) => task({ name: `t${i}`, ...each }))
    const checked = check(jobSchema, { id: 'web', tasks })
    assert.match(checked.ok ? 'taken' : checked.issues[0]!.message, message)
  }
})

devices.run()
