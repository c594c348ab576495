/**
 * What the configurations of all proxies have in common. Hosts and paths are safe to put into them, because the schema
 * of a route allows no sign that any of these programs reads.
 */
import { fingerprint } from '../../../../protocol/base/hash.ts'
import type { HostPort } from '../../../cluster/network/wire/address.ts'
import type { Instance } from '../../discovery/table.ts'
import { type RoutingTable, type Rule, type Target, weighted } from '../table/table.ts'

export type Routes = Pick<RoutingTable, 'rules' | 'streams' | 'secureHosts'>

/** Where the proxy listens, and the directory in which it finds certificates. */
export interface Place {
  readonly http?: HostPort | undefined
  readonly https?: HostPort | undefined
  readonly certificates: string
}

export const heading =
  '# Starling has made this of the routes of its cluster. It is true until an instance moves.'

/** It stays the same while the rule is there. */
export function nameOf({ host, path, isExact }: Rule): string {
  const readable = `${host}${path}`
    .replace(/[^a-z0-9]+/gi, '-')
    .replace(/^-|-$/g, '')
    .slice(0, 48)
  return `${readable || 'all'}-${fingerprint(`${host} ${path} ${isExact}`).slice(0, 12)}`
}

/** Returns the rules by host: names first, then wildcards, and then `*`. */
export function byHost(rules: readonly Rule[]): [string, Rule[]][] {
  const rank = (host: string) => (host === '*' ? 2 : Number(host.startsWith('*')))
  return [...Map.groupBy(rules, ({ host }) => host)].sort(([a], [b]) => rank(a) - rank(b))
}

/** Writes a text as a regular expression without a backslash, which each program would want escaped in another way. */
export function literally(text: string): string {
  return text.replaceAll('.', '[.]')
}

export function wildcardPattern(host: string): string {
  return `^[^.]+${literally(host.slice(1))}$`
}

export function pathPattern({ path, isExact }: Rule): string {
  return `^${literally(path)}${isExact ? '$' : path === '/' ? '' : '(/|$)'}`
}

export function addressOf({ host, port }: HostPort): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`
}

/** The host of a node is whatever its agent was told, so it is checked here. Equal weights are 1. */
export function instancesOf(targets: readonly Target[]): (Instance & { weight: number })[] {
  const all = weighted(targets).filter(({ host }) => /^[\w.:-]+$/.test(host))
  return all.every(({ weight }) => weight === all[0]!.weight)
    ? all.map((each) => ({ ...each, weight: 1 }))
    : all
}

export function isSticky(targets: readonly Target[]): boolean {
  return targets[0]?.isSticky === true
}

/** The file has the key and the chain. That of `*.example.com` is `_.example.com.pem`. */
export function certificateOf(host: string, { certificates }: Place): string {
  return `${certificates}/${host.replace('*', '_')}.pem`
}

/** What comes after the host in a redirect to TLS. */
export function tlsPortOf({ https }: Place): string {
  return https === undefined || https.port === 443 ? '' : `:${https.port}`
}

export function leftOut(streams: Routes['streams']): string[] {
  return streams.map(
    ({ protocol, port }) => `# The route of the port ${protocol} ${port} is left out.`,
  )
}

export function indented(lines: readonly string[]): string[] {
  return lines.map((line) => `  ${line}`)
}

export function block(head: string, lines: readonly string[]): string[] {
  return [`${head} {`.trim(), ...indented(lines), '}']
}

export function textOf(lines: readonly string[]): string {
  return `${[heading, ...lines].join('\n')}\n`
}
