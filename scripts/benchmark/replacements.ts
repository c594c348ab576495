/** Compares a simulated cluster whose machines were replaced for a year with a new one that has the same jobs. */

import type { Command } from '../../protocol/contract/request.ts'
import type { Machine } from '../../sim/machine/machine.ts'
import { Simulator } from '../../sim/simulator/simulator.ts'
import { startWarm } from '../../sim/simulator/warm-start.ts'
import { journalBytes } from '../day/cluster.ts'
import type { Figure } from './figure.ts'

/** What tells the cluster that a machine is gone. */
export const farewells = ['forget', 'same name', 'nothing'] as const
export type Farewell = (typeof farewells)[number]

export interface Cost {
  /** Of the largest journal. */
  readonly journalBytes: number
  readonly records: number
  /** Of all nodes in ten minutes. */
  readonly messages: number
  readonly messageBytes: number
}

const second = 1_000_000
const hour = 3600 * second
const members = 5
const jobs = 20
/** 1,000 replacements take a year. */
const intervalUs = 8.76 * hour

export class AgingCluster {
  readonly simulator = new Simulator({ seed: 1, members, ownMaps: true, fullCoresOnly: true })

  constructor() {
    startWarm(this.simulator)
    this.simulator.run(10 * second)
    const resources = { cpu: 10, memory: 8 }
    const tasks = [{ name: 'main', process: { command: ['sleep', 'infinity'] }, resources }]
    for (let i = 0; i < jobs; i++) {
      const spec = { id: `web-${i}`, count: 2, tasks }
      this.#request({ type: 'submit-job', mode: 'upsert', ifMatch: null, copies: null, spec })
    }
    this.simulator.run(60 * second)
  }

  /** Powers off the oldest machine and adds a new one, which takes a write and a deletion. */
  replace(farewell: Farewell): void {
    const { simulator } = this
    const old = simulator.up()[0]!
    old.powerOff()
    const seeds = [...simulator.up()]
    const name = farewell === 'same name' ? old.name : undefined
    const machine = simulator.addMachine(undefined, { joins: true, name })
    machine.start([])
    for (const seed of seeds) simulator.links.dialler.join(machine, seed)
    simulator.run(30 * second)
    if (farewell === 'forget') this.#request({ type: 'forget-node', member: old.id, copies: null })
    for (const value of ['x', null])
      this.#request({
        type: 'set-variables',
        changes: { [`v${machine.index}`]: value },
        copies: null,
      })
    this.#skip(intervalUs)
  }

  /** Measures after two days without a change. */
  costAtRest(): Cost {
    const { simulator } = this
    for (let i = 0; i < 6; i++) this.#skip(8 * hour)
    const before = this.#traffic()
    simulator.run(600 * second)
    const after = this.#traffic()
    const most = (measure: (machine: Machine) => number): number =>
      Math.max(...simulator.up().map(measure))
    return {
      journalBytes: most(journalBytes),
      records: most(({ core }) => core.view().counts().records),
      messages: after.messages - before.messages,
      messageBytes: after.messageBytes - before.messageBytes,
    }
  }

  #traffic(): Pick<Cost, 'messages' | 'messageBytes'> {
    const { network, metrics } = this.simulator
    return {
      messages: network.counts.sent,
      messageBytes: network.counts.bytes + metrics.bytesWeighed,
    }
  }

  #skip(us: number): void {
    this.simulator.skip(Math.round(us))
    this.simulator.run(10 * second)
  }

  #request(command: Command): void {
    this.simulator
      .up()
      .at(-1)!
      .request(command, (reply) => {
        if (!reply.ok) throw new Error(`${command.type} was refused: ${reply.problem.detail}`)
      })
    this.simulator.run(second / 2)
  }
}

export function benchReplacements(count: number): Figure[] {
  const fresh = new AgingCluster().costAtRest()
  return farewells.flatMap((farewell) => {
    const cluster = new AgingCluster()
    for (let i = 0; i < count; i++) cluster.replace(farewell)
    const aged = cluster.costAtRest()
    return (Object.keys(aged) as (keyof Cost)[]).map((name) => ({
      name: `${name} after ${count} replacements (${farewell})`,
      value: aged[name] / fresh[name],
      unit: '× a new cluster',
      note: `${aged[name]} and ${fresh[name]}`,
    }))
  })
}
