/** Which headers are passed on (RFC 9110, 7.6.1), and which ones tell an instance of the client. */
import type { Rule } from '../table/table.ts'
import type { Exchange, Headers } from './exchange.ts'

/** These are about one connection. */
const ownOfHop = new Set([
  ...['connection', 'keep-alive', 'proxy-connection', 'transfer-encoding', 'upgrade'],
  ...['te', 'trailer', 'expect', 'http2-settings', '__proto__'],
])
/** Programs believe these, and CGI reads `_` as `-`. It also takes `Proxy` for the variable `HTTP_PROXY`. */
const believed = /^(x[-_]forwarded[-_]|x[-_]real[-_]ip$|forwarded$|proxy$|host$)/

export function passedOn(headers: Headers, without?: RegExp): Headers {
  const { connection = 'keep-alive' } = headers
  const named = connection === 'keep-alive' ? undefined : namesIn(String(connection))
  const kept: Headers = {}
  for (const name in headers)
    if (!ownOfHop.has(name) && name[0] !== ':' && !named?.has(name) && !without?.test(name))
      kept[name] = headers[name]
  return kept
}

function namesIn(list: string): Set<string> {
  return new Set(list.split(',').map((name) => name.trim().toLowerCase()))
}

/** The host is not among them, since each version of HTTP has its own name for that. */
export function forwardedHeaders(exchange: Exchange): Headers {
  const headers = passedOn(exchange.headers, believed)
  headers['x-forwarded-for'] = exchange.client
  headers['x-real-ip'] = exchange.client
  headers['x-forwarded-host'] = exchange.authority
  headers['x-forwarded-proto'] = exchange.isSecure ? 'https' : 'http'
  return headers
}

export function headersForInstance(exchange: Exchange, rule: Rule): Headers {
  const headers = forwardedHeaders(exchange)
  if (rule.stripsPath) headers['x-forwarded-prefix'] = rule.path
  for (const name in exchange.replaced) {
    for (const own in headers)
      if (own.replaceAll('_', '-') === name.replaceAll('_', '-')) delete headers[own]
    if (exchange.replaced[name] !== undefined) headers[name] = exchange.replaced[name]
  }
  return headers
}

export function urlForInstance(url: string, { stripsPath, path }: Rule): string {
  if (!stripsPath) return url
  const rest = url.slice(path.length)
  return rest.startsWith('/') ? rest : `/${rest}`
}
