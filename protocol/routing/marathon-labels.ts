/**
 * The routes in the labels of marathon-lb, such as `HAPROXY_0_VHOST`. The number is that of a port, counted over all
 * tasks. A port with a label that we do not know gives no route, because that may be what keeps strangers out.
 */
import type { JobSpec } from '../records/job/job.ts'
import { type Asked, pathOf, wishFor } from './wish.ts'

const known = [
  'GROUP',
  'ENABLED',
  'VHOST',
  'PATH',
  'PORT',
  'MODE',
  'REDIRECT_TO_HTTPS',
  'HTTP_BACKEND_PROXYPASS_PATH',
]
/** These only say how instances are chosen and checked, which the job and the ingress do in their own way. */
const harmless = /^(BALANCE$|BACKEND_\w*HEALTHCHECK_)/

export function marathonRoutes(spec: JobSpec): Asked[] {
  if (!Object.keys(spec.labels).some((name) => name.startsWith('HAPROXY_'))) return []
  return spec.tasks
    .flatMap(({ ports }) => ports)
    .flatMap(({ name }, index) => routesOfPort(spec, name, index))
}

function routesOfPort({ labels, services }: JobSpec, port: string, index: number): Asked[] {
  const field = `HAPROXY_${index}`
  const label = (name: string) => labels[`${field}_${name}`]?.trim()
  const isOn = (name: string) => /^(true|t|1|y|yes)$/i.test(label(name) ?? '')
  const isWanted =
    (label('VHOST') ?? label('PORT')) !== undefined && (isOn('ENABLED') || !label('ENABLED'))
  if (!isWanted) return []
  const leftOut = (problem: string) => [{ field, problem }]
  if (!(label('GROUP') ?? labels.HAPROXY_GROUP ?? '').split(',').includes('external'))
    return leftOut('the ingress serves only the group external: name that in HAPROXY_GROUP')
  const names = Object.keys(labels).flatMap((name) =>
    name.startsWith(`${field}_`) ? name.slice(field.length + 1) : [],
  )
  const unknown = names.find((name) => !known.includes(name) && !harmless.test(name))
  if (unknown !== undefined)
    return leftOut(`the ingress does not support ${field}_${unknown}: remove it`)
  const service = services.find((each) => each.port === port)
  if (service === undefined) return leftOut(`no service of the job has the port ${port}: add one`)
  const [path, stripped] = [label('PATH'), label('HTTP_BACKEND_PROXYPASS_PATH')]
  if (stripped !== undefined && pathOf({ path: stripped }) !== pathOf({ path: path ?? '/' }))
    return leftOut(`${field}_HTTP_BACKEND_PROXYPASS_PATH must be the same as ${field}_PATH`)
  const manner = {
    path,
    stripPath: stripped ? true : undefined,
    tls: isOn('REDIRECT_TO_HTTPS') ? {} : undefined,
  }
  const hosts = label('VHOST')?.split(',') ?? []
  const drafts = [
    ...hosts.map((host) => ({ host: host.trim().toLowerCase(), ...manner })),
    ...(label('PORT') === undefined ? [] : [{ port: Number(label('PORT')) || 0 }]),
  ]
  return drafts.map((draft) => wishFor(field, service, draft))
}
