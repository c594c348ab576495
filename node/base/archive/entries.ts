/** Reads a tar archive entry by entry, and says where in a copy each of them belongs. */
import { Readable, type Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { extract, type Header } from 'tar-stream'
import { partsOf } from './entry-name.ts'
import { FilesFailure } from './failure.ts'
import type { Headers } from './tar.ts'

/** The rights that a copy keeps. Without the others nobody runs a program with the rights of who has copied it. */
export const keptRights = 0o1777

export type Visit = (header: Headers, content: Readable) => Promise<void>

/** Each entry waits for the one before it. Rejects if the archive breaks off. */
export async function readEntries(archive: Readable, visit: Visit): Promise<void> {
  await parseEntries((parser) => pipeline(archive, parser), visit)
}

/** `feed` writes the archive to the parser, and settles when the parser has finished or failed. */
export async function parseEntries(
  feed: (parser: Writable) => Promise<void>,
  visit: Visit,
): Promise<void> {
  const parser = extract()
  let visited: Promise<void> | undefined
  parser.on('entry', (header, source, next) => {
    // The library never ends the content of a directory whose header has a size.
    const parts = header.type === 'directory' ? [] : source
    // An error of the content is also one of the parser, so `feed` reports it.
    const content = Readable.from(parts, { objectMode: false }).on('error', () => undefined)
    visited = isReadable(header) ? visit(header, content) : Promise.reject(unreadable(header))
    visited.then(() => {
      content.resume()
      next()
    }, next)
  })
  try {
    await feed(parser as unknown as Writable)
    // Without end blocks the parser finishes before the last entry is handled.
    await visited
  } finally {
    // It still tidies up if the archive has broken off.
    await visited?.catch(() => undefined)
  }
}

/** GNU tar writes files with holes in forms of its own. */
function isReadable({ type, pax }: Header): boolean {
  return !!type && !Object.keys(pax ?? {}).some((name) => name.startsWith('GNU.sparse'))
}

function unreadable({ name }: Header): FilesFailure {
  const message = `the archive has ${name} in a format that is not supported; create it without --sparse`
  return new FilesFailure('copy-impossible', message)
}

/** An archive of one thing: its first entry, such as `logs/`. All others are in that. */
export class OneThing {
  #name: string | undefined

  /** The parts of a name behind that of the thing, so none for the thing itself. */
  inside(name: string): string[] {
    const parts = partsOf(name)
    this.#name ??= parts.length < 2 ? (parts[0] ?? '') : undefined
    if (this.#name === '') return parts
    if (this.#name !== undefined && parts[0] === this.#name) return parts.slice(1)
    throw new FilesFailure(
      'copy-impossible',
      `the archive has ${name} outside the path that is being copied`,
    )
  }

  /** Empty if only the content of a directory is copied. */
  get name(): string {
    return this.#name ?? ''
  }
}
