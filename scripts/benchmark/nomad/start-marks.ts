/** Tells when tasks start, without asking the orchestrator. The first thing that a task does is to create a file. */
import { mkdirSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { System } from './system.ts'

export class StartMarks {
  readonly directory: string
  readonly #variables: System['variables']

  constructor(directory: string, variables: System['variables']) {
    mkdirSync(directory)
    this.directory = directory
    this.#variables = variables
  }

  /** A script that creates the file `<job>.<slot>.<node>`, and then runs the command. */
  script(id: string, command = 'exec busybox sleep 3600'): string {
    const { slot, node } = this.#variables
    return `true > "${this.directory}/${id}.$${slot}.$${node}"; ${command}`
  }

  /** For each instance of the jobs with this prefix, the time of its first start in milliseconds since the epoch. */
  times(prefix: string, exceptOnNode?: string): number[] {
    const first = new Map<string, number>()
    for (const file of readdirSync(this.directory)) {
      const [id, slot, node] = file.split('.')
      if (!file.startsWith(prefix) || node === exceptOnNode) continue
      const instance = `${id}.${slot}`
      const { mtimeMs } = statSync(join(this.directory, file))
      first.set(instance, Math.min(mtimeMs, first.get(instance) ?? mtimeMs))
    }
    return [...first.values()]
  }
}
