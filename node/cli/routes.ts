/** `routes`: what the ingress passes on, and why it does not. */
import { type Command, Option } from 'commander'
import type { RouteAccess } from '../../protocol/records/job/route-access.ts'
import type { Cluster } from '../api/cluster.ts'
import { printable } from '../base/printable.ts'
import type { ShownRoute } from '../features/ingress/routes.ts'
import { type CommonOptions, clientOf, print, printJson, reading } from './command.ts'
import { readFolder } from './names.ts'
import { table } from './text/table.ts'

interface Options extends CommonOptions {
  readonly config?: string
  readonly http?: string
  readonly https?: string
  readonly certificates?: string
}

export function addRoutes(program: Command): void {
  const proxies = ['haproxy', 'caddy', 'nginx', 'traefik']
  reading(program, 'routes [folder]', 'List ingress routes')
    .addOption(
      new Option(
        '--config <proxy>',
        'print all of them as the configuration of this proxy',
      ).choices(proxies),
    )
    .option('--http <host:port>', 'HTTP address of that proxy (default: 0.0.0.0:80)')
    .option('--https <host:port>', 'HTTPS address of that proxy (default: 0.0.0.0:443)')
    .option('--certificates <dir>', 'where it finds HOST.pem (default: /etc/starling/certificates)')
    .action(async (name: string | undefined, options: Options, command: Command) => {
      const client = clientOf(options, command)
      const { config: proxy, http, https, certificates } = options
      if (proxy !== undefined && (name !== undefined || options.json))
        command.error('error: --config takes neither a folder nor --json', { exitCode: 2 })
      if (proxy !== undefined)
        return print(
          await client.get<string>('/v1/routes/config', { proxy, http, https, certificates }),
        )
      const items = await client.list<ShownRoute>('/v1/routes', {
        folder: name && readFolder(name),
      })
      if (options.json) return printJson({ items })
      if (items.length === 0) return print('no routes\n')
      return print(
        showRoutes(items) +
          showProblems(items) +
          showIngress(await client.get<Cluster>('/v1/cluster')),
      )
    })
}

function showRoutes(routes: readonly ShownRoute[]): string {
  const rows = routes.flatMap(
    ({ route, place, service, kind, name, healthy, share, certifiedUntil, problems }) => {
      if (route === undefined) return []
      const path =
        route.port === undefined ? (route.path ?? '/') + (route.exact ? ' (exact)' : '') : '-'
      const asked = problems.length > 0 ? 'see below' : 'yes'
      const tls =
        certifiedUntil === undefined
          ? asked
          : `until ${new Date(certifiedUntil).toISOString().slice(0, 10)}`
      return [
        [
          place!,
          path,
          service!,
          `${healthy}`,
          `${Math.round(100 * share)}%`,
          route.tls ? tls : '-',
          `${kind} ${name}`,
          showAccess(route.access),
        ],
      ]
    },
  )
  return rows.length === 0
    ? 'no routes\n'
    : table(['HOST', 'PATH', 'SERVICE', 'HEALTHY', 'SHARE', 'TLS', 'FROM', 'ACCESS'], rows)
}

function showAccess({ allow, basicAuth, forwardAuth }: RouteAccess = {}): string {
  const rules = [allow && 'allow-list', basicAuth && 'basic-auth', forwardAuth && 'forward-auth']
  return rules.filter(Boolean).join(',') || 'open'
}

function showProblems(routes: readonly ShownRoute[]): string {
  const lines = routes.flatMap(({ kind, name, field, problems }) =>
    problems.map((problem) => `${printable(`${kind} ${name}, ${field}: ${problem}`)}\n`),
  )
  return lines.length === 0 ? '' : `\n${[...new Set(lines)].join('')}`
}

function showIngress({ name, ingress }: Cluster): string {
  if (ingress === undefined) return `\n${name} has no ingress; enable it with --ingress HOST:PORT\n`
  return `\ningress on ${name} is listening on ${ingress.join(' and ')}\n`
}
