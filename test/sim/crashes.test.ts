/**
 * The promises after a crash at a persist, and after a journal has lost entries. `EVERY_CRASH=1` tries each way to
 * crash at each persist. Otherwise each way is tried at a few.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { salvaged } from '../../node/cluster/storage/salvage.ts'
import { Random } from '../../protocol/base/random.ts'
import { check } from '../../protocol/base/schema.ts'
import type { StoreWrite } from '../../protocol/contract/effect.ts'
import { toySeal } from '../../sim/base/seal.ts'
import { divergences, isConverged } from '../../sim/checker/convergence.ts'
import { undoneWrites } from '../../sim/checker/durability.ts'
import { crashAt, crashes, crashPoints } from '../../sim/fuzz/crash-points.ts'
import type { Machine } from '../../sim/machine/machine.ts'
import { boot, Run } from '../../sim/scenario/run.ts'
import { scenarioSchema } from '../../sim/scenario/shape.ts'
import { Simulator } from '../../sim/simulator/simulator.ts'
import { Workload } from '../../sim/workload/workload.ts'
import { seedsOf } from '../protocol/worlds/seeds.ts'

const crash = suite('sim/crashes')
const second = 1_000_000

const checked = check(scenarioSchema, {
  name: 'crashes',
  about: 'The life of some jobs, from the first start of the cluster on.',
  members: { count: 3 },
  workload: [
    { load: 'jobs', at: '1s', jobs: 2, count: '1..2' },
    // An edit draws a new job that is not strict, so it comes before the strict ones.
    { load: 'edit', at: '3s', share: '50%' },
    { load: 'jobs', at: '4s', jobs: 1, count: '1..1', singleton: true },
    { load: 'jobs', at: '5s', jobs: 1, count: '1..1', onLost: 'copy' },
    { load: 'jobs', at: '6s', jobs: 1, count: '1..1', type: 'batch' },
    { load: 'scale', at: '10s', share: '50%', times: 2 },
    { load: 'delete', at: '18s', share: '50%' },
  ],
  durations: { safety: '22s', liveness: '240s' },
  idleKnobs: 'tell',
})
assert.ok(checked.ok, JSON.stringify(checked))
const shape = checked.value

for (const seed of seedsOf(1, 1))
  crash(`seed ${seed}: no crash at a persist breaks a promise`, () => {
    const scenario = { ...shape, seed }
    const points = crashPoints(scenario)
    assert.ok(points.length > 50)
    const all = points.flatMap((point) => crashes.map((how) => ({ point, how })))
    // The stride has no factor in common with the number of ways, so all of them have their turn.
    const tried = process.env.EVERY_CRASH ? all : all.filter((_, i) => i % 151 === 0)
    const broken = tried.flatMap(({ point, how }) =>
      crashAt(scenario, point, how).map(
        (text) => `${JSON.stringify({ ...point, ...how })}: ${text}`,
      ),
    )
    assert.is(broken.length, 0, broken.join('\n'))
    if (tried === all) process.stdout.write(`${points.length} points, ${all.length} crashes\n`)
  })

/** Starts the agent with what a new journal takes over of these entries. */
function startWith(simulator: Simulator, machine: Machine, found: readonly StoreWrite[]): void {
  const { tombstoneTtlMs } = simulator.config
  const salvager = {
    self: machine.id,
    seal: toySeal(machine.id),
    now: machine.clockMs,
    tombstoneTtlMs,
  }
  machine.disk.destroy()
  machine.disk.hold(salvaged(found, salvager))
  machine.start(simulator.up())
}

for (const seed of seedsOf(2, 2))
  crash(`seed ${seed}: the others bring back what a journal has lost`, () => {
    const run = new Run({ ...shape, seed })
    for (const _ of run.steps());
    const { simulator } = run
    const random = new Random(seed)
    const machine = random.pick(simulator.machines)!
    if (seed % 2 === 0) machine.killAgent()
    else machine.powerOff()
    const found = machine.disk.journal().filter(() => random.chance(seed % 6, 6))
    startWith(simulator, machine, found)
    simulator.run(90 * second)
    simulator.runUntil(() => isConverged(simulator), 150 * second)
    const undone = undoneWrites(simulator, run.workload.ledger)
    assert.equal([...run.violations, ...divergences(simulator), ...undone], [])
  })

crash(
  'a job whose removal was lost does not come back, though all have forgotten its deletion',
  () => {
    const config = { tombstoneTtlMs: 60_000 }
    const simulator = new Simulator({ seed: 1, members: 3, config, ownMaps: true })
    boot(simulator, [])
    const machine = simulator.machines[0]!
    const workload = new Workload(simulator, new Random(1))
    for (const job of ['goes', 'stays']) workload.submit(machine, job, { count: 1 })
    simulator.run(5 * second)
    const ofGoes = () => machine.disk.journal().filter(({ key }) => /\/goes[/#]/.test(key))
    const removed = ofGoes()
    machine.request({ type: 'delete-job', job: 'goes', ifMatch: null, copies: null }, () => {})
    const isForgotten = simulator.runUntil(() => ofGoes().length === 0, 600 * second, 10 * second)
    assert.ok(isForgotten)
    machine.killAgent()
    startWith(simulator, machine, [...machine.disk.journal(), ...removed])
    simulator.run(30 * second)
    assert.equal(divergences(simulator), [])
    assert.equal(
      machine.core
        .view()
        .jobs()
        .map(({ id }) => id),
      ['stays'],
    )
  },
)

crash.run()
