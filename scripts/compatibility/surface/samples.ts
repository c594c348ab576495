/** Describes JSON that a program has really printed: the names and types of all fields that any sample has. */
import { type Entry, entry, sortedSet } from './entry.ts'

/** Of what is more than `depth` fields down, nothing is said. */
export function describeSamples(samples: readonly unknown[], depth: number): Entry {
  const values = samples.filter((each) => each !== null)
  const types = sortedSet(values.map(typeOf))
  const parts = new Map<string, Entry>()
  const items = values.filter(Array.isArray).flat()
  if (depth > 0 && items.length > 0) parts.set('[]', describeSamples(items, depth))
  const objects = values.filter((each) => typeOf(each) === 'object') as object[]
  const fields = Map.groupBy(depth > 0 ? objects.flatMap(Object.entries) : [], ([name]) => name)
  for (const [name, pairs] of fields) {
    const found = pairs.map(([, value]) => value)
    parts.set(`.${name}`, describeSamples(found, depth - 1))
  }
  return entry({ types: types.length > 0 && types }, parts)
}

function typeOf(value: unknown): string {
  return Array.isArray(value) ? 'array' : typeof value
}
