/** The resource limits of a task. It loads no schema, so the console can import it. */
import type { TaskSpec } from './task.ts'

type Limited = Pick<TaskSpec, 'resources' | 'limits' | 'docker'>

/** In millicores and MiB. 0 is no limit. */
export function limitsOf({ resources, limits, docker }: Limited): { cpu: number; memory: number } {
  const { cpu = 0, memory = resources.memory } = limits ?? docker?.limits ?? {}
  return { cpu, memory }
}
