/** Finds out what becomes of each field of a workload, by translating the workload with and without it. */
import { without } from '../../../node/compat/kubernetes/objects/object.ts'
import { type Field, findType, structOf } from '../../../node/compat/kubernetes/schema/types.ts'
import {
  type Translation,
  translateWorkload,
} from '../../../node/compat/kubernetes/translate/workload.ts'
import type { Json, JsonObject } from '../../../node/compat/shared/json.ts'
import { bases, contexts, objects, samples, withoutEffect } from './samples.ts'

export interface Finding {
  /** Such as `Container.image`. */
  readonly field: string
  /** Set if the field has several samples. */
  readonly value?: Json | undefined
  readonly outcome: 'honoured' | 'accepted' | 'warned' | 'refused' | 'silent'
  readonly note?: string | undefined
}

/** Where a struct stands in a workload. */
interface Place {
  readonly path: string
  readonly workloadWith: (struct: JsonObject) => JsonObject
}

const workloads = {
  'apps/v1': ['Deployment', 'ReplicaSet', 'StatefulSet', 'DaemonSet'],
  'batch/v1': ['Job', 'CronJob'],
  v1: ['ReplicationController'],
}

/** Each struct is probed at the first place that has no `samples`. */
export function probeFields(): Finding[] {
  const seen = new Set<string>()
  return Object.entries(workloads).flatMap(([apiVersion, kinds]) =>
    kinds.flatMap((kind) => {
      const { type } = structOf(findType({ apiVersion, kind })!)!.fields.get('spec')!
      const workloadWith = (spec: JsonObject): JsonObject => ({
        kind,
        metadata: { name: 'web' },
        spec,
      })
      return probeStruct(type, { path: 'spec', workloadWith }, seen)
    }),
  )
}

function probeStruct(type: string, place: Place, seen: Set<string>): Finding[] {
  if (seen.has(type)) return []
  seen.add(type)
  return [...structOf(type)!.fields].flatMap(([name, shape]) => {
    const field = `${shortName(type)}.${name}`
    const base = contexts[field] ?? bases[shortName(type)] ?? {}
    const path = `${place.path}.${name}`
    const withValue = (value: Json): JsonObject =>
      place.workloadWith({ ...base, [name]: shaped(shape, value) })
    const before = translate(place.workloadWith(structOf(shape.type) ? without(base, name) : base))
    const values = samples[field] ?? [sampleOf(shape.type)]
    const found = values.map(
      (value): Finding => ({
        field,
        value: values.length > 1 ? value : undefined,
        ...compare(field, path, before, translate(withValue(value))),
      }),
    )
    const isOpen =
      !Object.hasOwn(samples, field) && ['honoured', 'silent'].includes(found[0]!.outcome)
    if (!isOpen || structOf(shape.type) === undefined || seen.has(shape.type)) return found
    const inner = { path: shape.shape === 'list' ? `${path}[0]` : path, workloadWith: withValue }
    return [{ field, outcome: 'honoured' }, ...probeStruct(shape.type, inner, seen)]
  })
}

function compare(
  field: string,
  path: string,
  before: Translation,
  after: Translation,
): Pick<Finding, 'outcome' | 'note'> {
  const [refusal, warning] = [after.refusals, after.warnings].map((remarks) =>
    remarks.find((each) => ['.', '['].some((next) => (path + next).startsWith(each.path + next))),
  )
  if (refusal) return { outcome: 'refused', note: refusal.message }
  if (warning) return { outcome: 'warned', note: warning.message }
  const reason = Object.keys(withoutEffect).find((each) => withoutEffect[each]!.includes(field))
  if (reason) return { outcome: 'accepted', note: reason }
  const [otherRefusal] = after.refusals
  if (otherRefusal)
    return { outcome: 'silent', note: `${otherRefusal.path} ${otherRefusal.message}` }
  return { outcome: effectOf(before) === effectOf(after) ? 'silent' : 'honoured' }
}

function translate(workload: JsonObject): Translation {
  return translateWorkload(workload, { objects, hasMesh: true, olderNode: () => undefined })
}

/** The hash of the template changes with any field, so it is left out. */
function effectOf({ draft, labels, isPaused }: Translation): string {
  return JSON.stringify([draft, labels, isPaused]).replaceAll(draft.tasks?.[0]?.revision ?? '', '')
}

function shaped({ shape }: Field, value: Json): Json {
  if (shape === 'list') return Array.isArray(value) ? value : [value]
  return shape === 'map' && typeof value !== 'object' ? { key: value } : value
}

function sampleOf(type: string): Json {
  const struct = structOf(type)
  if (struct === undefined) {
    if (type === 'boolean') return true
    return type.startsWith('int') ? 70 : type === 'quantity' ? '2Gi' : 'sample'
  }
  const [first] = struct.fields
  return bases[shortName(type)] ?? { [first![0]]: shaped(first![1], sampleOf(first![1].type)) }
}

function shortName(type: string): string {
  return type.slice(type.lastIndexOf('.') + 1)
}
