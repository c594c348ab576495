/** Finds out why the simulator has ended without a prediction, and what its user can do. */
import { whatIfLimits as limits } from '../../base/limits.ts'
import { RequestProblem } from '../../http/problem.ts'

/** `complaint` is what the simulator has written to standard error. `code` is null if something has killed it. */
export function whyThereIsNone(
  code: number | null | undefined,
  complaint: string,
  isTooLate: boolean,
): RequestProblem {
  const [, refusal] = /^starling sim: (.*)$/m.exec(complaint) ?? []
  if (refusal !== undefined) return new RequestProblem('invalid', refusal)
  return new RequestProblem('prediction-failed', reasonFor(code, complaint, isTooLate))
}

function reasonFor(code: number | null | undefined, complaint: string, isTooLate: boolean): string {
  if (isTooLate) return `the prediction took longer than ${limits.timeMs / 1000} s; ${elsewhere}`
  if (complaint.includes('heap out of memory'))
    return `the prediction needs more than ${limits.heapMib} MiB; ${elsewhere}`
  const [, unread] = /^\/dev\/fd\/3: (.*)$/m.exec(complaint) ?? []
  if (unread !== undefined)
    return `the simulator cannot read the snapshot of this cluster: it ${unread}`
  const [bug] = /^seed .* a bug in Starling: .*$/m.exec(complaint) ?? []
  if (bug !== undefined) return `the simulator failed: ${bug}`
  return code === null
    ? `the simulator was killed, as a machine does that runs out of memory; ${elsewhere}`
    : 'the simulator ended without a result'
}

const elsewhere =
  '`starling snapshot` and `starling sim --from` predict without limits, on any machine'
