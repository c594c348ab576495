/**
 * The routes in the labels of Traefik 2 and 3, which jobs from Nomad have in the tags of their services. If a router
 * has something that we do not know, none of them gives a route. That may be what keeps strangers from a path which
 * another router would serve.
 */
import { isSameContent, type Value } from '../base/value.ts'
import type { JobSpec } from '../records/job/job.ts'
import { isUdp, type ServiceSpec } from '../records/job/service.ts'
import { type Match, readRule } from './traefik-rule.ts'
import { type Asked, isWish, pathOf, type Wish, wishFor } from './wish.ts'

/** The names are in lower case and without `traefik.`. */
type Labels = ReadonlyMap<string, string>

interface Router {
  readonly field: string
  readonly labels: Labels
  /** The kinds and settings of its middlewares, such as `stripprefix.prefixes`. */
  readonly middlewares: Labels
  /** Two of its middlewares restrict access in the same way. */
  readonly hasRepeats: boolean
  readonly service: string
  readonly server: Labels
}

/** An entry point with another name may be one that only insiders reach. */
export const publicEntries = ['web', 'websecure', 'web-secure', 'http', 'https']
const knownOfRouter =
  /^(rule|entrypoints|service|priority|middlewares|tls|tls\.certresolver|tls\.domains.*)$/
const knownMiddleware = /^(stripprefix\.prefixes$|redirectscheme\.|compress\b)/
const restricting =
  /^(ip(allow|white)list\.sourcerange|basicauth\.(users|realm|removeheader)|forwardauth\.(address|authresponseheaders|trustforwardheader))$/

export function traefikRoutes(spec: JobSpec): Asked[] {
  const services = spec.services.filter((each) => !isUdp(spec.tasks, each))
  const ofTags = services.flatMap((service) => {
    const pairs = service.tags.map(
      (tag) => /^([^=]*)=?(.*)/s.exec(tag)!.slice(1) as [string, string],
    )
    return routesIn(pairs, spec, [service])
  })
  return [...routesIn(Object.entries(spec.labels), spec, services), ...ofTags]
}

/** Returns the names of the labels that would give a port to the routers that have none. */
export function missingPortLabels(given: JobSpec['labels']): string[] {
  const all = enabledLabels(Object.entries(given))
  const names = routersIn(all)
    .filter((router) => !router.server.has('port') && problemOf(router) === undefined)
    .map(({ service }) => `traefik.http.services.${service}.loadbalancer.server.port`)
  return [...new Set(names)]
}

function enabledLabels(pairs: readonly [string, string][]): Labels {
  const labels = below(
    new Map(pairs.map(([name, value]) => [name.toLowerCase(), value])),
    'traefik',
  )
  // Traefik has these words for yes. A job is not published for any other.
  return /^(true|t|1)$/i.test(labels.get('enable')?.trim() ?? 'true') ? labels : new Map()
}

function routersIn(labels: Labels): Router[] {
  return namesIn(below(labels, 'http.routers')).map((name) => readRouter(labels, name))
}

function routesIn(
  pairs: readonly [string, string][],
  spec: JobSpec,
  services: readonly ServiceSpec[],
): Asked[] {
  const labels = enabledLabels(pairs)
  if (labels.size === 0) return []
  if (
    [...labels.keys()].some((name) => /(^|\.)frontend\.rule$/.test(name)) &&
    below(labels, 'http').size === 0
  )
    return [
      {
        field: 'traefik.frontend.rule',
        problem: 'these labels are for Traefik 1: write a router, or a route',
      },
    ]
  const routers = routersIn(labels)
  const asked = routers.flatMap((router) => wishesOf(router, spec, services))
  const streams = ['tcp', 'udp']
    .filter((protocol) => below(labels, protocol).size > 0)
    .map((protocol) => ({
      field: `traefik.${protocol}`,
      problem: 'these labels name no port of the ingress: write a route with a port',
    }))
  const leftOut = [
    ...asked.filter((each) => !isWish(each)),
    ...unclearAccess(asked.filter(isWish), labels),
  ]
  if (leftOut.length === 0) return [...joined(asked.filter(isWish)), ...streams]
  return [...leftOut, ...routers.flatMap((router) => closedBy(router, services)), ...streams]
}

/** A refused router must not leave its restricted paths to the job's native routes. No client has this address. */
function closedBy(
  { field, labels, middlewares }: Router,
  services: readonly ServiceSpec[],
): Wish[] {
  if (accessOf(middlewares) === undefined) return []
  const access = { allow: ['0.0.0.0'] }
  return (readRule(labels.get('rule') ?? '') ?? []).flatMap((match) =>
    services.flatMap((service) =>
      (service.routes ?? [])
        .filter((route) => route.port === undefined && route.access === undefined)
        .filter(({ host }) => host === (match.host ?? host))
        .map(({ host }) => wishFor(field, service, { ...match, host, access }))
        .filter(isWish),
    ),
  )
}

/** Traefik can tell routers apart by their entry points and priorities. The ingress has only the longest path. */
function unclearAccess(wishes: readonly Wish[], labels: Labels): Asked[] {
  const guarded = wishes.filter(({ route }) => route.access !== undefined)
  const priorityOf = ({ field }: Wish): number => {
    const router = field.slice('traefik.'.length)
    return Number(labels.get(`${router}.priority`)) || labels.get(`${router}.rule`)!.length
  }
  const isRival = (one: Wish, other: Wish): boolean => {
    if (
      (one.route.host ?? other.route.host) !== other.route.host ||
      isSameContent(one.route.access as Value, (other.route.access ?? null) as Value)
    )
      return false
    if (placeOf(one) === placeOf(other)) return other.route.access !== undefined
    const [own, others] = [pathOf(one.route), pathOf(other.route)]
    const losesByHost = one.route.host !== other.route.host && own.startsWith(others)
    return priorityOf(one) >= priorityOf(other) && (losesByHost || others.startsWith(own))
  }
  const unclear = guarded.find((one) => wishes.some((other) => isRival(one, other)))
  const problem =
    'another router has other access rules for the same requests: give both the same middlewares'
  return unclear ? [{ field: unclear.field, problem }] : []
}

function placeOf({ route }: Wish): string {
  return `${route.host} ${pathOf(route)} ${route.exact}`
}

function accessOf(middlewares: Labels): object | undefined {
  const [basic, forward] = [below(middlewares, 'basicauth'), below(middlewares, 'forwardauth')]
  const ranges =
    middlewares.get('ipallowlist.sourcerange') ?? middlewares.get('ipwhitelist.sourcerange')
  if (ranges === undefined && basic.size + forward.size === 0) return undefined
  const keepHeader = basic.get('removeheader') !== 'true'
  const responseHeaders = itemsOf(forward.get('authresponseheaders'))
  return {
    ...(ranges !== undefined && { allow: itemsOf(ranges) }),
    ...(basic.size > 0 && {
      basicAuth: { users: itemsOf(basic.get('users')), realm: basic.get('realm'), keepHeader },
    }),
    ...(forward.size > 0 && { forwardAuth: { url: forward.get('address'), responseHeaders } }),
  }
}

function below(labels: Labels, prefix: string): Labels {
  const found = [...labels].filter(([name]) => name.startsWith(`${prefix}.`))
  return new Map(found.map(([name, value]) => [name.slice(prefix.length + 1), value]))
}

function namesIn(labels: Labels): string[] {
  return [...new Set([...labels.keys()].map((name) => name.split('.')[0]!))].sort()
}

function itemsOf(list = ''): string[] {
  return list
    .split(',')
    .map((item) => item.trim())
    .filter(Boolean)
}

function readRouter(all: Labels, name: string): Router {
  const labels = below(all, `http.routers.${name}`)
  const local = (reference: string) => reference.toLowerCase().replace(/@(docker|swarm|nomad)$/, '')
  const middlewares = itemsOf(labels.get('middlewares')).flatMap((each): [string, string][] => {
    const settings = [...below(all, `http.middlewares.${local(each)}`)]
    return settings.length > 0 ? settings : [[`"${each}"`, '']]
  })
  const service = local(
    labels.get('service') ?? namesIn(below(all, 'http.services'))[0] ?? 'default',
  )
  const server = below(all, `http.services.${service}.loadbalancer.server`)
  const restrictions = middlewares.flatMap(([it]) =>
    restricting.test(it) ? it.replace('white', 'allow') : [],
  )
  return {
    field: `traefik.http.routers.${name}`,
    hasRepeats: new Set(restrictions).size < restrictions.length,
    labels,
    middlewares: new Map(middlewares),
    service,
    server,
  }
}

function problemOf({ labels, middlewares, hasRepeats, server }: Router): string | undefined {
  if (hasRepeats) return 'the ingress supports one middleware of each kind: merge them'
  const setting = [...labels.keys()].find((name) => !knownOfRouter.test(name))
  if (setting !== undefined) return `the ingress does not support ${setting}: remove it`
  const middleware = [...middlewares.keys()].find(
    (name) => !knownMiddleware.test(name) && !restricting.test(name),
  )
  if (middleware !== undefined)
    return `the ingress does not support the middleware ${middleware}: remove it, or keep Traefik`
  const entries = itemsOf(labels.get('entrypoints'))
  if (entries.length > 0 && !entries.some((name) => publicEntries.includes(name)))
    return `the ingress serves only the entry points ${publicEntries.join(', ')}: name one of them`
  if (labels.has('service') && server.size === 0)
    return `its service ${labels.get('service')} has no server in these labels: give it loadbalancer.server.port`
  if (server.get('scheme') === 'https')
    return 'the ingress does not use TLS to instances: use the scheme http or h2c'
  return undefined
}

function wishesOf(router: Router, { tasks }: JobSpec, services: readonly ServiceSpec[]): Asked[] {
  const { field, labels, server } = router
  const problem = problemOf(router)
  if (problem !== undefined) return [{ field, problem }]
  const matches = readRule(labels.get('rule') ?? '')
  if (matches === undefined)
    return [
      {
        field,
        problem:
          'its rule must consist of Host, Path and PathPrefix, joined by && and ||, and give at most 32 routes',
      },
    ]
  const number = server.get('port')
  const port = tasks
    .flatMap(({ ports }) => ports)
    .find((each) => String(each.container ?? each.host) === number && each.protocol !== 'udp')
  const isOnly = new Set(services.map((each) => each.port)).size === 1
  const service = services.find((each) =>
    number === undefined ? isOnly : each.port === port?.name,
  )
  if (service !== undefined) return matches.map((match) => wishOf(router, match, service))
  const lack =
    number === undefined
      ? 'the job does not have exactly one port with a service: name one in loadbalancer.server.port'
      : `no service of the job has the port ${number}: add one, which in a Compose file is done by expose`
  return [{ field, problem: lack }]
}

function wishOf(
  { field, labels, middlewares, server }: Router,
  match: Match,
  service: ServiceSpec,
): Asked {
  const prefixes = itemsOf(middlewares.get('stripprefix.prefixes'))
  const stripPath = prefixes.some((path) => pathOf({ path }) === pathOf(match)) || undefined
  if (prefixes.length > 0 && !stripPath)
    return {
      field,
      problem: 'stripprefix must name the path of the rule, since only that can be stripped',
    }
  const acme = labels.has('tls.certresolver') || undefined
  const isSecure =
    labels.get('tls') === 'true' ||
    itemsOf(labels.get('entrypoints')).some((name) => /secure|https/.test(name))
  const hasTls = acme || isSecure || middlewares.get('redirectscheme.scheme') === 'https'
  const isAlsoPlain =
    labels.get('tls') !== 'true' &&
    !acme &&
    !middlewares.has('redirectscheme.scheme') &&
    itemsOf(labels.get('entrypoints')).some((name) => name === 'web' || name === 'http')
  const tls = hasTls ? { acme, allowHttp: isAlsoPlain || undefined } : undefined
  const protocol = server.get('scheme') === 'h2c' ? 'http2' : undefined
  return wishFor(field, service, {
    ...match,
    stripPath,
    protocol,
    tls,
    access: accessOf(middlewares),
  })
}

/** Traefik needs one router for HTTP and another for HTTPS. Here they are one route. */
function joined(wishes: readonly Wish[]): Wish[] {
  const groups = Map.groupBy(wishes, placeOf)
  return [...groups.values()].map((group) => {
    const access = group.find(({ route }) => route.access)?.route.access
    const same = access ? group.map((it) => ({ ...it, route: { ...it.route, access } })) : group
    const secure = same.filter(({ route }) => route.tls !== undefined)
    if (secure.length === 0) return same[0]!
    // A router that only redirects says nothing of the certificate or the path.
    const said = ({ route }: Wish) => Number(route.tls?.acme ?? 0) + Number(route.stripPath ?? 0)
    const wish = secure.toSorted((a, b) => said(b) - said(a))[0]!
    if (secure.length === same.length) return wish
    return { ...wish, route: { ...wish.route, tls: { ...wish.route.tls, allowHttp: true } } }
  })
}
