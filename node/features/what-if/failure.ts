/** Finds out why the simulator has ended without a prediction, and what its user can do. */
import type { PredictionFailure } from '../../../protocol/contract/what-if.ts'
import { attempt } from '../../base/attempt.ts'
import { whatIfLimits as limits } from '../../base/limits.ts'
import { RequestProblem } from '../../http/problem.ts'

/** `complaint` is what the simulator has written to standard error. `code` is null if something has killed it. */
export function whyThereIsNone(
  code: number | null | undefined,
  complaint: string,
  isTooLate: boolean,
): RequestProblem {
  const failure = failureIn(complaint)
  if (failure?.code === 'change-refused') return new RequestProblem('invalid', failure.message)
  return new RequestProblem('prediction-failed', reasonFor(code, complaint, isTooLate))
}

function failureIn(complaint: string): PredictionFailure | undefined {
  const line = complaint.split('\n').find((each) => each.startsWith('{"failure":'))
  // The simulator may have been killed while it wrote the line.
  return attempt(() => (line === undefined ? undefined : JSON.parse(line).failure))
}

function reasonFor(code: number | null | undefined, complaint: string, isTooLate: boolean): string {
  if (isTooLate) return `the prediction took longer than ${limits.timeMs / 1000} s; ${elsewhere}`
  if (complaint.includes('heap out of memory'))
    return `the prediction needs more than ${limits.heapMib} MiB; ${elsewhere}`
  const failure = failureIn(complaint)
  if (failure?.code === 'snapshot-unreadable')
    return `the simulator cannot read the snapshot of this cluster: it ${failure.message}`
  if (failure?.code === 'bug') return `the simulator failed: ${failure.message}`
  return code === null
    ? `the simulator was killed, probably because the machine ran out of memory; ${elsewhere}`
    : 'the simulator ended without a result'
}

const elsewhere =
  '`starling snapshot` and `starling sim --from` predict without limits, on any machine'
