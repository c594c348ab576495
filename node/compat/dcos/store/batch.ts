/**
 * Begins a write. Starling knows a file by its SHA-256, and Marathon by its URL. So the agent that takes a definition
 * reads its URLs, as `starling lock` does.
 */
import { randomUUID } from 'node:crypto'
import { forbidden } from '../../../api/auth/caller.ts'
import { digestOfSource } from '../../../features/artifacts/sources/digest.ts'
import { shown } from '../../../features/artifacts/sources/download.ts'
import { thisMachine } from '../../../features/artifacts/sources/sources.ts'
import { asJson, isEqual } from '../../shared/json.ts'
import { Refusal } from '../../shared/refusal.ts'
import { warn } from '../../shared/warning-headers.ts'
import { type Call, flag } from '../http/call.ts'
import { invalidField } from '../http/refusal.ts'
import { digestIn } from '../translate/change.ts'
import type { Batch, Wish } from './plan.ts'
import { type Site, siteOf } from './site.ts'

const filesMax = 64
const bytesMax = 8 * 1024 ** 3
export const fetchMs = 600_000
const readersMax = 8
/** The others go on without a member that has been silent for about this long. */
const frozenMs = 3000

const readers = new Set<Call>()

export function batchOf(call: Call, ...about: string[]): Batch {
  const isUnforced = !flag(call, 'force')
  return { site: siteOf(call, ...about), deployment: randomUUID(), isUnforced }
}

/** The wishes are made anew after a download, because the cluster may have changed meanwhile. */
export async function prepare<T extends object>(
  call: Call,
  about: readonly string[],
  wishesIn: (batch: Batch) => Wish<T>[],
): Promise<{ batch: Batch; wishes: Wish<T>[] }> {
  const first = batchOf(call, ...about)
  const wishes = wishesIn(first)
  const files = wishes.flatMap((wish) => filesToRead(first.site, wish))
  if (files.length === 0) return { batch: first, wishes }
  // The agent reads with the rights of its machine, and the digest lets a task have what it has read.
  if (!first.site.caller.hostAccess)
    throw forbidden('the agent would fetch a file, which needs a token with --host-access')
  const digests = await unlessFrozen(digestsOf(call, files))
  const batch = { ...batchOf(call, ...about), digests }
  return { batch, wishes: wishesIn(batch) }
}

/** An agent that was frozen has missed the writes that others took in its place, and must not write over them. */
async function unlessFrozen<T>(work: Promise<T>): Promise<T> {
  let [lookedAt, longestMs] = [performance.now(), 0]
  const look = () => {
    longestMs = Math.max(longestMs, performance.now() - lookedAt)
    lookedAt = performance.now()
  }
  const timer = setInterval(look, frozenMs / 10)
  const result = await work.finally(() => clearInterval(timer))
  look()
  if (longestMs < frozenMs) return result
  throw new Refusal(
    503,
    'This agent stalled while it read the files. Nothing was written, so try again.',
  )
}

interface FileToRead {
  readonly uri: string
  readonly place: string
  /** The job has an earlier file from there. */
  readonly isKnown: boolean
}

/** New tasks of Marathon get what is at a URL now. So it is read again for a write that brings new tasks. */
function filesToRead<T extends object>(site: Site, wish: Wish<T>): FileToRead[] {
  const { id, dialect, definition, place = '', filesOf, isRestart } = wish
  const held = site.entry(dialect, id)
  const unscaled = (of: T) => asJson({ is: dialect.scaled?.(of, 0) })
  const keepsTasks =
    dialect.scaled && held && isEqual(unscaled(held.definition), unscaled(definition))
  const mayBeNew = site.caller.hostAccess && !filesOf && (isRestart || !keepsTasks)
  return dialect
    .urisOf(definition)
    .filter((uri) => /^https?:\/\//.test(uri))
    .map((uri) => ({
      uri,
      place,
      isKnown: Boolean(digestIn(filesOf, uri) ?? digestIn(held?.spec, uri)),
    }))
    .filter(({ isKnown }) => !isKnown || mayBeNew)
}

async function digestsOf(call: Call, files: readonly FileToRead[]) {
  const byUri = Map.groupBy(files, ({ uri }) => uri)
  if (byUri.size > filesMax) throw new Refusal(413, `One request may name ${filesMax} files.`)
  if (readers.size >= readersMax)
    throw new Refusal(503, 'This agent fetches files for too many requests. Try again later.')
  readers.add(call)
  const bounds = { bytesMax, signal: AbortSignal.timeout(fetchMs) }
  const digests = new Map<string, string>()
  try {
    for (const [uri, uses] of byUri)
      await digestOfSource(uri, thisMachine, bounds).then(
        ({ sha256 }) => digests.set(uri, sha256),
        (error: Error) => {
          const needed = uses.find(({ isKnown }) => !isKnown)
          const path = [(needed ?? uses[0]!).place, 'fetch'].filter(Boolean).join('.')
          const text = `The file ${shown(uri)} cannot be fetched: ${error.message}.`
          if (needed) throw invalidField(path, text)
          warn(call, [{ path, text: `${text} The tasks get the earlier one.` }])
        },
      )
  } finally {
    readers.delete(call)
  }
  return digests
}
