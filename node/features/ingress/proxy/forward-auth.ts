/** Asks another service whether a request may pass. It gets the headers that Traefik and ingress-nginx send. */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { http } from '../../../base/http.ts'
import { proxySource } from '../../../base/proxied.ts'
import type { Instance } from '../../discovery/table.ts'
import { ingressLimits } from '../table/limits.ts'
import type { Authenticator } from '../table/table.ts'
import type { Exchange, Headers } from './exchange.ts'
import { forwardedHeaders, passedOn } from './headers.ts'

export interface Verdict {
  readonly status: number
  readonly headers: Headers
  readonly body: Buffer
}

const attempts = 2
const answerMs = 5000
const bodyBytesMax = 256 * 1024
const agent = new http.Agent({ keepAlive: true, timeout: 4000 })

/** Resolves with undefined if no instance has answered. */
export async function askAuthenticator(
  exchange: Exchange,
  { host = exchange.authority, path, instances }: Authenticator,
): Promise<Verdict | undefined> {
  const { method, url } = exchange
  const headers = {
    ...passedOn(forwardedHeaders(exchange), /^(content-|x[-_]original[-_])/),
    host,
    'x-forwarded-method': method,
    'x-forwarded-uri': url,
    'x-original-method': method,
    'x-original-url': originalUrl(exchange),
  }
  const first = Math.floor(Math.random() * instances.length)
  for (let i = 0; i < attempts && instances.length > 0; i++) {
    const instance = instances[(first + i) % instances.length]!
    const verdict = await ask(instance, path, headers).catch(() => undefined)
    if (verdict !== undefined) return verdict
  }
  return undefined
}

async function ask({ host, port }: Instance, path: string, headers: Headers): Promise<Verdict> {
  const source = host.startsWith('127.') && { localAddress: proxySource }
  const signal = AbortSignal.timeout(answerMs)
  const maxHeaderSize = ingressLimits.headerBytes
  const request = http.get({ host, port, path, headers, agent, signal, maxHeaderSize, ...source })
  request.on('error', () => undefined)
  const [response] = (await once(request, 'response', { signal })) as [IncomingMessage]
  let body = Buffer.alloc(0)
  for await (const piece of response) {
    body = Buffer.concat([body, piece])
    if (body.length > bodyBytesMax) throw new Error('the response is too large')
  }
  return { status: response.statusCode!, headers: passedOn(response.headers), body }
}

function originalUrl({ isSecure, authority, url }: Exchange): string {
  return `${isSecure ? 'https' : 'http'}://${authority}${url}`
}

/** Fills in the variables of ingress-nginx. `rd` leads back to the page. */
export function signInUrl(template: string, exchange: Exchange): string {
  const { isSecure, authority, url } = exchange
  const filled = template.replace(
    /\$(scheme|(?:http_)?host|(?:escaped_)?request_uri)/g,
    (_, name) => {
      if (name === 'scheme') return isSecure ? 'https' : 'http'
      return name.endsWith('host') ? authority : encodeURIComponent(url)
    },
  )
  if (/[?&]rd=/.test(template)) return filled
  return `${filled}${template.includes('?') ? '&' : '?'}rd=${encodeURIComponent(originalUrl(exchange))}`
}
