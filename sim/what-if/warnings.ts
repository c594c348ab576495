/** Warns of values in valid what-ifs that were probably meant differently. */

import { cpuWarnings } from '../../protocol/input/job.ts'
import { machineWarnings } from '../../protocol/input/machine-warnings.ts'
import { type Act, describeAct } from './act.ts'

export function actWarnings(acts: readonly Act[]): string[] {
  return acts.flatMap((act) => warningsOf(act).map((warning) => `${describeAct(act)}: ${warning}`))
}

function warningsOf(act: Act): string[] {
  if (act.type === 'add') return machineWarnings('', act.capacity)
  return act.type === 'deploy' ? cpuWarnings(act.spec) : []
}
