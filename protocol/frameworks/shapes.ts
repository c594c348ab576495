/**
 * The forms of the documents of frameworks. Any member can write one, and the core does not look into it. So a document
 * of another form counts as missing, or else it would stop the work on all frameworks at each agent.
 */
import { fingerprint } from '../base/hash.ts'
import { limits } from '../base/limits.ts'
import { boolean, check, list, object, optional, type Schema, text } from '../base/schema.ts'

const having = (fields: { [name: string]: Schema<unknown> }) =>
  object(fields, { keepUnknown: true })
const many = (item: Schema<unknown>) => list(item, limits.documentLength)
const words = text({ max: limits.documentLength })
/** It becomes part of the names of other documents, and a write with one invalid name is refused as a whole. */
const key = text({ max: 64, pattern: /^[\w-]+$/ })
const fields = having({})

/** JSON has null for a number that is infinite, such as the timeout of a framework that wants none. */
const number: Schema<unknown> = {
  json: { type: ['number', 'null'] },
  read: (value, path, issues) => {
    if (typeof value !== 'number' && value !== null)
      issues.push({ path, message: 'must be a number' })
    return value
  },
}
const [maybeWords, maybeNumber] = [optional(words), optional(number)]

const owner = having({ role: words, principal: maybeWords, labels: optional(fields) })
const volume = optional(having({ id: words, size: number, info: fields }))
const amounts = {
  resources: having({
    cpu: number,
    memory: number,
    disk: number,
    gpu: number,
    devices: optional(fields),
  }),
  ports: many(number),
}
const launch = {
  ...{ framework: key, key, id: words, member: words, role: words, job: words },
  ...{ ...amounts, launchedAt: number, info: fields },
  reserved: optional(many(having({ ...amounts, name: words, owner, volume }))),
}
const status = having({
  ...{ state: words, source: words, at: number, uuid: maybeWords, reason: maybeWords },
  ...{ message: maybeWords, healthy: optional(boolean()), more: optional(fields) },
})

const shapes = new Map(
  Object.entries({
    used: fields,
    framework: having({
      ...{ key, id: words, folder: words, roles: many(words), capabilities: many(words) },
      ...{ failoverMs: number, registeredAt: number, info: fields },
      ...{ disconnectedAt: maybeNumber, removedAt: maybeNumber },
      stream: having({ member: words, id: words, since: number, earlier: optional(many(words)) }),
    }),
    task: having({
      ...{ ...launch, part: words, stream: maybeWords, deadlineMs: maybeNumber },
      ...{ acknowledged: number, verdict: optional(status), completedAt: maybeNumber },
      health: optional(having({ graceMs: number, killAfterMs: maybeNumber })),
      kill: optional(having({ at: number, graceMs: maybeNumber })),
      executor: optional(
        having({
          id: words,
          job: maybeWords,
          group: optional(having({ size: number, place: number })),
        }),
      ),
    }),
    report: having({ first: number, statuses: many(status) }),
    executor: having(launch),
    operation: having({
      ...{ framework: key, id: words, member: words, at: number, awaits: many(words) },
      ...{ info: fields, converted: many(fields) },
      outcome: optional(having({ state: words, message: maybeWords })),
    }),
    reservation: having({ key, member: words, job: words, owner, madeAt: number, volume }),
  }),
)

type Ids = { readonly [field in 'framework' | 'key' | 'id']: string }

/** A document is changed under the name that its content gives. A stray one would cause writes without end. */
const endings: { readonly [kind: string]: (of: Ids) => string } = {
  framework: (of) => of.key,
  task: (of) => `${of.framework}:${of.key}`,
  executor: (of) => `${of.framework}:${of.key}`,
  operation: (of) => `${of.framework}:${fingerprint(of.id)}`,
  reservation: (of) => of.key,
}

/** Returns the content of the document with a name such as `mesos:task:…`, or undefined if it has another form. */
export function contentOf(name: string, json: string): unknown {
  const [, kind = ''] = name.split(':', 2)
  const shape = shapes.get(kind)
  try {
    const content: unknown = JSON.parse(json)
    if (shape === undefined || !check(shape, content).ok) return undefined
    const ending = endings[kind]?.(content as Ids)
    return ending === undefined || name === `mesos:${kind}:${ending}` ? content : undefined
  } catch {
    return undefined
  }
}
