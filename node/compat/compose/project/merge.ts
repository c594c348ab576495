/** Lays one Compose file, or one service, over another, as https://compose-spec.io describes under "Merge". */
import { childrenOf, type Entries, Field } from '../../shared/field.ts'

/** These may be written as lists or as maps. `NAME=value` in a list is split at these signs. */
const listsForMaps: { readonly [name: string]: RegExp | null } = {
  ...{ environment: /=/, labels: /=/, annotations: /=/, sysctls: /=/, args: /=/ },
  ...{ extra_hosts: /[=:]/, additional_contexts: /=/, depends_on: null, networks: null },
}
const textsForLists = ['env_file', 'tmpfs', 'dns', 'dns_search', 'label_file']
const replaced = ['command', 'entrypoint', 'test']
const mounted = ['volumes', 'devices', 'secrets', 'configs']

/** Gives the fields of a service that have several forms the one in which they are merged and read. */
export function normalized(service: Field): Field {
  if (!service.isMap) return service
  const entries = [...(service.value as Entries)].map(([name, field]): [string, Field] => {
    const isText = typeof field.value === 'string'
    if (name === 'build' && isText)
      return [name, new Field(field.origin, new Map([['context', field]]))]
    if (name === 'build' || name === 'deploy') return [name, normalized(field)]
    if (textsForLists.includes(name) && isText) return [name, new Field(field.origin, [field])]
    if (!Object.hasOwn(listsForMaps, name) || !field.isList) return [name, field]
    const pairs = childrenOf(field).map((item) => toPair(item, listsForMaps[name]!))
    return [name, field.with(new Map(pairs))]
  })
  return service.with(new Map(entries))
}

function toPair(item: Field, sign: RegExp | null): [string, Field] {
  if (typeof item.value !== 'string') {
    item.refuse('This must be a single value. Put it in quotes if it has a colon in it.')
    return [item.origin.path, item]
  }
  const at = sign === null ? -1 : item.value.search(sign)
  if (at < 0) return [item.value, item.with(null)]
  return [item.value.slice(0, at), item.with(item.value.slice(at + 1))]
}

/** `names` lead from the top of the file to the two fields. */
export function merged(base: Field | undefined, over: Field, names: readonly string[]): Field {
  const inService = names[0] === 'services' && names.length > 2 ? names.at(-1)! : ''
  const isReplaced = over.origin.tag === '!override' || replaced.includes(inService)
  if (base === undefined || isReplaced) return over
  if (over.value === null && (base.isMap || base.isList)) return base
  if (base.isList && over.isList) {
    const all = [...childrenOf(base), ...childrenOf(over)]
    return over.with([...new Map(all.map((item) => [keyOf(item, inService), item])).values()])
  }
  if (!base.isMap || !over.isMap) return over
  const entries = new Map(base.value as Entries)
  for (const [name, field] of over.value as Entries)
    entries.set(name, isReset(field) ? field : merged(entries.get(name), field, [...names, name]))
  return new Field(base.origin, entries, [...base.notes, ...over.notes])
}

function isReset({ origin }: Field): boolean {
  return origin.tag === '!reset'
}

/** If several items of a list have the same key, the last one counts. */
function keyOf(item: Field, list: string): unknown {
  const { value } = item
  if (!mounted.includes(list)) return typeof value === 'string' ? value : item
  if (typeof value === 'string') return value.split(':').slice(0, 2).at(-1)
  const entries = item.isMap ? (value as Entries) : undefined
  return (entries?.get('target') ?? entries?.get('source'))?.value ?? item
}

/** Takes away what `!reset` has marked, once nothing is left to merge. */
export function withoutReset(field: Field): Field {
  if (!field.isMap) return field
  const kept = [...(field.value as Entries)].filter(([, each]) => !isReset(each))
  return field.with(new Map(kept.map(([name, each]) => [name, withoutReset(each)])))
}
