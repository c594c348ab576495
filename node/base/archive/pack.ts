/**
 * Packs a file, or a directory with all that is in it, as a tar archive. As with `cp -r`, symbolic links stay links,
 * and what cannot be read is left out and told of, unless it is the very thing that was asked for.
 *
 * Whoever packs has a process of its own, so that may stand still while the system reads. With many small files that
 * takes a seventh of the CPU time that asynchronous calls take.
 */
import {
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  opendirSync,
  openSync,
  readlinkSync,
  readSync,
} from 'node:fs'
import { posix } from 'node:path'
import type { Readable } from 'node:stream'
import { markOf, newNumbers } from './cut.ts'
import { failureOf } from './failure.ts'
import { type Headers, TarWriter } from './tar.ts'

/** Fewer and larger reads than the 64 KiB of Node.js take half of the time. */
const partBytes = 256 * 1024

/** If a pipe or a link has just taken the place of a file, nobody waits for the one or follows the other. */
const readOnly = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK

/** The name that a copy has in a directory. It is empty for `.`, `..` and `/`, of which only the content is copied. */
export function nameOf(path: string): string {
  const name = posix.basename(path)
  return name === '.' || name === '..' ? '' : name
}

/** The archive fails if the thing itself cannot be read. `name` is what it is called there. */
export function packFiles(
  path: string,
  leaveOut: (what: string) => void,
  name = nameOf(path) || '.',
): Readable {
  const packer = new Packer(leaveOut)
  void packer.pack(path, name)
  return packer.out
}

class Packer {
  readonly #archive = new TarWriter()
  readonly out = this.#archive.out
  readonly #leaveOut: (what: string) => void

  constructor(leaveOut: (what: string) => void) {
    this.#leaveOut = leaveOut
  }

  async pack(path: string, name: string): Promise<void> {
    try {
      await this.#add(path, name)
      this.#archive.finish()
    } catch (error) {
      this.out.destroy(error as Error)
    }
  }

  async #add(path: string, name: string): Promise<void> {
    try {
      const found = lstatSync(path)
      // With the type in it no mode is 0, for which the library would take another one.
      const header: Headers = { name, mode: found.mode, mtime: found.mtime }
      if (found.isSymbolicLink()) {
        const link: Headers = { ...header, type: 'symlink', linkname: readlinkSync(path) }
        await this.#archive.add(link)
      } else if (found.isDirectory()) await this.#addDirectory(path, header)
      else if (found.isFile()) await this.#addFile(path, header)
      else throw new Error('it is a device, a pipe or a socket, not a regular file')
    } catch (error) {
      throw failureOf(error, path)
    }
  }

  async #addDirectory(path: string, header: Headers): Promise<void> {
    const entries = opendirSync(path)
    try {
      await this.#archive.add({ ...header, type: 'directory' })
      for (let entry = entries.readSync(); entry !== null; entry = entries.readSync()) {
        const inside = `${path.replace(/(?<!\/)\/+$/, '')}/${entry.name}`
        await this.#add(inside, `${header.name}/${entry.name}`).catch((error: Error) => {
          if (this.out.destroyed) throw error
          this.#leaveOut(error.message)
        })
      }
    } finally {
      entries.closeSync()
    }
  }

  async #addFile(path: string, header: Headers): Promise<void> {
    const file = openSync(path, readOnly)
    try {
      const { size, mtimeMs } = fstatSync(file)
      const entry: Headers = { ...header, type: 'file', size }
      if (size === 0) {
        const content = readToEnd(file)
        await this.#archive.add({ ...entry, size: content.length }, [content])
      } else if (size <= partBytes) {
        const content = Buffer.alloc(size)
        const length = fill(content, file)
        const now = fstatSync(file)
        // Files of the kernel have less in them than they say.
        const isCut = length < size && (now.size !== size || now.mtimeMs !== mtimeMs)
        if (isCut) throw new Error(wasCut)
        await this.#archive.add({ ...entry, size: length }, [content.subarray(0, length)])
      } else {
        const onCut = () => this.#leaveOut(`${path}: ${wasCut}`)
        const numbers = newNumbers()
        const parts = partsOf(file, size, markOf(numbers), onCut)
        await this.#archive.add({ ...entry, ...numbers }, parts)
      }
    } finally {
      closeSync(file)
    }
  }
}

/** Files of the kernel, such as those in /proc, say that they are empty. None of those that end is as long as this. */
const unsizedMax = 16 * 1024 * 1024

function readToEnd(file: number): Buffer {
  const parts: Buffer[] = []
  for (let total = 0; total < unsizedMax;) {
    const part = Buffer.alloc(partBytes)
    const length = fill(part, file)
    total += length
    parts.push(part.subarray(0, length))
    if (length < part.length) return Buffer.concat(parts)
  }
  throw new Error('it reports no size, and has no end')
}

const wasCut = 'it was truncated while it was copied'

/** How much has come. It is less than there is room for only if the file has ended. */
function fill(part: Buffer, file: number): number {
  let filled = 0
  while (filled < part.length) {
    const length = readSync(file, part, filled, part.length - filled, null)
    if (length === 0) break
    filled += length
  }
  return filled
}

/**
 * So many bytes, as the archive has said already how many there are. What comes to a log meanwhile is left out. The
 * last part is longer than the others, so that the mark always has room in it.
 */
function* partsOf(file: number, size: number, mark: Buffer, onCut: () => void): Generator<Buffer> {
  let isCut = false
  for (let left = size; left > 0;) {
    const part = Buffer.alloc(left < 2 * partBytes ? left : partBytes)
    left -= part.length
    isCut ||= fill(part, file) < part.length
    if (isCut && left === 0) mark.copy(part, part.length - mark.length)
    yield part
  }
  if (isCut) onCut()
}
