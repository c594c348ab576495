/** The fields of a pod, with the defaults that Marathon 1.11 has for them. A pod is always written as a whole. */
import {
  boolean,
  type Infer,
  integer,
  list,
  literal,
  omittable,
  optional,
  text,
  withDefault,
} from '../../../../protocol/base/schema.ts'
import {
  checkTimes,
  instances,
  killSelection,
  linuxInfo,
  networks,
  persistent,
  pullConfig,
  resourceLimits,
  scheme,
  unreachableStrategy,
  upgradeStrategy,
} from './app.ts'
import {
  commandWords,
  cores,
  decimal,
  environment,
  fetched,
  fields,
  labels,
  longText,
  mebibytes,
  off,
  port,
  secrets,
  word,
  words,
} from './parts.ts'

const name = text({ min: 1, max: 63 })
const time = decimal(0, 999_999)
const command = fields({ shell: optional(longText), argv: optional(commandWords) })

const endpoint = fields({
  name,
  containerPort: optional(port),
  hostPort: optional(port),
  protocol: withDefault(list(word, 8, 1), ['tcp']),
  labels: withDefault(labels, {}),
})

const container = fields({
  name,
  exec: optional(fields({ command, overrideEntrypoint: optional(boolean()) })),
  resources: fields({
    ...{ cpus: cores, mem: mebibytes, disk: withDefault(mebibytes, 0) },
    gpus: withDefault(integer(0, 1024), 0),
  }),
  resourceLimits: optional(resourceLimits),
  endpoints: withDefault(list(endpoint, 32), []),
  image: optional(
    fields({ kind: literal('DOCKER'), id: word, forcePull: off, pullConfig: optional(pullConfig) }),
  ),
  environment: withDefault(environment, {}),
  user: optional(word),
  healthCheck: optional(
    fields({
      http: optional(fields({ endpoint: name, path: optional(word), scheme })),
      tcp: optional(fields({ endpoint: name })),
      exec: optional(fields({ command })),
      ...checkTimes,
    }),
  ),
  volumeMounts: withDefault(list(fields({ name, mountPath: word, readOnly: off }), 32), []),
  artifacts: withDefault(list(fetched, 32), []),
  labels: withDefault(labels, {}),
  lifecycle: optional(fields({ killGracePeriodSeconds: optional(time) })),
  linuxInfo: optional(linuxInfo),
  tty: optional(boolean()),
})

const volume = fields({
  name,
  host: optional(word),
  persistent: optional(persistent),
  secret: optional(word),
})

const backoff = fields({
  backoff: withDefault(time, 1),
  backoffFactor: withDefault(decimal(0, 1000), 1.15),
  maxLaunchDelay: withDefault(time, 300),
})

const placement = fields({
  constraints: withDefault(
    list(fields({ fieldName: word, operator: word, value: optional(word) }), 32),
    [],
  ),
  acceptedResourceRoles: optional(words),
})

export const podSchema = fields({
  id: word,
  version: optional(word),
  labels: withDefault(labels, {}),
  user: optional(word),
  role: withDefault(word, '*'),
  environment: withDefault(environment, {}),
  secrets: withDefault(secrets, {}),
  containers: list(container, 64, 1),
  volumes: withDefault(list(volume, 32), []),
  networks: withDefault(networks, [{ mode: 'host' }]),
  scaling: omittable(
    fields({ kind: withDefault(literal('fixed'), 'fixed'), instances: withDefault(instances, 1) }),
  ),
  scheduling: omittable(
    fields({
      backoff: omittable(backoff),
      upgrade: omittable(upgradeStrategy),
      placement: omittable(placement),
      killSelection: withDefault(killSelection, 'YOUNGEST_FIRST'),
      unreachableStrategy: omittable(unreachableStrategy),
    }),
  ),
})

export type Pod = Infer<typeof podSchema>
export type PodContainer = Infer<typeof container>
