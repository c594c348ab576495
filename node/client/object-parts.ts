/** A large Kubernetes ConfigMap or Secret is stored as many variables or secrets. Lists for people show it once. */

/** The console must stay small, so this does not import protocol/records/bundle.ts, which makes these names. */
const part = /^(.+\.(?:configmap|secret))\.part-([0-9a-f]{8}-)?\d{1,2}$/

/** Agents delete the stray parts that have an id. Any other part whose object is gone stays listed. */
export function withoutParts<T extends { readonly name: string }>(items: readonly T[]): T[] {
  const names = new Set(items.map(({ name }) => name))
  return items.filter(({ name }) => {
    const [, object, id] = part.exec(name) ?? []
    return object === undefined || (id === undefined && !names.has(object))
  })
}

/** The variable of a large ConfigMap only names its parts. */
export function shownValue({
  name,
  value,
}: {
  readonly name: string
  readonly value: string
}): string {
  const count = name.endsWith('.configmap') && /^parts (\d+) /.exec(value)?.[1]
  return count ? `(a ConfigMap in ${count} parts)` : value
}
