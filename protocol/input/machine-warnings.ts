/** Warns of a machine that is so small that cores or GiB were probably meant. The amounts keep their meaning. */
import { cpuWarningsAt } from './cpu-warnings.ts'

export interface MachineSize {
  readonly cpu?: number | undefined
  readonly memory?: number | undefined
  readonly disk?: number | undefined
}

/** Up to this number, a machine's size is more usual in GiB than in MiB. */
const fewMiB = 256

/** `prefix` comes before the name of each field. */
export function machineWarnings(prefix: string, size: MachineSize = {}): string[] {
  const warnings = cpuWarningsAt(`${prefix}cpu`, 'total', size.cpu)
  for (const field of ['memory', 'disk'] as const) {
    const amount = size[field] ?? 0
    if (amount > 0 && amount <= fewMiB)
      warnings.push(
        `${prefix}${field}: ${amount} means ${amount} MiB. If you meant GiB, write ${amount}Gi.`,
      )
  }
  return warnings
}
