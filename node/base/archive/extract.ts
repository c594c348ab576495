/**
 * Unpacks an archive file that a job has named, in whatever form it is. The form follows from the first bytes and not
 * from the name. Nothing is written outside of the target, no link leads out of it, and there are limits for what a
 * small archive can grow to.
 */
import { spawn } from 'node:child_process'
import { closeSync, createReadStream, openSync, readSync } from 'node:fs'
import { PassThrough, Readable } from 'node:stream'
import { createGunzip, createZstdDecompress } from 'node:zlib'
import { type Entry, openPromise, type ZipFile } from 'yauzl'
import { readEntries, type Visit } from './entries.ts'
import { FilesFailure } from './failure.ts'
import { requireRoom, whileThereIsRoom } from './room.ts'
import { unpackEntries } from './unpack.ts'

/** A source tree of Linux has 90,000 files. Each takes an inode, and 4 KiB of the disk. */
const entriesMax = 500_000

type Form = 'gzip' | 'xz' | 'bzip2' | 'zstd' | 'zip' | 'tar'

const beginnings: readonly (readonly [Form, string])[] = [
  ['gzip', '1f8b'],
  ['xz', 'fd377a585a00'],
  ['bzip2', '425a68'],
  ['zstd', '28b52ffd'],
  ['zip', '504b0304'],
  ['zip', '504b0506'],
]

export async function extract(
  archive: string,
  target: string,
  leaveOut: (what: string) => void,
): Promise<void> {
  const isZip = formOf(archive) === 'zip'
  const read = isZip ? zipEntries(() => openPromise(archive), target) : tarEntries(archive, target)
  const unpacking = { target, as: 'into', keepsLinksInside: true, leaveOut } as const
  await unpackEntries((visit) => read(atMost(entriesMax, visit)), unpacking)
}

function formOf(archive: string): Form {
  const first = Buffer.alloc(6)
  const file = openSync(archive, 'r')
  readSync(file, first, 0, first.length, 0)
  closeSync(file)
  const digits = first.toString('hex')
  return beginnings.find(([, beginning]) => digits.startsWith(beginning))?.[0] ?? 'tar'
}

type Read = (visit: Visit) => Promise<void>

function atMost(max: number, visit: Visit): Visit {
  let count = 0
  return async (header, content) => {
    if (++count > max)
      throw new FilesFailure('copy-impossible', `the archive has more than ${max} files`)
    await visit(header, content)
  }
}

function tarEntries(archive: string, target: string): Read {
  const plain = expand(createReadStream(archive, { highWaterMark: 256 * 1024 }), formOf(archive))
  return (visit) => visitTar(plain, target, visit)
}

async function visitTar(plain: Readable, target: string, visit: Visit): Promise<void> {
  await readEntries(Readable.from(whileThereIsRoom(plain, target)), visit)
}

function expand(packed: Readable, form: Form): Readable {
  if (form === 'xz' || form === 'bzip2') return expandBy(form, packed)
  if (form === 'tar') return packed
  const expander = form === 'gzip' ? createGunzip() : createZstdDecompress()
  packed.once('error', (error) => expander.destroy(error))
  return packed.pipe(expander)
}

/** Node.js cannot read these two forms, and most machines have the programs. */
function expandBy(program: 'xz' | 'bzip2', packed: Readable): Readable {
  const child = spawn(program, ['-dc'], { stdio: ['pipe', 'pipe', 'ignore'] })
  const fail = (why: string) => child.stdout.destroy(new FilesFailure('copy-impossible', why))
  child.once('error', () =>
    fail(`this node has no ${program}, which the archive needs: install it`),
  )
  child.once('close', (code) => {
    if (code !== 0) fail(`${program} cannot read the archive`)
  })
  child.stdin.on('error', () => undefined)
  packed.pipe(child.stdin)
  return child.stdout
}

/** A package of conda has its files in an archive within the archive, beside notes about them. */
const condaFiles = /^pkg-.+\.tar\.zst$/

/** It opens the archive twice, because yauzl goes through the entries only once. */
export function zipEntries(open: () => Promise<ZipFile>, target: string): Read {
  return async (visit) => {
    const isConda = await hasEntry(await open(), condaFiles)
    const zip = await open()
    for await (const entry of zip.eachEntry()) {
      if (isConda && !condaFiles.test(entry.fileName)) continue
      requireRoom(target, entry.uncompressedSize)
      const packed = await zip.openReadStreamPromise(entry)
      const content = keepingErrors(packed)
      try {
        if (isConda) await visitTar(expand(content, 'zstd'), target, visit)
        else await visit(await headerOf(entry, content), content)
      } finally {
        packed.destroy()
      }
    }
  }
}

/**
 * yauzl tells of broken content as soon as it sees it, and does not tell again. That would end the process if nobody
 * reads yet, or if nobody ever does, as with a directory. This stream keeps the error for its reader.
 */
function keepingErrors(packed: Readable): Readable {
  const content = new PassThrough().on('error', () => undefined)
  return packed.on('error', (error) => content.destroy(error)).pipe(content)
}

async function hasEntry(zip: ZipFile, name: RegExp): Promise<boolean> {
  let isThere = false
  for await (const { fileName } of zip.eachEntry()) isThere ||= name.test(fileName)
  return isThere
}

/** The longest path of Linux. */
const linkLengthMax = 4096
const [kindBits, linkKind, rightBits] = [0o170000, 0o120000, 0o7777]

/** Zip files that were made on Unix have the mode in the upper half of the attributes. */
async function headerOf(entry: Entry, content: Readable) {
  const { fileName: name, uncompressedSize: size } = entry
  const attributes = entry.externalFileAttributes >>> 16
  const isDirectory = name.endsWith('/')
  const mode = attributes & rightBits || (isDirectory ? 0o755 : 0o644)
  const common = { name, mode, mtime: entry.getLastModDate() }
  if (isDirectory) return { ...common, type: 'directory' as const }
  if ((attributes & kindBits) !== linkKind || size > linkLengthMax)
    return { ...common, size, type: 'file' as const }
  const linkname = Buffer.concat(await content.toArray()).toString()
  return { ...common, type: 'symlink' as const, linkname }
}
