/** Writes a job as a file that somebody can change and submit again. What has its default is left out. */
import { isDeepStrictEqual } from 'node:util'
import { Document, isScalar, visit } from 'yaml'
import { check, type JsonSchema } from '../../../protocol/base/schema.ts'
import { type JobSpec, jobSchema } from '../../../protocol/records/job/job.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import { limitsOf } from '../../../protocol/records/job/task-limits.ts'

/** What advice would change. */
export interface Advised {
  readonly count?: number | undefined
  /** The task whose CPU and memory change. If it is left out, it is the first. */
  readonly task?: string | undefined
  readonly cpu?: number | undefined
  readonly memory?: number | undefined
}

export function advised(spec: JobSpec, change: Advised): JobSpec {
  const { count = spec.count, task: name = spec.tasks[0]!.name } = change
  const tasks = spec.tasks.map((task) => (task.name === name ? asking(task, change) : task))
  return { ...spec, count, tasks }
}

/** A day's peak is no promise for the next day, so the task is killed no earlier than before. */
function asking(task: TaskSpec, change: Advised): TaskSpec {
  const { cpu = task.resources.cpu, memory = task.resources.memory } = change
  const changed = { ...task, resources: { ...task.resources, cpu, memory } }
  const before = limitsOf(task)
  const most = {
    cpu: before.cpu && Math.max(before.cpu, cpu),
    memory: before.memory && Math.max(before.memory, memory),
  }
  if (isDeepStrictEqual(limitsOf(changed), most)) return changed
  const limits = { ...(most.cpu > 0 && { cpu: most.cpu }), memory: most.memory }
  return task.docker?.limits
    ? { ...changed, docker: { ...task.docker, limits } }
    : { ...changed, limits }
}

export function jobFileOf(spec: JobSpec): string {
  const short = withoutDefaults(spec, jobSchema.json)
  const read = check(jobSchema, short)
  // A default can depend on other fields. Then everything is written.
  const isSame = read.ok && isDeepStrictEqual(plain(read.value), plain(spec))
  return yamlOf(isSame ? short : spec)
}

export function yamlOf(job: unknown): string {
  const document = new Document(job, { aliasDuplicateObjects: false })
  visit(document, {
    Seq(_, list) {
      list.flow = list.items.length > 0 && list.items.every((item) => isScalar(item))
    },
  })
  return document.toString({ lineWidth: 0, flowCollectionPadding: false })
}

function withoutDefaults(value: unknown, schema: JsonSchema): unknown {
  const { items, properties } = schema as { items?: JsonSchema; properties?: Fields }
  if (Array.isArray(value))
    return items === undefined ? value : value.map((each) => withoutDefaults(each, items))
  if (typeof value !== 'object' || value === null || properties === undefined) return value
  const fields = Object.entries(value).filter(
    ([name, field]) => !isDeepStrictEqual(plain(field), plain(properties[name]?.default)),
  )
  return Object.fromEntries(
    fields.map(([name, field]) => [name, withoutDefaults(field, properties[name] ?? {})]),
  )
}

type Fields = { readonly [name: string]: JsonSchema }

/** Without fields that are there and undefined. */
function plain(value: unknown): unknown {
  return value === undefined ? undefined : JSON.parse(JSON.stringify(value))
}
