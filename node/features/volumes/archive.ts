/**
 * What is in a volume, as tar archives. The system's own `tar` makes and unpacks them, since that keeps owners, rights,
 * links and the holes of sparse files, and never needs the memory of the agent.
 */
import type { ChildProcess } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createWriteStream } from 'node:fs'
import { pipeline as connect, type Readable, Transform } from 'node:stream'
import { text } from 'node:stream/consumers'
import { finished, pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import { whileThereIsRoom } from '../../base/archive/room.ts'
import { untilDrained } from '../../base/pass-on.ts'
import { spawn } from '../../base/spawn.ts'
import { withoutOurFiles } from '../../tasks/runtime/clean-start.ts'
import { RuntimeFailure } from '../../tasks/runtime/runtime.ts'
import { requireMounted } from './mount-point.ts'
import { unreadable } from './snapshot/pax.ts'

/** GNU tar says with this that a file was changed while it was read. */
const changed = 1
/**
 * ACLs and capabilities are extended attributes, too. `--acls` would name users, whose numbers differ between machines.
 * The labels of SELinux belong to the machine.
 */
const attributes = ['--xattrs', '--xattrs-include=*', '--xattrs-exclude=security.selinux']

export interface Packing {
  /** Files may change meanwhile. The archive then has them as they were at some moment. */
  readonly isInUse: boolean
  /** A file with paths that are left out, one in each line. It needs GNU tar. */
  readonly excludeFrom?: string
  /** Packs only this entry of the directory. */
  readonly only?: string
}

export interface Packed {
  readonly content: Readable
  /** Resolves at the end with the SHA-256 of all that has come. Rejects if something could not be read. */
  readonly done: Promise<string>
}

export async function packDirectory(
  directory: string,
  { isInUse, excludeFrom, only = '.' }: Packing,
): Promise<Packed> {
  await requireMounted(directory)
  const excluded = excludeFrom ? ['--anchored', '--no-wildcards', '-X', excludeFrom] : []
  const options = (await isGnu())
    ? ['-S', '--format=posix', '--numeric-owner', ...attributes, ...excluded]
    : []
  const command = ['tar', '-c', ...options, '-f', '-', '-C', directory, only]
  const { child, ended } = run(command, isInUse ? changed : 0)
  const hash = createHash('sha256')
  // Node throws away what a program has written if nobody reads it when the program ends, so it is taken at once.
  const content = connect(
    child.stdout!,
    new Transform({
      transform(bytes: Buffer, _, passOn) {
        hash.update(bytes)
        passOn(null, bytes)
      },
    }),
    () => undefined,
  )
  const done = Promise.all([ended, finished(content)]).then(() => hash.digest('hex'))
  done.catch(() => undefined)
  return { content, done }
}

/** Yields the archive. It fails at the end if something could not be read. */
export async function* packFiles(directory: string, packing: Packing): AsyncGenerator<Buffer> {
  const { content, done } = await packDirectory(directory, packing)
  yield* content
  await done
}

/** Packs into a file, as far as the disk has room for it. */
export async function packInto(
  file: string,
  directory: string,
  packing: Packing,
): Promise<{ sha256: string; bytes: number }> {
  const { content, done } = await packDirectory(directory, packing)
  const room = (bytes: AsyncIterable<Buffer>) => whileThereIsRoom(bytes, directory)
  const output = createWriteStream(file, { mode: 0o600 })
  await pipeline(content, room, output)
  return { sha256: await done, bytes: output.bytesWritten }
}

/** Every tar archive ends with at least so many zeros. `tar` says nothing if one is cut between two files. */
const end = Buffer.alloc(1024)

export const emptyArchive = Buffer.alloc(10_240)

/** Resolves with the SHA-256 of the archive once all of it is on the disk. */
export async function unpackInto(
  directory: string,
  archive: AsyncIterable<Buffer>,
): Promise<string> {
  // For others than root, GNU tar 1.34 fails at a read-only file with attributes, and the slot could not go on.
  const kept = process.getuid?.() === 0 ? attributes : []
  const options = (await isGnu()) ? ['--numeric-owner', ...kept, '-g', '/dev/null'] : []
  const command = ['tar', '-x', '-p', ...options, '-f', '-', '-C', directory]
  const { child, ended } = run(command, 0)
  const hash = createHash('sha256')
  let last: Buffer = Buffer.alloc(0)
  try {
    for await (const bytes of whileThereIsRoom(archive, directory)) {
      hash.update(bytes)
      last = Buffer.concat([last, bytes.subarray(-end.length)]).subarray(-end.length)
      // Once tar has seen the end, it takes no more of the zeros.
      if (child.stdin!.writable && !child.stdin!.write(bytes)) await untilDrained(child.stdin!)
    }
  } catch (error) {
    child.kill('SIGKILL')
    throw error
  }
  child.stdin!.end()
  await ended
  if (!last.equals(end)) throw new RuntimeFailure(unreadable, 'the archive is incomplete', true)
  if (!(await isGnu())) await requireNoSparseFiles(directory)
  await run(['sync', '-f', directory], 0).ended
  return hash.digest('hex')
}

/** The tar of BusyBox says nothing about a file with holes, and leaves its pieces under another name. */
async function requireNoSparseFiles(directory: string): Promise<void> {
  const { child, ended } = run(['find', directory, '-type', 'd', '-name', 'GNUSparseFile.*'], 1)
  const [found] = await Promise.all([text(child.stdout!), ended])
  if (found === '') return
  const message = 'the tar of the node cannot unpack sparse files: install GNU tar there'
  throw new RuntimeFailure('volume-failed', message, true)
}

const gzipMark = Buffer.from([0x1f, 0x8b])

/** Passes on an archive, without its compression if that is gzip. */
export async function* uncompressed(archive: Readable): AsyncGenerator<Buffer> {
  const chunks: AsyncIterableIterator<Buffer> = archive.iterator({ destroyOnReturn: false })
  let head = Buffer.alloc(0)
  while (head.length < gzipMark.length) {
    const { done, value } = await chunks.next()
    if (done) break
    head = Buffer.concat([head, value])
  }
  async function* whole() {
    yield head
    yield* chunks
  }
  if (!head.subarray(0, gzipMark.length).equals(gzipMark)) return yield* whole()
  try {
    yield* connect(whole, createGunzip(), () => undefined)
  } catch (error) {
    throw new RuntimeFailure(unreadable, `gzip: ${(error as Error).message}`, true, error)
  }
}

let gnu: Promise<boolean> | undefined

/** That of BusyBox has fewer options. */
export function isGnu(): Promise<boolean> {
  gnu ??= text(run(['tar', '--version'], 0).child.stdout!).then((said) => said.includes('GNU tar'))
  return gnu
}

/** `ended` resolves when the program has ended with 0, or with the other code that does no harm. */
export function run(
  command: readonly string[],
  harmless: number,
): { readonly child: ChildProcess; readonly ended: Promise<void> } {
  const [first, ...rest] = withoutOurFiles(command)
  const child = spawn(first, rest, { env: { PATH: process.env.PATH, LC_ALL: 'C' } })
  child.stdin.on('error', () => undefined)
  const ended = Promise.all([once(child, 'close'), text(child.stderr)]).then(
    ([[code], said]) => {
      if (code === 0 || code === harmless) return
      // GNU tar ends with a sentence that says nothing.
      const reasons = said
        .trim()
        .split('\n')
        .filter((line) => !/Exiting with failure|is not recoverable/.test(line))
      const why = reasons.at(-1) || `${command[0]} was terminated`
      throw new RuntimeFailure(unreadable, why, true)
    },
    (error: Error) => {
      const message = `${command[0]} could not start: ${error.message}`
      throw new RuntimeFailure(unreadable, message, true, error)
    },
  )
  ended.catch(() => undefined)
  return { child, ended }
}
