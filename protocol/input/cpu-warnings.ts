/** Warns of so few millicores that cores were probably meant. The amounts keep their meaning. */
import { fewMillicores } from '../base/quantity.ts'
import { childOf } from './normalize.ts'

/**
 * The least plausible amounts. Ten millicores are a usual request of a sidecar. A node or a quota with fewer than a
 * hundred has no room for a task with the default request.
 */
const plausibleCpu = { request: 10, total: 100 } as const

export type CpuKind = keyof typeof plausibleCpu

export function isFewCpu(kind: CpuKind, cpu: unknown): cpu is number {
  return typeof cpu === 'number' && cpu > 0 && cpu < plausibleCpu[kind]
}

export function cpuWarningsAt(path: string, kind: CpuKind, cpu: unknown): string[] {
  return isFewCpu(kind, cpu) ? [`${path}: ${fewMillicores(cpu)}`] : []
}

/** Takes a normalized quota. `prefix` is its path with a dot, if it is part of a file. */
export function quotaWarnings(quota: unknown, prefix = ''): string[] {
  return ['limit', 'share'].flatMap((field) =>
    cpuWarningsAt(`${prefix}${field}.cpu`, 'total', childOf(childOf(quota, field), 'cpu')),
  )
}
