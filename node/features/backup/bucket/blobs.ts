/**
 * A blob is a stream that is compressed with gzip, encrypted with age, and split into numbered objects. Unlike a
 * multipart upload, that works the same on every store, and an interrupted upload leaves nothing invisible behind.
 */
import { createHash } from 'node:crypto'
import { pipeline, Readable } from 'node:stream'
import { ReadableStream as WebStream } from 'node:stream/web'
import { createGunzip, createGzip } from 'node:zlib'
import { Decrypter, Encrypter } from 'age-encryption'
import { type Bucket, BucketFailure, type WritableBucket } from './bucket.ts'
import type { Blob } from './index-file.ts'

const partBytes = 16 * 2 ** 20

export type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>

/** A pipeline's error also fails its last stream, where the reader gets it. */
function ignore(): void {}

function webStreamOf(content: Bytes): ReadableStream<Uint8Array> {
  return WebStream.from(content) as ReadableStream<Uint8Array>
}

export async function* encrypt(content: Bytes, recipient: string): AsyncGenerator<Uint8Array> {
  const encrypter = new Encrypter()
  encrypter.addRecipient(recipient)
  const compressed = pipeline(content, createGzip({ level: 1 }), ignore)
  try {
    yield* await encrypter.encrypt(webStreamOf(compressed))
  } finally {
    compressed.destroy()
  }
}

export function decrypt(content: Bytes, identities: readonly string[]): Readable {
  async function* decrypted(): AsyncGenerator<Uint8Array> {
    const decrypter = new Decrypter()
    for (const identity of identities) decrypter.addIdentity(identity)
    yield* await decrypter.decrypt(webStreamOf(content))
  }
  return pipeline(Readable.from(decrypted()), createGunzip(), ignore)
}

export async function putBlob(
  bucket: WritableBucket,
  key: string,
  encrypted: Bytes,
): Promise<Blob> {
  const hash = createHash('sha256')
  let chunks: Uint8Array[] = []
  let parts = 0
  let bytes = 0
  const flush = async (): Promise<void> => {
    const part = Buffer.concat(chunks)
    chunks = []
    await bucket.put(partKey(key, parts++), part)
  }
  for await (const chunk of encrypted) {
    hash.update(chunk)
    chunks.push(chunk)
    bytes += chunk.length
    if (bytes >= (parts + 1) * partBytes) await flush()
  }
  if (chunks.length > 0) await flush()
  return { key, parts, bytes, sha256: hash.digest('hex') }
}

/** It fails before the last part if the objects are not those that the index names. */
export async function* getBlob(bucket: Bucket, blob: Blob): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256')
  for (let part = 0; part < blob.parts; part++) {
    const bytes = await bucket.get(partKey(blob.key, part))
    hash.update(bytes)
    if (part === blob.parts - 1 && hash.digest('hex') !== blob.sha256)
      throw new BucketFailure(`${blob.key} is corrupt in the bucket`)
    yield bytes
  }
}

function partKey(key: string, part: number): string {
  return `${key}.${String(part).padStart(6, '0')}`
}
