/** The routes that an Ingress asks for. */
import { remembered } from '../../../../protocol/base/remembered.ts'
import type { RouteSpec } from '../../../../protocol/records/job/service.ts'
import { wildcardOver } from '../../../../protocol/routing/claims.ts'
import { checkedRoute } from '../../../../protocol/routing/wish.ts'
import type { Fields, KubeObject } from '../objects/object.ts'
import type { Remark } from './fields.ts'
import { type Manner, readAnnotations } from './ingress-annotations.ts'
import { jobIdOf } from './names.ts'

export interface IngressRoute {
  readonly field: string
  readonly route: RouteSpec
  /** The name of a Service in the same namespace, and the number or the name of its port. */
  readonly service: string
  readonly port: number | string
  /** The Secret in which an issuer would store the certificate. */
  readonly secretName?: string | undefined
}

export interface ReadIngress {
  readonly routes: readonly IngressRoute[]
  /** The object may not be written. */
  readonly refusals: readonly Remark[]
  /** These parts give no route. */
  readonly leftOut: readonly Remark[]
  readonly ignored: readonly Remark[]
  /** Its paths stay open without TLS, also if another Ingress gives their host a certificate. */
  readonly allowsHttp?: boolean
}

interface Path extends Fields {
  readonly field: string
  readonly host: string | undefined
}

/** Charts name the usual controllers. A class with another name may be one that only insiders reach. */
export const servedClasses = ['starling', 'nginx', 'traefik', 'haproxy']
/** Each is compared with the requests for its host, one after the other. */
const pathsMax = 512
/** With these endings of a path, and these targets, ingress-nginx strips the path. */
const stripping = new Map([
  ['(/|$)(.*)', '/$2'],
  ['/(.*)', '/$1'],
  ['/?(.*)', '/$1'],
])

export function classOf({ metadata, spec }: KubeObject): string {
  return (
    spec?.ingressClassName ?? metadata.annotations?.['kubernetes.io/ingress.class'] ?? 'starling'
  )
}

export const readIngress = remembered((object: KubeObject): ReadIngress => {
  const { metadata, spec = {} } = object
  const nothing = { routes: [], refusals: [], leftOut: [], ignored: [] }
  const kind = classOf(object)
  const otherClass = `is ${kind}, so no request is routed: leave it out, or name one of ${servedClasses.join(', ')}`
  if (!servedClasses.includes(kind))
    return { ...nothing, leftOut: [{ path: 'spec.ingressClassName', message: otherClass }] }
  const manner = readAnnotations(metadata.annotations ?? {}, metadata.namespace ?? 'default')
  // Another Ingress could serve a restricted path that has no route.
  const isRestricted = manner.route.access !== undefined
  const paths = pathsOf(spec)
  const tooMany = {
    path: 'spec.rules',
    message: `must have at most ${pathsMax} paths: split the Ingress`,
  }
  const refusals = [
    ...manner.refusals,
    ...(isRestricted ? manner.obstacles : []),
    ...(paths.length > pathsMax ? [tooMany] : []),
  ]
  if (refusals.length + manner.obstacles.length > 0)
    return { ...nothing, refusals, leftOut: manner.obstacles }
  const read = paths.map((path) => readPath(path, object, manner))
  const routes = read.filter((each) => 'route' in each)
  const leftOut = read.filter((each) => 'message' in each)
  if (isRestricted && leftOut.length > 0) return { ...nothing, refusals: leftOut }
  return {
    routes,
    refusals,
    leftOut,
    ignored: [...manner.ignored, ...unusedTlsHosts(object, paths)],
    allowsHttp: manner.allowHttp,
  }
})

/** The default backend gets what no path of the object's own hosts takes. Without rules it is for all other hosts. */
function pathsOf({ rules = [], defaultBackend }: Fields): Path[] {
  const paths: Path[] = rules.flatMap(({ host, http }: Fields, i: number) =>
    (http?.paths ?? []).map((path: Fields, k: number) => ({
      ...path,
      host: host || undefined,
      field: `spec.rules[${i}].http.paths[${k}]`,
    })),
  )
  if (defaultBackend === undefined) return paths
  const hosts = new Set<string | undefined>(
    rules.length === 0 ? [undefined] : rules.map(({ host }: Fields) => host || undefined),
  )
  for (const { host, path, pathType } of paths)
    if ((path || '/') === '/' && pathType !== 'Exact') hosts.delete(host)
  return [
    ...paths,
    ...[...hosts].map((host) => ({ host, backend: defaultBackend, field: 'spec.defaultBackend' })),
  ]
}

function readPath(
  { field, host, path, pathType, backend }: Path,
  object: KubeObject,
  manner: Manner,
): IngressRoute | Remark {
  const leftOut = (why: string) => ({ path: field, message: `gives no route, because ${why}` })
  const { name, port } = backend?.service ?? {}
  if (!name || !(port?.number || port?.name))
    return leftOut('its backend is not a Service port: name one')
  const place = rewritten(path || '/', manner.rewriteTarget)
  if (place === undefined)
    return leftOut(
      'the ingress can only strip a path: write /PATH(/|$)(.*) with the rewrite-target /$2',
    )
  const exact = pathType === 'Exact' || undefined
  const route = checkedRoute({
    ...manner.route,
    host,
    ...place,
    exact,
    tls: tlsOf(object, host, manner),
  })
  return typeof route === 'string'
    ? leftOut(route)
    : {
        field,
        route,
        service: name,
        port: port.number || port.name,
        secretName: tlsEntryOf(object, host)?.secretName,
      }
}

function rewritten(
  path: string,
  target: string | undefined,
): Pick<RouteSpec, 'path' | 'stripPath'> | undefined {
  if (target === undefined) return { path: path.replace(/\/\.?\*$/, '/') }
  // Early versions of ingress-nginx stripped the path for this target, and many examples still have it.
  if (target === '/') return { path, stripPath: true }
  const [ending] = [...stripping].find(([each, its]) => path.endsWith(each) && its === target) ?? []
  return ending === undefined
    ? undefined
    : { path: path.slice(0, -ending.length) || '/', stripPath: true }
}

function tlsEntryOf({ spec }: KubeObject, host: string | undefined): Fields | undefined {
  return spec.tls?.find(
    ({ hosts = [] }: Fields) =>
      hosts.length === 0 || hosts.some((each: string) => covers(each, host)),
  )
}

function covers(tlsHost: string, host: string | undefined): boolean {
  return tlsHost === host || tlsHost === wildcardOver(host ?? '')
}

/** Certificates often have spare names. Those matter only if a rule without TLS takes their requests. */
function unusedTlsHosts(object: KubeObject, paths: readonly Path[]): Remark[] {
  const ruleHosts = [...new Set(paths.map(({ host }) => host))]
  const plain = ruleHosts.filter((host) => tlsEntryOf(object, host) === undefined)
  const isTaken = (name: string) => plain.some((host) => host === undefined || covers(host, name))
  return (object.spec?.tls ?? []).flatMap(({ hosts = [] }: Fields, i: number) => {
    const unused = hosts.filter((name: string) => !ruleHosts.some((host) => covers(name, host)))
    const named = unused.length === hosts.length ? unused : unused.filter(isTaken)
    const message = `is ignored for ${named.join(', ')}: a host gets its certificate only if a rule names it`
    return named.length === 0 ? [] : [{ path: `spec.tls[${i}]`, message }]
  })
}

function tlsOf(
  object: KubeObject,
  host: string | undefined,
  { allowHttp, forcesTls, isAcme }: Manner,
) {
  const tls = tlsEntryOf(object, host)
  if (tls === undefined) return forcesTls ? {} : undefined
  const common = { allowHttp: allowHttp || undefined }
  if (isAcme && host !== undefined && !host.startsWith('*')) return { ...common, acme: true }
  return {
    ...common,
    secret: tls.secretName
      ? jobIdOf('Secret', object.metadata.namespace ?? 'default', tls.secretName)
      : undefined,
  }
}
