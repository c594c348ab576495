/**
 * Rebalances a thousand simulated members, of which a sixth is empty, as after a join. To place the jobs among so many
 * would take long. So one member runs one job, and its records are copied until five sixths of the members are full.
 * The scenario `rebalance` has real placements and joins.
 */
import { numbersPerEpoch } from '../../../protocol/base/id.ts'
import {
  type SnapshotRecord,
  snapshotFormat,
  snapshotRecord,
} from '../../../protocol/contract/snapshot.ts'
import { jobVersion } from '../../../protocol/placement/job/job.ts'
import { allocationIdOf } from '../../../protocol/records/job/job-id.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { divergences, isConverged } from '../../../sim/checker/convergence.ts'
import { watchStarts } from '../../../sim/checker/starts.ts'
import { idOf } from '../../../sim/machine/machine-init.ts'
import { Simulator } from '../../../sim/simulator/simulator.ts'
import { startWarm } from '../../../sim/simulator/warm-start.ts'
import { restoreCluster } from '../../../sim/what-if/restore.ts'
import { Rebalances } from '../../../sim/workload/rebalances.ts'

const second = 1_000_000
const slotsPerMember = 6
/** Jobs have these counts in turn. Together they fill five members. */
const counts = [1, 2, 3, 4, 5, 6, 9]
const options = { tolerance: 5, stopFirst: false, moveVolumes: false }

const say = (line: string) => process.stdout.write(`${line}\n`)

export function trySimulatedRebalance(): boolean {
  const sixth = Math.ceil(Number(process.env.MEMBERS ?? 1000) / 6)
  const simulator = fullCluster(sixth)
  const first = simulator.machines[0]!
  simulator.run(6 * second)
  say(`${5 * sixth} members are full, and ${sixth} are empty.`)
  const violations: string[] = []
  watchStarts(simulator, violations)
  simulator.runUntil(() => isConverged(simulator), 120 * second, 2 * second)
  const cpuBefore = process.cpuUsage()
  const { moves, instances } = first.core.view().planRebalance(options)
  const planMs = Math.round(process.cpuUsage(cpuBefore).user / 1000)
  say(`The plan names ${moves.length} of ${instances} slots, and took ${planMs} ms of CPU.`)
  const rebalances = new Rebalances(simulator)
  rebalances.play({ load: 'rebalance', at: '0s', ...options }, first)
  const state = follow(simulator)
  simulator.runUntil(() => isConverged(simulator), 60 * second, 2 * second)
  violations.push(...divergences(simulator))
  const measured = rebalances.measures()
  const left = first.core.view().planRebalance(options).moves.length
  say(`${measured['rebalance.made']! / 10_000} % of the planned slots run on the planned members.`)
  say(
    `${measured['rebalance.others']} other slots have moved, and a second plan has ${left} moves.`,
  )
  say(`${measured['rebalance.below']} jobs have had fewer slots than their minHealthy.`)
  for (const violation of violations) say(violation)
  const wrong = measured['rebalance.others']! + measured['rebalance.below']! + violations.length
  return state === 'complete' && measured['rebalance.made'] === 1_000_000 && wrong + left === 0
}

/** Returns how the rebalance has ended. */
function follow(simulator: Simulator): string {
  for (let seconds = 5; ; seconds += 5) {
    simulator.run(5 * second)
    const { state, moves } = simulator.machines[0]!.core.view().rebalance()!
    const done = moves.filter((move) => move.state === 'done').length
    say(`After ${seconds} s it is ${state}, and ${done} moves are done.`)
    if (state !== 'running' || seconds >= 1800) return state
  }
}

function fullCluster(sixth: number): Simulator {
  const { model, at, config } = runOneJob()
  const members = Array.from({ length: 6 * sixth }, (_, index) => idOf({ index }))
  let counter = numbersPerEpoch
  const copy = (kind: keyof typeof model, key: string, author: string, change: object) => {
    const { stamp, body } = model[kind]
    counter += 1
    return { key, author, counter, stamp, replaces: null, body: { ...(body as object), ...change } }
  }
  const records: SnapshotRecord[] = members.map((member, i) =>
    copy('node', kinds.node.key(member), member, { name: `n${i}`, host: `n${i}` }),
  )
  for (let i = 0, placed = 0; i < sixth * counts.length; i++) {
    const [job, count, author] = [`job-${i}`, counts[i % counts.length]!, members[0]!]
    const { spec: given, generation } = kinds.spec.read(model.spec.body as never)!
    const spec = { ...given, id: job, count }
    records.push(copy('spec', kinds.spec.key(job), author, { spec }))
    const version = jobVersion(generation, author, counter)
    records.push(copy('proven', kinds.proven.key(job), author, { spec, version }))
    for (let slot = 0; slot < count; slot++) {
      const [id, host] = [allocationIdOf(job, slot, '00000000'), members[placed++ % (5 * sixth)]!]
      const key = kinds.allocation.key(host, id)
      records.push(copy('allocation', key, host, { id, job, slot, version }))
    }
  }
  const nodes = members.map((id) => ({ id, state: 'alive' as const, incarnation: 1 }))
  const about = { format: snapshotFormat, self: members[0]!, version: 'sim', digest: '' } as const
  return restoreCluster({ ...about, at, config, nodes, records }, { file: 'trial', seed: 1 })
}

function runOneJob() {
  const capacity = () => ({ cpu: slotsPerMember * 1000, memory: 16_384, disk: 0, gpu: 0 })
  const simulator = new Simulator({ seed: 1, members: 1, capacity })
  startWarm(simulator)
  const resources = { cpu: 1000, memory: 1024 }
  const spec = {
    id: 'model',
    tasks: [{ name: 'main', process: { command: ['serve'] }, resources }],
  }
  const machine = simulator.machines[0]!
  machine.request(
    { type: 'submit-job', spec, mode: 'create', ifMatch: null, copies: null },
    () => {},
  )
  simulator.run(30 * second)
  const known = [...machine.core.view().records()].map(snapshotRecord)
  const find = (kind: 'node' | 'spec' | 'proven' | 'allocation') =>
    known.find(({ key }) => kinds[kind].isKindOf(key))!
  return {
    model: {
      node: find('node'),
      spec: find('spec'),
      proven: find('proven'),
      allocation: find('allocation'),
    },
    at: simulator.epochMs + Math.floor(simulator.nowUs / 1000),
    config: simulator.config,
  }
}
