/** What `plan` and `run` warn of in a job that is valid. */

import { check } from '../../protocol/base/schema.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { cpuWarnings } from '../../protocol/input/job.ts'
import { unfilledVariables } from '../../protocol/placement/job/arguments.ts'
import { submittedJobSchema } from '../../protocol/placement/job/submission.ts'
import { placeholderNames } from '../../protocol/records/job/placeholder.ts'
import { isOfFormat1 } from '../data/formats/format-1-tasks.ts'

const warningsMax = 8

const reasons = {
  env: 'env is not substituted in arguments. Write the value there, or run the command with sh -c.',
  place:
    'only plain arguments are substituted. Make it an argument without spaces and quotes, or use sh -c.',
}

/** There is no view when a file is validated offline. */
export function jobWarnings(view: ClusterView | undefined, submitted: unknown): string[] {
  return [
    ...argumentWarnings(view, submitted),
    ...cpuWarnings(submitted),
    ...bindWarnings(view, submitted),
  ].slice(0, warningsMax)
}

function bindWarnings(view: ClusterView | undefined, submitted: unknown): string[] {
  if (!view || view.meshSetting()?.isOn || !JSON.stringify(submitted)?.includes('"bind"')) return []
  const checked = check(submittedJobSchema, submitted)
  if (!checked.ok) return []
  const { tasks, services } = checked.value
  const bound = tasks.flatMap(({ ports }) => ports).filter(({ bind }) => bind !== undefined)
  return services
    .filter(({ port }) => bound.some(({ name }) => name === port))
    .map(
      ({ name, port }) =>
        `the service ${name} does not reach its port ${port}, which has \`bind\`, until \`starling mesh on\`.`,
    )
}

/** The first release filled more variables into arguments, so a file of that time may count on that. */
function argumentWarnings(view: ClusterView | undefined, submitted: unknown): string[] {
  if (!JSON.stringify(submitted)?.includes('$')) return []
  const checked = check(submittedJobSchema, submitted)
  if (!checked.ok) return []
  const { id, tasks } = checked.value
  const warnings = tasks.flatMap((task, i) => {
    const uses = unfilledVariables(task, placeholderNames(task, checked.value))
    if (uses.length === 0 || (view && isOfFormat1(view, id, task))) return []
    return uses.map(
      ({ path, found, cause }) =>
        `tasks[${i}].${path}: the program gets ${found} as it is written, because ${reasons[cause]}`,
    )
  })
  return [...new Set(warnings)]
}
