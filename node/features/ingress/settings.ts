/** The settings of an agent's ingress. */

import { idProblem } from '../../../protocol/records/job/job-id.ts'
import { addressRange } from '../../../protocol/records/job/route-access.ts'
import { invalidSetting } from '../../base/errors.ts'
import type { HostPort } from '../../cluster/network/wire/address.ts'

export const ingressSettings = {
  ingress: {
    value: 'HOST:PORT',
    help: 'HTTP address of the ingress, such as 0.0.0.0:80',
    fallback: 'none',
  },
  'ingress-tls': {
    value: 'HOST:PORT',
    help: 'HTTPS address of the ingress',
    fallback: 'none',
  },
  'ingress-ports': {
    value: 'FIRST-LAST',
    help: 'ports that routes for TCP and UDP may open',
    fallback: 'none',
  },
  'ingress-certificate': {
    value: 'SECRET',
    help: 'the default TLS certificate',
    fallback: 'none',
  },
  'ingress-acme': {
    value: 'letsencrypt|URL',
    help: 'the ACME CA that issues certificates; you agree to its terms',
    fallback: 'none',
  },
  'ingress-trusted-proxies': {
    value: 'RANGE,…',
    help: 'load balancers whose X-Forwarded-For and -Proto count',
    fallback: 'none',
  },
  'ingress-proxy': {
    value: 'built-in|haproxy',
    help: 'the reverse proxy; HAProxy must be installed separately',
    fallback: 'built-in',
  },
  'ingress-processes': {
    value: 'COUNT',
    help: 'processes of the built-in proxy',
    fallback: 'one for each core, at most 8',
  },
  'ingress-log': {
    value: 'on|off',
    help: 'write an access log to ingress.log',
    fallback: 'on',
  },
}

export type IngressSettingName = keyof typeof ingressSettings

export interface IngressSettings {
  readonly http: HostPort | undefined
  readonly https: HostPort | undefined
  readonly ports: readonly [number, number] | undefined
  /** The name of a secret. */
  readonly certificate: string | undefined
  /** The URL of the authority's directory. */
  readonly acme: string | undefined
  readonly proxy: 'built-in' | 'haproxy'
  readonly trustedProxies?: readonly string[] | undefined
  readonly processes: number | undefined
  readonly logs: boolean
  /** The settings as they were given. */
  readonly texts: { readonly [name: string]: string | undefined }
}

export function isOfIngress(name: string): name is IngressSettingName {
  return Object.hasOwn(ingressSettings, name)
}

export function authorityOf(text: string | undefined): string | undefined {
  return text === 'letsencrypt' ? 'https://acme-v02.api.letsencrypt.org/directory' : text
}

export function opensPort({ ports }: Pick<IngressSettings, 'ports'>, port: number): boolean {
  return ports !== undefined && ports[0] <= port && port <= ports[1]
}

/** Returns the first and the last port of each range in which the ingress may listen. */
export function portsOf({ http, https, ports }: IngressSettings): (readonly [number, number])[] {
  const own = [http, https].flatMap((each) => (each ? [[each.port, each.port] as const] : []))
  return ports ? [...own, ports] : own
}

/** These are the first and the last port that the agent uses for other things, by the name of their setting. */
export type OwnPorts = { readonly [setting: string]: readonly [number, number] }

/** Returns undefined if the agent is to have no ingress. Throws an AgentError if the settings do not fit together. */
export function checkIngress(
  settings: IngressSettings,
  own: OwnPorts,
): IngressSettings | undefined {
  const { http, https, ports, certificate, acme, processes, proxy, trustedProxies, texts } =
    settings
  const [given] = Object.keys(texts).filter((name) => texts[name] !== undefined)
  if (given === undefined) return undefined
  const used: OwnPorts = {
    ...own,
    ...(http && { ingress: [http.port, http.port] }),
    ...(https && { 'ingress-tls': [https.port, https.port] }),
  }
  const [rival, range] =
    Object.entries(used).find(
      ([, [first, last]]) => ports && first <= ports[1] && ports[0] <= last,
    ) ?? []
  const problems: [unknown, string | undefined][] = [
    [
      !http && !https,
      `--${given} needs an ingress: give it an address with --ingress or --ingress-tls`,
    ],
    [
      http?.port === 0 || https?.port === 0,
      '--ingress and --ingress-tls need a port that is not 0',
    ],
    [ports && ports[0] < 1024, '--ingress-ports: the first port has to be 1024 or higher'],
    [
      certificate && idProblem(certificate),
      `--ingress-certificate: ${idProblem(certificate ?? '', 'secret')}`,
    ],
    [
      acme && !(acme.startsWith('https://') && URL.canParse(acme)),
      '--ingress-acme: letsencrypt or a URL with https is expected',
    ],
    [
      acme && !http,
      '--ingress-acme needs --ingress, since the ACME CA checks its challenge on port 80',
    ],
    [
      rival,
      `--ingress-ports: a route could take a port of --${rival}, so leave out ${[...new Set(range)].join('-')}`,
    ],
    [
      trustedProxies?.some((range) => !addressRange.test(range)),
      '--ingress-trusted-proxies: addresses or ranges such as 192.0.2.0/24 are expected',
    ],
    [trustedProxies && proxy === 'haproxy', '--ingress-trusted-proxies needs the built-in proxy'],
    [processes === 0, '--ingress-processes: at least 1 is expected'],
  ]
  const [, problem] = problems.find(([isSo]) => isSo) ?? []
  if (problem !== undefined) throw invalidSetting(problem)
  return settings
}

/** Returns the URLs at which the ingress listens, or undefined if there is none. */
export function addressesOf(settings: IngressSettings | undefined): string[] | undefined {
  const { ingress, 'ingress-tls': secure } = settings?.texts ?? {}
  return (
    settings && [
      ...(ingress ? [`http://${ingress}`] : []),
      ...(secure ? [`https://${secure}`] : []),
    ]
  )
}
