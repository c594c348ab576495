/**
 * Reads the agent's settings. Each has one name, which is used for a flag, for the variable `STARLING_<NAME>`, and
 * in the settings file (YAML). If several are given, the first of these counts. An error names the place of the
 * wrong value.
 */

import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import type { Config } from '../../protocol/base/config.ts'
import { cidrs, usualRange } from '../../protocol/discovery/address-range.ts'
import { isIsolating } from '../../protocol/placement/fit/policy/rules.ts'
import type { Policy } from '../../protocol/records/policy.ts'
import { invalidSetting as invalid } from '../base/errors.ts'
import type { Given } from '../base/given.ts'
import { isInstalled } from '../base/version.ts'
import { readYamlFile } from '../base/yaml-file.ts'
import type { HostPort } from '../cluster/network/wire/address.ts'
import { type CloudName, cloudNames } from '../features/cloud/cloud.ts'
import { type IngressSettings, ingressSettings } from '../features/ingress/settings.ts'
import type { JoinToken } from '../features/join/token.ts'
import { type MeshWish, meshSettings, readMeshWish } from '../features/mesh-flag/settings.ts'
import { isLoopback } from '../http/auth.ts'
import { policySettings, readPolicy } from '../tasks/runtime/policy/settings.ts'
import { usualPorts } from '../tasks/runtime/ports.ts'
import { withGpus } from '../tasks/runtime/resources/offer.ts'
import {
  type ResourceSettings,
  readResources,
  resourceSettings,
} from '../tasks/runtime/resources/settings.ts'
import {
  address,
  defaultPort,
  givenIn,
  joinAddresses,
  joinToken,
  labels,
  nodeName,
  oneOf,
  portRange,
  protocolConfig,
  quantity,
  readIngress,
  time,
} from './setting-values.ts'
import { type Warn, warnOfChangedNumbers, warnOfFewMillicores } from './setting-warnings.ts'

export interface Settings extends ResourceSettings {
  /** The data directory. */
  readonly data: string
  readonly api: HostPort
  /** The API asks for a token unless this is `auto` and it listens on loopback. */
  readonly auth: 'auto' | 'always'
  /** With `off` the API refuses the token that follows from the cluster's key. */
  readonly clusterToken: 'on' | 'off'
  /** From another machine, `auto` demands TLS of access tokens, and `required` demands it of all but tasks. */
  readonly tls: 'auto' | 'required' | 'optional'
  /** The files of the operator's own certificate for the API. */
  readonly certificate: { readonly cert: string; readonly key: string } | undefined
  /** The file that says how people log in (access/login/rules.ts). */
  readonly oidc: string | undefined
  /** The file that says where events, logs and traces are sent (outlets/config.ts). */
  readonly outlets: string | undefined
  /** The file that says which machines may be asked for, and how (autoscale/pools/config.ts). */
  readonly pools: string | undefined
  readonly listen: HostPort
  /** The host at which others reach this node. If undefined, it is found from `listen`. */
  readonly advertise: string | undefined
  /** With `off` it relays for no other node. With `always` it uses relays, whether it can be dialled or not. */
  readonly relay: 'auto' | 'off' | 'always'
  /** These are addresses of agents, or say where to look for them (join/find.ts). */
  readonly join: readonly string[]
  /** If there is no key file, the cluster's key is fetched with this. */
  readonly joinToken: JoinToken | undefined
  /**
   * The key file. If undefined, it is `cluster.key` in the data directory, which is made if this node joins nobody.
   */
  readonly key: string | undefined
  readonly name: string
  readonly runtime: 'auto' | 'docker' | 'process'
  /** Millicores to offer. If undefined, all of the machine. */
  readonly cpu: number | undefined
  /** MiB to offer. If undefined, most of the machine's. */
  readonly memory: number | undefined
  readonly labels: { readonly [key: string]: string }
  /** The metadata service of this cloud is asked about the machine. */
  readonly cloud: CloudName | 'auto' | 'none'
  /** What jobs may do on this node. */
  readonly policy: Policy
  /** How long an image that this node has brought stays unused, such as `72h`. */
  readonly keepImages: string
  /** MiB. With less room on the engine's disk, unused images and stopped containers go early. */
  readonly engineFree: number
  /** MiB for the logs of ended instances. */
  readonly keepLogs: number
  /** The first and the last host port for tasks. If undefined, the default of `PortTable`. */
  readonly ports: readonly [number, number] | undefined
  readonly log: 'auto' | 'pretty' | 'json'
  readonly logLevel: LogLevel
  /** Whether services have names and addresses on this machine. It needs root. */
  readonly names: 'auto' | 'off'
  /** Where services have their addresses: one of the ranges of `address-range.ts`. */
  readonly serviceCidr: string | undefined
  /** Undefined without `--mesh`. */
  readonly mesh: MeshWish | undefined
  /** Undefined if the agent takes no requests from outside. */
  readonly ingress: IngressSettings | undefined
  /** Whether tasks are stopped when the agent is told to stop. */
  readonly onStop: 'stop' | 'keep'
  /** Whether `starling upgrade` may replace this agent. */
  readonly upgrades: 'auto' | 'off'
  /** The file for a flight record from the start. */
  readonly record: string | undefined
  /** The configuration of the protocol, which can only be changed in the settings file. */
  readonly protocol: Config
}

/** Whether programs of this machine need no token. */
export function isApiOpen({ auth, api }: Settings): boolean {
  return auth === 'auto' && isLoopback(api.host)
}

/** The first machine of a cluster has `--join lan` too, so that it answers. It has no join token. */
export function joinsCluster({ join, joinToken }: Settings): boolean {
  return join.some((entry) => entry !== 'lan' || joinToken !== undefined)
}

const logLevels = ['error', 'warn', 'info', 'debug', 'trace'] as const
export type LogLevel = (typeof logLevels)[number]

const cloudChoices = ['none', 'auto', ...cloudNames] as const

interface Setting {
  readonly value: string
  readonly help: string
  readonly fallback: string
  /** As a flag it needs no value. */
  readonly isSwitch?: boolean
}

/** All settings, in the order in which `starling agent --help` shows them. */
export const settingTable = {
  data: { value: 'DIR', help: 'the data directory', fallback: '~/.starling' },
  api: { value: 'HOST:PORT', help: 'address of the HTTP API', fallback: '127.0.0.1:4600' },
  'cluster-token': {
    value: 'on|off',
    help: 'off disables the API token that is derived from the cluster key',
    fallback: 'on',
  },
  auth: {
    value: 'auto|always',
    help: 'when the API requires a token',
    fallback: 'auto: unless it listens on loopback',
  },
  tls: {
    value: 'auto|required|optional',
    help: 'whether clients on other machines have to use TLS',
    fallback: 'auto: those whose token has a role',
  },
  'tls-cert': {
    value: 'FILE',
    help: 'a certificate for the API, with its chain',
    fallback: "one from the cluster's CA",
  },
  'tls-key': { value: 'FILE', help: 'the key of that certificate', fallback: 'none' },
  oidc: {
    value: 'FILE',
    help: 'OpenID Connect provider and role mappings',
    fallback: 'none',
  },
  listen: {
    value: 'HOST:PORT',
    help: 'address for other agents; 0.0.0.0:4601 or [::]:4601 for several machines',
    fallback: `127.0.0.1:${defaultPort}`,
  },
  advertise: {
    value: 'HOST',
    help: 'the address that other nodes use to reach this node',
    fallback: 'found from --listen',
  },
  relay: {
    value: 'auto|off|always',
    help: 'off: do not relay for nodes behind NAT; always: treat this node as behind NAT',
    fallback: 'auto: it relays if others can dial it, and otherwise uses relays',
  },
  join: {
    value: 'HOST:PORT,…',
    help: 'any agents of the cluster; also aws:KEY=VALUE, gce:TAG, digitalocean:TAG or lan',
    fallback: 'none',
  },
  'join-token': {
    value: 'TOKEN',
    help: 'fetches the cluster key if this node lacks it; see `starling join-command`',
    fallback: 'none',
  },
  key: { value: 'FILE', help: "the cluster's key", fallback: 'cluster.key in the data directory' },
  name: { value: 'NAME', help: "the node's name", fallback: "the machine's host name" },
  runtime: { value: 'auto|docker|process', help: 'the task runtime', fallback: 'auto' },
  cpu: {
    value: 'MILLICORES',
    help: 'CPU to offer, such as 4000 or 4cores',
    fallback: 'all of the machine',
  },
  memory: {
    value: 'MIB',
    help: 'memory to offer, such as 8192 or 8Gi',
    fallback: 'all but 512 MiB',
  },
  ...resourceSettings,
  labels: { value: 'K=V,…', help: 'labels for constraints', fallback: 'none' },
  cloud: {
    value: cloudChoices.join('|'),
    help: "read labels from this cloud's metadata, and drain a spot instance before it is reclaimed",
    fallback: 'none',
  },
  ...policySettings,
  'keep-images': { value: 'TIME', help: 'how long unused task images are kept', fallback: '72h' },
  'keep-logs': {
    value: 'MIB',
    help: 'disk space for the logs of ended instances, or 0 to keep none',
    fallback: '512',
  },
  'engine-free': {
    value: 'MIB',
    help: "free space to keep on Docker's disk by removing unused images and containers",
    fallback: '4096',
  },
  ports: { value: 'FIRST-LAST', help: 'host ports to give to tasks', fallback: '20000-29999' },
  log: { value: 'auto|pretty|json', help: 'the log format', fallback: 'pretty on a terminal' },
  'log-level': { value: logLevels.join('|'), help: 'the log level', fallback: 'info' },
  outlets: {
    value: 'FILE',
    help: 'exporters: webhooks, log shipping and tracing',
    fallback: 'none',
  },
  pools: { value: 'FILE', help: 'node pools for node autoscaling', fallback: 'none' },
  names: {
    value: 'auto|off',
    help: 'DNS names and virtual IPs of services on this node',
    fallback: 'auto: if the agent is root',
  },
  'service-cidr': {
    value: 'RANGE',
    help: "the range of the services' virtual IPs; the same on all nodes",
    fallback: `the cluster's; at first ${usualRange.cidr} if that is free`,
  },
  ...meshSettings,
  ...ingressSettings,
  'on-stop': {
    value: 'stop|keep',
    help: 'stop or keep tasks when the agent stops',
    fallback: 'stop',
  },
  upgrades: {
    value: 'auto|off',
    help: 'whether `starling upgrade` may replace this agent',
    fallback: 'auto: if it is installed',
  },
  record: { value: 'FILE', help: 'write a flight record from the start', fallback: 'none' },
} satisfies { [name: string]: Setting }

export type SettingName = keyof typeof settingTable
const names = Object.keys(settingTable) as SettingName[]

/** The standard names of settings that were released under another one. Both work as a flag, a variable and a key. */
const standardNames: { readonly [name in SettingName]?: string } = {
  outlets: 'exporters',
  names: 'service-discovery',
}

/** All names of a setting. The first is the one that the manual uses. */
export function spellingsOf(name: SettingName): readonly string[] {
  const standard = standardNames[name]
  return standard === undefined ? [name] : [standard, name]
}

/** The names are those of `settingTable`, and `config`. */
export type Flags = { readonly [name: string]: string | undefined }
type Environment = { readonly [name: string]: string | undefined }
type SettingsFile = { readonly [name: string]: unknown }

/** Throws an AgentError `setting-invalid` that names what is wrong. */
export function readSettings(
  flags: Flags,
  env: Environment,
  warn: Warn = () => undefined,
): Settings {
  const name = flags.config ?? env.STARLING_CONFIG
  const file = name === undefined ? undefined : { name, content: readFile(name, warn) }
  const settings = givenSettings(flags, env, file)
  warnOfFewMillicores(settings.cpu, warn)
  return { ...settings, offer: withGpus(settings.offer) }
}

/** These lack the GPUs that are found on the machine. */
export function givenSettings(
  flags: Flags,
  env: Environment,
  file: { readonly name: string; readonly content: unknown } = { name: '', content: {} },
): Settings {
  const written = settingsIn(file.content, file.name)
  return settle((name) => find(name, flags, env, written, file.name), written.protocol)
}

function readFile(file: string, warn: Warn): unknown {
  if (!existsSync(file)) throw invalid(`settings file ${file} not found`)
  const input = readYamlFile(file, (why) => invalid(`${file}: ${why}`))
  warnOfChangedNumbers(input, file, warn)
  return input.value
}

function settingsIn(content: unknown, file: string): SettingsFile {
  if (typeof content !== 'object' || content === null || Array.isArray(content))
    throw invalid(`${file}: settings are expected, one \`name: value\` a line`)
  const known = ['protocol', ...names.flatMap(spellingsOf)]
  const unknown = Object.keys(content).find((key) => !known.includes(key) && !key.startsWith('x-'))
  if (unknown !== undefined) throw invalid(`${file}: unknown setting ${unknown}`)
  return content as SettingsFile
}

function find(
  name: SettingName,
  flags: Flags,
  env: Environment,
  file: SettingsFile,
  fileName: string,
): Given | undefined {
  const inFlags = (spelling: string): Given | undefined => {
    const text = flags[spelling]
    return text === undefined ? undefined : { text, from: `--${spelling}` }
  }
  const inVariables = (spelling: string): Given | undefined => {
    const from = variableOf(spelling)
    const text = env[from] ?? ''
    return text === '' || isForClients(name, text) ? undefined : { text, from }
  }
  const inFile = (spelling: string): Given | undefined => {
    const value = file[spelling]
    if (value === undefined || value === null) return undefined
    return givenIn(value, `${spelling} in ${fileName}`)
  }
  for (const source of [inFlags, inVariables, inFile]) {
    const [given, other] = spellingsOf(name).flatMap((spelling) => source(spelling) ?? [])
    if (given === undefined) continue
    if (other === undefined || other.text === given.text) return given
    throw invalid(`${given.from} and ${other.from} are the same setting: remove one of them`)
  }
  return undefined
}

export function variableOf(name: string): string {
  return `STARLING_${name.toUpperCase().replaceAll('-', '_')}`
}

/** STARLING_API also tells clients which agent to ask. Then it may be a URL, which is no address to listen on. */
function isForClients(name: SettingName, text: string): boolean {
  return name === 'api' && /^https?:/.test(text)
}

function certificateOf(cert: string | undefined, key: string | undefined): Settings['certificate'] {
  if (cert !== undefined && key !== undefined) return { cert: resolve(cert), key: resolve(key) }
  if ((cert ?? key) === undefined) return undefined
  throw invalid('--tls-cert and --tls-key must be used together: set both, or neither')
}

function settle(given: (name: SettingName) => Given | undefined, protocol: unknown): Settings {
  const text = (name: SettingName) => given(name)?.text
  // The unit says so, too. But an upgrade starts the new version with the variables of the old unit.
  const auth = oneOf(given('auth'), ['auto', 'always'], isInstalled ? 'always' : 'auto')
  const policy = readPolicy(given)
  const api = address(given('api'), { host: '127.0.0.1', port: 4600 })
  const listen = address(given('listen'), { host: '127.0.0.1', port: defaultPort })
  const ports = portRange(given('ports'))
  return {
    ...{ api, listen, ports },
    data: resolve(text('data') ?? join(homedir(), '.starling')),
    // An isolated process shares the loopback, where an open API would let it do all that it is kept from.
    auth: isIsolating(policy) ? 'always' : auth,
    clusterToken: oneOf(given('cluster-token'), ['on', 'off'], 'on'),
    tls: oneOf(given('tls'), ['auto', 'required', 'optional'], 'auto'),
    certificate: certificateOf(text('tls-cert'), text('tls-key')),
    oidc: text('oidc'),
    outlets: text('outlets'),
    pools: text('pools'),
    advertise: text('advertise'),
    relay: oneOf(given('relay'), ['auto', 'off', 'always'], 'auto'),
    join: joinAddresses(given('join')),
    joinToken: joinToken(given('join-token')),
    key: text('key'),
    name: nodeName(given('name')),
    runtime: oneOf(given('runtime'), ['auto', 'docker', 'process'], 'auto'),
    cpu: quantity(given('cpu'), 'millicores', 1_000_000),
    memory: quantity(given('memory'), 'MiB', 16_777_216),
    ...readResources(given),
    labels: labels(given('labels')),
    cloud: oneOf(given('cloud'), cloudChoices, 'none'),
    policy,
    keepImages: time(given('keep-images')) ?? settingTable['keep-images'].fallback,
    keepLogs:
      quantity(given('keep-logs'), 'MiB', 1_048_576) ?? Number(settingTable['keep-logs'].fallback),
    engineFree:
      quantity(given('engine-free'), 'MiB', 1_073_741_824) ??
      Number(settingTable['engine-free'].fallback),
    log: oneOf(given('log'), ['auto', 'pretty', 'json'], 'auto'),
    logLevel: oneOf(given('log-level'), logLevels, 'info'),
    names: oneOf(given('names'), ['auto', 'off'], 'auto'),
    serviceCidr: given('service-cidr') && oneOf(given('service-cidr'), cidrs, usualRange.cidr),
    mesh: readMeshWish(given),
    ingress: readIngress(given, {
      api: [api.port, api.port],
      listen: [listen.port, listen.port],
      ports: ports ?? usualPorts,
    }),
    onStop: oneOf(given('on-stop'), ['stop', 'keep'], 'stop'),
    upgrades: oneOf(given('upgrades'), ['auto', 'off'], 'auto'),
    record: text('record'),
    protocol: protocolConfig(protocol),
  }
}
