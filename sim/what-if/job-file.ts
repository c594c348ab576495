/** Reads a job from a YAML or JSON file. It is checked by the same schema as a submission. */

import { check } from '../../protocol/base/schema.ts'
import type { SubmittedJob } from '../../protocol/contract/what-if.ts'
import { normalizeJob } from '../../protocol/input/job.ts'
import { submittedJobSchema } from '../../protocol/placement/job/submission.ts'
import { problemOf } from '../base/file-problem.ts'
import { whatIfLimits as limits } from '../base/limits.ts'
import { contentOf, inputOf, parseYamlFile } from '../base/yaml-file.ts'

export function readJobFile(file: string): SubmittedJob {
  return parseJobFile(contentOf(file, limits.jobFileBytes, problemOf(file)), file)
}

export function parseJobFile(content: string, file: string): SubmittedJob {
  const parsed = parseYamlFile(content, problemOf(file))
  const job = normalizeJob(inputOf(parsed))
  if (!job.ok) throw parsed.complaint(job.issues[0]!)
  const checked = check(submittedJobSchema, job.value)
  if (!checked.ok) throw parsed.complaint(checked.issues[0]!)
  return job.value as SubmittedJob
}
