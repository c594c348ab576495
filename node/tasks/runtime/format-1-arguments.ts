/** The rules for `$NAME` of the tasks that were stored in format 1 (../formats/format-1-tasks.ts). */
import { mapArguments } from '../../../protocol/placement/job/arguments.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'

const variable = /(\$?)\$(?:([A-Za-z_]\w*)|\{([A-Za-z_]\w*)\})/g

/** Fills in `$NAME` and `${NAME}` if `env` has that name. `$$NAME` then stands for `$NAME`. */
export function fillInAsFormat1(
  task: TaskSpec,
  env: { readonly [name: string]: string },
): TaskSpec {
  const fill = (text: string): string =>
    text.replace(variable, (found, doubled: string, bare?: string, braced?: string) => {
      const name = bare ?? braced!
      if (!Object.hasOwn(env, name)) return found
      return doubled === '' ? env[name]! : found.slice(1)
    })
  const filled = mapArguments(task, ({ text }) => fill(text))
  const { docker } = filled
  if (docker === undefined) return filled
  const directory = docker.directory !== undefined && { directory: fill(docker.directory) }
  // The checks of a container got their commands unchanged.
  return { ...filled, docker: { ...docker, ...directory }, checks: task.checks }
}
