/**
 * A job can say more than a definition, and a definition more than a job. So a change on either side is carried over to
 * the other as a difference, which leaves alone what the first side cannot express.
 */
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import type { TaskSpec } from '../../../../protocol/records/job/task.ts'
import { carryOver } from '../../shared/carry-over.ts'
import type { Note } from '../../shared/conversion.ts'
import { Notes } from '../../shared/conversion.ts'
import { asJson, isEqual, type Json, type JsonObject } from '../../shared/json.ts'
import { type Dialect, fromJson, type Surroundings } from './dialect.ts'

/** What a client has written, and what the job told of that right afterwards. */
export interface Written<T> {
  readonly definition: T
  readonly picture: Partial<T>
}

/** Returns the definition with what has happened to its job since. */
export function definitionOf<T extends object>(
  dialect: Dialect<T>,
  job: JobSpec,
  written: Written<T> | undefined,
): T {
  if (written === undefined) return dialect.ofNative(job)
  const { definition, picture } = written
  return fromJson(carryOver(definition as Json, picture as Json, asJson(dialect.picture(job))))
}

/** `before` is the definition of `around.held`. The job is not checked yet. */
export function changedJob<T extends object>(
  dialect: Dialect<T>,
  before: T | undefined,
  after: T,
  around: Surroundings,
): { job: JsonObject; notes: Note[] } {
  const [earlier, notes] = [new Notes(), new Notes()]
  const to = asJson(dialect.translate(after, around, notes))
  const { held } = around
  if (before === undefined || held === undefined) return { job: to, notes: notes.all }
  const count = Number(to.count)
  const isScale = isEqual(asJson({ is: dialect.scaled?.(before, count) }).is, asJson(after))
  const needs = held.needs ?? []
  // How a roll-out goes depends on the count, and yet a scale must not make a new version of the job.
  const hasSameFiles = dialect
    .urisOf(after)
    .every((uri) => around.digestOf(uri) === digestIn(held, uri))
  if (isScale && hasSameFiles && isEqual([...needs], [...around.needs]))
    return { job: asJson({ ...held, count }), notes: notes.all.filter((each) => !each.isRefusal) }
  const digestOf = (uri: string) => digestIn(held, uri)
  const from = asJson(dialect.translate(before, { ...around, needs, digestOf }, earlier))
  const merged = carryOver(...([asJson(held), from, to].map(keyed) as [Json, Json, Json]))
  // What a native job does by its own fields is no fault of this change.
  const isOld = ({ path, text, isRefusal }: Note) =>
    isRefusal && earlier.all.some((each) => each.path === path && each.text === text)
  return {
    job: withinLimits(stillGuarded(mapLists(fromJson(merged), unkeyed), held)),
    notes: notes.all.filter((each) => !isOld(each)),
  }
}

export function digestIn(job: JobSpec | undefined, uri: string): string | undefined {
  const all = job?.tasks.flatMap(({ artifacts = [] }) => artifacts)
  return all?.find(({ source }) => source === uri)?.sha256
}

/**
 * Kubernetes has two checks where Marathon has one. If a change takes away the one for readiness, that for liveness has
 * to do both, or a broken version would count as healthy.
 */
function stillGuarded(job: JsonObject, held: JobSpec): JsonObject {
  const guards = (check: { for?: unknown }) => check.for === undefined || check.for === 'readiness'
  const tasks = fromJson<JsonObject[]>(job.tasks).map((task) => {
    const checks = fromJson<JsonObject[]>(task.checks)
    const wasGuarded = held.tasks.some(
      ({ name, checks }) => name === task.name && checks.some(guards),
    )
    if (!wasGuarded || checks.some(guards)) return task
    return {
      ...task,
      checks: checks.map((each) =>
        each.for === 'liveness' ? asJson({ ...each, for: undefined }) : each,
      ),
    }
  })
  return { ...job, tasks }
}

/** Somebody may have set a limit from another side. Whoever asks for more than that means to get it. */
function withinLimits(job: JsonObject): JsonObject {
  const tasks = fromJson<TaskSpec[]>(job.tasks).map((task) => {
    const { docker, resources } = task
    const held = task.limits ?? docker?.limits
    if (held === undefined) return task
    const raised = (of: 'cpu' | 'memory') => held[of] && Math.max(held[of], resources[of])
    const limits = { ...held, cpu: raised('cpu'), memory: raised('memory') }
    return task.limits ? { ...task, limits } : { ...task, docker: { ...docker, limits } }
  })
  return asJson({ ...job, tasks })
}

/** The items of these lists have no name of their own, so these fields tell them apart. */
const keys = {
  services: ['name', 'port'],
  constraints: ['attribute', 'operator'],
  checks: ['type', 'port'],
}

type ListMapper = (items: JsonObject[], list: keyof typeof keys) => Json[]

function keyed(job: JsonObject): JsonObject {
  return mapLists(job, (items, list) => {
    const names = items.map((item) => keys[list].map((key) => item[key]).join(' '))
    const numberOf = (i: number) => names.slice(0, i).filter((name) => name === names[i]).length
    return items.map((item, i) => ({ name: `${names[i]} ${numberOf(i)}`, item }))
  })
}

const unkeyed: ListMapper = (items) => items.map(({ item }) => item!)

function mapLists(job: JsonObject, map: ListMapper): JsonObject {
  const listOf = (of: JsonObject, list: keyof typeof keys) => map(fromJson(of[list] ?? []), list)
  const tasks = fromJson<JsonObject[]>(job.tasks)
  return {
    ...job,
    ...{ services: listOf(job, 'services'), constraints: listOf(job, 'constraints') },
    tasks: tasks.map((task) => ({ ...task, checks: listOf(task, 'checks') })),
  }
}
