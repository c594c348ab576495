/** The schedulers that ours is held against do what their papers say, and ours comes near the best of them. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../../protocol/base/random.ts'
import { balancedBestFit, bestFit, central } from '../../../sim/baseline/central.ts'
import { consistentHashing } from '../../../sim/baseline/consistent-hashing.ts'
import { fragmentationGradientDescent } from '../../../sim/baseline/fgd.ts'
import { fragmentation, usualShapes } from '../../../sim/baseline/fragmentation.ts'
import { Machines } from '../../../sim/baseline/machines.ts'
import { mixedMembers, mixedTasks } from '../../../sim/baseline/mixed-load.ts'
import { type MakePacker, pack } from '../../../sim/baseline/packing.ts'
import { StarlingPacker, usualKnobs } from '../../../sim/baseline/starling.ts'
import { gpuCapacityMilli, inflate } from '../../../sim/trace/inflate.ts'
import type { Demand, TraceMember } from '../../../sim/trace/trace.ts'

const packing = suite('sim/baseline packing')

function demand(cpu: number, devices = 0, shareMilli = devices === 0 ? 0 : 1000): Demand {
  return { cpu, memory: 0, devices, shareMilli, models: [] }
}

function member(name: string, cpu: number, devices: number): TraceMember {
  return { name, cpu, memory: 1000, devices, model: devices === 0 ? '' : 'T4' }
}

packing('fragmentation: what a task drawn from the usual ones could not use', () => {
  const shapes = usualShapes([demand(4, 1), demand(4, 1), demand(2, 1, 500), demand(8)])
  const measure = (cpu: number, devices: number[]): number =>
    fragmentation({ cpu, devices: Int32Array.from(devices), model: 'T4' }, shapes)
  const table: [why: string, cpu: number, devices: number[], milli: number][] = [
    ['nothing free', 64, [0, 0], 0],
    ['only the task without GPU', 64, [1000], 250],
    ['half a device: of use to the share alone', 64, [500], 375],
    ['a whole and a half', 64, [1000, 500], 375 + 250],
    ['no CPU for the whole ones', 3, [1000], 750],
    ['no CPU for anyone', 1, [1000, 1000], 2000],
  ]
  for (const [why, cpu, devices, milli] of table) assert.is(measure(cpu, devices), milli, why)
})

packing('a share goes to one device, and several devices are whole ones', () => {
  const machines = new Machines([member('a', 100, 3)])
  const share = machines.take(0, demand(1, 1, 600))
  const small = machines.take(0, demand(1, 1, 400))
  assert.equal([share, small], [[0], [0]], 'packed onto one device')
  machines.take(0, demand(1, 1, 500))
  assert.not(machines.fits(0, demand(1, 2)))
  assert.ok(machines.fits(0, demand(1, 1)))
  assert.throws(() => machines.take(0, demand(1, 2)))
  assert.equal(new Machines([member('a', 100, 3)]).take(0, demand(1, 3)), [0, 1, 2])
})

const schedulers: { readonly [name: string]: MakePacker } = {
  hashing: consistentHashing,
  'best fit': central(bestFit),
  balanced: central(balancedBestFit),
  fgd: (machines) =>
    fragmentationGradientDescent(
      usualShapes([demand(4, 1), demand(1, 1, 300)]),
      new Random(1),
    )(machines),
  starling: (machines) => new StarlingPacker(machines),
  'starling, stale': (machines) => new StarlingPacker(machines, { ...usualKnobs, tellEvery: 8 }),
}

packing(
  'no scheduler overcommits a machine; all that look everywhere place what fits',
  async () => {
    const task = fc.record({
      cpu: fc.integer({ min: 1, max: 60 }),
      memory: fc.nat(600),
      devices: fc.nat(2),
      shareMilli: fc.integer({ min: 1, max: 1000 }),
    })
    const demands = task.map(({ devices, shareMilli, ...rest }): Demand => {
      const milli = devices === 0 ? 0 : devices === 1 ? shareMilli : 1000
      return { ...rest, devices, shareMilli: milli, models: [] }
    })
    const members = [member('a', 100, 0), member('b', 100, 2), member('c', 50, 4)]
    await fc.assert(
      fc.property(fc.array(demands, { maxLength: 40 }), (tasks) => {
        for (const [name, make] of Object.entries(schedulers)) {
          const { machines, refused } = pack(members, tasks, make)
          assert.ok(
            machines.cpu.every((left) => left >= 0) && machines.memory.every((left) => left >= 0),
          )
          assert.ok(machines.share.every((left) => left >= 0 && left <= 1000))
          const first = pack(members, tasks.slice(0, 1), make)
          const fits = tasks.length > 0 && new Machines(members).fits
          if (fits && members.some((_, i) => new Machines(members).fits(i, tasks[0]!)))
            assert.is(first.refused, 0, `${name} refuses what fits`)
          assert.ok(refused <= tasks.length)
        }
      }),
      { numRuns: 30 },
    )
  },
)

packing(
  'mixed sizes: full to 95 % before ours refuses, near the central scheduler, past hashing',
  () => {
    const members = mixedMembers(300)
    const tasks = mixedTasks(members, 1, new Random(3))
    const at = (make: MakePacker): number => pack(members, tasks, make).fullAtFirstRefusal
    const ours = at((machines) => new StarlingPacker(machines))
    const ideal = at(central(balancedBestFit))
    const hashed = at(consistentHashing)
    assert.ok(ours >= 0.95, `${ours}`)
    assert.ok(ours > ideal - 0.02 && ours > hashed + 0.05, `${hashed} < ${ours} ~ ${ideal}`)
  },
)

/** Machines of a kind with and without the CPU that their GPUs need, and the tasks of a GPU cluster. */
function gpuCluster(): { members: TraceMember[]; tasks: Demand[] } {
  const members = Array.from({ length: 90 }, (_, i): TraceMember => {
    const memory = 500_000
    const [cpu, devices] = i % 3 === 0 ? [104_000, 2] : i % 3 === 1 ? [96_000, 8] : [16_000, 2]
    return { name: `m${i}`, cpu, memory, devices, model: 'T4' }
  })
  const kinds: [cpu: number, devices: number, shareMilli: number, times: number][] = [
    [12_000, 1, 1000, 8],
    [6000, 1, 460, 4],
    [4000, 1, 810, 4],
    [8000, 0, 0, 3],
    [88_000, 8, 1000, 1],
  ]
  const tasks = kinds.flatMap(([cpu, devices, shareMilli, times]) =>
    new Array<Demand>(times).fill({ cpu, memory: 4000, devices, shareMilli, models: [] }),
  )
  return { members, tasks }
}

packing(
  'GPUs: ours leaves at most a tenth more unallocated than central FGD, far less than best fit',
  () => {
    const { members, tasks } = gpuCluster()
    const capacity = gpuCapacityMilli(members)
    const shapes = usualShapes(tasks)
    const left = { ours: 0, fgd: 0, balanced: 0 }
    for (const seed of [1, 2, 3]) {
      const load = inflate(tasks, 1.3 * capacity, new Random(seed))
      const of = (make: MakePacker): number => capacity - pack(members, load, make).gpuTakenMilli
      left.ours += of((machines) => new StarlingPacker(machines))
      left.fgd += of(fragmentationGradientDescent(shapes, new Random(seed)))
      left.balanced += of(central(balancedBestFit))
    }
    assert.ok(left.ours <= 1.1 * left.fgd, JSON.stringify(left))
    assert.ok(left.ours < left.balanced, JSON.stringify(left))
  },
)

packing.run()
