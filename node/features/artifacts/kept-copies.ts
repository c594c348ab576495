/** Finds out whether the nodes really have the archives of a volume's copy. Its record only says they got them. */
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import type { Readable } from 'node:stream'
import { keepersAsked } from './artifacts.ts'
import { askPeer, type Cluster, carersOf } from './peers.ts'
import { ArtifactFailure } from './sources/failure.ts'
import type { ArtifactStore } from './store.ts'

/** A node that sends nothing for so long counts as one that does not have the archive. */
const silenceMs = 30_000

/** Whether a node other than this one has the archive. Nothing of it is read. */
export async function isKeptElsewhere(cluster: Cluster, sha256: string): Promise<boolean> {
  for (const member of keepersOf(cluster, sha256))
    if (await isKeptBy(cluster, member, sha256)) return true
  return false
}

/** Resolves with undefined if the member does not answer. */
export function isKeptBy(
  cluster: Cluster,
  member: string,
  sha256: string,
): Promise<boolean | undefined> {
  return askPeer(cluster, member, { sha256 }, 'kept', AbortSignal.timeout(silenceMs)).then(
    ({ content }) => {
      content.on('error', () => undefined).destroy()
      return true
    },
    (error: unknown) => (error instanceof ArtifactFailure ? false : undefined),
  )
}

/** Reads all archives of a copy. Resolves with the first that no node has intact, if there is one. */
export async function firstLostArchive(
  archives: readonly string[],
  { cluster, store }: { readonly cluster: Cluster; readonly store: ArtifactStore },
  signal: AbortSignal,
): Promise<string | undefined> {
  for (const sha256 of archives) {
    const file = await store.find(sha256)
    let isIntact = file !== undefined && (await hasDigest(createReadStream(file.path), sha256))
    for (const member of keepersOf(cluster, sha256)) {
      if (isIntact) break
      signal.throwIfAborted()
      isIntact = await askPeer(cluster, member, { sha256 }, 'kept', signal).then(
        ({ content }) => hasDigest(content, sha256),
        () => false,
      )
    }
    if (!isIntact) return sha256
  }
  return undefined
}

/** The same members that a node asks when it needs the archive. */
function keepersOf({ self, members }: Cluster, sha256: string): string[] {
  return carersOf(sha256, members())
    .filter((member) => member !== self)
    .slice(0, keepersAsked)
}

async function hasDigest(content: Readable, sha256: string): Promise<boolean> {
  const hash = createHash('sha256')
  const timer = setTimeout(() => content.destroy(new Error('no data received')), silenceMs)
  try {
    for await (const bytes of content) {
      hash.update(bytes)
      timer.refresh()
    }
    return hash.digest('hex') === sha256
  } catch {
    return false
  } finally {
    clearTimeout(timer)
  }
}
