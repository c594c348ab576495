/** The routes as a dynamic configuration of Traefik 3, for its entry points `web` and `websecure`. */
import { stringify } from 'yaml'
import type { Rule } from '../table/table.ts'
import {
  addressOf,
  byHost,
  certificateOf,
  instancesOf,
  leftOut,
  nameOf,
  type Place,
  pathPattern,
  type Routes,
  textOf,
  wildcardPattern,
} from './parts.ts'

type Entry = readonly [string, object]

export function traefikConfig({ rules, streams, secureHosts }: Routes, place: Place): string {
  const secure = new Set(secureHosts.map(({ host }) => host))
  const hosts = byHost(rules)
  const routers = hosts.flatMap(([host, own]) =>
    own.flatMap((rule) => routersOf(rule, secure.has(host), hosts)),
  )
  const redirectScheme = { scheme: 'https', port: `${place.https?.port ?? 443}`, permanent: true }
  const transport = ({ timeoutMs }: Rule) => ({
    forwardingTimeouts: { dialTimeout: '1s', responseHeaderTimeout: `${timeoutMs}ms` },
  })
  const http = {
    routers: Object.fromEntries(
      routers.map(([name, router], i) => [name, { ...router, priority: routers.length - i }]),
    ),
    services: Object.fromEntries(rules.map((rule) => [nameOf(rule), serviceOf(rule)])),
    middlewares: {
      'to-tls': { redirectScheme },
      ...Object.fromEntries(rules.flatMap(middlewaresOf)),
    },
    serversTransports: Object.fromEntries(rules.map((rule) => [nameOf(rule), transport(rule)])),
  }
  const certificates = [...secure]
    .map((host) => certificateOf(host, place))
    .map((file) => ({ certFile: file, keyFile: file }))
  // Traefik refuses sections that are empty.
  const all = {
    http: rules.length > 0 ? http : { middlewares: http.middlewares },
    ...(secure.size > 0 && { tls: { certificates } }),
  }
  return textOf([
    ...leftOut(streams),
    stringify(all, { aliasDuplicateObjects: false, lineWidth: 0 }).trimEnd(),
  ])
}

function hostIs(host: string): string {
  return host.startsWith('*') ? `HostRegexp(\`${wildcardPattern(host)}\`)` : `Host(\`${host}\`)`
}

/** A wildcard gets no request for a host that has rules of its own, since that may be of another folder. */
function routersOf(
  rule: Rule,
  isSecure: boolean,
  hosts: readonly (readonly [string, unknown])[],
): Entry[] {
  const { host } = rule
  const below = hosts.filter(
    ([other]) => host.startsWith('*') && other !== host && other.endsWith(host.slice(1)),
  )
  const conditions = [
    ...(host === '*' ? [] : [hostIs(host)]),
    ...below.map(([other]) => `!${hostIs(other)}`),
    `PathRegexp(\`${pathPattern(rule)}\`)`,
  ]
  const name = nameOf(rule)
  const own = middlewaresOf(rule).map(([each]) => each)
  const common = { rule: conditions.join(' && '), service: name }
  const plain: Entry = [
    name,
    { ...common, entryPoints: ['web'], middlewares: rule.needsTls ? ['to-tls'] : own },
  ]
  return isSecure
    ? [plain, [`${name}-tls`, { ...common, entryPoints: ['websecure'], middlewares: own, tls: {} }]]
    : [plain]
}

function middlewaresOf(rule: Rule): Entry[] {
  const { stripsPath, path, maxBodyBytes } = rule
  const all = {
    clean: { headers: { customRequestHeaders: { Forwarded: '' } } },
    limit: maxBodyBytes && { buffering: { maxRequestBodyBytes: maxBodyBytes } },
    strip: stripsPath && { stripPrefix: { prefixes: [path] } },
    retry: { retry: { attempts: 3 } },
  }
  return Object.entries(all).flatMap(([kind, settings]) =>
    settings ? [[`${nameOf(rule)}-${kind}`, settings]] : [],
  )
}

function serviceOf(rule: Rule): object {
  const scheme = rule.protocol === 'http2' ? 'h2c' : 'http'
  const servers = instancesOf(rule.targets).map((each) => ({
    url: `${scheme}://${addressOf(each)}`,
    weight: each.weight,
  }))
  return {
    loadBalancer: { serversTransport: nameOf(rule), ...(servers.length > 0 && { servers }) },
  }
}
