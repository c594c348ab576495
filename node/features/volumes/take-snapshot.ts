/**
 * Takes a snapshot. `tar` packs the volume, and each file is left out whose path had the same hash last time.
 * The archive has all directories, with a listing where something was deleted. It records no renames.
 */
import { createHash } from 'node:crypto'
import { open, rm, writeFile } from 'node:fs/promises'
import { getHeapStatistics } from 'node:v8'
import { whileThereIsRoom } from '../../base/archive/room.ts'
import { forEachInSlices } from '../../base/slices.ts'
import { isGnu, packFiles, packInto } from './archive.ts'
import { fingerprintsIn, isSettled, settleMs } from './fingerprints.ts'
import { ArchiveFile } from './snapshot/archive-file.ts'
import { withListing } from './snapshot/listing.ts'
import type { Manifest, SavedFile, Tree } from './snapshot/manifest.ts'
import {
  archiveEnd,
  type Entry,
  emptyHeader,
  encodeHeader,
  entriesOf,
  metadataOf,
  splitPath,
  types,
} from './snapshot/pax.ts'

/** Manifests are held in memory, so the heap limits their size. */
const heapBytesPerPath = 4096

export interface Taking {
  readonly isInUse: boolean
  /** Without it, the snapshot is a full one. */
  readonly base?: Manifest | undefined
  /** Only a file that has not changed since this time gets a fingerprint. */
  readonly settledAt?: number
  /** A volume with more paths gets only full snapshots. */
  readonly pathsMax?: number
}

/** Writes the next archive of the chain to `path`. */
export async function takeSnapshot(
  path: string,
  directory: string,
  taking: Taking,
): Promise<Manifest> {
  const manifest = (await isGnu()) ? await packChanges(path, directory, taking) : undefined
  return manifest ?? { chain: [await packInto(path, directory, taking)], tree: new Map() }
}

/** Resolves with undefined if the volume has too many paths. */
async function packChanges(
  path: string,
  directory: string,
  taking: Taking,
): Promise<Manifest | undefined> {
  const { isInUse, base, settledAt = Date.now() - settleMs } = taking
  const { pathsMax = getHeapStatistics().heap_size_limit / heapBytesPerPath } = taking
  const before: Tree = base?.tree ?? new Map()
  const found = await survey(directory, before, pathsMax)
  if (found === undefined) return undefined
  const { skipped, toRead } = found
  let paths = [...skipped.values()].reduce((sum, files) => sum + files.size, 0)
  const excludeFrom = `${path}.skipped`
  const handle = await open(path, 'w', 0o600)
  try {
    await writeFile(excludeFrom, linesOf(skipped), { encoding: 'latin1', mode: 0o600 })
    const file = new ArchiveFile(handle)
    const changes = new Changes(file, before, skipped)
    const packed = packFiles(directory, { isInUse, excludeFrom })
    for await (const entry of entriesOf(whileThereIsRoom(packed, directory))) {
      if (++paths > pathsMax) return undefined
      if (!isSettled(toRead.get(entry.path) ?? '', entry, settledAt)) toRead.delete(entry.path)
      await changes.add(entry)
    }
    const tree = await changes.finish()
    if (toRead.size > 0) await addFingerprints(tree, directory, toRead)
    const earlier = before.size > 0 ? base!.chain : []
    return { chain: [...earlier, await file.finish()], tree }
  } finally {
    await handle.close()
    await rm(excludeFrom, { force: true })
  }
}

interface Survey {
  /** The files that need not be read. */
  readonly skipped: Tree
  /** Maps the paths of the others to their fingerprints. */
  readonly toRead: Map<string, string>
}

async function survey(
  directory: string,
  before: Tree,
  pathsMax: number,
): Promise<Survey | undefined> {
  const skipped: Tree = new Map()
  const toRead = new Map<string, string>()
  for await (const [path, fingerprint] of fingerprintsIn(directory)) {
    if (toRead.size > pathsMax) return undefined
    const [parent, name] = splitPath(path)
    const saved = before.get(parent)?.get(name)
    // tar reads excluded paths as lines, and trims their ends.
    if (saved?.fingerprint !== fingerprint || /\n|[\t-\r ]$/.test(path))
      toRead.set(path, fingerprint)
    else skipped.set(parent, (skipped.get(parent) ?? new Map()).set(name, saved))
  }
  // tar finds a hard link only if it sees both paths.
  const changed = new Set(toRead.values())
  await forEachInSlices(skipped, ([parent, files]) => {
    for (const [name, { fingerprint }] of files) {
      if (!changed.has(fingerprint!)) continue
      files.delete(name)
      toRead.set(`${parent}/${name}`, fingerprint!)
    }
  })
  return { skipped, toRead }
}

function* linesOf(tree: Tree): Generator<string> {
  for (const [parent, files] of tree)
    yield Array.from(files.keys(), (name) => `${parent}/${name}\n`).join('')
}

/** A fingerprint counts only if the path had it both before and after it was read. */
async function addFingerprints(
  tree: Tree,
  directory: string,
  earlier: ReadonlyMap<string, string>,
): Promise<void> {
  for await (const [path, fingerprint] of fingerprintsIn(directory)) {
    if (earlier.get(path) !== fingerprint) continue
    const [parent, name] = splitPath(path)
    const saved = tree.get(parent)?.get(name)
    if (saved !== undefined) tree.get(parent)!.set(name, { hash: saved.hash, fingerprint })
  }
}

interface OpenDirectory {
  readonly entry: Entry
  readonly files: Map<string, SavedFile>
  readonly directories: string[]
}

/** Takes the entries of a volume in depth-first order, and writes those that differ from the last snapshot. */
class Changes {
  readonly #file: ArchiveFile
  readonly #before: Tree
  readonly #subdirectoriesBefore: ReadonlyMap<string, string[]>
  readonly #skipped: Tree
  readonly #tree: Tree = new Map()
  readonly #open: OpenDirectory[] = []

  constructor(file: ArchiveFile, before: Tree, skipped: Tree) {
    this.#file = file
    this.#before = before
    this.#subdirectoriesBefore = Map.groupBy(before.keys(), (path) => splitPath(path)[0])
    this.#skipped = skipped
  }

  async add(entry: Entry): Promise<void> {
    const [parent, name] = splitPath(entry.path)
    await this.#closeUpTo(parent)
    if (entry.type !== types.directory) {
      const hash = await this.#addFile(entry, this.#before.get(parent)?.get(name))
      this.#open.at(-1)!.files.set(name, { hash, fingerprint: undefined })
      return
    }
    const files = this.#skipped.get(entry.path) ?? new Map<string, SavedFile>()
    this.#open.at(-1)?.directories.push(name)
    this.#open.push({ entry, files, directories: [] })
    this.#tree.set(entry.path, files)
    await this.#file.write(encodeHeader(entry))
  }

  async finish(): Promise<Tree> {
    await this.#closeUpTo('')
    await this.#file.write(archiveEnd)
    return this.#tree
  }

  async #addFile(entry: Entry, saved: SavedFile | undefined): Promise<string> {
    // The `tar -g` of earlier releases replaces a directory only if that is empty.
    if (this.#before.has(entry.path)) {
      const replaced = emptyHeader(this.#open.at(-1)!.entry, types.directory, entry.path)
      await this.#file.write(encodeHeader(withListing(replaced, [], [])))
    }
    // A hard link is always written, because its target may have been replaced.
    const discard = saved && entry.type !== types.hardLink ? this.#file.checkpoint() : undefined
    const hash = createHash('sha256').update(metadataOf(entry))
    await this.#file.write(encodeHeader(entry))
    for await (const bytes of entry.body()) {
      hash.update(bytes)
      await this.#file.write(bytes)
    }
    const digest = hash.digest('base64')
    if (digest === saved?.hash) discard?.()
    return digest
  }

  async #closeUpTo(parent: string): Promise<void> {
    while (this.#open.length > 0 && this.#open.at(-1)!.entry.path !== parent) {
      const { entry, files, directories } = this.#open.pop()!
      const hasDeletions =
        [...(this.#before.get(entry.path)?.keys() ?? [])].some((name) => !files.has(name)) ||
        this.#subdirectoriesBefore.get(entry.path)?.some((path) => !this.#tree.has(path))
      if (hasDeletions)
        await this.#file.write(encodeHeader(withListing(entry, files.keys(), directories)))
    }
  }
}
