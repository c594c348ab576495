/** The jobs of Metronome and of Chronos. A field without a default stays away, since strict clients know only some. */

import {
  anything,
  boolean,
  type Infer,
  integer,
  list,
  literal,
  omittable,
  optional,
  type Schema,
  text,
  withDefault,
} from '../../../../protocol/base/schema.ts'
import { isObject } from '../../shared/json.ts'
import { networks, volume } from './app.ts'
import {
  anyCase,
  commandWords,
  cores,
  dockerParameters,
  environment,
  fetched,
  fields,
  labels,
  longText,
  mebibytes,
  off,
  preprocess,
  seconds,
  secrets,
  word,
  words,
} from './parts.ts'

const name = text({
  min: 1,
  max: 128,
  pattern: /^[\w.-]+$/,
  hint: 'must be letters, digits, _, - and .',
})
const chronosName = text({
  min: 1,
  max: 128,
  pattern: /^[\w .#-]+$/,
  hint: 'must be letters, digits, spaces, _, -, # and .',
})
const flag = optional(boolean())

const schedule = fields({
  id: name,
  cron: text({ min: 1, max: 256 }),
  timezone: withDefault(word, 'UTC'),
  startingDeadlineSeconds: withDefault(integer(1, 999_999_999), 900),
  concurrencyPolicy: withDefault(literal('ALLOW', 'FORBID', 'REPLACE'), 'ALLOW'),
  enabled: withDefault(boolean(), true),
  nextRunAt: optional(word),
})

/** The later `dcos`, which is written in Go, sends an empty text or 0 for what its user has left out. */
export const scheduleSchema = preprocess(schedule, withoutEmpty)

function withoutEmpty(value: unknown): unknown {
  if (!isObject(value)) return value
  return Object.fromEntries(Object.entries(value).filter(([, each]) => each !== '' && each !== 0))
}

const constraint = fields({ attribute: word, operator: word, value: optional(word) })

const run = fields({
  cpus: cores,
  mem: mebibytes,
  disk: withDefault(mebibytes, 0),
  gpus: optional(integer(0, 1024)),
  ...{ cmd: optional(longText), args: optional(commandWords), user: optional(word) },
  env: withDefault(environment, {}),
  secrets: optional(secrets),
  networks: optional(networks),
  docker: optional(
    fields({
      image: word,
      forcePullImage: flag,
      privileged: flag,
      parameters: optional(dockerParameters),
    }),
  ),
  ucr: optional(
    fields({
      image: fields({ id: word, kind: optional(literal('docker')), forcePull: flag }),
      privileged: flag,
    }),
  ),
  artifacts: withDefault(list(fetched, 32), []),
  volumes: withDefault(list(volume, 32), []),
  placement: omittable(fields({ constraints: withDefault(list(constraint, 32), []) })),
  maxLaunchDelay: withDefault(seconds, 3600),
  taskKillGracePeriodSeconds: optional(seconds),
  restart: omittable(
    fields({
      policy: withDefault(literal('NEVER', 'ON_FAILURE'), 'NEVER'),
      activeDeadlineSeconds: optional(seconds),
    }),
  ),
})

export const metronomeSchema = fields({
  id: name,
  description: optional(longText),
  labels: withDefault(labels, {}),
  dependencies: optional(list(fields({ id: name }), 32)),
  run,
  schedules: optional(list(scheduleSchema, 32)),
})

const container = fields({
  type: withDefault(word, 'DOCKER'),
  image: word,
  network: withDefault(anyCase(literal('HOST', 'BRIDGE', 'USER')), 'HOST'),
  forcePullImage: off,
  volumes: withDefault(list(volume, 32), []),
  parameters: withDefault(dockerParameters, []),
})

/** A client that sends back what it has got also sends these. They ask for nothing. */
export const chronosCounts = {
  ...{ successCount: optional(anything()), errorCount: optional(anything()) },
  ...{ lastSuccess: optional(anything()), lastError: optional(anything()) },
  errorsSinceLastSuccess: optional(anything()),
}

/** The examples of Chronos have numbers in quotes. */
function evenQuoted(number: Schema<number>): Schema<number> {
  const isQuoted = (value: unknown) => typeof value === 'string' && /^\d+(\.\d+)?$/.test(value)
  return preprocess(number, (value) => (isQuoted(value) ? Number(value) : value))
}

export const chronosSchema = fields({
  name: chronosName,
  ...{ command: withDefault(longText, ''), arguments: withDefault(commandWords, []) },
  ...{ shell: withDefault(boolean(), true), runAsUser: optional(word) },
  ...{ schedule: optional(word), scheduleTimeZone: optional(word), epsilon: optional(word) },
  ...{ parents: optional(list(chronosName, 32)), disabled: off, concurrent: off },
  retries: withDefault(evenQuoted(integer(0, 1000)), 2),
  maxCompletionTime: optional(seconds),
  description: withDefault(longText, ''),
  owner: withDefault(word, ''),
  ownerName: withDefault(word, ''),
  cpus: withDefault(evenQuoted(cores), 0.1),
  mem: withDefault(evenQuoted(mebibytes), 128),
  disk: withDefault(evenQuoted(mebibytes), 256),
  ...{ uris: withDefault(words, []), fetch: withDefault(list(fetched, 32), []) },
  environmentVariables: withDefault(list(fields({ name: word, value: longText }), 256), []),
  constraints: withDefault(list(list(word, 3, 3), 32), []),
  container: optional(container),
  ...{ executor: withDefault(word, ''), async: off, softError: off, highPriority: off },
  ...chronosCounts,
})

export type Schedule = Infer<typeof scheduleSchema>
export type MetronomeJob = Infer<typeof metronomeSchema>
export type ChronosJob = Infer<typeof chronosSchema>
