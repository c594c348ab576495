/**
 * Makes the job that a dispatch starts. It is the dispatched job with the parameters filled in, so a later change of
 * that job does not disturb it.
 *
 * Decision: a run is a job of its own, `backup@3f2a9c0b17de`, and not an allocation of `backup`. So it can have several
 * instances, and be waited for, cancelled and kept like any batch. It is named after a token of the client, because no
 * two halves of a cluster could agree on the next number. Whoever repeats the request, anywhere, names the same run.
 */

import { fingerprint } from '../../base/hash.ts'
import type { JobId } from '../../base/id.ts'
import type { Infer, Issue } from '../../base/schema.ts'
import type { JobSpec } from '../../records/job/job.ts'
import { folderOf, isWithin } from '../../records/job/job-id.ts'
import { type givenSchema, parameterVariable } from '../../records/job/parameters.ts'
import {
  fillInSome,
  fillInTask,
  isHarmless,
  type OwnValues,
} from '../../records/job/placeholder.ts'
import type { TaskSpec } from '../../records/job/task.ts'
import { fillInVariables, variablesInArguments } from './arguments.ts'
import { secretsOf, variablesOf } from './documents.ts'

export type Given = Infer<typeof givenSchema>

const digits = 12
/** By how much the id of a run is longer than that of its job. Those of a schedule are the longest. */
export const runSuffixLength = '@20261217T030000Z'.length

export function runIdOf(job: JobId, token: string): JobId {
  return `${job}@${fingerprint(token).slice(0, digits)}`
}

const noParameters: NonNullable<JobSpec['parameters']> = { payload: 'forbidden' }

/** Returns what is wrong with the request. */
export function dispatchIssues(spec: JobSpec, given: Given): Issue[] {
  const { parameters = {}, payload } = given
  const {
    required = [],
    optional = [],
    payload: wanted = 'optional',
  } = spec.parameters ?? noParameters
  const known = [...required, ...optional]
  const issues: Issue[] = []
  const complain = (path: string, message: string): void => void issues.push({ path, message })
  for (const name of required)
    if (!Object.hasOwn(parameters, name)) complain(`parameters.${name}`, 'is required')
  for (const [name, value] of Object.entries(parameters)) {
    const path = `parameters.${name}`
    if (!known.includes(name))
      complain(path, `is not known; there are ${known.join(', ') || 'none'}`)
    else if (value.includes('\0')) complain(path, 'must not contain a null byte')
    else if (!isHarmless(value) && isFilledIn(spec, name))
      complain(
        path,
        'is substituted into the job, so it must be one word of letters, ' +
          `digits and . _ : / @ -; for anything else let the program read $${parameterVariable(name)}`,
      )
  }
  if (payload === undefined && wanted === 'required') complain('payload', 'is required')
  if (payload !== undefined && wanted === 'forbidden') complain('payload', 'is not allowed')
  for (const name of foreignDocuments(spec, given))
    complain('parameters', `must not name ${name}, which is not in the folder of the job`)
  return issues
}

/** A value can be a placeholder, or complete one. Whoever may dispatch in one folder must not read another that way. */
function foreignDocuments(spec: JobSpec, given: Given): string[] {
  const folder = folderOf(spec.id)
  if (folder === '') return []
  const run = runOf(spec, spec.id, given)
  return [secretsOf, variablesOf].flatMap((namesOf) =>
    namesOf(run).filter((name) => !isWithin(folder, name) && !namesOf(spec).includes(name)),
  )
}

export function runOf(spec: JobSpec, id: JobId, { parameters = {}, payload }: Given): JobSpec {
  const { parameters: _, schedule: __, ...rest } = spec
  const entries = Object.entries(parameters)
  const values = Object.fromEntries(entries.map(([name, value]) => [`parameter.${name}`, value]))
  const variables = Object.fromEntries(
    entries.map(([name, value]) => [parameterVariable(name), value]),
  )
  const run = {
    job: spec.id,
    ...(entries.length > 0 && { parameters }),
    ...(payload !== undefined && { payload }),
  }
  return { ...rest, id, run, tasks: spec.tasks.map((task) => filled(task, values, variables)) }
}

function filled(task: TaskSpec, values: OwnValues, variables: TaskSpec['env']): TaskSpec {
  const fill = (text: string) => fillInSome(text, values)
  const env = Object.entries(task.env).map(([name, value]) => [
    name,
    typeof value === 'string' ? fill(value) : value,
  ])
  const withValues = fillInTask(fillInVariables(task, values), fill)
  return { ...withValues, env: { ...variables, ...Object.fromEntries(env) } }
}

function isFilledIn({ tasks }: JobSpec, name: string): boolean {
  const variable = parameterVariable(name)
  const hasVariable = (task: TaskSpec): boolean =>
    !Object.hasOwn(task.env, variable) &&
    variablesInArguments(task).some((use) => use.name === variable)
  return JSON.stringify(tasks).includes(`{starling.parameter.${name}}`) || tasks.some(hasVariable)
}
