/** Turns a job as it is written into the form that every release reads. The CLI, the API and the simulator use it. */

import { limits } from '../base/limits.ts'
import type { Checked, Issue } from '../base/schema.ts'
import { jobSchema } from '../records/job/job.ts'
import { cpuWarningsAt } from './cpu-warnings.ts'
import { type GivenValues, withOptions } from './job-options.ts'
import { childOf, type Input, normalize } from './normalize.ts'

/** The result still has to be checked against the schema. */
export function normalizeJob(input: Input, given: GivenValues = new Map()): Checked<unknown> {
  const issues: Issue[] = []
  const filled = withOptions(input, given, issues)
  if (issues.length > 0) return { ok: false, issues }
  const value = normalize(jobSchema.json, filled, issues)
  for (const [i, task] of tasksOf(value).entries())
    for (const { path, message } of foreignForms(task))
      issues.push({ path: `tasks[${i}].${path}`, message })
  return issues.length > 0 ? { ok: false, issues } : { ok: true, value }
}

function tasksOf(job: unknown): unknown[] {
  const tasks = childOf(job, 'tasks')
  return Array.isArray(tasks) ? tasks.slice(0, limits.tasksPerJob) : []
}

function fieldAt(task: unknown, path: string): unknown {
  return path.split('.').reduce(childOf, task)
}

const variableInImage = /(?:\$[{(]?|\{\{ ?\.?(?:Values\.)?|\{option\.|\{starling\.var\.)(\w{1,64})/

/** Finds forms of other tools whose meaning here would be a guess. */
function* foreignForms(task: unknown): Generator<Issue> {
  const image = fieldAt(task, 'docker.image')
  const name = typeof image === 'string' ? variableInImage.exec(image)?.[1] : undefined
  if (name !== undefined)
    yield {
      path: 'docker.image',
      message:
        `has a variable that is not substituted: declare options: { ${name}: DEFAULT } in the job, ` +
        `write {option.${name}}, and pass --var ${name}=VALUE`,
    }
  for (const path of ['process.command', 'docker.args', 'docker.entrypoint'])
    if (typeof fieldAt(task, path) === 'string')
      yield { path, message: 'must be a list: write [sleep, 60], or [sh, -c, "a | b"] for a shell' }
  const ports = childOf(task, 'ports')
  const short = Array.isArray(ports) ? ports.findIndex((port) => typeof port !== 'object') : -1
  if (short >= 0)
    yield {
      path: `ports[${short}]`,
      message: 'must be an object: write { name: http, host: 8080, container: 80 } for 8080:80',
    }
}

/** Takes a normalized job. */
export function cpuWarnings(job: unknown): string[] {
  return tasksOf(job).flatMap((task, i) =>
    ['resources.cpu', 'limits.cpu', 'docker.limits.cpu'].flatMap((path) =>
      cpuWarningsAt(`tasks[${i}].${path}`, 'request', fieldAt(task, path)),
    ),
  )
}
