/** The routes as a Caddyfile. Weights need Caddy 2.7 or later. */
import type { Rule, SecureHost } from '../table/table.ts'
import {
  addressOf,
  block,
  byHost,
  certificateOf,
  instancesOf,
  isSticky,
  leftOut,
  nameOf,
  type Place,
  pathPattern,
  type Routes,
  textOf,
  tlsPortOf,
} from './parts.ts'

export function caddyConfig({ rules, streams, secureHosts }: Routes, place: Place): string {
  const { http, https } = place
  const hosts = byHost(rules)
  const withFallback: typeof hosts = hosts.at(-1)?.[0] === '*' ? hosts : [...hosts, ['*', []]]
  const sites = withFallback.flatMap(([host, own]) => {
    const name = host === '*' ? '' : host
    const secure = secureHosts.find((each) => each.host === host)
    const plain = http
      ? block(`http://${name}`, [...bind(http.host), ...routesOf(own, place, false)])
      : []
    if (!https || !secure) return plain
    return [
      ...plain,
      ...block(`https://${name}`, [
        ...bind(https.host),
        ...tlsOf(secure, place),
        ...routesOf(own, place, true),
      ]),
    ]
  })
  const options = [
    ...[
      `http_port ${http?.port ?? 80}`,
      `https_port ${https?.port ?? 443}`,
      'auto_https disable_redirects',
    ],
    ...(http
      ? block(`servers ${bind(http.host).length > 0 ? addressOf(http) : `:${http.port}`}`, [
          'protocols h1 h2c',
        ])
      : []),
  ]
  return textOf([...block('', options), ...sites, ...leftOut(streams)])
}

function bind(host: string): string[] {
  return host === '0.0.0.0' || host === '::' ? [] : [`bind ${host}`]
}

/** Caddy asks an authority by itself if it is given no certificate. */
function tlsOf({ host, isAcme }: SecureHost, place: Place): string[] {
  const file = certificateOf(host, place)
  return isAcme ? [] : [`tls ${file} ${file}`]
}

function routesOf(rules: readonly Rule[], place: Place, isSecure: boolean): string[] {
  const redirect = [`redir https://{host}${tlsPortOf(place)}{uri} 308`]
  const handlers = rules.flatMap((rule) =>
    block(`route @${nameOf(rule)}`, rule.needsTls && !isSecure ? redirect : handlerOf(rule)),
  )
  return [
    ...rules.map((rule) => `@${nameOf(rule)} path_regexp ${pathPattern(rule)}`),
    ...block('route', [...handlers, 'respond 404']),
  ]
}

/** Caddy blames the instance for a body that it cuts off, so one that tells its length is refused before. */
function limitOf(bytes: number): string[] {
  const length = '{header.Content-Length}'
  return [
    `@large expression \`${length} != '' && int(${length}) > ${bytes}\``,
    'respond @large 413',
    ...block('request_body', [`max_size ${bytes}`]),
  ]
}

function handlerOf({
  path,
  stripsPath,
  maxBodyBytes,
  timeoutMs,
  protocol,
  targets,
}: Rule): string[] {
  const instances = instancesOf(targets)
  if (instances.length === 0) return ['respond 503']
  const weights = instances.map(({ weight }) => weight)
  const policy = weights.some((weight) => weight > 1)
    ? `weighted_round_robin ${weights.join(' ')}`
    : isSticky(targets)
      ? 'ip_hash'
      : 'least_conn'
  const transport = [
    'dial_timeout 1s',
    `response_header_timeout ${timeoutMs}ms`,
    ...(protocol === 'http2' ? ['versions h2c'] : []),
  ]
  return [
    ...(maxBodyBytes ? limitOf(maxBodyBytes) : []),
    ...(stripsPath ? [`uri strip_prefix ${path}`] : []),
    ...block(`reverse_proxy ${instances.map(addressOf).join(' ')}`, [
      // Without `fail_duration` each try may go to the same instance.
      ...[`lb_policy ${policy}`, 'lb_try_duration 5s', 'fail_duration 1s'],
      ...['header_up X-Real-IP {remote_host}', 'header_up -Forwarded'],
      stripsPath ? `header_up X-Forwarded-Prefix ${path}` : 'header_up -X-Forwarded-Prefix',
      ...block('transport http', transport),
    ]),
  ]
}
