/** Finds the rule for a request. */
import { wildcardOver } from '../../../../protocol/routing/claims.ts'
import type { Guard, Rule } from './table.ts'

/** Returns what is there for the host itself, else for its wildcard, else for all hosts. */
export function forHost<T>(byHost: ReadonlyMap<string, T>, host: string): T | undefined {
  return byHost.get(host) ?? byHost.get(wildcardOver(host)) ?? byHost.get('*')
}

/**
 * `path` has no query. If the host has rules and none fits, those of a wildcard are not tried, since they may be of
 * another folder.
 */
export function findRule<R extends Rule>(
  byHost: ReadonlyMap<string, readonly R[]>,
  host: string,
  path: string,
): R | undefined {
  return forHost(byHost, host)?.find((rule) => fits(rule, path))
}

/** An instance may read `//admin`, `/%61dmin` or `/Admin;x` as `/admin`, which another rule restricts. */
export function evadesGuard(rules: readonly Rule[], chosen: Rule, path: string): boolean {
  const guarded = rules.slice(0, rules.indexOf(chosen)).filter(({ guards }) => guards)
  if (guarded.length === 0) return false
  const plain = plainPath(path)
  return guarded.some((rule) => fits({ ...rule, path: plainPath(rule.path) }, plain))
}

/** Traefik and nginx match a prefix as text, so the checks of `/admin` also apply to `/admin.php`. */
export function guardsFor(rules: readonly Rule[], chosen: Rule, path: string): readonly Guard[] {
  const plain = plainPath(path)
  const prefix = rules
    .slice(0, rules.indexOf(chosen))
    .find((rule) => rule.guards && !rule.isExact && plain.startsWith(plainPath(rule.path)))
  return [...(chosen.guards ?? []), ...(prefix?.guards ?? [])]
}

function plainPath(path: string): string {
  const decoded = path.replace(/%([\da-f]{2})/gi, (_, hex) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  )
  const segments = decoded.split('#', 1)[0]!.toLowerCase().split(/[/\\]/)
  return `/${segments.flatMap((segment) => segment.split(';', 1)[0] || []).join('/')}`
}

function fits({ path: own, isExact }: Rule, path: string): boolean {
  if (isExact || path === own) return path === own
  return own === '/' || (path.startsWith(own) && path[own.length] === '/')
}

/** Returns the name in a `Host` header: in lower case, and without its port and a last dot. */
export function hostIn(authority: string): string {
  return authority.replace(/\.?(:\d*)?$/, '').toLowerCase()
}

/** An instance may resolve `/public/../admin`, and would then serve a path that no route leads to. */
export const dotSegment = /(\/|\\|%2f|%5c)(\.|%2e){1,2}(\/|\\|%2f|%5c|;|$)/i
