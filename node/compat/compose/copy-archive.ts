/**
 * Reads a file or a directory of the project, so that it can travel with a job. The same content always gives the same
 * archive. Private files are not in it, because artifacts are not encrypted. Each of them becomes a secret.
 */
import { createHash } from 'node:crypto'
import { lstatSync, readdirSync, readFileSync, readlinkSync, type Stats } from 'node:fs'
import { basename, dirname, isAbsolute, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { type Headers, tarOf, type WholeEntry } from '../../base/archive/tar.ts'
import { httpLimits } from '../../base/limits.ts'

export interface Copy {
  /** It is left out for a path that is one private file. */
  readonly archive?: { readonly sha256: string; readonly content: Buffer }
  /** As `UID:GID`. It is left out if all users may do what the owner may. */
  readonly owner?: string
  readonly secrets: readonly PrivateFile[]
  /** It has a `.git`, which is left out. */
  readonly hasRepository: boolean
}

export interface PrivateFile {
  /** Within the mounted path. It is empty for that path itself. */
  readonly path: string
  /** A bundle with the key `privateKey`. */
  readonly value: string
  readonly mode: number
  readonly uid: number
  readonly gid: number
}

export interface Staying {
  /** Words that follow "because". */
  readonly staysBecause: string
}

/** The one name at the top of an archive, so that the mounted path has a mode, too. */
export const topName = 'content'
export const privateKey = 'content'

/** More than this is data, and each instance would get a copy of it. */
export const copyLimits = { bytes: 64 * 2 ** 20, entries: 10_000, secrets: 16 } as const

const privateNames =
  /^(\.env(\..+)?|\.?htpasswd|\.netrc|\.npmrc|\.pgpass)$|\.(env|key|p12|pfx|jks|keystore|keytab)$/i
const privateContent = /-----BEGIN [A-Z0-9 ]{0,20}PRIVATE KEY( BLOCK)?-----(\\n|\r?\n)/

interface Entry {
  readonly path: string
  readonly stats: Stats
  readonly content?: Buffer
  readonly link?: string
}

class CannotTravel extends Error {}

/** `root` has no link in it. */
export async function packCopy(root: string): Promise<Copy | Staying> {
  const reader = new TreeReader(root)
  try {
    reader.read('', false)
  } catch (error) {
    if (error instanceof CannotTravel) return { staysBecause: error.message }
    const { code, path } = error as NodeJS.ErrnoException
    if (code === undefined) throw error
    return { staysBecause: `${path} cannot be read (${code})` }
  }
  const { entries, secrets, hasRepository } = reader
  if (secrets[0]?.path === '') return { secrets, hasRepository }
  if (entries.every(({ stats }) => stats.isDirectory()))
    return { staysBecause: 'it is empty, so something else will probably fill it' }
  const content = await buffer(tarOf(entries.map(tarEntryOf)))
  const archive = { sha256: createHash('sha256').update(content).digest('hex'), content }
  const { stats } = entries.find((each) => !isForAll(each.stats)) ?? {}
  return { archive, ...(stats && { owner: `${stats.uid}:${stats.gid}` }), secrets, hasRepository }
}

function isForAll({ mode }: Stats): boolean {
  return ((mode >> 6) & ~mode & 0o5) === 0
}

class TreeReader {
  readonly entries: Entry[] = []
  readonly secrets: PrivateFile[] = []
  hasRepository = false
  readonly #root: string
  #bytes = 0

  constructor(root: string) {
    this.#root = root
  }

  /** `isClosed` says that other users may not enter a directory above it. */
  read(path: string, isClosed: boolean): void {
    const whole = join(this.#root, path)
    const stats = lstatSync(whole)
    if (this.entries.length >= copyLimits.entries)
      throw new CannotTravel(`it has more than ${copyLimits.entries} files`)
    if (stats.isFile()) this.#readFile(path, stats, isClosed)
    else if (stats.isSymbolicLink()) this.#readLink(path, stats)
    else if (!stats.isDirectory()) throw new CannotTravel(`${whole} is no regular file`)
    else {
      this.entries.push({ path, stats })
      for (const name of readdirSync(whole).sort())
        if (name === '.git') this.hasRepository = true
        else this.read(join(path, name), isClosed || (stats.mode & 0o001) === 0)
    }
  }

  #readLink(path: string, stats: Stats): void {
    const link = readlinkSync(join(this.#root, path))
    if (isAbsolute(link) || /^\.\.(\/|$)/.test(join(dirname(path), link)))
      throw new CannotTravel(`its symlink ${path} leads outside of it`)
    this.entries.push({ path, stats, link })
  }

  #readFile(path: string, stats: Stats, isClosed: boolean): void {
    const whole = join(this.#root, path)
    this.#bytes += stats.size
    if (this.#bytes > copyLimits.bytes)
      throw new CannotTravel(`it is larger than ${copyLimits.bytes / 2 ** 20} MiB`)
    const content = readFileSync(whole)
    const isPrivate =
      isClosed ||
      (stats.mode & 0o004) === 0 ||
      privateNames.test(basename(whole)) ||
      privateContent.test(content.toString('latin1'))
    const isSecret = isPrivate && content.length > 0
    if (isSecret) this.#addSecret(path, stats, content)
    // The secret is mounted over an empty file.
    this.entries.push({ path, stats, content: isSecret ? Buffer.alloc(0) : content })
  }

  #addSecret(path: string, { mode, uid, gid }: Stats, content: Buffer): void {
    const text = content.toString()
    const isText = Buffer.from(text).equals(content)
    const value = JSON.stringify({
      [privateKey]: isText ? text : { base64: content.toString('base64') },
    })
    if (Buffer.byteLength(value) > httpLimits.secretBytes)
      throw new CannotTravel(`${join(this.#root, path)} is private, and too large for a secret`)
    if (this.secrets.length === copyLimits.secrets)
      throw new CannotTravel(`it has more than ${copyLimits.secrets} private files`)
    this.secrets.push({ path, value, mode: mode & 0o777, uid, gid })
  }
}

function tarEntryOf({ path, stats, content, link }: Entry): WholeEntry {
  const mode = stats.mode & 0o777
  const header: Headers = { name: join(topName, path), mode, mtime: new Date(0) }
  if (content !== undefined) return [header, content]
  if (link !== undefined) return [{ ...header, type: 'symlink', linkname: link }]
  // An agent that is not root could not remove a directory to which it may not write.
  return [{ ...header, type: 'directory', mode: mode | 0o700 }]
}
