/** Shares of GPUs and devices in whole clusters: stewards fill them, wait for them, and make room for urgent jobs. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Command } from '../../protocol/contract/request.ts'
import { watchStarts } from '../../sim/checker/starts.ts'
import { Simulator } from '../../sim/simulator/simulator.ts'
import { startWarm } from '../../sim/simulator/warm-start.ts'

const devices = suite('sim/devices')
const second = 1_000_000

/** Four machines with two GPUs and two FPGAs each, and more CPU and memory than is asked for. */
function cluster() {
  const capacity = () => ({ cpu: 64_000, memory: 65_536, disk: 0, gpu: 2, devices: { fpga: 2 } })
  const simulator = new Simulator({ seed: 1, members: 4, capacity })
  const violations: string[] = []
  watchStarts(simulator, violations)
  startWarm(simulator)
  simulator.run(5 * second)
  const ask = (command: Command) => {
    simulator.machines[0]!.request(command, (reply) => assert.ok(reply.ok))
    simulator.run(5 * second)
    assert.equal(violations, [])
  }
  const submit = (id: string, count: number, resources: object, priority = 50) => {
    const tasks = [{ name: 'main', process: { command: ['sleep', '1000'] }, resources }]
    const spec = { id, type: 'batch', count, priority, tasks }
    ask({ type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: null })
  }
  const running = (...jobs: string[]) =>
    jobs.map((job) => simulator.metrics.runningOfJob.get(job) ?? 0)
  return { ask, submit, running }
}

devices('jobs take all that fits and no more, and get what comes free at once', () => {
  const { ask, submit, running } = cluster()
  submit('large', 9, { gpuShare: 600 })
  submit('small', 17, { gpuShare: 200 })
  submit('whole', 8, { gpu: 1 })
  submit('first', 8, { cpu: 0, memory: 0, devices: { fpga: 1 } })
  submit('second', 1, { devices: { fpga: 2 } })
  assert.equal(running('large', 'small', 'whole', 'first', 'second'), [8, 16, 0, 8, 0])
  for (const job of ['whole', 'first'])
    ask({ type: 'delete-job', job, ifMatch: null, copies: null })
  assert.equal(running('second'), [1])
})

devices('an urgent job stops only those that have its device, or a share of one GPU', () => {
  const { ask, submit, running } = cluster()
  ask({ type: 'set-preemption', isOn: true, copies: null })
  submit('shares', 16, { gpuShare: 500 }, 10)
  submit('fpgas', 8, { devices: { fpga: 1 } }, 10)
  submit('others', 40, {}, 10)
  submit('whole', 1, { gpu: 1 }, 90)
  submit('both', 1, { devices: { fpga: 2 } }, 90)
  assert.equal(running('whole', 'both', 'shares', 'fpgas', 'others'), [1, 1, 14, 6, 40])
})

devices.run()
