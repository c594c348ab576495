/**
 * Checks S8: the last node alive still takes jobs and runs them, and the cluster can grow again from it. All other
 * machines lose their power at once, so that nothing tells the last node of their deaths.
 */
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'
import type { Workload } from '../workload/workload.ts'
import { divergences } from './convergence.ts'

const second = 1_000_000

export function lastNodeFailures(
  simulator: Simulator,
  workload: Workload,
  last: Machine,
): string[] {
  const failures: string[] = []
  const before = simulator.machines.length
  for (const machine of simulator.machines) if (machine !== last) machine.powerOff()
  const isAlone = () => {
    const { alive, suspect } = last.core.view().counts().members
    return alive + suspect === 1
  }
  // It probes five members at a time, and gives each up after fourteen silent seconds.
  if (!simulator.runUntil(isAlone, 150 * second))
    failures.push('S8: the last node still considers others alive')
  const acknowledged = workload.ledger.acknowledged.length
  workload.submit(last, 'late', { count: 2, cpu: 100 })
  const runsLate = () => last.runtime.running().filter(({ job }) => job === 'late').length === 2
  if (!simulator.runUntil(runsLate, 20 * second)) failures.push('S8: a new job does not run')
  if (workload.ledger.acknowledged.length === acknowledged)
    failures.push('S8: the submission was not acknowledged')
  for (const machine of simulator.machines.slice(0, before))
    if (machine !== last) machine.start([last])
  if (!simulator.runUntil(() => divergences(simulator).length === 0, 90 * second))
    failures.push(...divergences(simulator).map((text) => `S8, grown again: ${text}`))
  return failures
}
