/** What the API tells of routes. Every agent can answer, with an ingress or without. */

import { type Infer, list, literal, object, optional } from '../../../protocol/base/schema.ts'
import { isWithin } from '../../../protocol/records/job/job-id.ts'
import { routeSchema } from '../../../protocol/records/job/service.ts'
import { callerOf, covers } from '../../api/auth/caller.ts'
import type { Backend } from '../../api/backend.ts'
import { anyText, measured, whole } from '../../api/shapes.ts'
import { type HostPort, parseHostPort } from '../../cluster/network/wire/address.ts'
import { folder } from '../../http/folder-parameter.ts'
import { listOf, page } from '../../http/page.ts'
import { oneOf, type Parameter, paging } from '../../http/parameter.ts'
import { problemAnswers } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'
import type { IngressSettings } from './settings.ts'
import type { LoadRouteSource } from './table/read.ts'

const shownSchema = object({
  /** These name the job or the Ingress that asks for the route, and the field that has it. */
  kind: literal('job', 'ingress'),
  name: anyText,
  field: anyText,
  /** They are left out if what is written there gives no route. */
  route: optional(routeSchema),
  /** The host, `*` for all other hosts, or a port such as `tcp:5432`. */
  place: optional(anyText),
  service: optional(anyText),
  /** How many of its instances are healthy, and the part of the requests that they get now, from 0 to 1. */
  healthy: whole,
  share: measured,
  /** When the certificate of its host expires. */
  certifiedUntil: optional(whole),
  problems: list(anyText, 8),
})

export type ShownRoute = Infer<typeof shownSchema>

function address(description: string): Parameter<HostPort> {
  const read = (text: string) => (/^[\w.:[\]-]+$/.test(text) ? parseHostPort(text) : undefined)
  return { description, json: { type: 'string' }, hint: 'must be HOST:PORT', read }
}

const certificates: Parameter<string> = {
  description:
    'The directory with a file `HOST.pem` for each host with TLS. Default: /etc/starling/certificates.',
  json: { type: 'string' },
  hint: 'must be an absolute path of letters, digits and . _ -',
  read: (text) => (/^(\/[\w.-]+)+$/.test(text) ? text : undefined),
}

export function ingressRoutes(
  backend: Backend,
  settings: IngressSettings | undefined,
  loadRouteSource: LoadRouteSource,
): Route[] {
  const load = async () => {
    const { Overview } = await import('./overview.ts')
    const loaded = new Overview(backend, settings, await loadRouteSource(backend))
    await loaded.prepare()
    return loaded
  }
  let overview: ReturnType<typeof load> | undefined
  const open: typeof load = async () => {
    overview ??= load()
    await (await overview).requireEndpoints()
    return await overview
  }
  return [
    route({
      method: 'GET',
      path: '/v1/routes',
      need: { role: 'read', subject: 'own' },
      summary: 'List the routes of jobs and Ingress objects, with their errors',
      query: { ...paging, folder },
      answers: {
        200: { shape: listOf({ name: 'Route', schema: shownSchema }) },
        ...problemAnswers(503),
      },
      async handle({ query, request }) {
        const isWanted = ({ name }: ShownRoute) =>
          covers(callerOf(request), name) &&
          (query.folder === undefined || isWithin(query.folder, name))
        const all = (await open()).routes().filter(({ shown }) => isWanted(shown))
        return page(
          all,
          ({ key }) => key,
          query,
          ({ shown }) => shown,
        )
      },
    }),
    route({
      method: 'GET',
      path: '/v1/routes/config',
      need: { role: 'read', subject: 'cluster' },
      summary:
        'Export the routes and their healthy instances as a proxy configuration, without certificates',
      query: {
        proxy: oneOf(
          ['haproxy', 'caddy', 'nginx', 'traefik'],
          'The proxy to write the configuration for. Default: haproxy.',
        ),
        http: address("The proxy's HTTP address. Default: 0.0.0.0:80."),
        https: address("The proxy's HTTPS address. Default: 0.0.0.0:443."),
        certificates,
      },
      answers: { 200: { mediaType: 'text/plain' }, ...problemAnswers(503) },
      async handle({ query, reply }) {
        const { proxy = 'haproxy', certificates = '/etc/starling/certificates' } = query
        const { http = { host: '0.0.0.0', port: 80 }, https = { host: '0.0.0.0', port: 443 } } =
          query
        reply.type('text/plain; charset=utf-8')
        return (await open()).config(proxy, { http, https, certificates })
      },
    }),
  ]
}
