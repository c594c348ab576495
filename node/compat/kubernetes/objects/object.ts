/** An object of Kubernetes, and the small things that all kinds have in common. */
import { type Millis, millisOf, type Stamp } from '../../../../protocol/base/id.ts'

// biome-ignore lint/suspicious/noExplicitAny: schema/check.ts has checked the type of each of some 1,000 fields.
export type Fields = { [field: string]: any }
export type Labels = { [key: string]: string }

export type Metadata = Fields & {
  name: string
  /** It is left out for the kinds that belong to the whole cluster. */
  namespace?: string
}

export type KubeObject = Fields & { apiVersion: string; kind: string; metadata: Metadata }

/** What is left to say of an object that is gone. The namespace is empty for kinds that have none. */
export interface Named {
  readonly namespace: string
  readonly name: string
}

export const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration'

export function namedBy({ metadata: { namespace = '', name } }: KubeObject): Named {
  return { namespace, name }
}

/** Lists are in the order of these keys. */
export function keyOf({ namespace, name }: Named): string {
  return `${namespace}/${name}`
}

/** RFC 3339 in whole seconds, as Kubernetes writes all times. */
export function timeAt(time: Millis): string {
  return `${new Date(time).toISOString().slice(0, 19)}Z`
}

export function timeOf(stamp: Stamp): string {
  return timeAt(millisOf(stamp))
}

export function withMetadata(object: KubeObject, metadata: Fields): KubeObject {
  return { ...object, metadata: { ...object.metadata, ...metadata } }
}

export function without<T extends Fields>(fields: T, ...names: readonly string[]): T {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name))) as T
}

export function referenceTo({ apiVersion, kind, metadata: { name, uid } }: KubeObject): Fields {
  return { apiVersion, kind, name, uid }
}

export function ownedBy(owner: KubeObject): Fields[] {
  return [{ ...referenceTo(owner), controller: true, blockOwnerDeletion: true }]
}

export function condition(type: string, holds: boolean, since: string, more: Fields = {}): Fields {
  return { type, status: holds ? 'True' : 'False', lastTransitionTime: since, ...more }
}

/** Returns the template of a workload's pods. A Pod is its own. */
export function templateIn({ kind, metadata, spec }: KubeObject): Fields {
  if (kind === 'Pod') return { metadata: { labels: metadata.labels }, spec }
  return kind === 'CronJob' ? spec.jobTemplate.spec.template : spec.template
}

export function withTemplate(object: KubeObject, template: Fields): KubeObject {
  const { kind, spec } = object
  if (kind === 'Pod') return { ...object, spec: template.spec }
  if (kind !== 'CronJob') return { ...object, spec: { ...spec, template } }
  const jobTemplate = { ...spec.jobTemplate, spec: { ...spec.jobTemplate.spec, template } }
  return { ...object, spec: { ...spec, jobTemplate } }
}
