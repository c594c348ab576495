/**
 * What replicas say to each other: `replicate` asks for a copy of a client's write, `introduce` says who the sender is,
 * and the `sync-…` messages compare two replicas. In a comparison one side asks and the other answers without keeping
 * any state, so whoever asks sets the pace. The others are about the causal context (context/) and old disks
 * (disk-check.ts).
 *
 * Records in messages are of unknown shape here; the codec has checked them by `recordSchema`.
 */
import { limits } from '../base/limits.ts'
import {
  anything,
  boolean,
  bytes,
  type Infer,
  integer,
  list,
  literal,
  natural,
  object,
  optional,
  refine,
  type Schema,
  text,
} from '../base/schema.ts'
import { rangeBytesMax } from './context/range.ts'
import { pathDigitsMax } from './store/merkle-node.ts'
import { hashBytes } from './store/packed-hashes.ts'
import type { ReplicaRecord } from './store/record.ts'

const records = optional(list(anything() as Schema<ReplicaRecord>, limits.recordsPerMessage))
const root = bytes(hashBytes)
const key = text({ min: 1, max: limits.keyLength })
const version = integer(0, limits.versionsPerKey)

const interval = object({ from: natural, to: natural })
const open = { keepUnknown: true }

/** Releases before 0.3.0 report their long outages, and wait for a reply. */
const outagesSchema = object({
  isNew: optional(boolean()),
  clusterId: natural,
  off: optional(interval),
  alone: optional(interval),
})

/** Paths of the Merkle tree, and packed hashes for each of them. */
const nodes = refine(
  object({
    paths: list(text({ max: pathDigitsMax, pattern: /^[0-9a-f]*$/ }), limits.syncPaths),
    hashes: list(bytes(limits.syncListed * hashBytes), limits.syncPaths),
  }),
  (value, path, complain) => {
    if (value.paths.length !== value.hashes.length) complain(path, 'must have a hash for each path')
  },
)

/** Asks the receiver to put the records on its disk, and to say so. */
const replicateSchema = object({ type: literal('replicate'), id: natural, records })

/** All records of the `replicate` with this id are on the sender's disk. */
const replicatedSchema = object({ type: literal('replicated'), id: natural })

/** The first message on a new link: the record of the sender's node, so that the sender has a name at once. */
const introduceSchema = object({
  type: literal('introduce'),
  /** The sender knows of no other node yet, so the receiver makes its record known to all. */
  isNew: boolean(),
  records: list(anything() as Schema<ReplicaRecord>, 1),
})

/** Sent when a link opens. The receiver replies with its own root. */
const syncRootSchema = object({
  type: literal('sync-root'),
  root,
  /** This is such a reply, and is not replied to. */
  isReply: boolean(),
  outages: optional(outagesSchema),
  /** Only the outages are news: the receiver need not compare. */
  onlyOutages: optional(boolean()),
})

const syncAskSchema = object({
  type: literal('sync-ask'),
  id: natural,
  /** The root of the asker at this moment. */
  root,
  outages: optional(outagesSchema),
  /** Hashes of the entries that the asker learned since the two last had the same root. */
  recent: optional(nodes),
  /** The asker's hashes of the children of each path. It wants to know what is below those that differ. */
  branches: optional(nodes),
  /** Asks for the entries with these hashes below each path, or for all below a path without hashes. */
  wanted: optional(nodes),
  /** Where in the first wanted path the last answer ended. */
  resumeAt: optional(object({ key, version })),
  /** Records that the other side has turned out to lack. */
  records,
})

const syncAnswerSchema = object({
  type: literal('sync-answer'),
  id: natural,
  /** The root of the answerer after it took in the records of the question. */
  root,
  outages: optional(outagesSchema),
  /** The answerer compares with enough others now. The asker tries again later. */
  busy: optional(boolean()),
  /** Large nodes that differ, with the hashes of their children, or without any where the asker's node is empty. */
  branches: optional(nodes),
  /** Small nodes that differ, with the hashes of all their entries. */
  buckets: optional(nodes),
  /** The recent entries of the asker that the answerer lacks. */
  wanted: optional(nodes),
  records,
  /** The first wanted entry that did not fit into the answer; `index` is that of its path. */
  resumeAt: optional(object({ index: integer(0, limits.syncPaths), key, version })),
})

const obsoleteWrite = object(
  {
    key,
    author: text({ min: 1, max: limits.memberIdLength }),
    counter: natural,
    /** The author is retired, and its records of this sort before this stamp are obsolete. */
    retiredBefore: optional(natural),
  },
  open,
)

/** The sender has proof that these writes are obsolete. `records` are the current values of their keys. */
const supersededSchema = object(
  { type: literal('superseded'), writes: list(obsoleteWrite, limits.recordsPerMessage), records },
  open,
)

const rootName = text({ max: 2 * hashBytes })
const position = object({ author: natural, from: natural })

/** It is answered only by a replica with the same root. */
const contextAskSchema = object(
  {
    type: literal('context-ask'),
    root: rootName,
    digest: natural,
    unprovenUpTo: natural,
    /** The receiver need not ask in return. */
    isReply: boolean(),
    start: optional(position),
  },
  open,
)

const contextAnswerSchema = object(
  {
    type: literal('context-answer'),
    root: rootName,
    unprovenUpTo: natural,
    /** Empty if the digests are equal. */
    ranges: bytes(limits.rangesPerMessage * rangeBytesMax),
    /** The first range that did not fit. */
    next: optional(position),
  },
  open,
)

/** Two stamps between which an agent did not run, according to its disk. */
export const downtimeSchema = interval

const diskAskSchema = object(
  {
    type: literal('disk-ask'),
    epoch: natural,
    startedAt: natural,
    downtimes: list(downtimeSchema, limits.downtimes),
  },
  open,
)

/** `records` are those that the asker wrote during its downtimes. */
const diskAnswerSchema = object(
  { type: literal('disk-answer'), isEpochReused: boolean(), records },
  open,
)

export const replicationMessages = {
  replicate: replicateSchema,
  replicated: replicatedSchema,
  introduce: introduceSchema,
  'sync-root': syncRootSchema,
  'sync-ask': syncAskSchema,
  'sync-answer': syncAnswerSchema,
  superseded: supersededSchema,
  'context-ask': contextAskSchema,
  'context-answer': contextAnswerSchema,
  'disk-ask': diskAskSchema,
  'disk-answer': diskAnswerSchema,
}

export type Nodes = Infer<typeof nodes>
export type Replicate = Infer<typeof replicateSchema>
export type Replicated = Infer<typeof replicatedSchema>
export type Introduce = Infer<typeof introduceSchema>
export type SyncRoot = Infer<typeof syncRootSchema>
export type SyncAsk = Infer<typeof syncAskSchema>
export type SyncAnswer = Infer<typeof syncAnswerSchema>
export type Superseded = Infer<typeof supersededSchema>
export type ContextAsk = Infer<typeof contextAskSchema>
export type ContextAnswer = Infer<typeof contextAnswerSchema>
export type Downtime = Infer<typeof downtimeSchema>
export type DiskAsk = Infer<typeof diskAskSchema>
export type DiskAnswer = Infer<typeof diskAnswerSchema>
export type ReplicationMessage =
  | Replicate
  | Replicated
  | Introduce
  | SyncRoot
  | SyncAsk
  | SyncAnswer
  | Superseded
  | ContextAsk
  | ContextAnswer
  | DiskAsk
  | DiskAnswer
