/** The four S3 requests that backups need. Keys are relative to the location's prefix, and need no escaping. */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import aws4 from 'aws4'
import { backoffMs } from '../../../base/backoff.ts'
import { httpFor } from '../../../base/http.ts'
import { readUpTo } from '../../../base/read-up-to.ts'
import { Slices } from '../../../base/slices.ts'
import { version } from '../../../base/version.ts'
import { InvalidXml, parseXml, textOf } from '../../artifacts/sources/xml.ts'
import type { Location } from './location.ts'

export const objectBytesMax = 256 * 2 ** 20
/** A store that has answered may be restarting, and gets a minute. One that never has may be a wrong address. */
const attemptsMax = { atFirst: 4, later: 8 }
const retry = { firstMs: 500, maxMs: 32_000 }
const silenceMaxMs = 60_000
/** A page has 1,000 keys, so this covers a backup of 15 TiB. */
const pagesMax = 1000
/** Amazon sends these with a status of 400 or 409, although another attempt may succeed. */
const transientCodes = [
  'RequestTimeout',
  'IncompleteBody',
  'BadDigest',
  'OperationAborted',
  'SlowDown',
]
const virtualHostCodes = [
  'SecondLevelDomainForbidden',
  'PathStyleDomainForbidden',
  'VirtualHostDomainRequired',
]
const hashedBytes = 2 ** 20

export class BucketFailure extends Error {
  override name = 'BucketFailure'
}

interface Answer {
  readonly status: number
  readonly body: Buffer
  /** The bucket's region, if the store names it. */
  readonly region: string | undefined
}

export type WritableBucket = Pick<Bucket, 'put' | 'list' | 'delete'>

export class Bucket {
  readonly #location: Location
  readonly #region: string
  readonly #root: string
  readonly #prefix: string
  readonly #signal: AbortSignal | undefined
  #attemptsMax = attemptsMax.atFirst

  constructor(location: Location, signal?: AbortSignal) {
    const { url, region = 'us-east-1' } = location
    const [name = '', ...folders] = url.slice('s3://'.length).split('/').filter(Boolean)
    this.#root = rootOf(name, region, location)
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
    const url = URL.parse(this.#root + path)
    if (url === null)
      throw new BucketFailure(`${this.#root} is not a valid URL: use --addressing path`)
    for (let attempt = 1; ; attempt++) {
      const answer = await this.#send(method, url, body).catch((error: Error) => error)
      const isBroken = answer instanceof Error
      if (!isBroken && answer.status < 300) {
        this.#attemptsMax = attemptsMax.later
        return answer.body
      }
      if (
        !(isBroken || isTransient(answer)) ||
        attempt === this.#attemptsMax ||
        this.#signal?.aborted
      ) {
        const why = isBroken
          ? answer.message || 'no connection'
          : describeRefusal(answer, this.#region)
        throw new BucketFailure(`${method} ${url.origin}${url.pathname} failed: ${why}`)
      }
      await sleep(backoffMs(retry, attempt), undefined, { signal: this.#signal }).catch(
        () => undefined,
      )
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
        headers: {
          'X-Amz-Content-Sha256': Buffer.from(digest).toString('hex'),
          // A bucket with Object Lock requires it.
          ...(method === 'PUT' && { 'Content-MD5': await md5Of(body) }),
        },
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
    const region = response.headers['x-amz-bucket-region']?.toString()
    return { status: response.statusCode!, body: await readUpTo(response, objectBytesMax), region }
  }
}

export function rootOf(
  name: string,
  region: string,
  { endpoint, addressing }: Pick<Location, 'endpoint' | 'addressing'>,
): string {
  const origin = (endpoint ?? `https://s3.${region}.amazonaws.com`).replace(/\/$/, '')
  // Amazon's certificate does not cover a host name with further dots.
  const usual = endpoint !== undefined || name.includes('.') ? 'path' : 'virtual'
  return (addressing ?? usual) === 'path'
    ? `${origin}/${name}/`
    : `${origin.replace('://', `://${name}.`)}/`
}

async function md5Of(body: Buffer): Promise<string> {
  const hash = createHash('md5')
  const slices = new Slices()
  for (let at = 0; at < body.length; at += hashedBytes) {
    hash.update(body.subarray(at, at + hashedBytes))
    await slices.pauseIfDue()
  }
  return hash.digest('base64')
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

function errorField({ body }: Answer, name: string): string {
  return textOf(xmlOf(body.toString('utf8', 0, 16 * 1024)), name)?.slice(0, 200) ?? ''
}

function isTransient(answer: Answer): boolean {
  const { status } = answer
  return (
    status >= 500 ||
    [408, 429].includes(status) ||
    transientCodes.includes(errorField(answer, 'Code'))
  )
}

function describeRefusal(answer: Answer, ownRegion: string): string {
  const code = errorField(answer, 'Code')
  const region = answer.region ?? errorField(answer, 'Region')
  const said = [`HTTP ${answer.status}`, code, errorField(answer, 'Message')]
    .filter(Boolean)
    .join(': ')
  if (/^[\w-]{1,64}$/.test(region) && region !== ownRegion)
    return `${said} (the bucket needs --region ${region})`
  if (answer.status === 301) return `${said} (check --region)`
  return virtualHostCodes.includes(code) ? `${said} (the store needs --addressing virtual)` : said
}

function xmlOf(text: string): ReturnType<typeof parseXml> | undefined {
  try {
    return parseXml(text)
  } catch (error) {
    if (error instanceof InvalidXml) return undefined
    throw error
  }
}
