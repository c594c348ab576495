/** The fields of an app, with the defaults and the limits that Marathon 1.11 has for them. */
import { limits } from '../../../../protocol/base/limits.ts'
import {
  anything,
  boolean,
  type Infer,
  integer,
  list,
  literal,
  optional,
  text,
  withDefault,
} from '../../../../protocol/base/schema.ts'
import {
  anyCase,
  commandWords,
  cores,
  decimal,
  dockerParameters,
  environment,
  fetched,
  fields,
  labels,
  longText,
  mebibytes,
  off,
  port,
  seconds,
  secrets,
  someOf,
  textOr,
  word,
  words,
} from './parts.ts'

const protocol = withDefault(literal('tcp', 'udp', 'udp,tcp', 'tcp,udp'), 'tcp')
const named = { name: optional(text({ min: 1, max: 63 })), labels: withDefault(labels, {}) }
const share = decimal(0, 1)
const limit = (amount: typeof cores) => optional(textOr(literal('unlimited'), amount))

export const instances = integer(0, limits.slotsPerJob)
export const scheme = withDefault(anyCase(literal('HTTP', 'HTTPS')), 'HTTP')
export const killSelection = anyCase(literal('YOUNGEST_FIRST', 'OLDEST_FIRST'))
export const resourceLimits = fields({ cpus: limit(cores), mem: limit(mebibytes) })
export const pullConfig = fields({ secret: word })

export const networks = list(
  fields({
    mode: withDefault(literal('container', 'container/bridge', 'host'), 'container'),
    name: optional(word),
    labels: optional(labels),
  }),
  16,
)

export const upgradeStrategy = fields({
  minimumHealthCapacity: withDefault(share, 1),
  maximumOverCapacity: withDefault(share, 1),
})

export const unreachableStrategy = textOr(
  literal('disabled'),
  fields({
    inactiveAfterSeconds: withDefault(seconds, 0),
    expungeAfterSeconds: withDefault(seconds, 0),
  }),
)

export const checkTimes = {
  gracePeriodSeconds: withDefault(seconds, 300),
  intervalSeconds: withDefault(seconds, 60),
  timeoutSeconds: withDefault(seconds, 20),
  maxConsecutiveFailures: withDefault(integer(0, 100), 3),
  delaySeconds: withDefault(seconds, 15),
}

export const linuxInfo = fields({
  seccomp: optional(fields({ profileName: optional(word), unconfined: off })),
  ipcInfo: optional(
    fields({ mode: literal('PRIVATE', 'SHARE_PARENT'), shmSize: optional(integer(1, 1_000_000)) }),
  ),
})

export const persistent = fields({
  type: withDefault(literal('root', 'path', 'mount'), 'root'),
  size: integer(1, 1_000_000_000),
  constraints: optional(list(words, 32)),
})

const healthCheck = fields({
  protocol: withDefault(
    literal('HTTP', 'HTTPS', 'TCP', 'COMMAND', 'MESOS_HTTP', 'MESOS_HTTPS', 'MESOS_TCP'),
    'HTTP',
  ),
  path: optional(word),
  port: optional(port),
  portIndex: optional(integer(0, 255)),
  command: optional(fields({ value: longText })),
  ...checkTimes,
  ignoreHttp1xx: optional(boolean()),
  ipProtocol: optional(literal('IPv4', 'IPv6')),
})

const readinessCheck = fields({
  name: withDefault(word, 'readinessCheck'),
  protocol: scheme,
  path: withDefault(word, '/'),
  portName: withDefault(word, 'http-api'),
  intervalSeconds: withDefault(seconds, 30),
  timeoutSeconds: withDefault(seconds, 10),
  httpStatusCodesForReady: withDefault(list(integer(100, 599), 500, 1), [200]),
  preserveLastResponse: off,
})

const portMappings = list(
  fields({
    containerPort: withDefault(port, 0),
    hostPort: optional(port),
    servicePort: withDefault(port, 0),
    protocol,
    ...named,
    networkNames: optional(words),
  }),
  32,
)

export const volume = fields({
  containerPath: text({ min: 1, max: 1024 }),
  mode: optional(literal('RO', 'RW')),
  hostPath: optional(word),
  persistent: optional(persistent),
  secret: optional(word),
  external: optional(anything()),
})

const container = fields({
  type: optional(literal('DOCKER', 'MESOS')),
  docker: optional(
    fields({
      image: text({ min: 1, max: 1024 }),
      forcePullImage: off,
      privileged: off,
      parameters: withDefault(dockerParameters, []),
      pullConfig: optional(pullConfig),
      credential: optional(anything()),
      network: optional(literal('BRIDGE', 'HOST', 'NONE', 'USER')),
      portMappings: optional(portMappings),
    }),
  ),
  volumes: withDefault(list(volume, 32), []),
  portMappings: optional(portMappings),
  linuxInfo: optional(linuxInfo),
})

const ipAddress = fields({
  networkName: optional(word),
  groups: optional(words),
  labels: optional(labels),
})

/** A client that sends back what it has got also sends these. They ask for nothing. */
const computed = {
  ...{ versionInfo: anything(), deployments: anything(), lastTaskFailure: anything() },
  ...{ tasks: anything(), tasksStaged: anything(), tasksRunning: anything() },
  ...{ tasksHealthy: anything(), tasksUnhealthy: anything(), taskStats: anything() },
  ...{ readinessCheckResults: anything(), warnings: anything() },
}

export const computedNames = Object.keys(computed)

export const appUpdateSchema = someOf({
  ...{ id: word, version: word, cmd: longText, args: commandWords, user: word, executor: word },
  ...{ instances, cpus: cores, mem: mebibytes, disk: mebibytes },
  ...{ gpus: integer(0, 1024), resourceLimits, env: environment, secrets, labels },
  ...{ constraints: list(list(word, 3, 2), 32), acceptedResourceRoles: words, role: word },
  ...{ dependencies: words, container, networks, requirePorts: boolean(), tty: boolean() },
  portDefinitions: list(fields({ port: withDefault(port, 0), protocol, ...named }), 32),
  fetch: list(fetched, 32),
  ...{ healthChecks: list(healthCheck, 8), readinessChecks: list(readinessCheck, 8) },
  ...{ backoffSeconds: seconds, backoffFactor: decimal(1, 1000), maxLaunchDelaySeconds: seconds },
  ...{ taskKillGracePeriodSeconds: seconds, upgradeStrategy, killSelection, unreachableStrategy },
  ...{ ports: list(port, 32), uris: list(text({ min: 1, max: 2048 }), 32), ipAddress },
  residency: anything(),
  ...computed,
})

export type AppUpdate = Infer<typeof appUpdateSchema>

export const appDefaults = {
  ...{ instances: 1, cpus: 1, mem: 128, disk: 0, gpus: 0, executor: '', role: '*' },
  ...{ env: {}, secrets: {}, labels: {}, constraints: [], dependencies: [], fetch: [] },
  ...{ healthChecks: [], readinessChecks: [], networks: [{ mode: 'host' }], requirePorts: false },
  ...{ backoffSeconds: 1, backoffFactor: 1.15, maxLaunchDelaySeconds: 300 },
  upgradeStrategy: { minimumHealthCapacity: 1, maximumOverCapacity: 1 },
  unreachableStrategy: { inactiveAfterSeconds: 0, expungeAfterSeconds: 0 },
  killSelection: 'YOUNGEST_FIRST',
} satisfies AppUpdate

export type App = AppUpdate & Required<Pick<AppUpdate, keyof typeof appDefaults | 'id'>>
export type HealthCheck = Infer<typeof healthCheck>
export type Volume = Infer<typeof volume>
