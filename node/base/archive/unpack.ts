/**
 * Unpacks an archive that may come from somebody hostile. Nothing is written outside of the target: names that lead out
 * of it are refused, and no name in the archive leads through a symbolic link, whether that was there or came with it.
 *
 * A file gets its name only when it is complete. Until then it is beside its place, under a name of its own.
 *
 * As in `pack.ts`, nothing else happens while the system does what it is asked for.
 */
import { randomBytes } from 'node:crypto'
import {
  chmodSync,
  copyFileSync,
  createWriteStream,
  lstatSync,
  mkdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { posix } from 'node:path'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { watchForCut } from './cut.ts'
import { keptRights, OneThing, readEntries, type Visit } from './entries.ts'
import { partsOf } from './entry-name.ts'
import { FilesFailure, failureOf } from './failure.ts'
import { InnerLinks } from './inner-links.ts'
import type { Headers } from './tar.ts'

export interface Unpacking {
  readonly target: string
  /**
   * `cp`: the one file or directory of the archive goes where `cp -r` would put it: into the target if that is a
   * directory, and otherwise it becomes the target. `into`: the target is a directory, and all that comes goes there.
   */
  readonly as: 'cp' | 'into'
  /** The name that it gets in a directory, whatever the archive says. */
  readonly name?: string
  /** Refuses symbolic links that lead out of the target. Otherwise they come as they are, as with `cp -r`. */
  readonly keepsLinksInside?: boolean
  readonly leaveOut: (what: string) => void
}

/** What is written at once, since that takes less time than a stream. */
const smallBytes = 256 * 1024

export async function unpackFiles(archive: Readable, unpacking: Unpacking): Promise<void> {
  await unpackEntries((visit) => readEntries(archive, visit), unpacking)
}

/** `read` tells of each entry of an archive, whatever its form is. */
export async function unpackEntries(
  read: (visit: Visit) => Promise<void>,
  unpacking: Unpacking,
): Promise<void> {
  const { target, as, leaveOut, keepsLinksInside = false } = unpacking
  const thing = new OneThing()
  const links = keepsLinksInside ? new InnerLinks() : undefined
  const inside = (name: string) => (as === 'into' ? partsOf(name) : thing.inside(name))
  let place = as === 'into' ? new Place(directoryAt(target), leaveOut) : undefined
  await read(async (header, content) => {
    const parts = inside(header.name)
    links?.add(parts, header)
    place ??= new Place(placeFor(target, unpacking.name ?? thing.name, header), leaveOut)
    await place.put(parts, header, header.type === 'link' ? inside(header.linkname!) : content)
  })
  if (place === undefined) throw new FilesFailure('copy-impossible', 'the archive is empty')
  place.close()
  links?.check(target)
}

function directoryAt(path: string): Root {
  if (look(path)?.isDirectory()) return { path, isOpen: true }
  throw new FilesFailure('file-missing', `there is no directory ${path}`)
}

/** Undefined if there is nothing. */
function look(path: string) {
  try {
    return statSync(path, { throwIfNoEntry: false })
  } catch (error) {
    throw failureOf(error, path)
  }
}

interface Root {
  readonly path: string
  /** It is a directory that the user has named, maybe by a link, and others may be put into it. */
  readonly isOpen: boolean
}

/** Where `cp -r` would put it. */
function placeFor(target: string, name: string, { type }: Headers): Root {
  const found = look(target)
  if (found?.isDirectory()) {
    if (name === '') return { path: target, isOpen: true }
    return { path: `${target.replace(/(?<!\/)\/+$/, '')}/${name}`, isOpen: false }
  }
  const refuse = (why: string) => new FilesFailure('copy-impossible', `${target} ${why}`)
  if (found !== undefined && !found.isFile()) throw refuse('is neither a file nor a directory')
  if (type === 'directory') {
    if (found !== undefined) throw refuse('is a file, and a directory cannot replace it')
    return { path: target.replace(/(^\/|[^/])\/+$/, '$1'), isOpen: false }
  }
  if (target.endsWith('/')) throw refuse('is not a directory')
  return { path: behindLinks(target), isOpen: false }
}

/** The file that a link of the user's own leads to, so that the link stays. */
function behindLinks(path: string): string {
  if (!lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()) return path
  const to = readlinkSync(path)
  return behindLinks(to.startsWith('/') ? to : `${posix.dirname(path)}/${to}`)
}

function notOpen(path: string): FilesFailure {
  return new FilesFailure(
    'copy-impossible',
    `${path} is not a directory, so nothing can be copied into it`,
  )
}

/** Thrown instead of giving a file its name. */
const cut = new Error('the file was truncated while it was packed')

/** A file or directory that is being written, with all that is in it. */
class Place {
  readonly #root: string
  #isOpen: boolean
  readonly #leaveOut: (what: string) => void
  /** The directory that was looked at last. Most files follow others of the same one. */
  #known: string | undefined
  /** Directories that get a mode with which nothing could be written into them, from the outer to the inner one. */
  readonly #closing: { readonly path: string; readonly mode: number }[] = []

  constructor({ path, isOpen }: Root, leaveOut: (what: string) => void) {
    this.#root = path
    this.#isOpen = isOpen
    this.#leaveOut = leaveOut
  }

  /** `content` of a hard link is where the file is that it shares. */
  async put(parts: string[], header: Headers, content: Readable | string[]): Promise<void> {
    const path = [this.#root, ...parts].join('/')
    try {
      this.close(path)
      this.#requireParents(parts)
      const { type, linkname } = header
      if (type === 'directory') this.#makeDirectory(path, parts, header)
      else if (type === 'symlink') await replace(path, (beside) => symlinkSync(linkname!, beside))
      else if (Array.isArray(content)) {
        const shared = this.#shared(content)
        await writeFile(path, header, (beside) => copyFileSync(shared, beside))
      } else if (type !== 'file' && type !== 'contiguous-file')
        this.#leaveOut(`${path}: it is a device, a pipe or of an unknown type, not a regular file`)
      else if (header.size! > smallBytes)
        await writeFile(path, header, async (beside) => {
          const isCut = watchForCut(header, content)
          await pipeline(content, createWriteStream(beside, isNew))
          if (isCut()) throw cut
        })
      else {
        const isCut = watchForCut(header, content)
        const bytes = await bytesOf(content)
        if (isCut()) throw cut
        await writeFile(path, header, (beside) => writeFileSync(beside, bytes, isNew))
      }
    } catch (error) {
      // Whoever has packed it tells of that.
      if (error !== cut) throw failureOf(error, path)
    }
  }

  #requireParents(parts: readonly string[]): void {
    const parent = parts.slice(0, -1).join('/')
    if (parts.length === 0) return
    if (!this.#isOpen) throw notOpen(this.#root)
    if (parent === this.#known) return
    for (let i = 1; i < parts.length; i++) {
      const path = [this.#root, ...parts.slice(0, i)].join('/')
      const found = lstatSync(path, { throwIfNoEntry: false })
      if (found === undefined) mkdirSync(path)
      else if (!found.isDirectory()) throw notOpen(path)
    }
    this.#known = parent
  }

  #makeDirectory(path: string, parts: string[], { mode = 0o755 }: Headers): void {
    const isRoot = parts.length === 0
    if (isRoot && this.#isOpen) return
    const found = lstatSync(path, { throwIfNoEntry: false })
    if (found !== undefined && !found.isDirectory()) {
      const message = `${path} exists, and a directory cannot replace it`
      throw new FilesFailure('copy-impossible', message)
    }
    if (isRoot) this.#isOpen = true
    if (found !== undefined) return
    mkdirSync(path, { mode: 0o700 })
    if ((mode & 0o300) === 0o300) chmodSync(path, mode & keptRights)
    else this.#closing.push({ path, mode: mode & keptRights })
  }

  /** The file that a hard link shares. It becomes a copy, as with `cp -r`. */
  #shared(parts: string[]): string {
    this.#requireParents(parts)
    const path = [this.#root, ...parts].join('/')
    if (lstatSync(path).isFile()) return path
    throw new FilesFailure('copy-impossible', `${path} is not a file, so it cannot be hard-linked`)
  }

  /** Ends the directories that the path is not in, or all. */
  close(path = ''): void {
    for (let last = this.#closing.at(-1); last !== undefined; last = this.#closing.at(-1)) {
      if (path.startsWith(`${last.path}/`)) return
      chmodSync(last.path, last.mode)
      this.#closing.pop()
    }
  }
}

/** All that comes. If the archive breaks off, that is not enough. */
function bytesOf(content: Readable): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const parts: Buffer[] = []
    const finish = () => (content.errored ? reject(content.errored) : resolve(Buffer.concat(parts)))
    if (content.errored) return finish()
    content.on('data', (part) => parts.push(part))
    content.once('end', finish).once('close', finish)
  })
}

type Make = (beside: string) => void | Promise<void>

const isNew = { flag: 'wx', flags: 'wx', mode: 0o600 }

async function writeFile(path: string, header: Headers, write: Make): Promise<void> {
  const { mode = 0o644, mtime = new Date(), type, size } = header
  await replace(path, async (beside) => {
    await write(beside)
    if (type !== 'link' && statSync(beside).size !== size)
      throw new FilesFailure('copy-impossible', 'the archive is incomplete')
    utimesSync(beside, mtime, mtime)
    chmodSync(beside, mode & keptRights)
  })
}

/** Makes something beside its place, and then moves it there. */
async function replace(path: string, make: Make): Promise<void> {
  const beside = `${posix.dirname(path)}/.starling-${randomBytes(6).toString('hex')}`
  try {
    await make(beside)
    renameSync(beside, path)
  } catch (error) {
    rmSync(beside, { force: true })
    throw error
  }
}
