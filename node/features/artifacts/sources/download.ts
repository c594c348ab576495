/** Begins to download a file by HTTP, with what the machine says about proxies. */

import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import { httpFor } from '../../../base/http.ts'
import { readUpTo } from '../../../base/read-up-to.ts'
import { version } from '../../../base/version.ts'
import type { Supply } from '../arrival.ts'
import { ArtifactFailure } from './failure.ts'

export interface Location {
  readonly url: string
  /** For the server of the URL only. */
  readonly headers?: OutgoingHttpHeaders
  /** A proxy leads out of the cluster, so none is asked for this. */
  readonly isInCluster?: boolean
  /** What a person can do if the server refuses. */
  readonly advice?: string
}

/** It may name proxies. */
export type Environment = { readonly [name: string]: string | undefined }

const redirectsMax = 10
/** A server that has to fetch the file itself, as a mirror does, needs a while. */
const answerMs = 30_000

/**
 * Resolves when the server has begun to send. Rejects with an ArtifactFailure. The server is asked to leave out the
 * bytes that have come before. Many cannot, and send all of it.
 */
export async function download(location: Location, env: Environment, behind = 0): Promise<Supply> {
  const range = behind > 0 ? { range: `bytes=${behind}-` } : {}
  const proxies = location.isInCluster ? {} : env
  const { answer } = await get({ ...location, headers: { ...location.headers, ...range } }, proxies)
  const begun = answer.statusCode === 206 ? behind : 0
  const length = Number(answer.headers['content-length'])
  const isPlain = answer.headers['content-encoding'] === undefined
  const size = isPlain && Number.isSafeInteger(length) ? begun + length : undefined
  return { size, behind: begun, content: answer, from: shown(location.url) }
}

/** Also resolves with the URL that has answered, after all redirects. */
async function get(
  location: Location,
  env: Environment,
  redirects = 0,
): Promise<{ answer: IncomingMessage; url: string }> {
  const { url, headers = {} } = location
  const answer = await ask({ url, headers }, env)
  const { statusCode = 0 } = answer
  if (
    statusCode === 200 ||
    (statusCode === 206 && isRest(answer.headers['content-range'], headers.range))
  )
    return { answer, url }
  answer.resume()
  // Nothing may be left of the file, or the server has its own idea of a range.
  if ((statusCode === 416 || statusCode === 206) && headers.range !== undefined)
    return await get({ url, headers: { ...headers, range: undefined } }, env, redirects + 1)
  const target = answer.headers.location
  if (statusCode < 300 || statusCode > 399 || target === undefined)
    throw refused(location, statusCode)
  const next = URL.parse(target, url)
  if (redirects >= redirectsMax || next === null || !/^https?:$/.test(next.protocol))
    throw refused(location, statusCode)
  const { accept, range } = headers
  // Credentials are for the server that they were given for.
  const open = { ...(accept && { accept }), ...(range && { range }) }
  const others = next.origin === new URL(url).origin ? headers : open
  return await get({ url: withLoginOf(url, next.href), headers: others }, env, redirects + 1)
}

/** Gives `target` the user and password of `source`, if it has none and is on the same server. */
export function withLoginOf(source: string, target: string): string {
  const { origin, username, password } = new URL(source)
  const url = new URL(target)
  if (url.origin !== origin || url.username !== '') return target
  return Object.assign(url, { username, password }).href
}

/** `bytes 100-999/1000` is what was asked for by `bytes=100-`. */
export function isRest(contentRange: string | undefined, asked: unknown): boolean {
  const [, begin, end, size] = /^bytes (\d+)-(\d+)\/(\d+)$/.exec(contentRange ?? '') ?? []
  return asked === `bytes=${begin}-` && Number(end) + 1 === Number(size)
}

function ask({ url, headers }: Location, env: Environment): Promise<IncomingMessage> {
  const { protocol, username, password } = new URL(url)
  const client = httpFor(protocol)
  // Node.js knows since version 24.5 what HTTP_PROXY, HTTPS_PROXY and NO_PROXY mean.
  const agent = new client.Agent({ proxyEnv: env })
  const auth = username !== '' && {
    auth: `${decodeURIComponent(username)}:${decodeURIComponent(password)}`,
  }
  return new Promise((resolve, reject) => {
    const fail = (error: Error) => reject(unreachable(url, error))
    // Maven Central refuses requests without a User-Agent.
    const all = { 'user-agent': `starling/${version}`, ...headers }
    const request = client.get(url, { agent, headers: all, ...auth })
    const late = () => request.destroy(new Error(`no answer within ${answerMs / 1000} s`))
    const timer = setTimeout(late, answerMs)
    request.once('close', () => clearTimeout(timer)).once('error', fail)
    request.once('response', (answer) => {
      clearTimeout(timer)
      resolve(answer)
    })
  })
}

/** The longest page of an index, that of a project with a release every night, has some 10 MB. */
const textBytesMax = 64 * 1024 * 1024

export async function getText(location: Location, env: Environment) {
  const { answer, url } = await get(location, env)
  const endless = () =>
    new ArtifactFailure('artifact-unreachable', `${shown(location.url)} does not end`)
  const body = await readUpTo(answer, textBytesMax, endless)
  return { url, text: body.toString(), type: answer.headers['content-type'] ?? '' }
}

/** Without what may be secret in it. */
export function shown(url: string): string {
  const { origin, pathname } = new URL(url)
  return origin + pathname
}

function unreachable(url: string, error: Error): ArtifactFailure {
  const { host } = new URL(url)
  const reason = (error as NodeJS.ErrnoException).code ?? error.message
  return new ArtifactFailure('artifact-unreachable', `${host} cannot be reached: ${reason}`, error)
}

function refused({ url, advice }: Location, status: number): ArtifactFailure {
  if (status === 404 || status === 410)
    return new ArtifactFailure(
      'artifact-missing',
      `there is no ${shown(url)} (status ${status}): ${advice ?? 'correct the source in the job'}`,
    )
  const message = `${new URL(url).host} refuses ${shown(url)} with status ${status}`
  return new ArtifactFailure('artifact-unreachable', advice ? `${message}: ${advice}` : message)
}
