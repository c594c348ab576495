/** Finds out which entry of a snapshot's archives has the final content of each path. */
import { inheritOmitted, originOf } from './earlier-renames.ts'
import { type Listing, listingOf } from './listing.ts'
import { type Entry, invalid, splitPath, types } from './pax.ts'

/** The place of an entry. Hard links share one object. */
export interface Source {
  readonly archive: number
  readonly start: number
  readonly end: number
  isLinked: boolean
}

interface Directory {
  readonly source: Source
  readonly files: Map<string, Source>
  /** Its path in the archive before. */
  readonly origin: string
  readonly ctime: string | undefined
}

/** The directories, by path. */
export type MergedTree = Map<string, Directory>

/** Every archive has all directories. Each inherits its earlier files, unless its listing lacks them. */
export async function applyArchive(
  before: MergedTree,
  archive: number,
  entries: AsyncIterable<Entry>,
): Promise<MergedTree> {
  const tree: MergedTree = new Map()
  const omitted = new Map<string, string>()
  let renames: Listing['renames'] = new Map()
  for await (const entry of entries) {
    const { path, start, end } = entry
    const [parent, name] = splitPath(path)
    const source: Source = { archive, start, end, isLinked: false }
    if (entry.type !== types.directory) {
      tree.delete(path)
      tree.get(parent)?.files.set(name, entry.type === types.hardLink ? link(tree, entry) : source)
      continue
    }
    const listing = listingOf(entry)
    if (listing !== undefined && listing.renames.size > 0) renames = listing.renames
    if (!tree.has(path)) {
      const unmoved = tree.has(parent) ? `${tree.get(parent)!.origin}/${name}` : path
      const origin = listing ? originOf(entry, listing, unmoved, renames, before) : unmoved
      const ctime = entry.records.get('ctime')
      tree.set(path, { source, origin, ctime, files: new Map(before.get(origin)?.files) })
      for (const each of listing?.unchanged ?? [])
        if (before.has(`${origin}/${each}`)) omitted.set(`${origin}/${each}`, `${path}/${each}`)
    }
    const { files } = tree.get(path)!
    if (listing !== undefined)
      for (const each of files.keys()) if (!listing.files.has(each)) files.delete(each)
  }
  inheritOmitted(tree, before, omitted)
  return tree
}

function link(tree: MergedTree, { linkTarget }: Entry): Source {
  const [parent, name] = splitPath(linkTarget)
  const source = tree.get(parent)?.files.get(name)
  if (source === undefined) throw invalid('has a hard link to a file that it lacks')
  source.isLinked = true
  return source
}
