/** Judges a snapshot. It has what the nodes tell everybody, and nothing that is measured on demand. */
import { limits } from '../../../protocol/base/limits.ts'
import {
  anything,
  boolean,
  check,
  integer,
  list,
  literal,
  natural,
  optional,
  text,
} from '../../../protocol/base/schema.ts'
import type { Value } from '../../../protocol/base/value.ts'
import { snapshotFormat } from '../../../protocol/contract/snapshot.ts'
import { nodeSchema } from '../../../protocol/records/node.ts'
import { having } from '../../base/json/shapes.ts'
import { diagnose } from './diagnose.ts'
import { nameOf, type Report, trustFacts } from './rules/facts.ts'

const memberId = text({ max: limits.memberIdLength })
const lastDate = 8.64e15

const patientSchema = having({
  id: memberId,
  state: literal('alive', 'suspect', 'down', 'left'),
  isRevoked: optional(boolean()),
  cordoned: boolean(),
  draining: boolean(),
  clockAheadMs: integer(-Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER),
  body: optional(nodeSchema),
})

const recordSchema = having({
  key: text({ max: limits.keyLength }),
  stamp: natural,
  body: anything(),
})

/** The rest of the file is not checked, so that the doctor also reads a snapshot in which a job is damaged. */
const readSchema = having({
  format: literal(snapshotFormat),
  at: integer(0, lastDate),
  self: memberId,
  nodes: list(patientSchema, limits.members, 1),
  records: list(recordSchema, limits.listedRecords),
})

/** Takes the parsed JSON of a file. If that is no snapshot, it returns what is wrong. */
export function examineSnapshot(content: unknown): Report | { readonly wrong: string } {
  const checked = check(readSchema, content)
  if (!checked.ok)
    return { wrong: `${checked.issues[0]!.path} ${checked.issues[0]!.message}`.trim() }
  const { at, self, records } = checked.value
  const nodes = checked.value.nodes.map((node) => ({ ...node, body: node.body }))
  const newest = (key: string) => {
    const record = records.find((each) => each.key === key)
    return record && { stamp: record.stamp, body: record.body as Value }
  }
  const teller = nodes.filter(({ id }) => id === self).map(nameOf)[0] ?? self
  return {
    scope:
      `This is what ${teller} knew at ${new Date(at).toISOString()}. A snapshot has no information about ports, ` +
      'firewalls, DNS or the replicas of other nodes.',
    findings: diagnose({ nodes, ...trustFacts(newest, at) }),
  }
}
