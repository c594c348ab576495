/** A simulated cluster with the job `web`. `holders: null` leaves shards off. */
import * as assert from 'uvu/assert'
import { divergences } from '../../sim/checker/convergence.ts'
import { shardFindings } from '../../sim/checker/shards.ts'
import { Simulator } from '../../sim/simulator/simulator.ts'
import { startWarm } from '../../sim/simulator/warm-start.ts'

export const second = 1_000_000
export const tasks = [
  { name: 'main', process: { command: ['x'] }, resources: { cpu: 50, memory: 64 } },
]

export class Cluster extends Simulator {
  isLost = (_from, _to, _message) => false

  constructor({ holders = 2, ...options } = {}) {
    super({ seed: 1, members: 10, encode: true, ...options })
    for (const { id, network, runtime } of this.machines) {
      runtime.failedPpm = 0
      const send = network.send.bind(network)
      network.send = (to, message) => this.isLost(id, to, message) || send(to, message)
    }
    startWarm(this)
    this.run(2 * second)
    if (holders !== null) assert.ok(this.setHolders(holders).ok)
  }

  ask(command) {
    const replies = []
    this.up()[0].request({ copies: null, ...command }, (reply) => replies.push(reply))
    this.run(second)
    return replies[0]
  }

  setHolders(holders) {
    return this.ask({ type: 'set-shard-holders', holders })
  }

  submit(fields = {}, seconds = 20) {
    const spec = { id: 'web', count: 6, tasks, ...fields }
    const reply = this.ask({ type: 'submit-job', spec, mode: 'upsert', ifMatch: null })
    assert.ok(reply.ok, JSON.stringify(reply))
    this.run(seconds * second)
  }

  holders(job = 'web') {
    return this.machinesOf(this.up()[0].core.view().holdersOf(job))
  }

  /** The nodes that have allocations of other nodes. */
  informed() {
    const isInformed = (machine) =>
      allocationsAt(machine).some(({ member }) => member !== machine.id)
    return this.up().filter(isInformed)
  }

  assertAtRest() {
    assert.equal([...divergences(this), ...shardFindings(this)], [])
  }
}

export function allocationsAt({ core }) {
  return core.view().allocations({ job: 'web' })
}

export function tasksOn(machines) {
  return machines.flatMap(({ runtime }) => runtime.running()).length
}
