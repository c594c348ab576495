/** The routes as a file that nginx includes in its block `http`. */
import type { Rule } from '../table/table.ts'
import {
  addressOf,
  block,
  byHost,
  certificateOf,
  instancesOf,
  isSticky,
  leftOut,
  literally,
  nameOf,
  type Place,
  pathPattern,
  type Routes,
  textOf,
  tlsPortOf,
  wildcardPattern,
} from './parts.ts'

export function nginxConfig({ rules, streams, secureHosts }: Routes, place: Place): string {
  const hosts = byHost(rules)
  const secure = new Set(secureHosts.map(({ host }) => host))
  const withFallback: typeof hosts = hosts.at(-1)?.[0] === '*' ? hosts : [...hosts, ['*', []]]
  return textOf([
    ...block('map $http_upgrade $starling_upgrade', ['default "";', '~*^websocket$ websocket;']),
    ...block('map $starling_upgrade $starling_connection', ['default "";', 'websocket upgrade;']),
    ...rules.flatMap(upstreamOf),
    ...withFallback.flatMap(([host, own]) =>
      block('server', [
        ...listenOf(host, secure, place),
        ...own.flatMap((rule) =>
          block(`location ~ "${pathPattern(rule)}"`, locationOf(rule, place)),
        ),
        ...block('location /', ['return 404;']),
      ]),
    ),
    ...leftOut(streams),
  ])
}

function upstreamOf(rule: Rule): string[] {
  const servers = instancesOf(rule.targets).map(
    (each) => `server ${addressOf(each)} weight=${each.weight};`,
  )
  if (servers.length === 0) return []
  return block(`upstream ${nameOf(rule)}`, [
    ...(isSticky(rule.targets) ? ['ip_hash;'] : []),
    ...servers,
    'keepalive 32;',
  ])
}

function listenOf(host: string, secure: ReadonlySet<string>, place: Place): string[] {
  const isFallback = host === '*'
  const role = isFallback ? ' default_server' : ''
  const file = certificateOf(host, place)
  const keys = secure.has(host)
    ? [`ssl_certificate ${file};`, `ssl_certificate_key ${file};`]
    : ['ssl_reject_handshake on;']
  return [
    `server_name ${serverNameOf(host)};`,
    ...(place.http ? [`listen ${addressOf(place.http)}${role};`] : []),
    ...(place.https && secure.size > 0
      ? [`listen ${addressOf(place.https)} ssl http2${role};`, ...keys]
      : []),
  ]
}

/** A long name does not fit into the usual hash table of nginx, which then refuses to start. */
function serverNameOf(host: string): string {
  if (host === '*') return '_'
  if (host.startsWith('*')) return `"~${wildcardPattern(host)}"`
  return host.length > 40 ? `"~^${literally(host)}$"` : host
}

function locationOf(rule: Rule, place: Place): string[] {
  const { path, needsTls, stripsPath, maxBodyBytes = 0, timeoutMs, protocol, targets } = rule
  const redirect = needsTls
    ? block('if ($scheme = http)', [`return 308 https://$host${tlsPortOf(place)}$request_uri;`])
    : []
  if (instancesOf(targets).length === 0) return [...redirect, 'return 503;']
  const module = protocol === 'http2' ? 'grpc' : 'proxy'
  const headers = {
    ...{ Host: '$http_host', 'X-Forwarded-Host': '$http_host', 'X-Forwarded-Proto': '$scheme' },
    ...{ 'X-Forwarded-For': '$remote_addr', 'X-Real-IP': '$remote_addr', Forwarded: '""' },
    'X-Forwarded-Prefix': stripsPath ? path : '""',
    ...(module === 'proxy' && { Upgrade: '$starling_upgrade', Connection: '$starling_connection' }),
  }
  return [
    ...redirect,
    ...(stripsPath ? [`rewrite "^${literally(path)}/?(.*)$" /$1 break;`] : []),
    `client_max_body_size ${maxBodyBytes};`,
    ...Object.entries(headers).map(([name, value]) => `${module}_set_header ${name} ${value};`),
    ...[`${module}_connect_timeout 1s;`, `${module}_read_timeout ${timeoutMs}ms;`],
    ...(module === 'proxy' ? ['proxy_http_version 1.1;', 'proxy_buffering off;'] : []),
    `${module}_pass ${module === 'grpc' ? 'grpc' : 'http'}://${nameOf(rule)};`,
  ]
}
