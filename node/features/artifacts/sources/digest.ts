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
  /** Digests such as `md5:…` that the file has to match. */
  readonly expected?: readonly string[]
}

export async function digestOfSource(
  source: string,
  machine = thisMachine,
  { bytesMax = Infinity, keptMax = -1, signal, expected = [] }: Bounds = {},
): Promise<Digest> {
  const { content, size, from } = await download(
    await locate(source, undefined, machine),
    machine.env,
  )
  const hash = createHash('sha256')
  const others = expected.map((each) => createHash(each.split(':')[0]!))
  const parts: Buffer[] = []
  let bytes = 0
  for await (const part of content) {
    for (const each of [hash, ...others]) each.update(part as Buffer)
    bytes += (part as Buffer).length
    if (bytes <= keptMax) parts.push(part as Buffer)
    signal?.throwIfAborted()
    if (bytes > bytesMax)
      throw new ArtifactFailure('artifact-unreachable', `${from} has more than ${bytesMax} bytes`)
  }
  if (size !== undefined && bytes < size)
    throw new ArtifactFailure('artifact-unreachable', `${from} was interrupted`)
  for (const [i, wanted] of expected.entries()) {
    const found = `${wanted.split(':')[0]}:${others[i]!.digest('hex')}`
    if (found !== wanted)
      throw new ArtifactFailure('artifact-changed', `the file has ${found}, and not ${wanted}`)
  }
  return {
    sha256: hash.digest('hex'),
    bytes,
    ...(bytes <= keptMax && { content: Buffer.concat(parts) }),
  }
}
