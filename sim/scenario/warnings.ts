/** Warns of values in a valid scenario that were probably meant differently. */
import { cpuWarningsAt, quotaWarnings } from '../../protocol/input/cpu-warnings.ts'
import { type MachineSize, machineWarnings } from '../../protocol/input/machine-warnings.ts'
import { countRange } from '../base/quantity.ts'
import type { Scenario } from './shape.ts'

export function scenarioWarnings({ members, quotas = {}, workload }: Scenario): string[] {
  return [
    ...classWarnings('members.classes', members.classes),
    ...Object.entries(quotas).flatMap(([name, quota]) => quotaWarnings(quota, `quotas.${name}.`)),
    ...workload.flatMap((load, i) => {
      if (load.load === 'machines') return classWarnings(`workload[${i}].pools`, load.pools)
      if (!('cpu' in load)) return []
      return cpuWarningsAt(`workload[${i}].cpu`, 'request', countRange(load.cpu).max)
    }),
  ]
}

function classWarnings(path: string, machines: readonly MachineSize[]): string[] {
  return machines.flatMap((size, i) => machineWarnings(`${path}[${i}].`, size))
}
