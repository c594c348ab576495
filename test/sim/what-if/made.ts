/** Snapshots of simulated clusters, as an agent would have written them. */
import { snapshotFormat, snapshotRecord } from '../../../protocol/contract/snapshot.ts'
import { Simulator, type SimulatorOptions } from '../../../sim/simulator/simulator.ts'
import { startWarm } from '../../../sim/simulator/warm-start.ts'
import { runToRest } from '../../../sim/what-if/rest.ts'

const second = 1_000_000
/** Longer than `update.minHealthyTime` is by default. */
const provenUs = 12 * second

export interface MadeOptions extends Partial<SimulatorOptions> {
  readonly jobs: readonly object[]
}

/** After the jobs have been submitted, one after the other, and all have proved to be healthy. */
export function madeSnapshot(options: MadeOptions): string {
  return snapshotText(madeCluster(options))
}

/** A job that is listed a second time is an edit. */
export function madeCluster({ jobs, ...options }: MadeOptions): Simulator {
  // No seed of a forecast: what is drawn again would have the same name.
  const simulator = new Simulator({ seed: 90_001, members: 5, ...options })
  for (const machine of simulator.machines) machine.runtime.failedPpm = 0
  startWarm(simulator)
  simulator.run(3 * second)
  for (const spec of jobs) {
    submit(simulator, spec)
    simulator.run(2 * second)
  }
  simulator.run(provenUs)
  if (runToRest(simulator, 20 * second) === undefined)
    throw new Error('the cluster did not come to rest')
  return simulator
}

function submit({ machines }: Simulator, spec: object): void {
  const command = { type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: null } as const
  machines[0]!.request(command, (reply) => {
    if (!reply.ok) throw new Error(reply.problem.detail)
  })
}

export function snapshotText(simulator: Simulator): string {
  const [machine] = simulator.up()
  const view = machine!.core.view()
  return JSON.stringify({
    format: snapshotFormat,
    at: simulator.epochMs + Math.floor(simulator.nowUs / 1000),
    self: machine!.id,
    version: 'sim',
    digest: view.digest(),
    counts: view.counts(),
    config: simulator.config,
    nodes: view.nodes(),
    jobs: view.jobs(),
    allocations: view.allocations(),
    records: [...view.records()].map(snapshotRecord),
  })
}

export function job(id: string, count: number, cpu = 100, memory = 64, extra: object = {}): object {
  const task = { name: 'main', process: { command: ['serve'] }, resources: { cpu, memory } }
  return { id, count, tasks: [task], ...extra }
}

/** A dozen jobs of several sizes: services, one that is spread, a batch, and one on every node. */
export const mixedJobs: readonly object[] = [
  job('web', 10, 200, 128),
  job('api', 4, 300, 256, { spread: [{ attribute: 'zone' }] }),
  job('crunch', 3, 500, 200, { type: 'batch' }),
  job('agentd', 1, 50, 32, { type: 'system' }),
  ...Array.from({ length: 8 }, (_, i) => job(`j${i}`, 2 + (i % 3), 100 + 30 * i, 60 + 40 * i)),
]
