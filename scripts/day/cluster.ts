/**
 * A simulated cluster in which scheduled jobs run all day. Nothing else happens in it, so whatever grows from hour to
 * hour is something that ended runs leave behind.
 */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { encodeCanonical } from '../../protocol/base/bytes.ts'
import { recordSize } from '../../protocol/replication/store/signature.ts'
import type { Machine } from '../../sim/machine/machine.ts'
import { Simulator } from '../../sim/simulator/simulator.ts'
import { startWarm } from '../../sim/simulator/warm-start.ts'

export interface DayShape {
  readonly members: number
  readonly schedules: number
  /** Each schedule lets a run begin so often. */
  readonly everySeconds: number
}

/** What there is at one moment. Of the members, the one that has most counts. */
export interface Sample {
  /** Since the schedules were submitted. */
  readonly seconds: number
  /** Runs that have ended, of all schedules. */
  readonly ended: number
  readonly records: number
  readonly replicaBytes: number
  readonly journalBytes: number
  /** Of all members together, and of the simulator. */
  readonly heapBytes: number
}

const second = 1_000_000
const settleSeconds = 5

export class DayCluster {
  readonly #simulator: Simulator
  readonly #submittedAtUs: number
  readonly #collectGarbage: () => void

  constructor({ members, schedules, everySeconds }: DayShape, seed: number) {
    setFlagsFromString('--expose-gc')
    this.#collectGarbage = runInNewContext('gc') as () => void
    this.#simulator = new Simulator({ seed, members, ownMaps: true })
    startWarm(this.#simulator)
    this.#simulator.run(settleSeconds * second)
    this.#submittedAtUs = this.#simulator.nowUs
    for (let i = 0; i < schedules; i++)
      submit(this.#simulator.machines[i % members]!, `tick-${i}`, everySeconds)
  }

  run(seconds: number): Sample {
    this.#simulator.run(seconds * second)
    this.#collectGarbage()
    // The other measurements leave garbage of their own.
    const { heapUsed: heapBytes } = process.memoryUsage()
    const { machines, nowUs } = this.#simulator
    const most = (measure: (machine: Machine) => number) => Math.max(...machines.map(measure))
    return {
      seconds: (nowUs - this.#submittedAtUs) / second,
      ended: machines.reduce((sum, { runtime }) => sum + runtime.counts.exited, 0),
      records: most(({ core }) => core.view().counts().records),
      replicaBytes: most(replicaBytes),
      journalBytes: most(journalBytes),
      heapBytes,
    }
  }
}

function submit(machine: Machine, id: string, everySeconds: number): void {
  const resources = { cpu: 10, memory: 8 }
  const tasks = [{ name: 'main', process: { command: ['sleep', '0.1'] }, resources }]
  const spec = { id, type: 'batch', schedule: { every: `${everySeconds}s` }, tasks }
  const command = { type: 'submit-job', mode: 'upsert', ifMatch: null, copies: null, spec } as const
  machine.request(command, (reply) => {
    if (!reply.ok) throw new Error(`${id} was refused: ${reply.problem.detail}`)
  })
}

function replicaBytes({ core }: Machine): number {
  let bytes = 0
  for (const record of core.view().records()) bytes += recordSize(record)
  return bytes
}

export function journalBytes({ disk }: Machine): number {
  return disk
    .journal()
    .reduce((sum, { key, value }) => sum + key.length + encodeCanonical(value).length, 0)
}
