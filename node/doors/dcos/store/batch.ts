/**
 * Begins a write. Starling knows a file by its SHA-256, and Marathon by its URL. So the agent that takes a definition
 * reads each new URL once, as `starling lock` does.
 */
import { randomUUID } from 'node:crypto'
import { forbidden } from '../../../access/caller.ts'
import { digestOfSource } from '../../../artifacts/sources/digest.ts'
import { shown } from '../../../artifacts/sources/download.ts'
import { thisMachine } from '../../../artifacts/sources/sources.ts'
import type { Call } from '../http/call.ts'
import { invalidField, Refusal } from '../http/refusal.ts'
import { type Batch, digestIn, type Wish } from './plan.ts'
import { siteOf } from './site.ts'

const filesMax = 64
const bytesMax = 8 * 1024 ** 3
const patienceMs = 600_000
const readersMax = 8

const readers = new Set<Call>()

export function batchOf(call: Call, ...about: string[]): Batch {
  return { site: siteOf(call, ...about), deployment: randomUUID() }
}

/** The wishes are made anew after a download, because the cluster may have changed meanwhile. */
export async function prepare<T>(
  call: Call,
  about: readonly string[],
  wishesIn: (batch: Batch) => Wish<T>[],
): Promise<{ batch: Batch; wishes: Wish<T>[] }> {
  const first = batchOf(call, ...about)
  const wishes = wishesIn(first)
  const missing = wishes.flatMap(({ id, dialect, definition, place = '' }) =>
    dialect
      .urisOf(definition)
      .filter((uri) => /^https?:\/\//.test(uri) && !digestIn(first.site.view.job(id)?.spec, uri))
      .map((uri) => [uri, place] as const),
  )
  if (missing.length === 0) return { batch: first, wishes }
  // The agent reads with the rights of its machine, and the digest lets a task have what it has read.
  if (!first.site.caller.hostAccess)
    throw forbidden('the agent would fetch a file, which needs a token with --host-access')
  const digests = await digestsOf(call, new Map(missing))
  const batch = { ...batchOf(call, ...about), digests }
  return { batch, wishes: wishesIn(batch) }
}

async function digestsOf(call: Call, places: ReadonlyMap<string, string>) {
  if (places.size > filesMax) throw new Refusal(413, `One request may name ${filesMax} new files.`)
  if (readers.size >= readersMax)
    throw new Refusal(503, 'This agent fetches files for too many requests. Try again later.')
  readers.add(call)
  const bounds = { bytesMax, signal: AbortSignal.timeout(patienceMs) }
  const digests = new Map<string, string>()
  try {
    for (const [uri, place] of places) {
      const { sha256 } = await digestOfSource(uri, thisMachine, bounds).catch((error: Error) => {
        const field = [place, 'fetch'].filter(Boolean).join('.')
        throw invalidField(field, `The file ${shown(uri)} cannot be fetched: ${error.message}.`)
      })
      digests.set(uri, sha256)
    }
  } finally {
    readers.delete(call)
  }
  return digests
}
