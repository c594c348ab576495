/**
 * The environment of a container. Config maps and secrets are only named, so their values are in no job, and a change
 * of them replaces no pod.
 *
 * In Kubernetes a value can name the variables before it, as `$(NAME)`. The `env` of a task has no order, so plain
 * values are filled in here, and the node fills in those that only it knows.
 */
import type { EnvSource } from '../../../../protocol/records/job/mount.ts'
import { expand, withoutPlaceholders } from '../../../../protocol/records/job/placeholder.ts'
import { downwardValue } from './downward.ts'
import type { Draft } from './draft.ts'
import type { Fields } from './fields.ts'
import type { Pod } from './pod.ts'
import { bundleNamed } from './settings.ts'

export interface Environment {
  readonly env: { readonly [name: string]: string }
  readonly envFrom: Draft<EnvSource>[]
}

export function readEnvironment(container: Fields, pod: Pod): Environment {
  const envFrom = container.list('envFrom').flatMap((each) => wholeBundle(each, pod))
  const texts = new Map<string, string>()
  const variables = container.list('env')
  for (const [i, variable] of variables.entries()) {
    const name = variable.required('name')
    const source = variable.child('valueFrom')
    const key = oneKey(source, pod)
    if (key !== undefined) envFrom.push({ ...key, as: name })
    const isNamed = (each: Fields) => each.has('valueFrom') && each.text('name')
    const [before, later] = [variables.slice(0, i).map(isNamed), variables.slice(i).map(isNamed)]
    // The node would fill in what Kubernetes leaves as it is, since it comes later.
    const lookUp = (wanted: string) =>
      texts.get(wanted) ??
      (later.includes(wanted) && !before.includes(wanted) ? `$$(${wanted})` : undefined)
    const text = source.isThere
      ? key === undefined
        ? toldOfItself(source, container, pod)
        : undefined
      : expand(withoutPlaceholders(variable.text('value') ?? ''), lookUp, '$$')
    if (text === undefined) texts.delete(name)
    else texts.set(name, text)
  }
  return { env: Object.fromEntries(texts), envFrom }
}

function toldOfItself(source: Fields, container: Fields, pod: Pod): string | undefined {
  if (source.has('fieldRef') || source.has('resourceFieldRef'))
    return downwardValue(source, container, pod)?.replaceAll('$', '$$$$')
  return source.refuse(
    '',
    'must have one of configMapKeyRef, secretKeyRef, fieldRef and resourceFieldRef',
  )
}

function oneKey(source: Fields, { namespace }: Pod): Draft<EnvSource> | undefined {
  const isSecret = source.has('secretKeyRef')
  if (!isSecret && !source.has('configMapKeyRef')) return undefined
  const reference = source.child(isSecret ? 'secretKeyRef' : 'configMapKeyRef')
  return { ...bundleNamed(reference, { isSecret, namespace }), key: reference.required('key') }
}

function wholeBundle(source: Fields, { namespace }: Pod): Draft<EnvSource>[] {
  const isSecret = source.has('secretRef')
  const reference = source.child(isSecret ? 'secretRef' : 'configMapRef')
  return [{ ...bundleNamed(reference, { isSecret, namespace }), prefix: source.text('prefix') }]
}

/** Whether the node has something to do in one of the texts. */
export function needsExpansion(texts: readonly string[]): boolean {
  return texts.some((text) => /\$[$(]/.test(text))
}
