/** What to do about the conditions of nodes and tasks. The code of a condition is the cause of its finding. */
import type { Condition } from '../../../../protocol/records/condition.ts'
import type { Finding } from './facts.ts'
import { problem, warning } from './rule.ts'

const taskRemedies = new Map([
  [
    'address-gone',
    'A service is restarted at the new address automatically. Run a batch job again if others have to reach it.',
  ],
  ['paused', 'Resume it with `docker unpause` or `kill -CONT`, or restart its job.'],
  ['oom-kill', 'Give the task more memory in `resources`, or let it use less.'],
  ['process-limit', 'Check whether it leaks processes or threads, and restart its job.'],
  [
    'file-limit',
    'Check whether it leaks files or connections. If it needs that many, raise its open file limit.',
  ],
  [
    'volume-hidden',
    'Save the files with `starling cp` first. Then mount the volume at exactly that path, ' +
      'or keep the data in another directory of the volume.',
  ],
])

/** For a code of a later release. */
const seeLog = 'Check the log of its agent.'

export function judgeCondition(who: string, condition: Condition): Finding {
  const { code, message, severity, remedy = seeLog } = condition
  const kind = severity === 'warning' ? warning : problem
  return kind(code, `${who} reports: ${message}.`, remedy)
}

/** What has happened and has a count may be over, so it is only a warning. */
export function judgeTaskCondition(
  { allocation, task }: { readonly allocation: string; readonly task: string },
  node: string,
  { code, message, count }: Condition,
): Finding {
  const kind = count === undefined ? problem : warning
  const say = `Task ${task} of ${allocation} on ${node}: ${message}.`
  return kind(`task-${code}`, say, taskRemedies.get(code) ?? seeLog)
}
