/**
 * Applies changes to a table of names. With thousands of services the whole table has megabytes, and most
 * changes are about one of them.
 */
import type { Value } from '../../../protocol/base/value.ts'
import type { NamedService, NameTable } from './table.ts'

interface Entries {
  readonly [key: string]: Value
}

/** The parts of a table that change, each by the names of its entries. */
type Parts = { readonly [part in keyof TableParts]-?: Entries }

/** The entries that are new or different. Those that are gone are null. */
export type TableChanges = { readonly [part in keyof Parts]: Entries }

/** Returns the table with the changes in it. */
export function withChanges(table: NameTable, changes: TableChanges): NameTable {
  const old = partsOf(table)
  const now = eachPart((part) => merged(old[part], changes[part])) as unknown as TableParts
  const [services, slots] = [Object.values(now.services), Object.values(now.slots)]
  const { aliases = {}, demands = {}, ...whole } = { ...table, ...now, services, slots }
  return {
    ...whole,
    ...(Object.keys(aliases).length > 0 && { aliases }),
    ...(Object.keys(demands).length > 0 && { demands }),
  }
}

interface TableParts
  extends Pick<NameTable, 'resolvers' | 'nodes' | 'jobs' | 'aliases' | 'demands'> {
  readonly services: { readonly [name: string]: NamedService }
  readonly slots: { readonly [name: string]: NamedService }
}

function partsOf({
  services,
  slots,
  resolvers,
  nodes,
  jobs,
  aliases = {},
  demands = {},
}: NameTable): Parts {
  const parts: TableParts = {
    ...{ services: byName(services), slots: byName(slots) },
    resolvers,
    nodes,
    jobs,
    aliases,
    demands,
  }
  return parts as unknown as Parts
}

function eachPart(make: (part: keyof Parts) => Entries): Parts {
  const [services, slots] = [make('services'), make('slots')]
  const [resolvers, nodes, jobs] = [make('resolvers'), make('nodes'), make('jobs')]
  return {
    services,
    slots,
    resolvers,
    nodes,
    jobs,
    aliases: make('aliases'),
    demands: make('demands'),
  }
}

function byName(services: readonly NamedService[]): TableParts['services'] {
  return Object.fromEntries(services.map((service) => [service.name, service]))
}

/** An older agent does not tell of all parts. */
function merged(entries: Entries, changes: Entries = {}): Entries {
  const all = { ...entries, ...changes }
  for (const [key, entry] of Object.entries(changes)) if (entry === null) delete all[key]
  return all
}
