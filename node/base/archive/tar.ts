/** Writes tar archives. The library has its own streams, so this file gives all callers those of Node.js. */
import { PassThrough, type Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { type Header, type Pack, pack } from 'tar-stream'
import { untilDrained } from '../pass-on.ts'

export type Headers = { [Field in keyof Header]?: Header[Field] | undefined } & Pick<Header, 'name'>

export type WholeEntry = readonly [header: Headers, content?: Uint8Array | string]

/** Returns an archive of entries that are already in memory. */
export function tarOf(entries: Iterable<WholeEntry>): Readable {
  const archive = pack()
  for (const [header, content = ''] of entries) addWhole(archive, header as Header, content)
  archive.finalize()
  return outputOf(archive)
}

/** The greatest numbers for which a header has room. Greater ones go into an extension of it. */
const greatest = { size: 8 ** 11 - 1, uid: 8 ** 6 - 1, gid: 8 ** 6 - 1 }
const lastSecond = 2 ** 31 - 1
/** Content up to this size is written in one step, if it is in memory. */
const smallBytes = 256 * 1024

/** Writes entries as fast as `out` is read. Destroy `out` to abort the archive. */
export class TarWriter {
  readonly #archive: Pack = pack()
  readonly out: PassThrough = outputOf(this.#archive)

  /** Resolves when the archive can take more. An entry without a size has no content. */
  async add(
    { mtime = new Date(), ...header }: Headers,
    content: Iterable<Buffer> | AsyncIterable<Uint8Array> = [],
  ): Promise<void> {
    const seconds = Math.min(lastSecond, Math.max(0, mtime.getTime() / 1000))
    const great = (['size', 'uid', 'gid'] as const).filter((name) => header[name]! > greatest[name])
    const pax = Object.fromEntries(great.map((name) => [name, header[name]]))
    const entry = {
      ...header,
      mtime: new Date(seconds * 1000),
      ...(great.length > 0 && { pax }),
    } as Header
    await new Promise<void>((resolve, reject) => {
      const then = (error?: Error | null): void => (error ? reject(error) : resolve())
      if (!header.size) addWhole(this.#archive, entry, '', then)
      else if (header.size <= smallBytes && Symbol.iterator in content)
        addWhole(this.#archive, entry, Buffer.concat([...content]), then)
      else pipeline(content, this.#archive.entry(entry, then)).catch(reject)
    })
    // The library does not wait for a slow reader after a directory or a link.
    if (this.out.writableNeedDrain) await untilDrained(this.out)
  }

  finish(): void {
    this.#archive.finalize()
  }
}

/** An entry repeats the error of its archive, which would end the process if nothing listened. */
function addWhole(
  archive: Pack,
  header: Header,
  content: Uint8Array | string,
  then?: (error?: Error | null) => void,
): void {
  archive.entry(header, content, then).on('error', () => undefined)
}

function outputOf(archive: Pack): PassThrough {
  const out = new PassThrough()
  // A failure also destroys `out`, so its reader gets the error.
  pipeline(archive, out).catch(() => undefined)
  return out
}
