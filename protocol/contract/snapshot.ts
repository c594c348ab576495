/**
 * A snapshot is all that one member knows of its cluster at one moment, in a file that is read elsewhere. The nodes
 * with their states and every record as it is held are enough to make the same members again: with the same ids, so
 * with the same placement rings, and with the same versions of every job. All else in the file is for people and
 * scripts.
 *
 * Signatures are left out; whoever makes members of a snapshot signs for them. So is what a member has only in its
 * memory: requests under way, who has lately declined a slot, and how far a suspicion is.
 */
import { canonicalLength } from '../base/bytes.ts'
import { type Config, defaultConfig } from '../base/config.ts'
import { epochOf, type MemberId } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import {
  anything,
  check,
  type Infer,
  integer,
  join,
  list,
  literal,
  natural,
  nullable,
  object,
  refine,
  type Schema,
  text,
  withDefault,
} from '../base/schema.ts'
import type { Value } from '../base/value.ts'
import { kindOf } from '../records/kinds.ts'
import type { ReplicaRecord } from '../replication/store/record.ts'
import type { WhyView } from './view.ts'

/** The number is raised when older readers would misread the file. */
export const snapshotFormat = 'starling-snapshot/2'

const open = { keepUnknown: true }
const memberId = text({ min: 1, max: limits.memberIdLength })
const dot = object({ author: memberId, counter: natural })

type Complain = (path: string, message: string) => void

const recordShape = object({
  key: text({ min: 1, max: limits.keyLength }),
  author: memberId,
  counter: natural,
  stamp: natural,
  replaces: nullable(dot),
  /** null is a tombstone. */
  body: anything(),
})

interface Body {
  key: string
  body?: unknown
}

function checkBody({ key, body }: Body, path: string, complain: Complain): void {
  if (body === null) return
  const at = join(path, 'body')
  if (hasInfinity(body)) return complain(at, 'has a number that is too large')
  if (canonicalLength(body as Value) > limits.recordBodyBytes) return complain(at, 'is too large')
  const kind = kindOf(key)
  if (kind === undefined || kind.isConfidential) return
  const checked = check(kind.schema, body)
  if (checked.ok) return
  for (const issue of checked.issues)
    complain(issue.path === '' ? at : join(at, issue.path), issue.message)
}

/** JSON reads 1e999 as infinity, which no record can have. */
function hasInfinity(value: unknown): boolean {
  if (typeof value === 'number') return !Number.isFinite(value)
  return typeof value === 'object' && value !== null && Object.values(value).some(hasInfinity)
}

const snapshotRecordSchema = refine(recordShape, checkBody)

const snapshotNodeSchema = object(
  {
    id: memberId,
    state: literal('alive', 'suspect', 'down', 'left'),
    incarnation: integer(0, limits.incarnation),
  },
  open,
)

/** A setting that the agent of that time did not have gets its default. */
const configSchema = object(
  Object.fromEntries(
    Object.entries(defaultConfig).map(([name, value]) => [name, withDefault(natural, value)]),
  ),
  open,
) as unknown as Schema<Config>

const snapshotFields = {
  format: literal(snapshotFormat),
  /** Unix milliseconds, by the clock of `self`. */
  at: natural,
  self: memberId,
  version: text({ max: 256 }),
  /** The replicated state's root hash. */
  digest: text({ max: 64 }),
  config: configSchema,
  nodes: list(snapshotNodeSchema, limits.members, 1),
  /** By key, then newest first. */
  records: list(snapshotRecordSchema, limits.listedRecords),
}

export const snapshotSchema = refine(object(snapshotFields, open), checkNodes)

interface Nodes {
  nodes: { id: string }[]
  self: string
}

function checkNodes({ nodes, self }: Nodes, _path: string, complain: Complain): void {
  const known = new Set(nodes.map(({ id }) => id))
  if (known.size < nodes.length) complain('nodes', 'must have different ids')
  if (!known.has(self)) complain('self', 'is not among the nodes')
}

export type Snapshot = Infer<typeof snapshotSchema>
export type SnapshotRecord = Snapshot['records'][number]

/** What `starling sim --from SNAPSHOT --why JOB` prints. `names` has the name of each member. */
export interface SnapshotWhy {
  readonly at: number
  readonly why: WhyView
  readonly names: { readonly [member: MemberId]: string }
}

/**
 * A record without what only its author can make. Of a confidential one it says only that it is there, and how its
 * value is named, so that a simulation can tell whether that has changed.
 */
export function snapshotRecord(record: ReplicaRecord): SnapshotRecord {
  const { key, author, counter, stamp, replaces } = record
  if (record.body === null || !kindOf(key)?.isConfidential)
    return { key, author, counter, stamp, replaces, body: record.body }
  const { before, ...newest } = record.body as Named & { readonly before?: Named }
  const body = { ...namesIn(newest), ...(before && { before: namesIn(before) }) }
  return { key, author, counter, stamp, replaces, body }
}

interface Named {
  readonly valueId?: string
}

function namesIn({ valueId }: Named): { [field: string]: string } {
  return valueId === undefined ? {} : { valueId }
}

/** How often each member has started, as far as its incarnation and the numbers of its records tell. */
export function startsOf({ nodes, records }: Snapshot): Map<MemberId, number> {
  const starts = new Map(nodes.map(({ id, incarnation }) => [id, incarnation]))
  for (const { author, counter } of records) {
    const epoch = epochOf(counter)
    if (epoch > (starts.get(author) ?? 0)) starts.set(author, epoch)
  }
  return starts
}
