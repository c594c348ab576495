/**
 * What a job has to be that a door has made. In the formats of other systems, `$HOST` in an argument is plain text.
 * Starling would fill it in, so such a job is refused.
 */
import { join, refine } from '../../../protocol/base/schema.ts'
import { submittedJobSchema, variableIssues } from '../../../protocol/placement/job/submission.ts'
import { placeholderNames } from '../../../protocol/records/job/placeholder.ts'

export const translatedJobSchema = refine(submittedJobSchema, (job, path, complain) => {
  job.tasks.forEach((task, i) => {
    for (const issue of variableIssues(task, placeholderNames(task, job), () => false))
      complain(join(path, `tasks[${i}].${issue.path}`), issue.message)
  })
})
