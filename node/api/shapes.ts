/** Pieces that several shapes have in common. Answers are described as strictly as requests. */
import { limits } from '../../protocol/base/limits.ts'
import {
  boolean,
  dictionary,
  type Infer,
  integer,
  list,
  nullable,
  object,
  optional,
  type Schema,
  text,
} from '../../protocol/base/schema.ts'
import type { Reply } from '../../protocol/contract/request.ts'
import { factSchemas } from '../../protocol/records/reason-facts.ts'
import { having } from '../base/json/shapes.ts'
import { fromCore } from '../http/problem.ts'
import { objectShape } from '../http/route.ts'

export const anyText = text({ max: 16_384 })
export const whole = integer(0, Number.MAX_SAFE_INTEGER)
export const signed = integer(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER)
export const memberId = text({ max: limits.memberIdLength })
/** Two each of runtimes and disk, one each of strangers, secrets, the ingress and the clock, four of the network. */
export const troublesMax = 12
export const textByName = dictionary(anyText, 1024)
export const wholeByName = dictionary(whole, 4096)

/** A number that was measured, and need not be whole. */
export const measured: Schema<number> = {
  json: { type: 'number' },
  read(value, path, issues) {
    if (typeof value === 'number' && Number.isFinite(value)) return value
    issues.push({ path, message: 'must be a number' })
    return 0
  },
}

export const resources = object({
  cpu: measured,
  memory: measured,
  disk: measured,
  /** Shares count as fractions. */
  gpu: measured,
  /** Each kind has its number, and `cores` counts those that tasks have to themselves. It is missing for none. */
  devices: optional(wholeByName),
})

export const writtenFields = {
  id: anyText,
  version: nullable(anyText),
  copies: whole,
  /** Send it in the header `Starling-Read-Token`, and a request at any agent sees this write. */
  readToken: optional(anyText),
}

/** The answer to a write. */
export const writtenShape = objectShape('Written', {
  ...writtenFields,
  /** Of a submitted job: the images whose digests are not known. */
  warnings: optional(list(anyText, 64)),
})

export type Written = Infer<typeof writtenShape.schema>

export function toWritten(reply: Reply): Written {
  if (!reply.ok) throw fromCore(reply.problem)
  const { id, version, copies, readToken } = reply
  return { id, version, copies, ...(readToken !== undefined && { readToken }) }
}

/** A reason with its code and facts. docs/reference/codes.md lists them. */
export const reasonSchema = having({ code: anyText, message: anyText, ...factSchemas })

export const quorumSchema = object({
  /** While it is false, the numbers are those of the nodes that elect the first voters. */
  elected: boolean(),
  voters: whole,
  reached: whole,
  needed: whole,
  /** How many more voters can fail at the same time without the loss of the quorum. */
  failureTolerance: whole,
  /** Only after a lost quorum was forgotten: the nodes whose votes are missing to replace it. */
  waitsFor: optional(list(anyText, 100)),
  joining: optional(boolean()),
})
