/** Withdraws changes after which an instance would fit on no node, because their rollout would wait forever. */
import { requirementsOf } from '../../../protocol/placement/fit/feasibility.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import { advised } from '../../http/job-file/written.ts'
import type { Advice, Observed } from './advice.ts'

/** The changes to the tasks of one job add up. */
export function feasibleAdvice(
  all: readonly Advice[],
  spec: JobSpec,
  nodes: Observed['nodes'],
): Advice[] {
  let planned = spec
  return all.map((advice) => {
    const { change = {}, ...rest } = advice
    const next = advised(planned, change)
    const { cpu, memory } = requirementsOf(next).need
    const fits = nodes.some(({ capacity }) => capacity.cpu >= cpu && capacity.memory >= memory)
    if (fits || advice.kind === 'asks-too-much') {
      planned = next
      return advice
    }
    const todo = `Reduce its usage, or add a larger node: none has ${memory} MiB and ${cpu} millicores.`
    return { ...rest, todo }
  })
}
