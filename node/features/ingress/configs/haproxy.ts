/** The routes as a whole configuration of HAProxy 2.6 or later. */
import { proxySource } from '../../../base/proxied.ts'
import { ingressLimits } from '../table/limits.ts'
import { dotSegment } from '../table/match.ts'
import type { Rule, Stream, Target } from '../table/table.ts'
import {
  addressOf,
  byHost,
  indented,
  instancesOf,
  isSticky,
  leftOut,
  literally,
  nameOf,
  type Place,
  type Routes,
  textOf,
  tlsPortOf,
  wildcardPattern,
} from './parts.ts'

/** A line has at most 64 words. */
const otherChallengesMax = 4

/** What only a HAProxy has that an agent runs. */
export interface Running {
  readonly socket: string
  readonly certificateList: string
  readonly hasFallback: boolean
  readonly user: number | undefined
  readonly logs: boolean
  readonly thumbprint: string
}

interface Server {
  readonly weight: number
  /** What follows its name. */
  readonly settings: string
}

/** These are the headers of ../proxy/headers.ts. A regular expression for all of them would be slower. */
const believed = [
  'x-forwarded -m beg',
  'x_forwarded -m beg',
  'x_real -m beg',
  'x-real_ip',
  'forwarded',
  'proxy',
]

const logFormat =
  '{"at":%Ts%ms,"client":"%ci","method":"%[capture.req.method,json(utf8s)]","host":"%[var(txn.host),json(utf8s)]",' +
  '"path":"%[var(txn.path),json(utf8s)]","status":%ST,"bytes":%B,"ms":%Ta,"instance":"%si:%sp"}'

export function haproxyConfig(routes: Routes, place: Place, running?: Running): string {
  const ofTcp = routes.streams.filter(({ protocol }) => protocol === 'tcp')
  return textOf([
    ...section('global', globalOf(running)),
    ...section('defaults', defaultsOf(running)),
    ...section('frontend ingress', [
      ...bindsOf(routes, place, running),
      ...frontOf(routes, running),
    ]),
    ...section('backend no-route', ['http-request return status 404']),
    ...routes.rules.flatMap((rule) => section(`backend ${nameOf(rule)}`, backendOf(rule, place))),
    ...ofTcp.flatMap((stream) => section(`listen tcp-${stream.port}`, streamOf(stream, place))),
    ...leftOut(routes.streams.filter(({ protocol }) => protocol === 'udp')),
  ])
}

/** Returns the servers of all rules, by `backend/server`. */
export function serversOf({ rules }: Pick<Routes, 'rules'>): Map<string, Server> {
  return new Map(
    rules.flatMap((rule) =>
      serversIn(rule.targets, rule.protocol).map(([name, server]) => [
        `${nameOf(rule)}/${name}`,
        server,
      ]),
    ),
  )
}

function serversIn(targets: readonly Target[], protocol?: Rule['protocol']): [string, Server][] {
  return instancesOf(targets).map(({ host, port, weight }) => {
    // An API on the loopback must not take what is passed on for a program of its own machine.
    const source = host.startsWith('127.') ? ` source ${proxySource}` : ''
    const settings = `${addressOf({ host, port })} weight ${weight}${protocol === 'http2' ? ' proto h2' : ''}${source}`
    return [`${host.replaceAll(':', '-')}_${port}`, { weight, settings }]
  })
}

function section(head: string, lines: readonly string[]): string[] {
  return ['', head, ...indented(lines)]
}

function globalOf(running: Running | undefined): string[] {
  const common = [`hard-stop-after ${ingressLimits.idleMs}`]
  if (running === undefined) return common
  const { socket, user, logs } = running
  return [
    ...common,
    `stats socket ${socket} mode 600 level admin expose-fd listeners`,
    ...(user === undefined ? [] : [`uid ${user}`, `gid ${user}`]),
    ...(logs ? ['log stdout len 4096 format raw local0 info'] : []),
  ]
}

function defaultsOf(running: Running | undefined): string[] {
  const { headMs, keepAliveMs, idleMs } = ingressLimits
  return [
    'mode http',
    ...[
      'timeout connect 1s',
      `timeout http-request ${headMs}`,
      `timeout http-keep-alive ${keepAliveMs}`,
    ],
    ...['client', 'server', 'tunnel'].map((name) => `timeout ${name} ${idleMs}`),
    ...['retries 3', 'option redispatch 1', 'default-server init-addr libc,none'],
    // After a new configuration, the old process tells each client in an answer to connect anew.
    'option idle-close-on-response',
    ...(running?.logs ? ['log global', 'option dontlognull', `log-format '${logFormat}'`] : []),
  ]
}

function bindsOf(
  { secureHosts }: Routes,
  { http, https, certificates }: Place,
  running: Running | undefined,
): string[] {
  const keys = running
    ? `crt-list ${running.certificateList}${running.hasFallback ? '' : ' strict-sni'}`
    : `crt ${certificates} strict-sni`
  const hasTls = https !== undefined && (running !== undefined || secureHosts.length > 0)
  return [
    ...(http === undefined ? [] : [`bind ${addressOf(http)}`]),
    ...(hasTls ? [`bind ${addressOf(https)} ssl ${keys} alpn h2,http/1.1`] : []),
  ]
}

function frontOf({ rules, secureHosts }: Routes, running: Running | undefined): string[] {
  const proof = `content-type text/plain lf-string '%[path,field(4,/)].${running?.thumbprint}'`
  const challenge = `{ path -m reg '^/[.]well-known/acme-challenge/[A-Za-z0-9_-]+$' }`
  const challenged = running?.thumbprint ? secureHosts.filter(({ isAcme }) => isAcme) : []
  // The challenge of another ACME client has its own route.
  const others = rules.filter(({ path }) => /^\/\.well-known\/acme-challenge\/[\w-]+$/.test(path))
  const exceptOthers = (host: string): string =>
    others
      .filter((rule) => rule.host === host)
      .slice(0, otherChallengesMax)
      .map(({ path }) => ` !{ path ${path} }`)
      .join('')
  return [
    'http-request set-var(txn.host) req.fhdr(host),field(1,:),lower,rtrim(.)',
    ...(running?.logs ? ['http-request set-var(txn.path) path,bytes(0,512)'] : []),
    `http-request return status 400 if { path -m sub . % } { path -i -m reg '${dotSegment.source}' }`,
    ...challenged.map(
      ({ host }) =>
        `http-request return status 200 ${proof} if ${hostIs(host)} ${challenge}${exceptOthers(host)}`,
    ),
    ...believed.map((names) => `http-request del-header ${names}`),
    'http-request del-header upgrade unless { req.hdr(upgrade) -i websocket }',
    ...['x-forwarded-for', 'x-real-ip'].map((name) => `http-request set-header ${name} %[src]`),
    'http-request set-header x-forwarded-host %[req.fhdr(host)]',
    'http-request set-header x-forwarded-proto %[ssl_fc,iif(https,http)]',
    ...byHost(rules).flatMap(([host, own]) => [
      ...own.map((rule) => `use_backend ${nameOf(rule)} if ${hostIs(host)} ${pathIs(rule)}`),
      `use_backend no-route if ${hostIs(host)}`,
    ]),
    'default_backend no-route',
  ]
}

function hostIs(host: string): string {
  if (host === '*') return 'TRUE'
  return `{ var(txn.host) ${host.startsWith('*') ? `-m reg '${wildcardPattern(host)}'` : `-m str ${host}`} }`
}

function pathIs({ path, isExact }: Rule): string {
  if (isExact) return `{ path -m str '${path}' }`
  return path === '/' ? '{ path -m beg / }' : `{ path,concat(/) -m beg '${path}/' }`
}

function backendOf(rule: Rule, place: Place): string[] {
  const { path, needsTls, maxBodyBytes, stripsPath, timeoutMs, targets, protocol } = rule
  const redirect = `http-request redirect code 308 location https://%[var(txn.host)]${tlsPortOf(place)}%[pathq]`
  const strip = [
    `http-request replace-path '^${literally(path)}/?(.*)' '/\\1'`,
    `http-request set-header x-forwarded-prefix ${path}`,
  ]
  return [
    ...(needsTls ? [`${redirect} unless { ssl_fc }`] : []),
    ...(maxBodyBytes
      ? [`http-request return status 413 if { req.hdr_val(content-length) gt ${maxBodyBytes} }`]
      : []),
    ...(stripsPath ? strip : []),
    `timeout server ${timeoutMs}`,
    'retry-on conn-failure empty-response',
    'http-request disable-l7-retry unless { method GET HEAD OPTIONS TRACE PUT DELETE }',
    ...balanced(targets, protocol),
  ]
}

function streamOf({ port, targets }: Stream, { http, https }: Place): string[] {
  return [
    ...['mode tcp', 'no option idle-close-on-response'],
    `bind ${addressOf({ host: (http ?? https)!.host, port })}`,
    ...balanced(targets),
  ]
}

function balanced(targets: readonly Target[], protocol?: Rule['protocol']): string[] {
  return [
    ...(isSticky(targets) ? ['balance source', 'hash-type consistent'] : ['balance roundrobin']),
    ...serversIn(targets, protocol).map(([name, { settings }]) => `server ${name} ${settings}`),
  ]
}
