/**
 * What a job has to be that a door has made. In the formats of other systems, `$HOST` in an argument is plain text.
 * Starling would fill it in, so such a job is refused.
 */
import { join, refine } from '../../protocol/base/schema.ts'
import { placeholderFor, variablesInArguments } from '../../protocol/placement/job/arguments.ts'
import { submittedJobSchema } from '../../protocol/placement/job/submission.ts'
import { placeholderNames } from '../../protocol/records/job/placeholder.ts'

export const translatedJobSchema = refine(submittedJobSchema, (job, path, complain) => {
  job.tasks.forEach((task, i) => {
    for (const use of variablesInArguments(task)) {
      const name = placeholderFor(use, task, placeholderNames(task, job))
      if (name === undefined) continue
      const message = `${use.found} needs a shell, and there is none here; write {starling.${name}}`
      complain(join(path, `tasks[${i}].${use.path}`), message)
    }
  })
})
