/**
 * The versions of an app or a pod: each time that somebody has changed its job or its document, from whichever side.
 */
import { limits } from '../../../../protocol/base/limits.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { definitionOf } from '../translate/change.ts'
import { markLabel } from '../translate/dialect.ts'
import { timeOf } from './documents.ts'
import type { Entry, Site } from './site.ts'

export interface Version<T> {
  readonly at: number
  readonly definition: T
  readonly spec: JobSpec
}

/** Returns those that are still known as a whole, the newest first. */
export function versionsOf<T extends object>(site: Site, entry: Entry<T>): Version<T>[] {
  const { id, dialect, stored, spec: present } = entry
  const bornAt = site.bornAt(id)
  const history = site.view
    .history(id)
    .filter(({ at, outcome, value }) => at >= bornAt && outcome !== 'lost' && value !== null)
  const counts = history.filter(({ field }) => field === 'count')
  const knownFrom = counts.length < limits.versionsPerKey ? bornAt : counts.at(-1)!.at
  const written = stored
    ? [{ ...stored.content, at: timeOf(stored) }, ...stored.content.earlier]
    : []
  // A version of the spec has its own count, so it is known for longer than the scales around it.
  const specs = history.filter(({ field }) => field === 'spec')
  const recent = [...history, ...written].filter(({ at }) => at >= knownFrom)
  return [...new Set([...specs, ...recent].map(({ at }) => at))]
    .sort((a, b) => b - a)
    .flatMap((at) => {
      const before = history.filter((each) => each.at <= at)
      const spec = before.find(({ field }) => field === 'spec')?.value as JobSpec | undefined
      const words = written.find((each) => each.at <= at)
      const isForgotten = !words && stored && present.labels[markLabel] === dialect.kind
      if (spec === undefined || isForgotten) return []
      const count = before[0]!.field === 'count' ? Number(before[0]!.value) : spec.count
      return [{ at, spec, definition: definitionOf(dialect, { ...spec, count }, words) }]
    })
}
