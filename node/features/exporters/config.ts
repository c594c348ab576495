/** The file of `--outlets`: where this agent sends events, the logs of its tasks, and traces. */
import { X509Certificate } from 'node:crypto'
import { dirname, resolve } from 'node:path'
import {
  boolean,
  dictionary,
  type Infer,
  list,
  literal,
  object,
  optional,
  refine,
  type Schema,
  text,
  withDefault,
} from '../../../protocol/base/schema.ts'
import { folderSchema } from '../../api/auth/access-tokens.ts'
import { attempt, readOrEmpty } from '../../base/attempt.ts'
import { invalidSetting } from '../../base/errors.ts'
import { readCheckedFile } from '../../base/yaml-file.ts'
import { outletLimits } from './send/limits.ts'
import { eventTypes } from './webhooks/event.ts'
import { keyOf } from './webhooks/signature.ts'

/** No message repeats a value, because URLs and headers often have a secret in them. */
function such(isValid: (value: string) => boolean, message: string): Schema<string> {
  return refine(text({ max: 4096 }), (value, path, complain) => {
    if (!isValid(value)) complain(path, message)
  })
}

function isHttp(url: string): boolean {
  const { protocol = '', username = '', password = '' } = URL.parse(url) ?? {}
  return /^https?:$/.test(protocol) && !/%(?![0-9a-f]{2})/i.test(`${username}:${password}`)
}

function isSyslog(url: string): boolean {
  return /^(tcp|tls):\/\/[^/@]+:[0-9]+$/.test(url) && URL.canParse(url)
}

const notHttp =
  'must be a URL that begins with https:// or http://, with %25 for each % in its password'

function checkNames(headers: object, path: string, complain: (path: string, why: string) => void) {
  for (const name of Object.keys(headers))
    if (/^(content-|transfer-encoding|connection|webhook-)/i.test(name))
      complain(path, `may not have ${name}, which the agent sets by itself`)
}

const headerValue = such((value) => /^[ -~]*$/.test(value), 'may have only printable ASCII')
const headersSchema = refine(dictionary(headerValue, 16, /^[\w-]+$/), checkNames)

const receiver = {
  url: such(isHttp, notHttp),
  headers: optional(headersSchema),
  /** The file names a file of certificates. `readOutlets` returns their text instead. */
  ca: optional(text({ min: 1, max: 4096 })),
}

const named = {
  name: such(
    (name) => /^[a-z][a-z0-9-]{0,62}$/.test(name),
    'must be lower-case letters, digits and -, and begin with a letter',
  ),
  folders: optional(list(folderSchema, 64, 1)),
}

const secret = such(
  (value) => keyOf(value) !== undefined,
  'must be whsec_ and 24 to 64 bytes in base64: `echo whsec_$(openssl rand -base64 32)` generates one',
)

const webhookSchema = object({
  ...named,
  ...receiver,
  secrets: list(secret, 4, 1),
  types: optional(list(literal(...eventTypes), eventTypes.length, 1)),
})

const logsSchema = refine(
  object({
    ...named,
    ...receiver,
    url: text({ max: 4096 }),
    type: literal('syslog', 'loki', 'otlp'),
    structuredMetadata: optional(boolean()),
  }),
  ({ type, url, headers, structuredMetadata }, path, complain) => {
    if (type !== 'loki' && structuredMetadata !== undefined)
      complain(`${path}.structuredMetadata`, 'is only for the type loki')
    if (type !== 'syslog' && !isHttp(url)) complain(`${path}.url`, notHttp)
    if (type !== 'syslog') return
    if (!isSyslog(url)) complain(`${path}.url`, 'must be tcp://HOST:PORT or tls://HOST:PORT')
    if (headers !== undefined)
      complain(`${path}.headers`, 'must be left out, since syslog has none')
  },
)

function distinct<T extends { name: string }>(item: Schema<T>, max: number): Schema<T[]> {
  const schema = refine(list(item, max), (all, path, complain) => {
    if (new Set(all.map(({ name }) => name)).size < all.length)
      complain(path, 'must each have a unique name')
  })
  return withDefault(schema, [])
}

export const outletsSchema = object({
  webhooks: distinct(webhookSchema, outletLimits.webhooks),
  logs: distinct(logsSchema, outletLimits.logOutlets),
  traces: optional(object(receiver)),
})

export type OutletsConfig = Infer<typeof outletsSchema>
export type WebhookConfig = Infer<typeof webhookSchema>
export type LogsConfig = Infer<typeof logsSchema>

/** Throws an AgentError that names what is wrong. */
export function readOutlets(file: string): OutletsConfig {
  const refuse = (why: string) => invalidSetting(`--exporters ${file}: ${why}`)
  const { webhooks, logs, traces } = readCheckedFile(file, outletsSchema, refuse)
  const trust = <T extends { ca?: string | undefined }>(outlet: T): T => {
    if (outlet.ca === undefined) return outlet
    const ca = readOrEmpty(resolve(dirname(file), outlet.ca))
    if (!attempt(() => new X509Certificate(ca)))
      throw refuse(`ca ${outlet.ca} must be a file of certificates in PEM`)
    return { ...outlet, ca }
  }
  return {
    webhooks: webhooks.map(trust),
    logs: logs.map(trust),
    ...(traces && { traces: trust(traces) }),
  }
}
