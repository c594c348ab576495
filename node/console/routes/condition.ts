/** The names and states of routes and of their certificates. */
import type { Job } from '../../api/jobs.ts'
import type { ShownRoute } from '../../features/ingress/routes.ts'
import { fromNow } from '../data/amounts.ts'
import { compareStates, type State } from '../parts/states.ts'

/** A certificate that expires within this time is highlighted. */
const expiresSoonMs = 14 * 86_400_000

export interface Certificate {
  readonly host: string
  readonly source: string
  readonly state: State
  readonly text: string
}

/** `shop.example.com/api` or `tcp:5432`. An invalid route has only the field that asks for it. */
export function nameOf({ place, route, field }: ShownRoute): string {
  if (place === undefined) return field
  return route?.path === undefined || route.path === '/' ? place : place + route.path
}

export function stateOf({ problems }: ShownRoute): State {
  return problems.length > 0 ? 'failing' : 'healthy'
}

/** The route of a job leads only to that job. That of an Ingress leads to every job that offers its service. */
export function leadsTo(route: ShownRoute, { id, spec }: Job): boolean {
  if (route.kind === 'job') return route.name === id
  const folder = id.slice(0, id.lastIndexOf('/') + 1)
  return spec.services.some(({ name }) => folder + name === route.service)
}

export function worstFirst(routes: readonly ShownRoute[]): ShownRoute[] {
  return routes.toSorted(
    (a, b) => compareStates(stateOf(a), stateOf(b)) || nameOf(a).localeCompare(nameOf(b)),
  )
}

/** Returns one certificate for each host with TLS, the worst first. */
export function certificatesOf(routes: readonly ShownRoute[], now: number): Certificate[] {
  const byHost = new Map<string, ShownRoute>()
  for (const each of routes) {
    if (each.place === undefined || each.route?.tls === undefined) continue
    // A route that was refused the host knows nothing of its certificate.
    if (byHost.get(each.place)?.certifiedUntil === undefined) byHost.set(each.place, each)
  }
  return [...byHost]
    .map(([host, each]) => ({ host, source: sourceOf(each), ...validityOf(each, now) }))
    .sort((a, b) => compareStates(a.state, b.state) || a.host.localeCompare(b.host))
}

function sourceOf({ route }: ShownRoute): string {
  if (route?.tls?.secret !== undefined) return `secret ${route.tls.secret}`
  return route?.tls?.acme ? 'ACME' : 'wildcard or default certificate'
}

function validityOf(
  { certifiedUntil, route }: ShownRoute,
  now: number,
): Pick<Certificate, 'state' | 'text'> {
  if (certifiedUntil === undefined) {
    if (route?.tls?.acme) return { state: 'waiting', text: 'not issued yet' }
    if (route?.tls?.secret !== undefined) return { state: 'failing', text: 'missing or invalid' }
    return { state: 'gone', text: 'expiry unknown' }
  }
  const when = `${fromNow(certifiedUntil, now)} (${new Date(certifiedUntil).toISOString().slice(0, 10)})`
  if (certifiedUntil <= now) return { state: 'failing', text: `expired ${when}` }
  const state = certifiedUntil - now < expiresSoonMs ? 'waiting' : 'healthy'
  return { state, text: `expires ${when}` }
}
