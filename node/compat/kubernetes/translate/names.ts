/** What the objects of Kubernetes are called in Starling, and what its instances are called as pods. */
import { createHash } from 'node:crypto'
import { fingerprint } from '../../../../protocol/base/hash.ts'
import { limits } from '../../../../protocol/base/limits.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { instanceOf, jobOfRun } from '../../../../protocol/records/job/job-id.ts'
import { isObject, type Json } from '../../shared/json.ts'
import type { Named } from '../objects/object.ts'

export const workloadKinds: readonly string[] = [
  ...['Deployment', 'StatefulSet', 'DaemonSet', 'Job', 'CronJob'],
  ...['Pod', 'ReplicaSet', 'ReplicationController'],
]

/** The namespace `default` is no folder at all, and `a--b` is the folder `a/b`. */
export function folderOf(namespace: string): string {
  return namespace === 'default' ? '' : namespace.replaceAll('--', '/')
}

/** Returns the name of an object with its folder, as a service has it. */
export function nativeNameOf({ namespace, name }: Named): string {
  return [folderOf(namespace), name].filter(Boolean).join('/')
}

/** Returns the id of a workload's job, or the name of the variable or secret that another object becomes. */
export function jobIdOf(kind: string, namespace: string, name: string): string {
  const folder = folderOf(namespace)
  const last = kind === 'Deployment' ? name : `${name}.${kind.toLowerCase()}`
  const id = folder === '' ? last : `${folder}/${last}`
  if (id.length <= limits.jobIdLength || (kind !== 'ConfigMap' && kind !== 'Secret')) return id
  // No object has two dots in a row, so none can take this name. There is room for what the parts of a bundle add.
  const digest = createHash('sha256').update(name).digest('hex').slice(0, 24)
  return nativeNameOf({ namespace, name: `${name.slice(0, 10)}..${digest}.${kind.toLowerCase()}` })
}

/** Ten hexadecimal digits, which change with anything in the template but the order of its keys. */
export function templateHash(template: Json | undefined): string {
  return printOfValue(template ?? {}).slice(0, 10)
}

interface Instance {
  readonly id: string
  readonly slot: number
}

export function podName(kind: string, name: string, hash: string, { id, slot }: Instance): string {
  return podNameWith(kind, name, hash, { instance: instanceOf(id), slot: String(slot) })
}

/** The name with placeholders, which the node of each instance fills in. */
export function podNamePattern(kind: string, name: string, hash: string): string {
  return podNameWith(kind, name, hash, { instance: '{starling.instance}', slot: '{starling.slot}' })
}

function podNameWith(
  kind: string,
  name: string,
  hash: string,
  { instance, slot }: { instance: string; slot: string },
): string {
  if (kind === 'Pod') return name
  if (kind === 'StatefulSet') return `${name}-${slot}`
  return kind === 'Deployment' ? `${name}-${hash}-${instance}` : `${name}-${instance}`
}

/** Returns the name that the containers of the instance see. Undefined for a job that is not made of a workload. */
export function podNameOf({ id, tasks }: JobSpec, instance: Instance): string | undefined {
  const hash = tasks[0]?.revision ?? ''
  if (!/^[0-9a-f]{10}$/.test(hash)) return undefined
  const last = jobOfRun(id).split('/').at(-1)!
  const kind = workloadKinds.find((each) => last.endsWith(`.${each.toLowerCase()}`))
  const name = kind === undefined ? last : last.slice(0, -kind.length - 1)
  return podName(kind ?? 'Deployment', name, hash, instance)
}

/** The order of fields does not count, because a record that has travelled has another one. */
export function printOfValue(value: unknown): string {
  const sorted = (fields: object) =>
    Object.fromEntries(Object.entries(fields).sort(([a], [b]) => (a < b ? -1 : 1)))
  return fingerprint(JSON.stringify(value, (_, each) => (isObject(each) ? sorted(each) : each)))
}
