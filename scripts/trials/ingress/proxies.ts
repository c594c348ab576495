/** The real HAProxy, Caddy, nginx and Traefik get the configurations that we make, and do the duties of a proxy. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { configs, type ProxyName } from '../../../node/features/ingress/configs/configs.ts'
import { certificateOf, type Routes } from '../../../node/features/ingress/configs/parts.ts'
import { until } from '../../cluster/cluster.ts'
import { freePorts } from '../../cluster/ports.ts'
import { ask } from '../../testbed/ingress/clients.ts'
import { duties, type Site, tableOfDuties } from '../../testbed/ingress/duties.ts'
import { at, certificateFor, rule } from '../../testbed/ingress/instances.ts'
import { beside, holds, patienceMs, step } from './bed.ts'

/** Each writes what else its program needs, and returns the command. */
const commands: {
  readonly [name in ProxyName]: (file: string, directory: string, site: Site) => string[]
} = {
  haproxy: (file) => ['haproxy', '-db', '-f', file],
  caddy: (file) => ['caddy', 'run', '--adapter', 'caddyfile', '--config', file],
  nginx(file, directory) {
    const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      (name) => `${name}_temp_path ${directory}/${name};`,
    )
    const main =
      `daemon off; master_process off; pid ${directory}/pid; events {} ` +
      `http { access_log off; ${paths.join(' ')} include ${file}; }`
    writeFileSync(join(directory, 'main.conf'), main)
    return ['nginx', '-e', 'stderr', '-c', join(directory, 'main.conf')]
  },
  traefik: (file, _, { http, https }) => [
    ...['traefik', `--providers.file.filename=${file}`, '--global.checkNewVersion=false'],
    ...[
      `--entryPoints.web.address=127.0.0.1:${http}`,
      `--entryPoints.websecure.address=127.0.0.1:${https}`,
    ],
  ],
}

async function withProxy(
  name: ProxyName,
  routes: Routes,
  work: (site: Site) => Promise<void>,
): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'starling-proxy-'))
  const [http, https] = (await freePorts(2)) as [number, number]
  const site = { http, https, ca: certificateFor('*.safe.test') }
  const place = { http: at(http), https: at(https), certificates: join(directory, 'keys') }
  const file = join(directory, 'routes.yaml')
  mkdirSync(place.certificates)
  writeFileSync(certificateOf('*.safe.test', place), site.ca)
  writeFileSync(file, configs[name](routes, place))
  const env = {
    XDG_DATA_HOME: directory,
    XDG_CONFIG_HOME: directory,
    CADDY_ADMIN: `unix/${directory}/admin`,
  }
  await beside(commands[name](file, directory, site), env, () => work(site)).finally(() =>
    rmSync(directory, { recursive: true }),
  )
}

function answers({ http }: Site, url: string, status: number): Promise<number> {
  return until(
    holds(async () => (await ask(http, url)).status === status),
    `${url} gives ${status}`,
    patienceMs / 4,
  )
}

export async function tryProxies(): Promise<void> {
  const table = await tableOfDuties()
  const [first] = table.rules.at(-1)!.targets
  const withRest = { ...table, rules: [rule('*', first!.instances), ...table.rules] }
  for (const name of Object.keys(configs) as ProxyName[]) {
    await step(`${name} reads its configuration`, () =>
      withProxy(name, table, async (site) => {
        await answers(site, 'shop.test', 200)
        for (const [duty, work] of Object.entries(duties))
          await step(`${name}: ${duty}`, () => work(site))
      }),
    )
    await step(`${name}: the route without a host gets only the hosts without routes`, () =>
      withProxy(name, withRest, async (site) => {
        await answers(site, 'other.test', 200)
        await answers(site, 'api.shop.test/v2', 404)
      }),
    )
    await step(`${name} starts without any route`, () =>
      withProxy(
        name,
        { rules: [], streams: [], secureHosts: [] },
        async (site) => void (await answers(site, 'shop.test', 404)),
      ),
    )
  }
}
