/** Clients of a proxy on this machine. */
import { once } from 'node:events'
import { type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http'
import { connect } from 'node:http2'
import { request as secureRequest } from 'node:https'
import { text } from 'node:stream/consumers'
import type { Seen } from './instances.ts'

export interface Answer {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly text: string
}

export interface Ask {
  readonly method?: string
  readonly headers?: { readonly [name: string]: string }
  readonly body?: Buffer | string
  /** With it the client speaks TLS, and trusts only this. */
  readonly ca?: string
}

function partsOf(url: string): { host: string; path: string } {
  const slash = `${url}/`.indexOf('/')
  return { host: url.slice(0, slash), path: url.slice(slash) || '/' }
}

/** `url` is a host and a path, which is sent as it is. */
export async function open(
  port: number,
  url: string,
  { method, headers, body, ca }: Ask = {},
): Promise<IncomingMessage> {
  const { host, path } = partsOf(url)
  const options = {
    host: '127.0.0.1',
    port,
    path,
    method,
    headers: { host, ...headers },
    agent: false,
  }
  const sent =
    ca === undefined ? request(options) : secureRequest({ ...options, ca, servername: host })
  const [answer] = await once(sent.on('error', () => undefined).end(body), 'response')
  return answer
}

export async function ask(port: number, url: string, how: Ask = {}): Promise<Answer> {
  const answer = await open(port, url, how)
  return { status: answer.statusCode!, headers: answer.headers, text: await text(answer) }
}

export async function askByHttp2(
  port: number,
  url: string,
  { method = 'GET', headers, body, ca }: Ask = {},
): Promise<Answer> {
  const { host, path } = partsOf(url)
  const session = connect(
    `${ca ? 'https' : 'http'}://127.0.0.1:${port}`,
    ca ? { ca, servername: host } : {},
  )
  try {
    const stream = session
      .on('error', () => undefined)
      .request({ ':authority': host, ':path': path, ':method': method, ...headers })
    const [head] = await once(body === undefined ? stream : stream.end(body), 'response')
    return { status: head[':status'], headers: head, text: await text(stream) }
  } finally {
    session.destroy()
  }
}

export function seenIn({ status, text }: Answer): Seen {
  if (status !== 200) throw new Error(`the answer is ${status}: ${text}`)
  return JSON.parse(text)
}
