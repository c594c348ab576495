/** What the annotations of ingress-nginx, Traefik and cert-manager say about the routes of an Ingress. */

import { publicEntries } from '../../../../protocol/routing/traefik-labels.ts'
import type { Labels, Remark } from './fields.ts'
import { readAccess } from './ingress-access.ts'

export interface Manner {
  /** Fields of a route. They are not checked yet. */
  readonly route: { readonly [field: string]: unknown }
  readonly allowHttp: boolean
  /** Requests are redirected to TLS also if the object has no certificate. */
  readonly forcesTls: boolean
  readonly isAcme: boolean
  readonly rewriteTarget: string | undefined
  /** These restrict access in ways that the ingress cannot enforce. */
  readonly refusals: Remark[]
  /** Without these the routes would lead wrong, so there are none. */
  readonly obstacles: Remark[]
  readonly ignored: Remark[]
}

const ofProxies =
  /^(?:(?:nginx\.|traefik\.)?ingress\.kubernetes\.io|haproxy\.org|haproxy-ingress\.github\.io)\/(.+)$/
const restricting =
  /^auth-|(white|allow|deny|black)-?list|snippet|^limit-|^rate-limit|modsecurity|^waf|^router\.(middlewares|tls\.options)$/
const misleading =
  /^canary-by-|^ssl-passthrough$|^server-ssl$|^path-rewrite$|-redirect-code$|^(permanent|temporal)-redirect$/
const known = [
  'backend-protocol',
  'ssl-redirect',
  'force-ssl-redirect',
  'proxy-body-size',
  'proxy-read-timeout',
  ...['canary', 'canary-weight', 'canary-weight-total', 'rewrite-target', 'use-regex'],
]
const askingForAcme = [
  'cert-manager.io/cluster-issuer',
  'cert-manager.io/issuer',
  'kubernetes.io/tls-acme',
]

export function readAnnotations(annotations: Labels, namespace: string): Manner {
  const { access, used } = readAccess(annotations, namespace)
  const all = Object.entries(annotations).flatMap(([key, value]) => {
    const [, name] = ofProxies.exec(key) ?? []
    return name === undefined || used.includes(key)
      ? []
      : [{ name, value, path: `metadata.annotations[${key}]` }]
  })
  const given = (name: string) => all.find((each) => each.name === name)?.value
  const protocol = given('backend-protocol')?.toUpperCase() ?? 'HTTP'
  const said = (some: typeof all, message: string) => some.map(({ path }) => ({ path, message }))
  const refused = all.filter(({ name, value }) =>
    name === 'router.entrypoints'
      ? !value.split(',').some((entry) => publicEntries.includes(entry.trim()))
      : restricting.test(name),
  )
  const obstacles = all.filter(({ name }) =>
    name === 'backend-protocol' ? !['HTTP', 'GRPC'].includes(protocol) : misleading.test(name),
  )
  const others = all.filter(
    (each) => ![...refused, ...obstacles].includes(each) && !known.includes(each.name),
  )
  const seconds = given('proxy-read-timeout')
  const rounded = all.filter(
    ({ name, value }) => name === 'proxy-body-size' && !Number.isInteger(exactMibOf(value) ?? 0),
  )
  const forcesTls = given('force-ssl-redirect') === 'true'
  const percent =
    (100 * Number(given('canary-weight') ?? 0)) / Number(given('canary-weight-total') ?? 100)
  return {
    route: {
      access,
      protocol: protocol === 'GRPC' ? 'http2' : undefined,
      timeout: seconds && `${Math.min(Number.parseInt(seconds, 10), 86_400)}s`,
      maxBody: mibOf(given('proxy-body-size') ?? '0'),
      weight: given('canary') === 'true' ? Math.ceil(percent) : undefined,
    },
    allowHttp: given('ssl-redirect') === 'false' && !forcesTls,
    forcesTls,
    isAcme: askingForAcme.some(
      (key) => Object.hasOwn(annotations, key) && annotations[key] !== 'false',
    ),
    rewriteTarget: given('rewrite-target'),
    refusals: said(
      refused,
      'may restrict access in a way that the ingress cannot enforce: remove it, and check clients in the program',
    ),
    obstacles: said(
      obstacles,
      "is not supported by Starling's ingress, so no request is routed: remove it",
    ),
    ignored: [
      ...said(others, "is ignored: Starling's ingress does not support it"),
      ...said(rounded, 'is rounded up to whole MiB'),
    ],
  }
}

/** Rounds a size of nginx, such as `8m`, up to MiB. 0 stands for no limit. What is no size is returned as it is. */
function mibOf(size: string): number | string | undefined {
  const exact = exactMibOf(size)
  return exact === undefined ? size : Math.ceil(exact) || undefined
}

function exactMibOf(size: string): number | undefined {
  const [, amount, unit = ''] = /^(\d+)([kmg]?)$/.exec(size.toLowerCase()) ?? []
  return amount === undefined
    ? undefined
    : (Number(amount) * 1024 ** ['', 'k', 'm', 'g'].indexOf(unit)) / 2 ** 20
}
