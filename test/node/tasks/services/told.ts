/** An answer of the resolver in three words: completeness, source and the number of endpoints. */
import type { Resolver } from '../../../../node/tasks/services/resolver/resolver.ts'

export function told(resolver: Resolver, name = 'found'): string {
  const found = resolver.lookUp(name)
  if (found === 'unknown') return found
  return `${found.completeness} ${found.source} ${found.service?.endpoints.length ?? 'absent'}`
}
