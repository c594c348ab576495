/** Gives what is in an archive another owner, and another name, for an engine that unpacks it as it is. */
import { posix } from 'node:path'
import type { Readable, Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { watchForCut } from './cut.ts'
import { keptRights, OneThing, readEntries } from './entries.ts'
import { partsOf } from './entry-name.ts'
import { FilesFailure } from './failure.ts'
import { TarWriter } from './tar.ts'

/** The library would take another mode than 0. It writes only the rights. */
const fileBit = 0o100000

export interface Owner {
  readonly uid: number
  readonly gid: number
}

export interface Address {
  /** The new name of the one thing in the archive, with a `/` if it has to be a directory. Null if the names stay. */
  readonly name: string | null
  readonly owner: Owner
}

export async function readdress(
  from: Readable,
  to: Writable,
  { name, owner }: Address,
): Promise<void> {
  const thing = new OneThing()
  const renamed = (old: string) =>
    name === null ? partsOf(old).join('/') : posix.join(name, ...thing.inside(old))
  const archive = new TarWriter()
  const written = pipeline(archive.out, to)
  const read = readEntries(from, async (header, content) => {
    const { type, size, mtime, devmajor, devminor } = header
    const newName = renamed(header.name)
    // The directory into which it goes is there, and stays as it is.
    if (newName === '') return
    if (newName === name && name.endsWith('/') && type !== 'directory')
      throw new FilesFailure('copy-impossible', `there is no directory ${name}`)
    const linkname = type === 'link' ? renamed(header.linkname!) : header.linkname
    const kept = { type, size, mtime, devmajor, devminor, linkname }
    const mode = fileBit | (header.mode! & keptRights)
    const isCut = watchForCut(header, content)
    await archive.add({ ...kept, ...owner, mode, name: newName }, content)
    // The engine would put it in the place of an earlier copy.
    if (isCut()) throw new FilesFailure('copy-impossible', cutMessage(header.name))
  })
  read.then(
    () => archive.finish(),
    (error) => archive.out.destroy(error),
  )
  await Promise.all([read, written])
}

const cutMessage = (name: string) =>
  `${name} was truncated while it was copied, so nothing was put into the container`
