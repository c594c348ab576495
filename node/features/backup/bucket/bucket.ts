/** The four S3 requests that backups need. Keys are relative to the location's prefix, and need no escaping. */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import aws4 from 'aws4'
import { httpFor } from '../../../base/http.ts'
import { version } from '../../../base/version.ts'
import { InvalidXml, parseXml, textOf } from '../../artifacts/sources/xml.ts'
import type { Location } from './location.ts'

export const objectBytesMax = 256 * 2 ** 20
/** A store that has answered may be restarting, and gets a minute. One that never has may be a wrong address. */
const attemptsMax = { atFirst: 4, later: 8 }
const backOffMs = 500
const silenceMaxMs = 60_000
/** A page has 1,000 keys, so this covers a backup of 15 TiB. */
const pagesMax = 1000

export class BucketFailure extends Error {
  override name = 'BucketFailure'
}

interface Answer {
  readonly status: number
  readonly body: Buffer
}

export class Bucket {
  readonly #location: Location
  readonly #region: string
  readonly #root: string
  readonly #prefix: string
  readonly #signal: AbortSignal | undefined
  #attemptsMax = attemptsMax.atFirst

  constructor(location: Location, signal?: AbortSignal) {
    const { url, endpoint, region = 'us-east-1' } = location
    const [name = '', ...folders] = url.slice('s3://'.length).split('/').filter(Boolean)
    const amazon = `s3.${region}.amazonaws.com`
    // Amazon's certificate does not cover a host name with further dots.
    const isInPath = endpoint !== undefined || name.includes('.')
    const origin = (endpoint ?? `https://${amazon}`).replace(/\/$/, '')
    this.#root = isInPath ? `${origin}/${name}/` : `https://${name}.${amazon}/`
    this.#prefix = folders.map((folder) => `${folder}/`).join('')
    this.#location = location
    this.#region = region
    this.#signal = signal
  }

  async put(key: string, body: Buffer): Promise<void> {
    await this.#request('PUT', this.#prefix + key, body)
  }

  get(key: string): Promise<Buffer> {
    return this.#request('GET', this.#prefix + key)
  }

  async delete(key: string): Promise<void> {
    await this.#request('DELETE', this.#prefix + key)
  }

  /** Lists one level of a folder. The names of folders end with a slash. */
  async list(folder: string): Promise<string[]> {
    const prefix = this.#prefix + folder
    const query = `?list-type=2&delimiter=%2F&prefix=${encodeURIComponent(prefix)}`
    const names: string[] = []
    let rest = ''
    for (let page = 0; page < pagesMax; page++) {
      const { keys, next } = readListing((await this.#request('GET', query + rest)).toString())
      for (const key of keys) if (key.startsWith(prefix)) names.push(key.slice(prefix.length))
      if (next === undefined) return names
      rest = `&continuation-token=${encodeURIComponent(next)}`
    }
    throw new BucketFailure(`${this.#location.url} has too many objects: use a separate prefix`)
  }

  async #request(method: string, path: string, body: Buffer = Buffer.alloc(0)): Promise<Buffer> {
    const url = new URL(this.#root + path)
    for (let attempt = 1; ; attempt++) {
      const answer = await this.#send(method, url, body).catch((error: Error) => error)
      const isBroken = answer instanceof Error
      if (!isBroken && answer.status < 300) {
        this.#attemptsMax = attemptsMax.later
        return answer.body
      }
      const isTransient = isBroken || answer.status >= 500 || [408, 429].includes(answer.status)
      if (!isTransient || attempt === this.#attemptsMax || this.#signal?.aborted) {
        const why = isBroken ? answer.message || 'no connection' : describeRefusal(answer)
        throw new BucketFailure(`${method} ${url.origin}${url.pathname} failed: ${why}`)
      }
      await sleep(backOffMs * 2 ** (attempt - 1))
    }
  }

  async #send(method: string, url: URL, body: Buffer): Promise<Answer> {
    // Unlike `createHash`, this does not block the event loop.
    const digest = await crypto.subtle.digest('SHA-256', body as Buffer<ArrayBuffer>)
    const { path, headers } = aws4.sign(
      {
        service: 's3',
        region: this.#region,
        method,
        host: url.host,
        path: url.pathname + url.search,
        headers: { 'X-Amz-Content-Sha256': Buffer.from(digest).toString('hex') },
      },
      this.#location.credentials,
    )
    const client = httpFor(url.protocol)
    const request = client.request(url, {
      method,
      path,
      headers: { ...headers, 'content-length': body.length, 'user-agent': `starling/${version}` },
      agent: new client.Agent({ proxyEnv: process.env }),
      timeout: silenceMaxMs,
      signal: this.#signal,
    })
    request.on('timeout', () => request.destroy(new Error(`no answer in ${silenceMaxMs / 1000} s`)))
    // An error after the headers also fails the response.
    request.on('error', () => undefined).end(body)
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    const chunks: Buffer[] = []
    let bytes = 0
    for await (const chunk of response) {
      bytes += chunk.length
      if (bytes > objectBytesMax) throw new Error('the answer is too large')
      chunks.push(chunk)
    }
    return { status: response.statusCode!, body: Buffer.concat(chunks) }
  }
}

/** Reads one page of ListObjectsV2. */
export function readListing(xml: string): { keys: string[]; next: string | undefined } {
  const page = xmlOf(xml)
  if (page?.name !== 'ListBucketResult')
    throw new BucketFailure('the endpoint does not answer like an S3 server')
  const keys = page.children.flatMap((each) => textOf(each, 'Key') ?? textOf(each, 'Prefix') ?? [])
  const hasMore = textOf(page, 'IsTruncated') === 'true'
  return { keys, next: hasMore ? textOf(page, 'NextContinuationToken') : undefined }
}

function describeRefusal({ status, body }: Answer): string {
  const error = xmlOf(body.toString('utf8', 0, 16 * 1024))
  const parts = [`HTTP ${status}`, textOf(error, 'Code'), textOf(error, 'Message')?.slice(0, 200)]
  return parts.filter(Boolean).join(': ')
}

function xmlOf(text: string): ReturnType<typeof parseXml> | undefined {
  try {
    return parseXml(text)
  } catch (error) {
    if (error instanceof InvalidXml) return undefined
    throw error
  }
}
