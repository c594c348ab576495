/**
 * Earlier releases took snapshots with `tar -g`, whose renames cannot be replayed. Their targets may exist, their order
 * may be wrong, and some never happened. So they are only hints to where a directory was in the archive before.
 */
import type { Listing } from './listing.ts'
import type { MergedTree } from './merge.ts'
import { type Entry, splitPath } from './pax.ts'

const candidatesMax = 32

/** Returns the directory's path in `before`. That is `unmoved` unless the directory itself was renamed. */
export function originOf(
  { path, records }: Entry,
  { unchanged }: Listing,
  unmoved: string,
  renames: Listing['renames'],
  before: MergedTree,
): string {
  // A rename changes the ctime.
  if (before.get(unmoved)?.ctime === records.get('ctime')) return unmoved
  const source = renames.get(path)
  const candidates = [...(source === undefined ? [] : earlierPaths(source, renames)), unmoved, path]
  const hasFiles = (origin: string): boolean =>
    before.has(origin) &&
    unchanged.every(
      (name) => before.get(origin)!.files.has(name) || before.has(`${origin}/${name}`),
    )
  return candidates.find(hasFiles) ?? candidates[0]!
}

/** tar may name the source of a rename by the new path of one of its parents. */
function earlierPaths(source: string, renames: Listing['renames']): string[] {
  const paths = new Set([source])
  for (const path of paths)
    for (let [parent] = splitPath(path); parent !== ''; [parent] = splitPath(parent))
      if (renames.has(parent) && paths.size < candidatesMax)
        paths.add(renames.get(parent) + path.slice(parent.length))
  return [...[...paths].slice(1), source]
}

/** tar may list a subdirectory as an unchanged file and leave it out. `omitted` maps origins to paths. */
export function inheritOmitted(
  tree: MergedTree,
  before: MergedTree,
  omitted: Map<string, string>,
): void {
  for (const [origin, directory] of before) {
    const [parent, name] = splitPath(origin)
    if (omitted.has(parent)) omitted.set(origin, `${omitted.get(parent)}/${name}`)
    const path = omitted.get(origin)
    if (path !== undefined && !tree.has(path)) tree.set(path, directory)
  }
}
