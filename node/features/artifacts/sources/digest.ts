/** Downloads a file only to learn its SHA-256. */
import { createHash } from 'node:crypto'
import { download } from './download.ts'
import { ArtifactFailure } from './failure.ts'
import { locate, thisMachine } from './sources.ts'

export interface Digest {
  readonly sha256: string
  readonly bytes: number
  /** It is there if the file has at most `keptMax` bytes. */
  readonly content?: Buffer
}

export interface Bounds {
  readonly bytesMax?: number
  readonly keptMax?: number
  readonly signal?: AbortSignal
}

export async function digestOfSource(
  source: string,
  machine = thisMachine,
  { bytesMax = Infinity, keptMax = -1, signal }: Bounds = {},
): Promise<Digest> {
  const { content, size, from } = await download(
    await locate(source, undefined, machine),
    machine.env,
  )
  const hash = createHash('sha256')
  const parts: Buffer[] = []
  let bytes = 0
  for await (const part of content) {
    hash.update(part as Buffer)
    bytes += (part as Buffer).length
    if (bytes <= keptMax) parts.push(part as Buffer)
    signal?.throwIfAborted()
    if (bytes > bytesMax)
      throw new ArtifactFailure('artifact-unreachable', `${from} has more than ${bytesMax} bytes`)
  }
  if (size !== undefined && bytes < size)
    throw new ArtifactFailure('artifact-unreachable', `${from} was interrupted`)
  return {
    sha256: hash.digest('hex'),
    bytes,
    ...(bytes <= keptMax && { content: Buffer.concat(parts) }),
  }
}
