/**
 * The listing of a directory in an incremental archive, GNU tar's dumpdir. A name that it lacks was deleted.
 * Agents of earlier releases unpack snapshots with `tar -g`, which understands it.
 */
import type { Header } from './pax.ts'

const key = 'GNU.dumpdir'

export interface Listing {
  /** The names of everything but directories. */
  readonly files: ReadonlySet<string>
  /** Those of them that are expected in earlier archives. */
  readonly unchanged: readonly string[]
  /** Maps the new path of each renamed directory to its old one. Only earlier releases wrote renames. */
  readonly renames: ReadonlyMap<string, string>
}

export function withListing(
  { block, records }: Header,
  files: Iterable<string>,
  directories: Iterable<string>,
): Header {
  const isDirectory = new Set(directories)
  // tar uses a binary search.
  const names = [...files, ...isDirectory].sort()
  const lines = names.map((name) => `${isDirectory.has(name) ? 'D' : 'N'}${name}\0`)
  return { block, records: new Map(records).set(key, `${lines.join('')}\0`) }
}

export function withoutListing({ block, records }: Header): Header {
  return { block, records: new Map([...records].filter(([name]) => name !== key)) }
}

export function listingOf({ records }: Header): Listing | undefined {
  const text = records.get(key)
  if (text === undefined) return undefined
  const files = new Set<string>()
  const renames = new Map<string, string>()
  const unchanged: string[] = []
  let source = ''
  for (const line of text.split('\0')) {
    const name = line.slice(1)
    if (line[0] === 'N') unchanged.push(name)
    if (line[0] === 'Y' || line[0] === 'N') files.add(name)
    // A cycle of renames goes through a temporary directory, whose name is empty.
    else if (line[0] === 'R') source = name || (renames.get('') ?? '')
    else if (line[0] === 'T') renames.set(name, source)
  }
  renames.delete('')
  return { files, unchanged, renames }
}
