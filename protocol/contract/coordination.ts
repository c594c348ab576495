/** The messages of conditional writes and quorum writes. Only nodes whose records have `coordinates` get them. */
import { limits } from '../base/limits.ts'
import {
  boolean,
  type Infer,
  list,
  literal,
  natural,
  object,
  optional,
  text,
  union,
} from '../base/schema.ts'
import { recordSchema } from '../replication/store/record-schema.ts'

const open = { keepUnknown: true }
const memberId = text({ min: 1, max: limits.memberIdLength })
const scope = text({ min: 1, max: limits.keyLength + 1 })
const records = list(recordSchema, limits.recordsPerMessage)

const versionSchema = object(
  {
    key: text({ min: 1, max: limits.keyLength }),
    /** It is left out if the key has no record. */
    newest: optional(object({ stamp: natural, author: memberId, counter: natural }, open)),
    /** The newest record is no tombstone. Releases before 0.3.0 leave this out. */
    hasValue: optional(boolean()),
  },
  open,
)
const base = list(versionSchema, limits.recordsPerMessage)

/** `generation` is that of the voter list. `life` tells apart the runs of one proposer. */
const ballotSchema = object(
  { generation: natural, round: natural, by: memberId, life: natural },
  open,
)

/** The records of one command, and the versions that they follow. */
const batchSchema = object({ base, records }, open)

export const acceptedSchema = object({ ballot: ballotSchema, batch: batchSchema }, open)

/** It is repeated until the lock is released. `sentAt` is by the sender's clock. */
const lockRequestSchema = object(
  { type: literal('lock-request'), scope, id: natural, sentAt: natural, base },
  open,
)

/** `records` are those that are newer than the base. `sentAt` is that of the last request. */
const lockResponseSchema = object(
  {
    type: literal('lock-response'),
    scope,
    id: natural,
    sentAt: natural,
    isGranted: boolean(),
    /** Another claim waits for the lock. */
    isWanted: optional(boolean()),
    records,
  },
  open,
)

/** `records` are those that were written under the lock. */
const lockReleaseSchema = object(
  { type: literal('lock-release'), scope, id: natural, records },
  open,
)

const lockMessages = {
  'lock-request': lockRequestSchema,
  'lock-response': lockResponseSchema,
  'lock-release': lockReleaseSchema,
}

/** The codec does not check records inside a batch, so this `replicate` has the schema of its records. */
export const writeMessages = {
  ...lockMessages,
  replicate: object({ type: literal('replicate'), id: natural, records }),
}

/** Only nodes whose records have `batchesWrites` get it. */
const writeBatchSchema = object(
  {
    type: literal('write-batch'),
    messages: list(union('type', writeMessages), limits.messagesPerWriteBatch),
  },
  open,
)

const quorumRequestSchema = object(
  {
    type: literal('quorum-request'),
    scope,
    id: natural,
    /** A read promises nothing. */
    phase: literal('read', 'prepare', 'accept'),
    ballot: ballotSchema,
    base,
    /** The other records that the command replaces. They are not decided with the scope. Not in the phase `accept`. */
    related: optional(base),
    /** Only in the phase `accept`. */
    batch: optional(records),
    /** The ballot was promised for an earlier batch, so this accept begins a new write. */
    skipsPrepare: optional(boolean()),
    /** The voter list, and the records of the base if the voter may lack them. */
    records,
  },
  open,
)

const quorumResponseSchema = object(
  {
    type: literal('quorum-response'),
    id: natural,
    isYes: boolean(),
    /** Set if the vote is a provisional yes (strict/old-disk.ts). Earlier releases must not count it, so it is no yes. */
    provisional: optional(literal('unconfirmed', 'rolled-back')),
    /** The next round has to be higher. */
    round: natural,
    /** The voter has the records of the base. */
    hasBase: boolean(),
    accepted: optional(acceptedSchema),
    /** The voter refuses the batch for good, because a deletion may have followed it. */
    isObsolete: optional(boolean()),
    /** Those that are newer than `base` or `related`, or a newer voter list. */
    records,
  },
  open,
)

export const coordinationMessages = {
  ...lockMessages,
  'write-batch': writeBatchSchema,
  'quorum-request': quorumRequestSchema,
  'quorum-response': quorumResponseSchema,
}

export type Version = Infer<typeof versionSchema>
export type Ballot = Infer<typeof ballotSchema>
export type Batch = Infer<typeof batchSchema>
export type Accepted = Infer<typeof acceptedSchema>
export type LockRequest = Infer<typeof lockRequestSchema>
export type LockResponse = Infer<typeof lockResponseSchema>
export type LockRelease = Infer<typeof lockReleaseSchema>
export type QuorumRequest = Infer<typeof quorumRequestSchema>
export type QuorumResponse = Infer<typeof quorumResponseSchema>
export type WriteBatch = Infer<typeof writeBatchSchema>
export type WriteMessage = WriteBatch['messages'][number]
type LockMessage = LockRequest | LockResponse | LockRelease
export type CoordinationMessage = LockMessage | QuorumRequest | QuorumResponse

/** Sends a message. One for this node itself is delivered without the network. */
export type Post = (to: string, message: CoordinationMessage) => void
